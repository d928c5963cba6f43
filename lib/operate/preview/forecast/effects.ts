import { slotOfLogicalId } from '../../../cluster/groups/groups.ts';
import { putRecord, removeRecord } from '../../../cluster/open-records.ts';
import type { EbsVolumeSeen, SwarmNode } from '../../../cluster/seen/observation.ts';
import type { Action, ActionKind, ActionOf } from '../../../controller/plan/action.ts';
import { concernsDisks } from '../../../controller/plan/action-table.ts';
import type { DiskAction } from '../../../controller/plan/disks/actions.ts';
import {
  buildRecordWrite,
  isRecordAction,
  type RecordAction,
  type RecordActionKind,
} from '../../../controller/plan/record-writes.ts';
import { healthyNode, raftAt } from './answers.ts';
import { launchInModel } from './launch.ts';
import { asDown, asReady, type ClusterModel, changeModelNode, electModelLeader, type ModelMachine } from './model.ts';
import { freeStateVolume } from './parts.ts';

type Effect<A extends Action> = (model: ClusterModel, action: A, recorded: boolean) => void;

/**
 * How each kind of the controller's actions changes the simulated cluster on which a change is previewed. Actions that
 * only write a record are handled separately.
 */
const EFFECTS: { readonly [K in Exclude<ActionKind, RecordActionKind | DiskAction['kind']>]: Effect<ActionOf<K>> } = {
  launch: launchInModel,
  attachVolume: (model, { volumeId, instanceId }) =>
    changeVolume(model, volumeId, { state: 'in-use', attachedTo: instanceId, attachment: 'attached' }),
  terminate: (model, { instanceIds }) => terminate(model, instanceIds),
  forceTermination: (model, { suspicion }) => terminate(model, [suspicion.instanceId]),
  restoreTag({ cluster }, { instanceIds }) {
    cluster.instances = cluster.instances.map(({ untagged, ...instance }) =>
      untagged === true && !instanceIds.includes(instance.id) ? { ...instance, untagged } : instance,
    );
  },
  initSwarm(model, { instanceId }) {
    if (model.nodes.length > 0) throw new Error('a Swarm exists already; a second one must not be initialised');
    join(model, instanceId, 'manager');
  },
  join(model, { instanceIds, role }) {
    for (const id of instanceIds) join(model, id, role);
  },
  createVolume(model, action) {
    const { cluster } = model;
    model.serial += 1;
    const fresh = freeStateVolume(action, `vol-${model.serial}`, cluster.now);
    const { snapshotId } = action;
    const restored = snapshotId !== undefined && { snapshotId, mark: 'restoring' as const };
    cluster.volumes = [...cluster.volumes, { ...fresh, ...restored }];
    const former = cluster.volumes.find(({ logicalId }) => logicalId === action.logicalId);
    const nodeId = former && model.disks.get(former.id);
    // A simulated volume that is restored from a snapshot gets the Swarm node of the manager's former volume, because a
    // backup contains the node's state.
    if (snapshotId !== undefined && nodeId !== undefined) model.disks.set(fresh.id, nodeId);
    const record = cluster.records.launches.get(slotOfLogicalId(action.logicalId));
    if (record !== undefined) putRecord(cluster.records, 'launches', { ...record, madeVolumeId: fresh.id });
  },
  markVolume: (model, { volumeId, mark }) => changeVolume(model, volumeId, { mark }),
  unmarkVolume: (model, { volumeId }) => changeVolume(model, volumeId, { mark: undefined }),
  tagBackup: (model, { volumeId, target }) => changeVolume(model, volumeId, { backup: target }),
  // The simulated cluster has no backups, so checking them only records the time of the check.
  checkBackups: ({ cluster }) => putRecord(cluster.records, 'backupCheck', { at: cluster.now, volumes: {} }),
  expireSnapshots: ({ cluster }) => putRecord(cluster.records, 'backupCheck', { at: cluster.now, volumes: {} }),
  applySettings(model, { instanceIds, hash }) {
    for (const id of instanceIds) {
      const machine = machineOf(model, id);
      machine.settings = hash;
      changeModelNode(model, machine.nodeId, (node) => ({ ...node, settings: hash }));
    }
  },
  stopEngine(model, { instanceId, nodeId }) {
    machineOf(model, instanceId).engine = 'down';
    changeModelNode(model, nodeId, asDown);
    electModelLeader(model);
  },
  rebootMachine: restart,
  restartEngine: restart,
  /** The simulated cluster has no connections between tasks, so there is nothing to repair. */
  repairNetwork() {},
  growFileSystem() {},
  /** The simulated cluster has no load balancer, so the actions on URLs change nothing. */
  openAddress() {},
  guardAddress() {},
  closeAddress() {},
  orderAddresses() {},
  removeStrayRules() {},
  registerManager() {},
  deregisterManager() {},
  labelNodes(model, { sets }) {
    for (const { hash, nodeIds } of sets) changeNodes(model, nodeIds, (node) => ({ ...node, labelled: hash }));
  },
  promoteNode: (model, { nodeId }) =>
    changeModelNode(model, nodeId, (node) => ({ ...node, role: 'manager', raft: raftAt(node.address) })),
  activateNodes: (model, { nodeIds }) =>
    changeNodes(model, nodeIds, (node) => ({ ...node, availability: 'active', drainedByUs: false, tasks: 2 })),
  moveServices: (model, { nodeIds }) =>
    changeNodes(model, nodeIds, (node) => ({ ...node, availability: 'pause', drainedByUs: true })),
  drainNodes: (model, { nodeIds }) =>
    changeNodes(model, nodeIds, (node) => ({
      ...node,
      availability: 'drain',
      drainedByUs: node.drainedByUs || node.availability === 'active',
      tasks: 0,
    })),
  demoteNode(model, { nodeId }) {
    if (model.nodes.filter(({ raft }) => raft !== undefined).length === 1)
      throw new Error('the last manager must not be demoted');
    changeModelNode(model, nodeId, (node) => ({ ...node, role: 'worker', raft: undefined }));
    electModelLeader(model);
  },
  removeNodes(model, { nodeIds }) {
    const manager = model.nodes.find(({ id, raft }) => nodeIds.includes(id) && raft !== undefined);
    if (manager !== undefined) throw new Error(`${manager.id} is still a manager; demote it before you remove it`);
    model.nodes = model.nodes.filter(({ id }) => !nodeIds.includes(id));
  },
  leaveSwarm(model, { instanceId }) {
    const attachedVolume = model.cluster.volumes.find(({ attachedTo }) => attachedTo === instanceId);
    if (attachedVolume !== undefined) model.disks.delete(attachedVolume.id);
    machineOf(model, instanceId).engine = 'blank';
  },
  beginRecovery({ cluster }, { recovery }) {
    cluster.records.recovery = { ...recovery, begunAt: cluster.now };
  },
  forceNewCluster(model, { instanceId }) {
    const survivorNodeId = model.machines.get(instanceId)?.nodeId;
    model.nodes = model.nodes.map((node) => ({
      ...(node.id === survivorNodeId ? asReady(node) : asDown(node)),
      role: node.id === survivorNodeId ? 'manager' : 'worker',
      raft: node.id === survivorNodeId ? raftAt(node.address) : undefined,
    }));
    electModelLeader(model);
  },
  rotateTokens({ cluster }, { record }) {
    cluster.records.rotation = record;
  },
  prepareOutage: ({ cluster }, { outage }) => putRecord(cluster.records, 'outage', outage),
  // The simulation doesn't read the KMS key for EBS, so the actions that test the key do nothing.
  tryKey: () => {},
  endKeyTrial: () => {},
  rollBack,
  // The simulation can't know whether a newer AMI exists, so looking for one only records the time of the check.
  refreshImage: ({ cluster }, { group }) =>
    putRecord(cluster.records, 'imageChecks', { group, at: cluster.now, problem: undefined, refreshedTo: undefined }),
};

