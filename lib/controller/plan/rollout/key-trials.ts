import { SECOND } from '../../../base/time.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import { type Group, isLive } from '../../../cluster/groups/groups.ts';
import {
  customerKey,
  describeKeyProblem,
  hashKeyTrialSubject,
  hasKeyTrialPassed,
  lastKeyTrial,
} from '../../../cluster/launches/key-trials.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import { until } from '../../../cluster/waits/wait-kinds.ts';
import type { Draft } from '../draft.ts';

const TRIAL_RUNS = { what: until('ebsKeyTested'), remedy: 'look at the instance in EC2' };
const READ_AGAIN = 5 * SECOND;

/**
 * Keeps healthy machines until EC2 has shown that it can encrypt the volume of a replacement (Safety 38).
 * @returns true if nothing speaks against the KMS key for EBS. The controller reads the key and plans again before it
 * acts
 */
export function proveKey(cluster: Cluster, draft: Draft, group: Group): boolean {
  const { observation, now } = cluster;
  draft.askAboutKey();
  const problem = describeKeyProblem(cluster);
  if (problem !== undefined) draft.hold('ebs-key', group.name, `healthy machines stay, because ${problem}`);
  if (observation.ebsKey?.seen === false) {
    draft.hold(
      'rollout',
      group.name,
      'EC2 has not said which key encrypts new volumes; the controller asks again',
      now + READ_AGAIN,
    );
    return false;
  }
  const key = customerKey(cluster);
  if (key === undefined) return problem === undefined;
  const last = lastKeyTrial(cluster);
  if (last !== undefined && now - last.launchedAt < LIMITS.keyTrial) return hasKeyTrialPassed(last);
  // The instance that tests the KMS key waits for other launches, so that it can't take the quota's last vCPUs from a
  // repair.
  const isLaunching = draft.actions.some(({ kind }) => kind === 'launch' || kind === 'tryKey');
  if (isLaunching || observation.keyTrials?.some(isLive)) draft.waitForAws(TRIAL_RUNS, group.name);
  else tryKey(cluster, draft, { group, key });
  return false;
}

function tryKey(cluster: Cluster, draft: Draft, { group, key }: { group: Group; key: string }): void {
  const groupMachines = cluster.machines.filter((machine) => machine.group === group);
  const used = groupMachines.flatMap(({ instance }) => instance.subnetId ?? []);
  const subnetIds = cluster.committed.deployment.subnets.map(({ id }) => id);
  draft.act({
    kind: 'tryKey',
    group: group.name,
    version: group.version,
    subject: hashKeyTrialSubject(cluster, key),
    after: lastKeyTrial(cluster)?.id,
    subnetIds: subnetIds.filter((id) => used.length === 0 || used.includes(id)),
    reason: `before a healthy machine of ${group.name} ends, an empty instance tries ${key}`,
  });
}

/** True if EC2 keeps refusing to launch the instance that tests the KMS key for EBS. */
export function cannotTryKey({ input }: Cluster): boolean {
  return input.lastFailures?.some(({ kind, isLasting }) => kind === 'tryKey' && isLasting) === true;
}

export function endKeyTrials({ observation: { keyTrials = [] } }: Cluster, draft: Draft): void {
  const instanceIds = keyTrials.flatMap(({ id, state }) => (state === 'running' || state === 'stopped' ? id : []));
  if (instanceIds.length === 0) return;
  draft.act({
    kind: 'endKeyTrial',
    instanceIds: instanceIds.sort(),
    reason: 'it has shown that the key for EBS works',
  });
}
