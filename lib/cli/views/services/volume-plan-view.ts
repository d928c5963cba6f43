import type { VolumePlan } from '../../../services/model/dialogue.ts';
import { wrapAfterLead, wrapList } from '../../terminal/layout.ts';
import type { Paint } from '../../terminal/style.ts';

export function volumePlanLines(plan: VolumePlan, paint: Paint, columns: number | undefined): readonly string[] {
  const list = (title: string, mark: string, texts: readonly string[]) =>
    texts.length === 0
      ? []
      : [
          title,
          ...wrapList(
            texts.map((text) => ({ lead: mark, text })),
            columns,
          ),
          '',
        ];
  return [
    ...wrapAfterLead('', plan.headline, columns),
    '',
    ...list(paint('strong', 'What happens'), '-', plan.steps),
    ...list(paint('bad', 'Consider first'), paint('bad', '!'), plan.warnings),
  ];
}