/**
 * Applies an action of the controller to the simulated cluster. It throws if a real cluster would refuse the action, or
 * if the action would break the cluster.
 * @param recorded false if the controller crashes before it can record the result of a launch
 */
export function applyToModel(model: ClusterModel, action: Action, recorded = true): void {
  if (isRecordAction(action)) {
    writeRecord(model, action);
    return;
  }
  if (concernsDisks(action)) throw new Error('the model has no disks of services');
  // The cast is needed because TypeScript can't infer that the function in `EFFECTS` for this action's kind accepts
  // this action.
  const effect = EFFECTS[action.kind] as Effect<Action>;
  effect(model, action, recorded);
}

function writeRecord({ cluster: { records, now } }: ClusterModel, action: RecordAction): void {
  const write = buildRecordWrite(action, { records, now });
  if ('ok' in write) throw new Error(write.message);
  const { change } = write;
  if (change === undefined) return;
  if ('put' in change) putRecord(records, change.put, change.record);
  else removeRecord(records, change.remove, change.id);
}

function restart(model: ClusterModel, { instanceId, suspicion }: ActionOf<'rebootMachine' | 'restartEngine'>): void {
  putRecord(model.cluster.records, 'suspicions', suspicion);
  const machine = machineOf(model, instanceId);
  machine.engine = 'active';
  changeModelNode(model, machine.nodeId, asReady);
  electModelLeader(model);
}

