import { RunInstancesCommand } from '@aws-sdk/client-ec2';
import { BootScriptError } from '../../../aws/boot/boot.ts';
import {
  errorCode,
  errorMessage,
  isAwsError,
  isBusyResource,
  isCapacity,
  isImageRefused,
  isThrottle,
  isTokenMismatch,
  isTokenOfTerminated,
  isTransient,
} from '../../../aws/errors.ts';
import { shortList } from '../../../base/text/few.ts';
import { SECOND, type Timestamp } from '../../../base/time.ts';
import { namesToTakeOver } from '../../../cluster/disks/reserved-names.ts';
import { chooseNextFallback, recordRefusal } from '../../../cluster/launches/fallback.ts';
import {
  addLaunchRemedy,
  countLaunchFailure,
  isTransientLaunchError,
} from '../../../cluster/launches/launch-remedies.ts';
import { findRefusedImage } from '../../../cluster/launches/refused-image.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { LaunchRecord } from '../../../cluster/records.ts';
import type { LaunchAction } from '../../plan/action.ts';
import { type ActionOutcome, failed, outdatedOutcome, succeededOutcome } from '../../plan/action-outcome.ts';
import { findRecordedLaunch } from '../../plan/record-writes.ts';
import type { ActContext } from '../context.ts';
import { committedAtVersion } from '../earlier-configuration.ts';
import { buildLaunchRequest, LaunchRequestError, toRunInstancesInput } from './launch-request.ts';

/**
 * Launches machines, and never launches them twice.
 *
 * Stores the request, sends it with a client token derived from the launch's number (`generation`), and stores the
 * answer. After an interruption, the controller finds the record in the state `intended` and repeats the request. EC2
 * then answers with the instances of the first attempt, even if those were fewer than asked for, or launches them now.
 */
export async function launchMachines(action: LaunchAction, context: ActContext): Promise<ActionOutcome> {
  const intent = action.replay ? findRecordedLaunch(action, context.records) : createLaunchRecord(action, context);
  if ('ok' in intent) return intent;
  const wait = await context.pace.turn(intent.count);
  if (wait > 0) {
    const message = `EC2's launch rate limit is reached; this launch can start in ${Math.ceil(wait / SECOND)} s`;
    return failed('LaunchPaced', message, 'soon');
  }
  if (!action.replay) await context.store.put(context.lease, 'launches', intent);
  // If the plan has become too old, the launch stays stored as `intended`, and the next round sends or abandons it.
  if (!context.isCurrent()) return outdatedOutcome();
  let instanceIds: string[];
  try {
    const answer = await context.ec2.send(new RunInstancesCommand(toRunInstancesInput(intent.request)));
    instanceIds = (answer.Instances ?? []).flatMap(({ InstanceId }) => InstanceId ?? []);
  } catch (error) {
    if (!isAwsError(error)) throw error;
    return await handleRefusal(error, { intent, action }, context);
  }
  if (instanceIds.length === 0 || instanceIds.length > intent.count) {
    const message = `RunInstances returned ${instanceIds.length} instances instead of ${intent.count}; repeating the request`;
    return failed('IncompleteAnswer', message, 'soon');
  }
  await context.store.put(context.lease, 'launches', {
    ...intent,
    state: 'launched',
    instanceIds,
    launchedAt: intent.launchedAt ?? context.clock.now(),
    lastError: undefined,
  });
  const missing = intent.count - instanceIds.length;
  const type = intent.search === undefined ? '' : ` with the fallback type ${intent.request.instanceType}`;
  const launched = `launched ${shortList(instanceIds)}${type}`;
  return succeededOutcome(missing === 0 ? launched : `${launched}; EC2 had no capacity for ${missing} more`);
}

function createLaunchRecord(action: LaunchAction, context: ActContext): LaunchRecord | ActionOutcome {
  const previous = context.records.launches.get(action.slot);
  if (previous !== undefined && previous.generation >= action.generation) {
    const message = `${action.slot} has had a launch with generation ${previous.generation}; the next pass plans again`;
    return failed('StaleGeneration', message, 'soon');
  }
  try {
    const committed = committedAtVersion(action.version, action.group, context);
    if ('ok' in committed) return committed;
    const request = buildLaunchRequest(committed, action, namesToTakeOver(context.records));
    return {
      slot: action.slot,
      group: action.group,
      generation: action.generation,
      count: request.count,
      request,
      state: 'intended',
      instanceIds: [],
      intendedAt: context.clock.now(),
      launchedAt: undefined,
      confirmedAt: undefined,
      failures: action.failures,
      ...(action.failedMachines !== undefined && { failedMachines: action.failedMachines }),
      lastError: undefined,
      ...(action.fallback && { search: action.fallback.search }),
      ...rememberRefusedImage(previous, action, request.imageId),
      earlier: action.order.kind === 'subnet' ? listRecentLaunches(previous, context.clock.now()) : [],
    };
  } catch (error) {
    if (error instanceof LaunchRequestError || error instanceof BootScriptError) {
      return failed(error.code, error.message, 'backoff');
    }
    throw error;
  }
}

