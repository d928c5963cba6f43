import type { EventRecord } from '../../../../aws/store/events.ts';
import type { ClusterStatus } from '../../../../aws/store/status.ts';
import type { Store } from '../../../../aws/store/store.ts';
import { describeWait } from '../../../../cluster/waits/waits.ts';
import type { CommittedSpec } from '../../../../spec/spec.ts';

/** The most reasons that a failed deployment lists, because a response to CloudFormation is limited to 4,096 bytes. */
const MAX_REASONS = 10;

/** Whether the controller wrote this status after it had read the given version of `swarm.yaml`. */
export function isAfterCommit(status: ClusterStatus | undefined, committed: CommittedSpec): status is ClusterStatus {
  return status !== undefined && status.specVersion >= committed.version && status.at >= committed.committedAt;
}

/**
 * Explains why the cluster doesn't match `swarm.yaml` yet, with the reasons from the controller's status and events.
 */
export async function whyNotWhole(
  status: ClusterStatus | undefined,
  committed: CommittedSpec,
  store: Pick<Store, 'events'>,
): Promise<string> {
  const events = await store.events(200, committed.committedAt);
  if (!isAfterCommit(status, committed)) {
    const problem = 'the controller has not completed a pass since it got the new configuration';
    return [problem, ...describeFailures(events)].slice(0, MAX_REASONS).join('; ');
  }
  // Errors after the last completed pass come first, because they explain why the rest of the status is out of date.
  const laterErrors = events.filter(({ kind, at }) => kind === 'error' && at >= status.at);
  // Also report the controller's last termination of a machine, because that event says why the machine never became
  // healthy. The controller's status only says that launches keep failing.
  const lastTermination = events.find(({ kind, name }) => kind === 'action' && name === 'terminate');
  const reasons = [
    ...describeFailures(laterErrors),
    ...(lastTermination === undefined
      ? []
      : [`last terminated: ${lastTermination.subject}: ${lastTermination.reason}`]),
    ...[...Map.groupBy(status.held, ({ rule, reason }) => `${rule} ${reason}`).values()].map(
      (alike) => `held: ${alike[0]?.rule} ${alike.map(({ subject }) => subject).join(', ')}: ${alike[0]?.reason}`,
    ),
    ...status.waiting.filter(({ kind }) => kind === 'bootFinished').map(describeWait),
    ...status.waiting
      .filter(({ kind }) => kind !== 'bootFinished')
      .map(({ what, subject }) => `waiting: ${what} ${subject}`),
    ...describeFailures(events),
  ];
  return reasons.length === 0
    ? 'nothing is blocked, it only needs more time'
    : [...new Set(reasons)].slice(0, MAX_REASONS).join('; ');
}

/**
 * Describes the controller's errors and failed actions. Of repeated errors with the same code, only the newest is kept,
 * because AWS's messages often differ only in a request's ID.
 */
function describeFailures(newestFirst: readonly EventRecord[]): readonly string[] {
  const failures = newestFirst.filter(
    ({ kind, name }) => (kind === 'action-failed' && name !== 'deploy') || kind === 'error',
  );
  const describe = ({ name, subject, reason }: EventRecord) => `failed: ${name} ${subject}: ${reason}`;
  const repeats = Map.groupBy(failures, (event) => (event.kind === 'error' ? event.name : describe(event)));
  return [...repeats.values()].flatMap((alike) => alike.slice(0, 1).map(describe));
}
