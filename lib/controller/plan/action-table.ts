import { shortList } from '../../base/text/few.ts';
import type { Operation } from '../../cluster/records.ts';
import type { Action, ActionKind, ActionOf } from './action.ts';
import { DISK_ACTIONS } from './disks/action-table.ts';
import type { DiskAction } from './disks/actions.ts';
import { ROLLOUT_ACTIONS } from './rollout/action-table.ts';

/**
 * Describes one kind of action, such as `launch`: its text for people, how risky it is, what it concerns, and in which
 * queue it runs.
 */
export interface ActionTraits<A> {
  /** What the action does, for people: `launch a machine`. */
  readonly words: string;
  /**
   * How much the action changes.
   * `change`: an ordinary change in AWS or in the Swarm.
   * `drastic`: the action needs fresh reports from the machines, because with outdated ones it could cost the quorum a
   * manager, or stop a working machine.
   * `note`: the action only writes a record, so `status` and previews leave it out.
   */
  readonly effect: 'change' | 'drastic' | 'note';
  /**
   * Returns the names of the things that the action concerns, as the event log shows them: machines (by fixed IP
   * address or instance id), groups of machines, or services.
   */
  subjects(action: A): readonly string[];
  /**
   * The fixed IP addresses, instance ids and node ids of the machines under which `everswarm status` shows the action.
   * @default its subjects
   */
  names?(action: A): readonly string[];
  /**
   * Returns the name of the queue (lane) in which the action runs. Actions in one queue run one after the other, and
   * different queues run in parallel. @default the names that `subjects` returns
   */
  lane?(action: A): string;
}

/**
 * The queue (lane) in which the actions that rebuild a Swarm run one after the other, because the new Swarm must not
 * start before every old EBS volume is tagged.
 */
const RECOVERY = 'recovery';

const BACKUPS = 'backups';

/** If `refreshImage` finds a newer AMI, the rollout that follows has its own actions, which are no routine work. */
const ROUTINE_KINDS: ReadonlySet<ActionKind> = new Set([
  'checkBackups',
  'expireSnapshots',
  'rotateTokens',
  'refreshImage',
  'settleRollout',
]);

const BALANCER = 'load balancer';
/** The name under which the cluster's status reports a failed change of the load balancer. */
export const BALANCER_CHANGES = 'changing the load balancer';
const BALANCER_KINDS: ReadonlySet<ActionKind> = new Set([
  'openAddress',
  'guardAddress',
  'closeAddress',
  'orderAddresses',
  'removeStrayRules',
  'registerManager',
  'deregisterManager',
]);

const bothIds = (action: { readonly logicalId: string; readonly instanceId: string }): readonly string[] => [
  action.logicalId,
  action.instanceId,
];

