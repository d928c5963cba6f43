import type { ClusterStatus } from '../../../../aws/store/status.ts';
import type { Store } from '../../../../aws/store/store.ts';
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
  if (!isAfterCommit(status, committed)) {
    return 'the controller has not completed a pass since it got the new configuration';
  }
  const events = await store.events(200, committed.committedAt);
  // Also report the controller's last termination of a machine, because that event says why the machine never became
  // healthy. The controller's status only says that launches keep failing.
  const lastTermination = events.find(({ kind, name }) => kind === 'action' && name === 'terminate');
  const failures = events
    .filter(({ kind, name }) => (kind === 'action-failed' && name !== 'deploy') || kind === 'error')
    .map(({ name, subject, reason }) => `failed: ${name} ${subject}: ${reason}`);
  const reasons = [
    ...(lastTermination === undefined
      ? []
      : [`last terminated: ${lastTermination.subject}: ${lastTermination.reason}`]),
    ...[...Map.groupBy(status.held, ({ rule, reason }) => `${rule} ${reason}`).values()].map(
      (alike) => `held: ${alike[0]?.rule} ${alike.map(({ subject }) => subject).join(', ')}: ${alike[0]?.reason}`,
    ),
    ...status.waiting.map(({ what, subject }) => `waiting: ${what} ${subject}`),
    ...new Set(failures),
  ];
  return reasons.length === 0
    ? 'nothing is blocked, it only needs more time'
    : reasons.slice(0, MAX_REASONS).join('; ');
}
