import { shortList } from '../../base/text/few.ts';
import { MINUTE } from '../../base/time.ts';
import type { Cluster } from '../cluster.ts';
import { type Group, isLive } from '../groups/groups.ts';
import { type GroupMember, groupMembers } from '../groups/in-service.ts';
import type { Health } from '../health/health.ts';
import type { HeldSymptom } from '../held-rules.ts';
import type { InstanceSeen } from '../seen/observation.ts';
import { computeMajority } from '../swarm/swarm-view.ts';
import { describeWaitReason } from '../waits/waits.ts';

/** A declared machine, whether it exists or not. */
export interface DeclaredMachine extends GroupMember {
  /** The machine's fixed IP address (logical ID), or else its instance ID. */
  readonly name: string;
  readonly group: Group;
  /** The machine's health, or `undefined` if no instance is running or starting. */
  readonly health: Health | undefined;
}

export function listDeclaredMachines(cluster: Cluster, groups = cluster.groups): readonly DeclaredMachine[] {
  return groups.flatMap((group) =>
    groupMembers(cluster, group).map(({ logicalId, instance }) => {
      const exists = instance !== undefined && isLive(instance);
      const health = exists ? cluster.healthOf({ group, instance, logicalId }) : undefined;
      return { name: logicalId ?? instance?.id ?? group.name, group, logicalId, instance, health };
    }),
  );
}

export function listManagers(cluster: Cluster): readonly DeclaredMachine[] {
  return listDeclaredMachines(
    cluster,
    cluster.groups.filter(({ spec }) => spec.flavor === 'swarm-manager'),
  );
}

/**
 * True if the Swarm is known to have no quorum. That includes an only manager that isn't running, even without a probe.
 */
export function hasLostQuorum(cluster: Cluster): boolean {
  const { quorum, records, managerIds } = cluster;
  if (quorum.kind !== 'notJudged') return quorum.kind === 'lost';
  const running = listManagers(cluster).filter(({ instance }) => instance?.state === 'running');
  return records.genesis?.clusterId !== undefined && managerIds.declared.size === 1 && running.length === 0;
}

/** True if Docker runs on a manager with the Swarm's state, and only a leader is missing. */
export function canVote({ health }: DeclaredMachine): boolean {
  if (health?.kind === 'starting') return health.awaits.kind === 'leaderElected';
  return health?.kind === 'healthy' || (health?.kind === 'held' && health.rule === 'no-quorum');
}

/**
 * For this long, a missing leader is shown as an election and not as a lost quorum. That is three times as long as an
 * election, which takes 13 to 19 s (measured).
 */
export const MAX_ELECTION_TIME = MINUTE;

/** True if enough managers work for an election. A manager that merely runs in EC2 is not enough. */
export function mayElectLeader(cluster: Cluster): boolean {
  return listManagers(cluster).filter(canVote).length >= computeMajority(cluster.managerIds.declared.size);
}

/**
 * Words for each fault of a machine. They replace the health check's own reason, which may quote the machine and so
 * must stay out of mails.
 */
const SYMPTOM_CLAUSES: Readonly<Partial<Record<HeldSymptom, (name: string) => string>>> = {
  silent: (name) => `${name} doesn't answer`,
  'engine-down': (name) => `Docker doesn't run on ${name}`,
  'volume-unmounted': (name) => `the EBS volume with Docker's data is not mounted on ${name}`,
  'volume-full': (name) => `the disk with Docker's data is full on ${name}`,
  unreachable: (name) => `the other managers can't reach ${name}`,
  'raft-state': (name) => `Docker on ${name} can't load the state of the Swarm`,
  'unknown-member': (name) => `the Swarm doesn't know the manager ${name}`,
  'node-down': (name) => `the Swarm lists ${name} as down`,
  'not-joined': (name) => `${name} has not joined the Swarm`,
  'boot-failed': (name) => `the boot script of ${name} has failed`,
  'boot-stuck': (name) => `the boot script of ${name} doesn't finish`,
};

/** Says in a clause why a machine doesn't work. */
export function describeMachineState({ name, health }: DeclaredMachine): string {
  if (health === undefined) return `no machine runs at ${name}`;
  switch (health.kind) {
    case 'broken':
      return SYMPTOM_CLAUSES[health.symptom]?.(name) ?? `${name} is unhealthy (${health.symptom})`;
    case 'starting':
      return `the controller is waiting for ${describeWaitReason(health.awaits, name)}`;
    case 'blank':
      return `${name} has not joined the Swarm yet`;
    case 'demoted':
      return `${name} is a worker, although it should be a manager`;
    case 'held':
      return health.rule === 'zone-outage' ? `EC2 doesn't know the state of ${name}` : `${name} doesn't work`;
    case 'notAsked':
    case 'unknown':
      return `${name} has not answered`;
    case 'healthy':
      return `${name} works`;
  }
}

/** Says in a clause why the Swarm has no leader. */
export function describeMissingVotes(cluster: Cluster): string {
  if (mayElectLeader(cluster)) return 'enough managers run, but they have not elected a leader';
  const absent = listManagers(cluster).filter((manager) => !canVote(manager));
  return shortList(absent.map(describeMachineState));
}

/** Formats a command of the AWS CLI. It names the Region of `zone`, because a mail's reader may have another default. */
export function formatInstanceCommand(action: string, zone: string, instances: readonly InstanceSeen[]): string {
  const region = zone.replace(/(?<=\d)\D.*/, '');
  return `aws ec2 ${action} --region ${region} --instance-ids ${instances.map(({ id }) => id).join(' ')}`;
}
