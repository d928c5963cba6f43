import { nodeLabelLines, nodeLabelsHash } from '../../../spec/groups/node-labels.ts';
import type { ActionOf } from '../../plan/action.ts';
import { type ActionOutcome, failed } from '../../plan/action-outcome.ts';
import type { ActContext } from '../context.ts';
import { findMatchingGroupSpec } from '../earlier-configuration.ts';
import { runScriptOn } from '../script.ts';

/** Has a manager set labels on many nodes with one command. The script skips nodes that have them already. */
export async function labelNodes(action: ActionOf<'labelNodes'>, context: ActContext): Promise<ActionOutcome> {
  const lines: string[] = [];
  for (const set of action.sets) {
    const group = findMatchingGroupSpec(
      set.group,
      context,
      (candidate) => nodeLabelsHash(candidate, set.zone) === set.hash,
    );
    if (group === undefined) {
      const message = `group "${set.group}" has no labels with the hash ${set.hash}; the next pass plans again`;
      return failed('NoSuchSettings', message, 'soon');
    }
    lines.push(`nodes ${set.hash} ${set.nodeIds.join(' ')}`, ...nodeLabelLines(group, set.zone));
  }
  const labels = Buffer.from(`${lines.join('\n')}\n`).toString('base64');
  return await runScriptOn('node-label', action.via, { labels }, context);
}