/**
 * Keeps an AMI's refusal in mind while launches with another AMI only meet transient errors, such as a lack of capacity.
 * Otherwise the controller would alternate between both AMIs without a pause (Safety 9). After any other failure, the
 * refused AMI gets another try, because it may be back.
 */
function rememberRefusedImage(
  previous: LaunchRecord | undefined,
  { fallback }: LaunchAction,
  imageId: string,
): Pick<LaunchRecord, 'earlierRefusedImageId'> {
  if (previous === undefined) return {};
  const isKept = previous.refusedImage === true || fallback !== undefined || isTransientLaunchError(previous.lastError);
  const refused = isKept ? findRefusedImage(previous) : undefined;
  return refused === undefined || refused === imageId ? {} : { earlierRefusedImageId: refused };
}

/**
 * Lists the earlier launches for the same group and zone that are too recent for EC2 to list reliably, so that the new
 * launch record keeps them.
 */
function listRecentLaunches(previous: LaunchRecord | undefined, now: Timestamp): LaunchRecord['earlier'] {
  if (previous === undefined) return [];
  const { instanceIds, launchedAt, earlier } = previous;
  const last = launchedAt === undefined ? [] : [{ instanceIds, launchedAt }];
  return [...earlier, ...last].filter((launch) => now - launch.launchedAt < LIMITS.unlisted);
}

/**
 * Counts the failures in a row after a machine has ended that EC2 no longer lists, for example because it has lost both
 * its tags and its profile. A machine that never became healthy is a failure. Its cause is unknown, so the failure
 * counts as transient, which never pauses launches for hours.
 */
function countUnseenEnd({ state, confirmedAt, failures }: LaunchRecord): number {
  if (confirmedAt !== undefined) return 0;
  return state === 'launched' ? countLaunchFailure(failures, true) : failures;
}

async function handleRefusal(
  error: Error,
  { intent, action }: { readonly intent: LaunchRecord; readonly action: LaunchAction },
  context: ActContext,
): Promise<ActionOutcome> {
  const code = errorCode(error);
  const message = errorMessage(error);
  // A network interface that is still in use, throttling and a transient error don't count as a failed launch, because
  // EC2 has either decided nothing or may have launched the machines. So the launch stays stored as `intended`, and the
  // controller's next round repeats the request.
  if (isBusyResource(error)) return failed(code, `${message} (the previous machine still uses it)`, 'soon');
  if (isThrottle(error)) {
    context.pace.refused();
    return failed(code, message, 'soon');
  }
  if (isTransient(error) && !isCapacity(error)) return failed(code, message, 'soon');

  const lastError = `${code}: ${message}`;
  const failedLaunch = { ...intent, state: 'failed' } as const;
  const { search: _, ...withoutSearch } = failedLaunch;
  // The client token is used up. Either its instance is terminated already, or an older version of Everswarm used the
  // token for a different request, whose instances the planner finds by their tags.
  if (isTokenOfTerminated(error) || isTokenMismatch(error)) {
    const failures = isTokenOfTerminated(error) ? countUnseenEnd(intent) : intent.failures;
    await context.store.put(context.lease, 'launches', { ...withoutSearch, failures, lastError });
    return failed(code, `${message}; the next pass launches again`, 'soon');
  }
  // If EC2 refuses the AMI, a fallback instance type won't help, so the search for one ends.
  const record = recordRefusal(
    isImageRefused(error) ? { ...withoutSearch, refusedImage: true } : failedLaunch,
    lastError,
  );
  await context.store.put(context.lease, 'launches', record);
  const nextFallback = chooseNextFallback({ ...context, now: context.clock.now() }, action, record);
  if (nextFallback !== undefined)
    return failed(code, `${message.replace(/\.$/, '')}; trying ${nextFallback.instanceType}`, 'soon');
  return failed(code, addLaunchRemedy(message, code), 'backoff');
}
