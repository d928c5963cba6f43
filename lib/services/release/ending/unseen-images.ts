import { shortList } from '../../../base/text/few.ts';
import type { DeployOutcome } from '../../model/outcome.ts';
import { listDataDiskMounts } from '../../rules/inventory/describe-service.ts';

/**
 * Safety 30: an image that no machine had during the plan is checked after its start. If the command stops waiting
 * before that, the person must hear that the check is missing.
 */
export function warnOfUnseenImages(outcome: DeployOutcome): readonly string[] {
  if (outcome.kind !== 'stopped' || outcome.error.code === 'StackFailed' || outcome.undone !== undefined) return [];
  const { changes, evidence } = outcome.plan;
  return changes.flatMap(({ name, verb, spec = {}, watch }) => {
    const volumes = listDataDiskMounts(spec).map(({ volume }) => volume);
    const isUnseen = verb === 'change' && watch?.needsSecondLook && !evidence?.images.has(name);
    if (!isUnseen || volumes.length === 0 || outcome.held?.includes(name)) return [];
    const found = `can't tell yet whether a \`VOLUME\` of the new image of ${name} hides a part of ${shortList(volumes)}`;
    return `${found}. When ${name} runs, run \`everswarm doctor\``;
  });
}
