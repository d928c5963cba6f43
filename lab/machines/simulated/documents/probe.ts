import { DRAINED_LABEL, LABELS_LABEL, LOGICAL_ID_LABEL, SETTINGS_LABEL } from '../../../../lib/base/names.ts';
import type { Disk } from '../disk.ts';
import type { Machine } from '../machine.ts';
import { answers, read } from '../swarm/client.ts';
import type { Engine, Participant } from '../swarm/engine.ts';
import { NO_LEADER_MESSAGE, SwarmError } from '../swarm/errors.ts';
import { renewCertificate } from '../swarm/lifecycle.ts';
import type { NodeRecord, SwarmState } from '../swarm/log.ts';
import { memberOf, updateNode } from '../swarm/membership.ts';
import type { World } from '../swarm/world.ts';
import type { Outcome, Script } from './document.ts';
import { listLines } from './node-list.ts';
import { servicesLine } from './services.ts';
import { disksLine, fileSystemField, volumesLine } from './volumes.ts';

/**
 * `probe`. The machine's report about itself, in the format that `templates/README.md` describes. Succeeds even if the
 * machine is unhealthy.
 */
export async function probe({ world, machine, key, text }: Script): Promise<Outcome> {
  const { engine } = machine;
  await world.clock.sleep(world.draw(machine.slow === 'script' ? [17_000, 25_000] : [150, 300]));
  if (engine !== undefined) renewCertificate(world, engine);
  const disk = engine?.disk;
  const ends = disk?.swarm?.certificateEnds;
  const seconds = (milliseconds: number) => Math.floor(milliseconds / 1000);
  const lines = [
    'everswarm-probe 1',
    `instance ${machine.launchRequest.instanceId}`,
    `boot-id ${machine.bootId}`,
    `uptime ${seconds(world.clock.now() - machine.poweredAt)}`,
    `clock ${seconds(world.clock.now() + machine.clockSkew)}`,
    `boot ${machine.boot.state}${machine.boot.state === 'failed' ? ` ${machine.boot.reason}` : ''}`,
    ...(text.includes('boot-step') && machine.boot.state === 'running'
      ? [`boot-step ${machine.bootStep ?? 'none'}`]
      : []),
    `free ${freeBytes(disk ?? machine.root)}`,
    // A released controller refuses a report with lines that its own script doesn't print.
    ...(text.includes('root-free')
      ? [`used ${usedBytes(disk ?? machine.root)}`, `root-free ${freeBytes(machine.root)}`]
      : []),
    ...fileSystemField(disk ?? machine.root, text).map((field) => `file-system ${field}`),
    ...fileSystemField(machine.root, text).map((field) => `root-file-system ${field}`),
    ...(text.includes('watchdog $watchdog') ? ['watchdog connected 0'] : []),
    ...growableLine(machine, text),
    `mounted ${machine.mounted ? 'yes' : 'no'}`,
    `raft ${disk?.swarm?.raft === undefined || disk.damage === 'raft-deleted' ? 'none' : 'present'}`,
    `raft-age ${raftAge(disk, machine.clockSkew)}`,
    `certificate ${ends === undefined ? 'none' : seconds(ends)}`,
    `software ${machine.brokenServices === undefined ? 'ok' : 'failed connection refused'}`,
    ...disksLine(machine, text),
  ];
  const stopped = engine === undefined || engine.stopped;
  if (engine === undefined || !answers(engine)) {
    const running = engine?.hung === true && text.includes('engine=late') ? 'late' : 'down';
    const state = stopped ? 'stopped' : engine.process === 'down' ? 'failed' : running;
    lines.push(`engine ${state}`, 'nodes not-a-manager');
  } else {
    const proof = key === 'prove' ? [`write ${await commitWrite(world, engine)}`] : [];
    const facts = info(world, engine);
    const listed = await nodes(world, machine, engine);
    const isLate = facts.localState === 'active' && (machine.slow === 'info' || listed.includes(LATE_NODES));
    lines.push('engine up', `info ${JSON.stringify({ ...facts, ...(isLate && LATE_INFO) })}`, ...listed, ...proof);
  }
  lines.push('end');
  return { exitCode: 0, stdout: `${lines.join('\n')}\n`, stderr: '' };
}

/** The line `growable`, which the script of an older version doesn't print. */
export function growableLine({ engine }: Machine, script: string): readonly string[] {
  return engine?.disk.isGrowable === true && script.includes('growable') ? ['growable yes'] : [];
}

/** The line `space` of the document `network`. */
export function spaceLine({ engine, root }: Machine, script: string): string {
  const disk = engine?.disk ?? root;
  const fileSystems = [disk, root].flatMap((one) => fileSystemField(one, script));
  return ['space', usedBytes(disk), freeBytes(disk), freeBytes(root), ...fileSystems].join(' ');
}

function usedBytes(disk: Disk): number {
  return disk.usedBytes ?? Math.ceil(disk.sizeGiB * 2 ** 30 * 0.15);
}

function freeBytes(disk: Disk): number {
  return disk.sizeGiB * 2 ** 30 - usedBytes(disk);
}

/**
 * First entry and time of the newest Raft file. A file is named after its first entry, and a new file comes only with
 * each snapshot, every 10,000 entries (swarmkit's `SnapshotInterval`). So only the time shows which of two disks is
 * newer.
 */
