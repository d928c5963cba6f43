import { describeAmis, ImageError, readNewestAmi } from '../../../aws/ec2/images.ts';
import { buildRefreshedAmiPin } from '../../../aws/ec2/pin-images.ts';
import { errorCode, errorMessage, isAwsError, isUnauthorized, isUnavailable } from '../../../aws/errors.ts';
import { declaredGroups, ownEntry } from '../../../cluster/groups/groups.ts';
import { isAutomaticRefresh } from '../../../cluster/groups/refresh-window.ts';
import { isOldAmi } from '../../../cluster/groups/stale-amis.ts';
import type { ImageCheck } from '../../../cluster/records.ts';
import { failedTrials, nextTrialAt } from '../../../cluster/trials/trial.ts';
import { configHash } from '../../../spec/groups/config-hash.ts';
import type { GroupSpec, PinnedImage } from '../../../spec/spec.ts';
import type { ActionOf } from '../../plan/action.ts';
import { type ActionOutcome, failed, succeededOutcome } from '../../plan/action-outcome.ts';
import type { ActContext } from '../context.ts';
import { commitChange } from './commit.ts';

type Refresh = ActionOf<'refreshImage'>;

/**
 * How many start times of unfinished AMI refreshes a group remembers. They only have to show whether a machine has been
 * outdated for a week, so the oldest can be dropped.
 */
const MAX_UNFINISHED_PINS = 10;

/** The group whose AMI is refreshed, and the AMI that it has now. */
interface PinnedGroup {
  readonly spec: GroupSpec;
  readonly pinned: PinnedImage;
}

/**
 * Looks up the newest AMI for a group of machines, and stores it in the cluster's settings if it is new. The planner
 * then rolls it out. A crash after storing loses only the record that the controller, not a person, made the change.
 */
export async function refreshImage(action: Refresh, context: ActContext): Promise<ActionOutcome> {
  const { committed } = context;
  const name = action.group;
  const spec = ownEntry(committed.spec.groups, name);
  const pinned = ownEntry(committed.images, name);
  if (spec === undefined || pinned === undefined) {
    return failed('NothingToRefresh', `group "${name}" has no pinned image; the next pass plans again`, 'soon');
  }
  let newest: PinnedImage;
  try {
    const [image] = action.onlyIfGone ? await describeAmis([pinned.imageId], context.ec2) : [];
    if (image?.state === 'available') {
      await recordCheck(name, {}, context);
      return succeededOutcome(`EC2 still offers ${pinned.imageId}, so it stays`);
    }
    newest = await findNewestImage(action, { spec, pinned }, context);
  } catch (error) {
    return await handleFailedLookup({ group: name, pinned }, error, context);
  }
  if (newest.imageId === pinned.imageId) {
    await recordCheck(name, await checkAge(pinned, context), context);
    return succeededOutcome(`${pinned.imageId} is still the newest image`);
  }
  if (action.onlyLooks) {
    const problem = `${newest.imageId} is newer, but only a person may replace the machines of ${name}`;
    await recordCheck(name, { problem, isHeld: true, stale: undefined }, context);
    return succeededOutcome(problem);
  }
  return await adoptImage(action, { spec, pinned, newest }, context);
}

async function findNewestImage(
  { group: name }: Refresh,
  { spec, pinned }: PinnedGroup,
  context: ActContext,
): Promise<PinnedImage> {
  const newest = await readNewestAmi(name, spec, context, context.clock.now());
  if (newest.imageId === pinned.imageId) return newest;
  const goodHash = context.records.rollouts.get(name)?.good?.hash;
  return await buildRefreshedAmiPin({ spec, pinned, goodHash }, newest, context);
}

/** Finds out whether an AMI without a successor is stale. If EC2 doesn't say, the previous verdict stays. */
async function checkAge({ imageId }: PinnedImage, { ec2, clock }: ActContext): Promise<Pick<ImageCheck, 'stale'>> {
  try {
    const [{ createdAt } = {}] = await describeAmis([imageId], ec2);
    return { stale: isOldAmi(createdAt, clock.now()) ? { imageId, createdAt } : undefined };
  } catch (error) {
    if (!isAwsError(error)) throw error;
    return {};
  }
}