/** The traits of every kind of action. `lib/controller/act/perform.ts` has the functions that perform the actions. */
export const ACTIONS: { readonly [K in ActionKind]: ActionTraits<ActionOf<K>> } = {
  ...DISK_ACTIONS,
  ...ROLLOUT_ACTIONS,
  launch: {
    words: 'launch a machine',
    effect: 'change',
    subjects: ({ slot }) => [slot],
    names: ({ order }) => (order.kind === 'interface' ? [order.logicalId] : []),
  },
  confirmLaunch: { words: 'record that its launch succeeded', effect: 'note', subjects: ({ slot }) => [slot] },
  abandonLaunch: {
    words: 'cancel a launch that is no longer needed',
    effect: 'change',
    subjects: ({ slot }) => [slot],
  },
  chooseSize: { words: 'choose its size', effect: 'note', subjects: ({ record }) => [record.group] },
  attachVolume: {
    words: 'attach its volume',
    effect: 'change',
    subjects: ({ logicalId }) => [logicalId],
    names: bothIds,
  },
  terminate: { words: 'terminate the machine', effect: 'drastic', subjects: ({ instanceIds }) => instanceIds },
  forceTermination: {
    words: 'force its termination',
    effect: 'change',
    subjects: ({ suspicion }) => [suspicion.instanceId],
  },
  restoreTag: { words: 'restore its tag', effect: 'change', subjects: ({ instanceIds }) => instanceIds },
  claimGenesis: { words: 'choose the first manager', effect: 'change', subjects: ({ seed }) => [seed] },
  recordGenesis: { words: 'record the id of its Swarm', effect: 'note', subjects: ({ seed }) => [seed] },
  initSwarm: {
    words: 'initialise the Swarm',
    effect: 'change',
    subjects: ({ logicalId }) => [logicalId],
    names: bothIds,
  },
  join: { words: 'join the Swarm', effect: 'change', subjects: ({ instanceIds }) => instanceIds },
  rotateTokens: { words: 'rotate the join tokens', effect: 'change', subjects: () => ['join tokens'] },
  createVolume: { words: 'create a new volume', effect: 'change', subjects: ({ logicalId }) => [logicalId] },
  markVolume: {
    words: 'tag its volume',
    effect: 'change',
    subjects: ({ logicalId }) => [logicalId],
    lane: ({ mark, logicalId }) => (mark === 'stale' ? RECOVERY : logicalId),
  },
  unmarkVolume: { words: 'remove the tag from its volume', effect: 'change', subjects: ({ logicalId }) => [logicalId] },
  tagBackup: {
    words: 'tag its volume for backups',
    effect: 'note',
    subjects: ({ logicalId }) => [logicalId],
    lane: () => BACKUPS,
  },
  checkBackups: { words: 'look how old the backups are', effect: 'note', subjects: () => [BACKUPS], names: () => [] },
  expireSnapshots: {
    words: 'delete the expired snapshots of releases',
    effect: 'note',
    subjects: () => [BACKUPS],
    names: () => [],
  },
  stopEngine: {
    words: 'stop its engine',
    effect: 'drastic',
    subjects: ({ instanceId }) => [instanceId],
    names: ({ instanceId, nodeId }) => [instanceId, nodeId],
  },
  applySettings: {
    words: 'update the engine labels',
    effect: 'change',
    subjects: ({ group }) => [group],
    names: ({ instanceIds }) => instanceIds,
  },
  labelNodes: {
    words: 'set its node labels',
    effect: 'change',
    subjects: ({ sets }) => sets.flatMap(({ nodeIds }) => nodeIds),
  },
  repairNetwork: {
    words: 'repair its network, and restart unreachable tasks',
    effect: 'change',
    subjects: ({ instanceIds }) => instanceIds,
  },
  growFileSystem: {
    words: 'grow its file system',
    effect: 'change',
    subjects: ({ instanceId }) => [instanceId],
    // The action has its own lane, so that its failure stops no other work on the machine.
    lane: ({ instanceId }) => `file system of ${instanceId}`,
  },
  promoteNode: { words: 'promote it to manager', effect: 'change', subjects: ({ nodeId }) => [nodeId] },
  activateNodes: { words: 'let its node run tasks again', effect: 'change', subjects: ({ nodeIds }) => nodeIds },
  leaveSwarm: {
    words: 'delete its old Swarm state',
    effect: 'drastic',
    subjects: ({ instanceId }) => [instanceId],
    names: bothIds,
  },
  beginRecovery: {
    words: 'start to give up the other managers',
    effect: 'change',
    subjects: ({ recovery }) => [recovery.survivor],
    lane: () => RECOVERY,
  },
  forceNewCluster: {
    words: 'start a new Swarm from its state',
    effect: 'drastic',
    subjects: ({ logicalId }) => [logicalId],
    names: bothIds,
    lane: () => RECOVERY,
  },
  closeRecovery: { words: 'record that the recovery is over', effect: 'note', subjects: () => [RECOVERY] },
  closeOrder: {
    words: 'record that its order is done',
    effect: 'note',
    subjects: ({ instanceId }) => [instanceId],
  },
  demoteNode: { words: 'demote it to worker', effect: 'drastic', subjects: ({ nodeId }) => [nodeId] },
  removeNodes: { words: 'remove its node from the Swarm', effect: 'change', subjects: ({ nodeIds }) => nodeIds },
  moveServices: {
    words: 'start its tasks on other machines',
    effect: 'change',
    subjects: ({ services, nodeIds }) => (services.length === 0 ? nodeIds : services.map(({ name }) => name)),
    names: ({ nodeIds }) => nodeIds,
  },
  drainNodes: { words: 'drain its node', effect: 'change', subjects: ({ nodeIds }) => nodeIds },
  restartEngine: { words: 'restart its engine', effect: 'drastic', subjects: ({ instanceId }) => [instanceId] },
  rebootMachine: { words: 'reboot the machine', effect: 'drastic', subjects: ({ instanceId }) => [instanceId] },
  orderReplacement: { words: 'order its replacement', effect: 'change', subjects: ({ order }) => [order.instanceId] },
  suspect: { words: 'check it again', effect: 'change', subjects: ({ suspicion }) => [suspicion.instanceId] },
  absolve: { words: 'clear its recorded problem', effect: 'note', subjects: ({ instanceId }) => [instanceId] },
  recordStartRepair: {
    words: 'record the step of its repair',
    effect: 'note',
    subjects: ({ repair }) => [repair.instanceId],
  },
  forgetStartRepair: {
    words: 'record that its repair is over',
    effect: 'note',
    subjects: ({ instanceId }) => [instanceId],
  },
  beginOperation: {
    words: 'start work on it',
    effect: 'change',
    subjects: ({ operation }) => [operation.instanceId],
  },
  endOperation: {
    words: 'record that the work on it is over',
    effect: 'note',
    subjects: ({ instanceId }) => [instanceId],
  },
  recordMissingVolume: {
    words: 'check for its volume again',
    effect: 'change',
    subjects: ({ missing }) => [missing.logicalId],
  },
  forgetMissingVolume: {
    words: 'record that its volume is back',
    effect: 'note',
    subjects: ({ logicalId }) => [logicalId],
  },
  openAddress: {
    words: 'have the load balancer send it requests',
    effect: 'change',
    subjects: ({ address }) => [address.service],
    lane: ({ address }) => `${BALANCER} ${address.serviceId}`,
  },
  guardAddress: {
    words: 'change whom the load balancer admits',
    effect: 'change',
    subjects: ({ service }) => [service],
    lane: ({ serviceId }) => `${BALANCER} ${serviceId}`,
  },
  closeAddress: {
    words: 'remove it from the load balancer',
    effect: 'change',
    subjects: ({ service }) => [service],
    lane: ({ seen }) => `${BALANCER} ${seen.serviceId}`,
  },
  orderAddresses: {
    words: 'order the rules of the load balancer',
    effect: 'change',
    subjects: () => [BALANCER],
    names: () => [],
  },
  removeStrayRules: {
    words: 'have the load balancer redirect HTTP to HTTPS',
    effect: 'change',
    subjects: () => [BALANCER],
    names: () => [],
  },
  registerManager: {
    words: 'have the load balancer send it requests',
    effect: 'change',
    subjects: ({ logicalId }) => [logicalId],
    lane: ({ logicalId }) => `${BALANCER} ${logicalId}`,
  },
  deregisterManager: {
    words: 'have the load balancer send it no new requests',
    effect: 'change',
    subjects: ({ logicalId }) => [logicalId],
    lane: ({ logicalId }) => `${BALANCER} ${logicalId}`,
  },
};