function raftAge(disk: Disk | undefined, clockSkew: number): string {
  const raft = disk?.swarm?.raft;
  if (raft === undefined || disk?.damage === 'raft-deleted') return 'none';
  const first = Math.floor(raft.head.index / 10_000) * 10_000;
  return `${first} ${Math.floor((raft.changedAt + clockSkew) / 1000)}`;
}

/** The `Swarm` part of `docker info`. */
export function info(world: World, engine: Engine) {
  const { swarm } = engine.disk;
  const known = swarm !== undefined && engine.local !== 'inactive' && engine.local !== 'locked';
  return {
    version: world.timings.engineVersion,
    nodeId: known ? swarm.nodeId : '',
    nodeAddr: known ? engine.address : '',
    localState: engine.local,
    controlAvailable: engine.voter !== undefined && engine.local === 'active',
    error: engine.error ?? (isLeaderless(engine) ? NO_LEADER : ''),
    clusterId: known && engine.voter !== undefined ? swarm.clusterId : '',
  };
}

const NO_LEADER = `rpc error: code = Unknown desc = ${NO_LEADER_MESSAGE}`;

function isLeaderless(engine: Engine): boolean {
  return engine.voter !== undefined && engine.voter.leader === undefined;
}

/** The real script also gives up after 5 s. */
const WRITE_TIMEOUT = 5000;

/** Updates the machine's own node without a change. That succeeds only with a quorum. */
async function commitWrite(world: World, engine: Engine): Promise<'committed' | 'failed'> {
  const node = engine.disk.swarm?.nodeId ?? '';
  try {
    await updateNode(world, engine, node, 'proves the quorum', () => ({}), WRITE_TIMEOUT);
    return 'committed';
  } catch (error) {
    if (!(error instanceof SwarmError)) throw error;
    return 'failed';
  }
}

/** The real script also gives up after 6 s. */
const LIST_TIMEOUT = 6000;
const LATE_NODES = 'nodes failed no answer within 6 s';
/** The real script then reads the rest from the node's certificate. */
const LATE_INFO = { nodeAddr: '', error: 'docker info did not answer within 4 s' };

async function nodes(world: World, machine: Machine, engine: Engine): Promise<readonly string[]> {
  if (engine.voter === undefined) return ['nodes not-a-manager'];
  if (machine.slow === 'nodes') return world.clock.sleep(LIST_TIMEOUT).then(() => [LATE_NODES]);
  const askedAt = world.clock.now();
  try {
    const { state, leader } = await read(world, engine, LIST_TIMEOUT);
    const seen = listNodes(world, state, leader);
    const sorted = [
      ...seen.filter(({ manager }) => manager !== null),
      ...seen.filter(({ manager }) => manager === null),
    ];
    const isSmall = seen.length <= MOST_COUNTED;
    const lines = sorted.map((node) =>
      JSON.stringify(leader.engine === engine ? { ...node, ...tasksOf(state, node, isSmall) } : node),
    );
    return [
      ...listLines(machine, lines, world.clock.now()),
      ...servicesLine(machine, state),
      ...volumesLine(machine, state),
    ];
  } catch (error) {
    if (!(error instanceof SwarmError)) throw error;
    return [world.clock.now() - askedAt >= LIST_TIMEOUT ? LATE_NODES : `nodes failed ${error.message}`];
  }
}

/** In a Swarm with more nodes than this, the leader counts only the tasks of drained nodes. */
const MOST_COUNTED = 100;

/** The tasks that should run on a node, or those that have not ended on a drained one. */
function tasksOf(state: SwarmState, { id, availability }: Pick<NodeRecord, 'id' | 'availability'>, isSmall: boolean) {
  const isDrained = availability === 'drain';
  if (!isDrained && !isSmall) return {};
  const own = [...state.tasks.values()].filter((task) => task.nodeId === id);
  if (!isDrained) return { tasks: own.filter((task) => task.state !== 'stopping').length };
  const longest = Math.max(0, ...own.map(({ serviceId }) => state.services.get(serviceId)?.grace ?? 0));
  return { tasks: own.length, ...(longest > 0 ? { stopSeconds: Math.ceil(longest / 1000) } : {}) };
}

/** The part of `docker node inspect` that the probe reports, for each node. */
export function listNodes(world: World, state: SwarmState, leader: Participant) {
  return [...state.nodes.values()].map((node) => ({
    id: node.id,
    version: node.version,
    hostname: node.hostname,
    role: node.role,
    availability: node.availability,
    state: node.state,
    addr: node.address,
    logicalId: node.engineLabels[LOGICAL_ID_LABEL] ?? '',
    settings: node.engineLabels[SETTINGS_LABEL] ?? '',
    drained: node.labels[DRAINED_LABEL] ?? '',
    labelled: (node.labels[LABELS_LABEL] ?? '').slice(0, 12),
    manager: managerStatus(world, state, leader, node),
  }));
}

export function managerStatus(world: World, state: SwarmState, leader: Participant, node: NodeRecord) {
  const member = memberOf(state, node.id);
  if (member === undefined) return null;
  const from = leader.voter.leaderState?.unreachableFrom.get(member.raftId);
  return {
    reachability: from !== undefined && from <= world.clock.now() ? 'unreachable' : 'reachable',
    leader: member.raftId === leader.raft.raftId,
    addr: `${member.address}:2377`,
  };
}
