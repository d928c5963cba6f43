import { settingsHash } from '../../../spec/groups/settings-hash.ts';
import type { GroupSpec } from '../../../spec/spec.ts';
import type { ActionOf } from '../../plan/action.ts';
import { type ActionOutcome, failed } from '../../plan/action-outcome.ts';
import { combineOutcomes, runScriptOnMany } from '../batches.ts';
import type { ActContext } from '../context.ts';
import { findMatchingGroupSpec } from '../earlier-configuration.ts';

/** Changes the labels of running Docker daemons without a restart. The script skips daemons that have them already. */
export async function applySettings(action: ActionOf<'applySettings'>, context: ActContext): Promise<ActionOutcome> {
  const group = findMatchingGroupSpec(action.group, context, (candidate) => settingsHash(candidate) === action.hash);
  if (group === undefined) {
    const message = `group "${action.group}" has no settings with the hash ${action.hash}; the next pass plans again`;
    return failed('NoSuchSettings', message, 'soon');
  }
  const parameters = { hash: action.hash, labels: encodeLabels(group) };
  return combineOutcomes(await runScriptOnMany('engine-settings', action.instanceIds, parameters, context));
}

/**
 * Encodes a group's engine labels as Base64, with one line for each label, so that no shell interprets a value. A group
 * without labels gets a single newline.
 */
function encodeLabels({ labels }: GroupSpec): string {
  const lines = Object.entries(labels)
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([key, value]) => `${key}=${value}\n`);
  return Buffer.from(lines.length === 0 ? '\n' : lines.join('')).toString('base64');
}