/** Turns a failed lookup of an AMI into an outcome, and records the problem unless it is transient. Bugs are thrown. */
async function handleFailedLookup(
  { group, pinned }: { readonly group: string; readonly pinned: PinnedImage },
  error: unknown,
  context: ActContext,
): Promise<ActionOutcome> {
  const cause = error instanceof ImageError && error.cause !== undefined ? error.cause : error;
  if (isUnavailable(cause)) return failed(errorCode(cause), errorMessage(cause), 'soon');
  if (!(error instanceof ImageError) && !isAwsError(error)) throw error;
  // The updates also end if the publisher deletes the parameter, or if the account may not use the newer AMI. And
  // they end if the controller may not read the parameter, because a rollout has returned to an earlier `ami`.
  const hasNoSuccessor = error instanceof ImageError && error.code === 'UnusableImage';
  const age = hasNoSuccessor || isUnauthorized(cause) ? await checkAge(pinned, context) : {};
  await recordCheck(group, { problem: errorMessage(error), ...age }, context);
  return failed(error instanceof ImageError ? error.code : errorCode(error), errorMessage(error), 'backoff');
}

/**
 * Stores a newer AMI in the settings of a group of machines, so that a rollout follows. It only records the reason
 * instead if this AMI was rolled back before.
 */
async function adoptImage(
  action: Refresh,
  { spec, pinned, newest }: PinnedGroup & { readonly newest: PinnedImage },
  context: ActContext,
): Promise<ActionOutcome> {
  const { committed, records } = context;
  const { group: name, reason, onlyIfGone } = action;
  const previousCheck = records.imageChecks?.get(name);
  const hash = configHash(spec, newest, name);
  const problem = onlyIfGone ? undefined : explainNoRetry({ ...newest, hash }, previousCheck, context);
  if (problem !== undefined) {
    await recordCheck(name, { problem, stale: undefined }, context);
    return succeededOutcome(problem);
  }
  // A person's change that meets a withdrawn AMI is still that person's change, and doesn't wait for the window.
  const group = declaredGroups(context).find((declared) => declared.name === name);
  const isRefreshing = group !== undefined && isAutomaticRefresh(context, group);
  const isAutomatic = isRefreshing || (group !== undefined && group.rollout.good?.hash === group.hash);
  const unfinishedPins = [...(pinned.unfinishedPins ?? []), pinned.pinnedAt].slice(-MAX_UNFINISHED_PINS);
  const image = {
    ...newest,
    ...(onlyIfGone && isAutomatic && { automaticFor: hash }),
    ...(isRefreshing && { unfinishedPins }),
  };
  const changed = { ...committed, images: { ...committed.images, [name]: image } };
  const what = `replaces the image of ${name}, ${pinned.imageId}, by ${newest.imageId}`;
  const outcome = await commitChange(changed, { name: action.kind, group: name, reason, what }, context);
  // `refreshedTo` marks a routine AMI update, which is rolled back if it fails. If EC2 no longer offers the old AMI,
  // no rollback is possible.
  if (outcome.ok) await recordCheck(name, { refreshedTo: onlyIfGone ? undefined : hash, stale: undefined }, context);
  return outcome;
}

/** Stores the result of this check for a newer AMI, and keeps what earlier refreshes have recorded. */
function recordCheck(
  group: string,
  result: Partial<ImageCheck>,
  { records, store, lease, clock }: ActContext,
): Promise<void> {
  const previousCheck = records.imageChecks?.get(group);
  return store.put(lease, 'imageChecks', {
    group,
    at: clock.now(),
    problem: undefined,
    refreshedTo: previousCheck?.refreshedTo,
    ...(previousCheck?.trial && { trial: previousCheck.trial }),
    ...(previousCheck?.stale && { stale: previousCheck.stale }),
    ...result,
  });
}

/** Explains why an AMI that has failed is not tried again now. Returns `undefined` if the AMI may be tried. */
function explainNoRetry(
  { imageId, hash }: { readonly imageId: string; readonly hash: string },
  previousCheck: ImageCheck | undefined,
  { records, clock }: ActContext,
): string | undefined {
  const rolledBack = `the newest image, ${imageId}, was rolled back`;
  const waits = 'the controller waits for another one';
  const trials = failedTrials(records, imageId);
  const recent = trials.find((trial) => clock.now() < nextTrialAt(trial));
  if (recent !== undefined) {
    const at = nextTrialAt(recent);
    const again = Number.isFinite(at) ? `, or tries it again after ${new Date(at).toISOString().slice(0, 10)}` : '';
    return `${rolledBack}, because ${recent.failure?.why}; ${waits}${again}`;
  }
  const isDueAgain = trials.some((trial) => trial.hash === hash);
  return hash === previousCheck?.refreshedTo && !isDueAgain ? `${rolledBack}; ${waits}` : undefined;
}
