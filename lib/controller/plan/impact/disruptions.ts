import type { Cluster } from '../../../cluster/cluster.ts';
import { isBeingRemoved } from '../../../cluster/groups/in-service.ts';
import type { SizedGroup } from '../../../cluster/groups/sized-groups.ts';
import type { InstanceSeen } from '../../../cluster/seen/observation.ts';
import type { Action, ActionKind } from '../action.ts';

/**
 * How an action disrupts a machine: it drains the machine's node, restarts the machine or its Docker daemon, or
 * terminates the machine (`end`). Whether a terminated machine is replaced or removed depends on its group.
 */
export type DisruptionStep = 'drain' | 'restart' | 'end';

/** The machines that an action stops, or begins to stop. */
export interface DisruptedMachines {
  readonly step: DisruptionStep;
  readonly instanceIds: readonly string[];
}

/**
 * The actions that stop no machine's tasks. The actions on a disk stop only the service of that disk, and have their
 * own rules. Requesting a machine's replacement has no effect until `beginOperation` starts it.
 */
const HARMLESS_KINDS = [
  'abandonLaunch',
  'absolve',
  'activateNodes',
  'allowDisk',
  'applySettings',
  'attachDisk',
  'attachVolume',
  'beginRecovery',
  'checkBackups',
  'chooseSize',
  'claimGenesis',
  'closeAddress',
  'closeDiskOrder',
  'closeOrder',
  'closeOutage',
  'closeRecovery',
  'confirmLaunch',
  'createDisk',
  'createVolume',
  'demoteNode',
  'deregisterManager',
  'endKeyTrial',
  'endOperation',
  'expireSnapshots',
  'fillDisk',
  'forceTermination',
  'forgetDisk',
  'forgetMissingVolume',
  'forgetStartRepair',
  'freeDisk',
  'growDisk',
  'guardAddress',
  'initSwarm',
  'join',
  'labelDisks',
  'labelNodes',
  'launch',
  'linkDisks',
  'markDisk',
  'markVolume',
  'moveServices',
  'openAddress',
  'orderAddresses',
  'orderReplacement',
  'pauseRollout',
  'prepareOutage',
  'promoteNode',
  'recordDisk',
  'recordGenesis',
  'recordMissingVolume',
  'recordOutage',
  'recordTrial',
  'refreshImage',
  'registerManager',
  'removeStrayRules',
  'repairNetwork',
  'growFileSystem',
  'reserveVolumes',
  'restoreTag',
  'rollBack',
  'rotateTokens',
  'settleRollout',
  'snapshotDisk',
  'snapshotFailedDisk',
  'suspect',
  'tagBackup',
  'tryKey',
  'unmarkVolume',
  'unmountDisk',
] as const satisfies readonly ActionKind[];

type HarmlessAction = Extract<Action, { readonly kind: (typeof HARMLESS_KINDS)[number] }>;
const HARMLESS: ReadonlySet<ActionKind> = new Set(HARMLESS_KINDS);

function isHarmless(action: Action): action is HarmlessAction {
  return HARMLESS.has(action.kind);
}

/**
 * Says which machines an action disrupts. A new kind of action doesn't compile until it is in `HARMLESS_KINDS` or has a
 * case here, so that no action can bypass the check of what it would stop.
 */
export function findDisruptedMachines(cluster: Cluster, action: Action): DisruptedMachines | undefined {
  if (isHarmless(action)) return undefined;
  switch (action.kind) {
    case 'drainNodes':
      return { step: 'drain', instanceIds: findMachinesOfNodes(cluster, action.nodeIds) };
    case 'removeNodes':
      return { step: 'end', instanceIds: findMachinesOfNodes(cluster, action.nodeIds) };
    case 'terminate':
      return { step: 'end', instanceIds: action.instanceIds };
    case 'restartEngine':
    case 'rebootMachine':
    case 'stopEngine':
    case 'leaveSwarm':
    case 'forceNewCluster':
      return { step: 'restart', instanceIds: [action.instanceId] };
    case 'beginOperation': {
      const { kind, instanceId } = action.operation;
      return kind === 'settings' ? undefined : { step: 'end', instanceIds: [instanceId] };
    }
    case 'recordStartRepair': {
      const { instanceId, drainsSince, tried } = action.repair;
      const isLastRemedy = tried !== undefined && tried.remedy !== 'restart';
      return drainsSince === undefined
        ? undefined
        : { step: isLastRemedy ? 'end' : 'restart', instanceIds: [instanceId] };
    }
    default:
      return action satisfies never;
  }
}