function traitsOf(action: Action): ActionTraits<Action> {
  return ACTIONS[action.kind];
}

export function isDrastic({ kind }: Action): boolean {
  return ACTIONS[kind].effect === 'drastic';
}

/**
 * True if the action sends a command to the Swarm. The commands of one plan run in parallel, and such a command fails
 * if it arrives while the leader changes.
 */
export function needsLeader(action: Action): boolean {
  return action.kind === 'join' || 'via' in action;
}

export function isBookkeeping({ kind }: Action): boolean {
  return ACTIONS[kind].effect === 'note';
}

/** True if the action falls due by the clock, so that it is no sign of anything wrong with the cluster. */
export function isRoutineWork({ kind }: Action): boolean {
  return ROUTINE_KINDS.has(kind);
}

/** True if the action only changes the load balancer. No repair waits for it. */
export function concernsBalancer({ kind }: Action): boolean {
  return BALANCER_KINDS.has(kind);
}

/**
 * Names an action's kind of work for people, if the action changes the load balancer or looks after backups. No repair
 * of a machine needs such work. Returns `undefined` for all other actions.
 */
export function describeSideWork(action: Action): string | undefined {
  if (concernsBalancer(action)) return BALANCER_CHANGES;
  return laneOf(action) === BACKUPS ? 'looking after backups' : undefined;
}

export function concernsDisks(action: Action): action is Extract<Action, DiskAction> {
  return Object.hasOwn(DISK_ACTIONS, action.kind);
}

/** The machines, groups or services that the action concerns, as one text for the event log. */
export function subjectOf(action: Action): string {
  return shortList(traitsOf(action).subjects(action));
}

export function namesOf(action: Action): readonly string[] {
  const traits = traitsOf(action);
  return traits.names?.(action) ?? traits.subjects(action);
}

export function laneOf(action: Action): string {
  return action.lane ?? traitsOf(action).lane?.(action) ?? subjectOf(action);
}

const OPERATION_WORDS: Readonly<Record<Operation['kind'], string>> = {
  leaving: 'start to remove it',
  rolling: 'start to replace it',
  'handed-over': 'hand over its leadership',
  settings: 'record its new engine labels',
};

/** What the action does, for people: `launch a machine`. */
export function describeAction(action: Action): string {
  return action.kind === 'beginOperation' ? OPERATION_WORDS[action.operation.kind] : ACTIONS[action.kind].words;
}
