import { type ClusterFinding, describeCause } from '../../cluster/diagnosis/finding.ts';
import { selectHeadlineFindings } from '../../operate/overview/findings.ts';
import { wrapAfterLead } from '../terminal/layout.ts';
import type { Paint, TextTone } from '../terminal/style.ts';

interface FindingsLook {
  readonly paint: Paint;
  readonly columns: number | undefined;
  readonly all: boolean;
}

/** The most problems that `status` shows without `--all`, because more would push the machines off the screen. */
const MAX_SHOWN = 3;

const MARKS: Readonly<Record<ClusterFinding['severity'], { readonly mark: string; readonly tone: TextTone }>> = {
  error: { mark: '✗', tone: 'bad' },
  warning: { mark: '!', tone: 'busy' },
  note: { mark: '…', tone: 'faint' },
};

/**
 * Formats the list of problems at the top of `everswarm status`. Each entry names a cause, its effect, and what the
 * user should do next. Returns no lines if nothing is wrong.
 */
export function findingLines(
  findings: readonly ClusterFinding[],
  { paint, columns, all }: FindingsLook,
): readonly string[] {
  const causes = selectHeadlineFindings(findings);
  const shown = all ? causes : causes.slice(0, MAX_SHOWN);
  const lines = shown.flatMap((finding) => {
    const { severity, effect, nextStep } = finding;
    const { mark, tone } = MARKS[severity];
    return [
      ...wrapAfterLead(`${paint(tone, mark)} `, `${describeCause(finding)} ${effect}`, columns),
      ...wrapAfterLead('  → ', nextStep.text, columns),
    ];
  });
  const hidden = causes.length - shown.length;
  if (hidden > 0) lines.push(paint('faint', `… and ${hidden} more (--all shows them)`));
  return lines.length === 0 ? [] : ['', ...lines, ''];
}
