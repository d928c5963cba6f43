import type { EventRecord } from '../../aws/store/events.ts';
import { Cluster } from '../../cluster/cluster.ts';
import { slotOfLogicalId, slotOfZone } from '../../cluster/groups/groups.ts';
import type { LaunchRecord, MissingStateVolume, Operation, Suspicion } from '../../cluster/records.ts';
import type { InstanceSeen, MachineProbe } from '../../cluster/seen/observation.ts';
import type { GroupSpec, PinnedImage } from '../../spec/spec.ts';
import { groupNamed } from '../change/find-group.ts';
import { findMachine } from '../find-machine.ts';
import type { Operator } from '../operator.ts';
import { type ClusterSituation, readSituation } from '../situation.ts';
import type { MachineOverview } from './machine-overview.ts';
import { buildClusterOverview, type GroupOverview } from './overview.ts';

/** Everything that is known of one machine. */
export interface MachineDescription {
  readonly kind: 'machine';
  readonly machine: MachineOverview;
  /** The machine's answer to the health probe, or `undefined` if it was not probed or did not answer. */
  readonly probe: Omit<MachineProbe, 'nodes' | 'nodesComplete'> | undefined;
  /** Why the machine did not answer the health probe, or `undefined` if it answered or was not probed. */
  readonly silent: string | undefined;
  readonly configHash: string | undefined;
  readonly launch: Pick<LaunchRecord, 'slot' | 'generation' | 'state' | 'failures' | 'lastError'> | undefined;
  /** The sign of a fault that the controller has seen on this machine in earlier checks, and is watching. */
  readonly suspicion: Suspicion | undefined;
  /** The work in several steps, such as a replacement, that the controller has started on the machine. */
  readonly operation: Operation | undefined;
  /** Set if the EBS volume that belongs to the machine's fixed IP address (logical ID) no longer exists. */
  readonly missingVolume: MissingStateVolume | undefined;
  /** The latest events about the machine, the newest first. */
  readonly events: readonly EventRecord[];
}

/** The settings of a group of machines from `swarm.yaml`, and the group's current state. */
export interface GroupDescription {
  readonly kind: 'group';
  readonly seen: GroupOverview;
  readonly spec: GroupSpec;
  readonly image: PinnedImage;
  readonly events: readonly EventRecord[];
}

const MAX_SEARCHED_EVENTS = 500;
const MAX_SHOWN_EVENTS = 10;

/**
 * Describes a group or a machine.
 * @param name a group, or an address, instance id or node id
 * @throws OperateError `UnknownMachine`, `WhichMachine`
 */
export async function describeMachineOrGroup(
  operator: Operator,
  name: string,
): Promise<MachineDescription | GroupDescription> {
  const [situation, log] = await Promise.all([
    readSituation(operator, { ask: true }),
    operator.store.events(MAX_SEARCHED_EVENTS),
  ]);
  const overview = buildClusterOverview(situation);
  const group = overview.groups.find((candidate) => candidate.name === name);
  if (group !== undefined) return describeGroup(situation, group, log);
  const machine = findMachine(overview, name);
  const asked = await probeIfUnasked(operator, situation, machine);
  return describeMachine(asked, machine, log);
}

/**
 * Asks this machine for its health if it hasn't been asked yet, because `readSituation` skips the workers that the
 * Swarm lists as ready.
 */
async function probeIfUnasked(
  operator: Operator,
  situation: ClusterSituation,
  { instanceId, state }: MachineOverview,
): Promise<ClusterSituation> {
  const { cluster } = situation;
  if (instanceId === undefined || state !== 'running' || cluster.answerOf(instanceId) !== undefined) return situation;
  const answers = await operator.probe([instanceId]);
  const probes = new Map([...(cluster.observation.probes ?? []), ...answers]);
  return { ...situation, cluster: new Cluster({ ...cluster, observation: { ...cluster.observation, probes } }) };
}

function describeGroup(
  { cluster }: ClusterSituation,
  seen: GroupOverview,
  log: readonly EventRecord[],
): GroupDescription {
  const { spec, image } = groupNamed(cluster.committed, seen.name);
  const names = [seen.name, ...seen.machines.flatMap(namesOf)];
  return { kind: 'group', seen, spec, image, events: findEventsAbout(log, names) };
}

function describeMachine(
  { cluster }: ClusterSituation,
  machine: MachineOverview,
  log: readonly EventRecord[],
): MachineDescription {
  const { instanceId = '' } = machine;
  const instance = cluster.instancesById.get(instanceId);
  const answer = cluster.answerOf(instanceId);
  const { nodes: _, nodesComplete: __, ...probe } = answer?.kind === 'answered' ? answer.probe : {};
  return {
    kind: 'machine',
    machine,
    probe: 'bootId' in probe ? probe : undefined,
    silent: answer?.kind === 'silent' ? answer.reason : undefined,
    configHash: instance?.configHash,
    launch: findLastLaunch(cluster.records.launches, machine, instance),
    suspicion: cluster.records.suspicions.get(instanceId),
    operation: cluster.records.operations.get(instanceId),
    missingVolume: cluster.records.missingVolumes.get(machine.logicalId ?? ''),
    events: findEventsAbout(log, namesOf(machine)),
  };
}

function findLastLaunch(
  launches: ReadonlyMap<string, LaunchRecord>,
  { logicalId, group = '' }: MachineOverview,
  instance: InstanceSeen | undefined,
): MachineDescription['launch'] {
  const record = launches.get(
    logicalId === undefined ? slotOfZone(group, instance?.zone ?? '') : slotOfLogicalId(logicalId),
  );
  if (record === undefined) return undefined;
  if (logicalId === undefined && !record.instanceIds.includes(instance?.id ?? '')) return undefined;
  const { slot, generation, state, failures, lastError } = record;
  return { slot, generation, state, failures, lastError };
}

function namesOf({ logicalId, instanceId, node }: MachineOverview): readonly string[] {
  return [logicalId, instanceId, node?.id].filter((name) => name !== undefined);
}

/** Finds events whose subject or reason has one of the names as a whole word: 10.42.1.1 must not match 10.42.1.10. */
function findEventsAbout(log: readonly EventRecord[], names: readonly string[]): readonly EventRecord[] {
  const searchedNames = new Set(names);
  const words = ({ subject, reason }: EventRecord) => `${subject} ${reason}`.split(/[^0-9A-Za-z.-]+/);
  return log
    .filter((event) => words(event).some((word) => searchedNames.has(word.replace(/\.$/, ''))))
    .slice(0, MAX_SHOWN_EVENTS);
}
