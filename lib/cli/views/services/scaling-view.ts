import type { ScalingReasons } from '../../../services/commands/replicas/read-reasons.ts';
import type { CommandContext } from '../../command-context.ts';
import { wrapList } from '../../terminal/layout.ts';

/** Why services that follow their CPU have their numbers of replicas. Empty if there are none. */
export function scalingLines(reasons: ScalingReasons, { terminal }: CommandContext): readonly string[] {
  const items = [...reasons].map(([name, { why }]) => ({ lead: name, text: why }));
  return items.length === 0 ? [] : ['', 'Replicas that follow CPU', ...wrapList(items, terminal.columns)];
}