/**
 * Finds the machines of these nodes. A node that is down is left out: it has no tasks to stop, and may be the previous
 * node of a machine that works.
 */
function findMachinesOfNodes(cluster: Cluster, nodeIds: readonly string[]): readonly string[] {
  const { swarm } = cluster;
  if (swarm.kind !== 'quorum') return [];
  return nodeIds.flatMap((nodeId) => {
    const instanceId = swarm.machines.get(nodeId);
    if (instanceId === undefined) return [];
    const isUp = cluster.nodesOn(instanceId).some(({ id, state }) => id === nodeId && state !== 'down');
    return isUp ? instanceId : [];
  });
}

/** Keeps track of the machines that stay in each group, while one plan disrupts more and more of them. */
export class StayingMachines {
  readonly #cluster: Cluster;
  /**
   * The instance ids of the live machines that are neither being removed nor disrupted by this plan, by the name of
   * their group.
   */
  readonly #byGroup = new Map<string | undefined, Set<string>>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  remove({ id, group }: InstanceSeen): void {
    this.#listGroup(group).delete(id);
  }

  /** True if the machine's group needs a new machine once this machine has ended. */
  needsSuccessor({ id, group, logicalId }: InstanceSeen): boolean {
    if (logicalId !== undefined) return !this.#cluster.formerIds.includes(logicalId);
    const staying = this.#listGroup(group);
    const others = staying.size - (staying.has(id) ? 1 : 0);
    return others < (this.#findGroup(group)?.size ?? 0);
  }

  #listGroup(name: string | undefined): Set<string> {
    const cached = this.#byGroup.get(name);
    if (cached !== undefined) return cached;
    const live = this.#findGroup(name)?.live ?? [];
    const staying = new Set(live.filter((instance) => !isBeingRemoved(this.#cluster, instance)).map(({ id }) => id));
    this.#byGroup.set(name, staying);
    return staying;
  }

  #findGroup(name: string | undefined): SizedGroup | undefined {
    return this.#cluster.sizedGroups.find(({ group }) => group.name === name);
  }
}

/**
 * Removes the machines in `refused`, and their nodes, from an action that drains, removes or terminates several
 * machines.
 * @returns `undefined` if no machine is left, or if the action can't be split
 */
export function withoutMachines({ swarm }: Cluster, action: Action, refused: readonly string[]): Action | undefined {
  if (action.kind === 'terminate') {
    const instanceIds = action.instanceIds.filter((id) => !refused.includes(id));
    return instanceIds.length === 0 ? undefined : { ...action, instanceIds };
  }
  if (!('nodeIds' in action) || swarm.kind !== 'quorum') return undefined;
  const nodeIds = action.nodeIds.filter((id) => !refused.includes(swarm.machines.get(id) ?? ''));
  return nodeIds.length === 0 ? undefined : { ...action, nodeIds };
}

/** True if the action stops, demotes or removes one of these machines or nodes. */
export function stopsAnyOf(action: Action, ids: readonly string[]): boolean {
  switch (action.kind) {
    case 'stopEngine':
    case 'restartEngine':
    case 'rebootMachine':
      return ids.includes(action.instanceId);
    case 'terminate':
      return action.instanceIds.some((id) => ids.includes(id));
    case 'demoteNode':
      return ids.includes(action.nodeId);
    case 'removeNodes':
      return action.nodeIds.some((id) => ids.includes(id));
    default:
      return false;
  }
}