function changeNodes(model: ClusterModel, nodeIds: readonly string[], change: (node: SwarmNode) => SwarmNode): void {
  for (const id of nodeIds) changeModelNode(model, id, change);
}

function changeVolume({ cluster }: ClusterModel, id: string, fields: Partial<EbsVolumeSeen>): void {
  cluster.volumes = cluster.volumes.map((volume) => (volume.id === id ? { ...volume, ...fields } : volume));
}

function machineOf({ machines }: ClusterModel, id: string): ModelMachine {
  const machine = machines.get(id);
  if (machine === undefined) throw new Error(`there is no machine ${id}`);
  return machine;
}

function terminate(model: ClusterModel, ids: readonly string[]): void {
  const { cluster, machines } = model;
  for (const id of ids) {
    changeModelNode(model, machines.get(id)?.nodeId, asDown);
    machines.delete(id);
  }
  cluster.instances = cluster.instances.map((instance) =>
    ids.includes(instance.id) && instance.state !== 'terminated' ? { ...instance, state: 'shutting-down' } : instance,
  );
  electModelLeader(model);
}

/** Joins a simulated machine to the Swarm. As on a real machine, nothing happens until it has finished booting. */
function join(model: ClusterModel, id: string, role: 'manager' | 'worker'): void {
  const { cluster } = model;
  const machine = machineOf(model, id);
  const instance = cluster.instances.find((candidate) => candidate.id === id);
  if (machine.engine !== 'blank' || instance === undefined) return;
  if (role === 'manager' && model.nodes.some(({ logicalId }) => logicalId === instance.logicalId))
    throw new Error(`${instance.logicalId} can't join while its former node is still in the Swarm`);
  model.serial += 1;
  const nodeId = `node-${model.serial}`;
  const node = healthyNode(instance, { id: nodeId, role, settings: machine.settings });
  model.nodes = [...model.nodes, { ...node, tasks: 0, labelled: '' }];
  machine.nodeId = nodeId;
  machine.engine = 'active';
  const attachedVolume = cluster.volumes.find(({ attachedTo }) => attachedTo === id);
  if (attachedVolume !== undefined) model.disks.set(attachedVolume.id, nodeId);
  electModelLeader(model);
}

function rollBack(model: ClusterModel, action: ActionOf<'rollBack'>): void {
  const { cluster } = model;
  const former = model.history.get(action.toVersion);
  const [spec, image] = [former?.spec.groups[action.group], former?.images[action.group]];
  if (spec === undefined || image === undefined)
    throw new Error(`version ${action.toVersion} has no group ${action.group}`);
  const { committed } = cluster;
  const groups = { ...committed.spec.groups, [action.group]: spec };
  cluster.committed = {
    ...committed,
    version: committed.version + 1,
    spec: { ...committed.spec, groups },
    images: { ...committed.images, [action.group]: image },
  };
  cluster.records.rollouts.set(action.record.group, action.record);
}
