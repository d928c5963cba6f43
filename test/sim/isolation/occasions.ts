import assert from 'node:assert/strict';
import { terminate } from '../../../lab/region/ec2/lifecycle.ts';
import { TAG } from '../../../lib/base/names.ts';
import type { ActionKind } from '../../../lib/controller/plan/action.ts';
import { publishAll, refreshByHand } from '../amis/new-amis.ts';
import { withGroup } from '../changes.ts';
import { AFTER_FAILED_BOOT, AFTER_SILENCE, BY_ORDER } from '../outages/stories.ts';
import { HOME_IDS, specOf, withWorkers } from '../spec.ts';
import { protectEveryMachine } from '../stories/drains.ts';
import { growStateVolume } from '../stories/grown-volumes.ts';
import { RESTORE_OF_ONE } from '../stories/restores.ts';
import { GROWTH } from '../stories/sizes.ts';
import {
  db,
  deployDb,
  EXPIRED_SNAPSHOT,
  KEPT_VOLUME,
  MOVE_TO_ZONE,
  NEW_DISK,
  READ_ONLY_DISK,
  RELEASED_VOLUME,
} from '../stories/volumes.ts';
import { STRIKES } from '../strikes.ts';
import { cut, isManager } from '../victims.ts';
import type { World } from '../world.ts';
import type { Occasion } from './refusals.ts';

const FIRST_START: Occasion = { spec: specOf(3, 2) };

function when(happens: (world: World) => unknown, before?: (world: World) => Promise<unknown>): Occasion {
  return {
    ...FIRST_START,
    async prepare(world) {
      await before?.(world);
      return () => void happens(world);
    },
  };
}

const worker = ({ truth }: World) => truth.sizedGroup('workers')[0] ?? assert.fail();
const manager = ({ truth }: World) => truth.live().find(isManager) ?? assert.fail();
const strike = (name: keyof typeof STRIKES) => when((world) => STRIKES[name](world, world.dice(99)));
const declare = (group: string, change: Parameters<typeof withGroup>[2]) => (world: World) =>
  world.commit((spec) => withGroup(spec, group, change));

const WORKER_DIES = when((world) => cut(world, worker(world)));
const MANAGER_DIES = when((world) => cut(world, manager(world)));
const ENGINE_DIES = when((world) => world.fleet.faults.killEngine(worker(world).id));
const SCALE_IN = when((world) => world.commit((spec) => withWorkers(spec, 1)), protectEveryMachine);
const ROLLOUT = when(declare('managers', { instanceType: 't4g.large' }));
const LOST_STATE = strike('manager-and-volume-lost');
const BALANCER = 'the side fault `balancer-fails` refuses it';

/** For each kind of action: what makes the controller plan it, or else why no trial does. */
export const OCCASIONS: Readonly<Record<ActionKind, Occasion | string>> = {
  terminate: when((world) => world.region.ec2.stopByHand(worker(world).id)),
  launch: WORKER_DIES,
  confirmLaunch: WORKER_DIES,
  join: WORKER_DIES,
  labelNodes: WORKER_DIES,
  attachVolume: MANAGER_DIES,
  rotateTokens: MANAGER_DIES,
  suspect: ENGINE_DIES,
  restartEngine: ENGINE_DIES,
  absolve: ENGINE_DIES,
  recordStartRepair: 'it only writes a record, after the repairs of dead machines are planned',
  forgetStartRepair: 'it comes hours after a repair, and only removes a record',
  rebootMachine: when((world) => world.fleet.faults.hangMachine(worker(world).id)),
  restoreTag: when((world) => worker(world).tags.delete(TAG.cluster)),
  repairNetwork: when((world) => world.fleet.faults.loseForwarding(worker(world).id), protectEveryMachine),
  growFileSystem: when((world) => growStateVolume(world, manager(world).id)),
  claimGenesis: FIRST_START,
  initSwarm: FIRST_START,
  recordGenesis: FIRST_START,
  tagBackup: 'the side fault `backup-tags-fail` refuses it',
  checkBackups: FIRST_START,
  expireSnapshots: EXPIRED_SNAPSHOT,
  chooseSize: GROWTH,
  beginOperation: SCALE_IN,
  moveServices: SCALE_IN,
  drainNodes: SCALE_IN,
  removeNodes: SCALE_IN,
  endOperation: SCALE_IN,
  applySettings: when(declare('workers', { labels: { tier: 'gold' } })),
  stopEngine: ROLLOUT,
  activateNodes: ROLLOUT,
  demoteNode: ROLLOUT,
  promoteNode: ROLLOUT,
  settleRollout: ROLLOUT,
  tryKey: '`../stories/ebs-key.test.ts` refuses it',
  endKeyTrial: '`../stories/ebs-key.test.ts` refuses it',
  prepareOutage: BY_ORDER,
  closeOrder: BY_ORDER,
  closeOutage: BY_ORDER,
  recordOutage: AFTER_SILENCE,
  rollBack: AFTER_FAILED_BOOT,
  orderReplacement: strike('retirement-scheduled'),
  forceTermination: when((world) => {
    Object.assign(world.region.settings, { shutdownMilliseconds: 3_600_000 });
    terminate(world.region.internals.ec2, manager(world));
  }),
  abandonLaunch: 'it needs a crash within a launch, and only writes a record',
  pauseRollout: AFTER_FAILED_BOOT,
  recordMissingVolume: LOST_STATE,
  createVolume: LOST_STATE,
  forgetMissingVolume: LOST_STATE,
  leaveSwarm: strike('disk-damaged'),
  beginRecovery: RESTORE_OF_ONE,
  markVolume: RESTORE_OF_ONE,
  unmarkVolume: RESTORE_OF_ONE,
  forceNewCluster: RESTORE_OF_ONE,
  closeRecovery: RESTORE_OF_ONE,
  refreshImage: when((world) => {
    void STRIKES['images-withdrawn'](world);
    cut(world, worker(world));
  }),
  recordTrial: when((world) => refreshByHand(world, publishAll(world)), protectEveryMachine),
  recordDisk: NEW_DISK,
  reserveVolumes: NEW_DISK,
  allowDisk: NEW_DISK,
  createDisk: NEW_DISK,
  attachDisk: NEW_DISK,
  linkDisks: NEW_DISK,
  labelDisks: NEW_DISK,
  growDisk: {
    ...when(
      (world) => db(world).deploy({ home: HOME_IDS[0] ?? '', sizeGiB: 20 }),
      (world) => deployDb(world, 'on a disk'),
    ),
    spec: NEW_DISK.spec,
  },
  fillDisk: KEPT_VOLUME,
  snapshotDisk: MOVE_TO_ZONE,
  snapshotFailedDisk: READ_ONLY_DISK,
  unmountDisk: READ_ONLY_DISK,
  freeDisk: RELEASED_VOLUME,
  markDisk: RELEASED_VOLUME,
  closeDiskOrder: RELEASED_VOLUME,
  forgetDisk: RELEASED_VOLUME,
  openAddress: BALANCER,
  guardAddress: BALANCER,
  closeAddress: BALANCER,
  orderAddresses: BALANCER,
  removeStrayRules: BALANCER,
  registerManager: BALANCER,
  deregisterManager: BALANCER,
};
