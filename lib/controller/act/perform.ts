import { StoreBusyError } from '../../aws/store/errors.ts';
import type { Action, ActionKind, ActionOf } from '../plan/action.ts';
import { type ActionOutcome, failed } from '../plan/action-outcome.ts';
import { isRecordAction, type RecordActionKind } from '../plan/record-writes.ts';
import { failedInAws } from './aws-failure.ts';
import { closeAddress, openAddress } from './balancer/addresses.ts';
import { guardAddress } from './balancer/guards.ts';
import { deregisterManager, registerManager } from './balancer/managers.ts';
import { deleteStrayRules, orderAddresses } from './balancer/rules.ts';
import type { ActContext } from './context.ts';
import {
  allowDisk,
  attachDisk,
  createDisk,
  freeDisk,
  growDisk,
  markDisk,
  snapshotDisk,
  snapshotFailedDisk,
} from './disks/ec2.ts';
import { fillDisk, labelDisks, linkDisks, reserveVolumes, unmountDisk } from './disks/machines.ts';
import { launchMachines } from './machines/launch.ts';
import { rebootMachine } from './machines/reboot.ts';
import { restoreTag } from './machines/restore-tag.ts';
import { applySettings } from './machines/settings.ts';
import { forceTermination, terminateOwnInstances } from './machines/terminate.ts';
import { endKeyTrial, tryKey } from './rollout/key-trials.ts';
import { prepareManagerOutage } from './rollout/prepare-outage.ts';
import { refreshImage } from './rollout/refresh-image.ts';
import { rollBack } from './rollout/roll-back.ts';
import { attachVolume } from './state-volumes/attach.ts';
import { expireSnapshots, recordBackupCheck, tagBackup } from './state-volumes/backups.ts';
import { createVolume } from './state-volumes/create.ts';
import { growFileSystem } from './state-volumes/grow.ts';
import { markVolume, unmarkVolume } from './state-volumes/mark.ts';
import { initSwarm } from './swarm/initialise.ts';
import { rotateTokens } from './swarm/join-tokens.ts';
import { labelNodes } from './swarm/node-labels.ts';
import {
  activateNodes,
  demoteNode,
  drainNodes,
  joinSwarm,
  leaveSwarm,
  moveServices,
  promoteNode,
  removeNodes,
  repairNetwork,
  restartEngine,
  stopEngine,
} from './swarm/nodes.ts';
import { beginRecovery, forceNewCluster } from './swarm/recover.ts';
import { writeRecord } from './write-record.ts';

type Executor<A extends Action> = (action: A, context: ActContext) => Promise<ActionOutcome>;

/** The function that carries out each kind of action, except the kinds that only write a record to DynamoDB. */
const EXECUTORS: { readonly [K in Exclude<ActionKind, RecordActionKind>]: Executor<ActionOf<K>> } = {
  launch: launchMachines,
  attachVolume,
  terminate: terminateOwnInstances,
  forceTermination,
  rebootMachine,
  restoreTag,
  initSwarm,
  join: joinSwarm,
  demoteNode,
  removeNodes,
  moveServices,
  drainNodes,
  restartEngine,
  createVolume,
  growFileSystem,
  markVolume,
  unmarkVolume,
  tagBackup,
  checkBackups: recordBackupCheck,
  expireSnapshots,
  stopEngine,
  applySettings,
  labelNodes,
  promoteNode,
  activateNodes,
  repairNetwork,
  leaveSwarm,
  beginRecovery,
  forceNewCluster,
  rotateTokens,
  prepareOutage: prepareManagerOutage,
  tryKey,
  endKeyTrial,
  rollBack,
  refreshImage,
  allowDisk,
  createDisk,
  attachDisk,
  growDisk,
  freeDisk,
  snapshotDisk,
  snapshotFailedDisk,
  unmountDisk,
  fillDisk,
  markDisk,
  reserveVolumes,
  linkDisks,
  labelDisks,
  openAddress,
  guardAddress,
  closeAddress,
  orderAddresses,
  removeStrayRules: deleteStrayRules,
  registerManager,
  deregisterManager,
};

/**
 * Performs one planned action. Errors of AWS become outcomes. Bugs and the loss of the controller's lock are thrown.
 *
 * Every action may run twice, after a crash or a lost answer, with the same result.
 * @throws LeaseLostError
 */
export async function performAction(action: Action, context: ActContext): Promise<ActionOutcome> {
  try {
    if (isRecordAction(action)) return await writeRecord(action, context);
    // TypeScript can't see that the executor found by an action's kind takes that action.
    const execute = EXECUTORS[action.kind] as Executor<Action>;
    return await execute(action, context);
  } catch (error) {
    if (error instanceof StoreBusyError) return failed(error.code, error.message, 'soon');
    return failedInAws(error);
  }
}
