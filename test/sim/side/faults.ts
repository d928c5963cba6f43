import { clusterKey, SK } from '../../../lib/aws/store/keys.ts';
import { recordKey } from '../../../lib/aws/store/record-kinds.ts';
import { TAG } from '../../../lib/base/names.ts';
import { hurryBackupCheck } from '../../support/lose-record.ts';
import { NEVER_FIXED, viaLeader } from '../crashes.ts';
import type { Dice } from '../dice.ts';
import { hasRange } from '../load.ts';
import { isWorker, running } from '../victims.ts';
import { backupsOf } from '../volumes/locks.ts';
import type { World } from '../world.ts';
import type { SideApi, Trouble } from './troubles.ts';

/** A fault that never ends, in something that no repair needs. */
export interface SideFault {
  begin(world: World, dice: Dice): unknown;
  /** Has the cluster what the fault hits? @default true */
  fits?(world: World): boolean;
  /** The subjects of the failures that the controller may report. @default none */
  readonly explains?: RegExp;
  /** The rules about the side work itself that can't hold. @default none */
  readonly excuses?: readonly string[];
}

const MESSAGES = ['no-missed-message', 'no-doubled-message'];

export const SIDE_FAULTS = {
  'service-stays-down': { begin: keepServiceDown },
  'status-garbled': garbled(SK.status),
  'watch-garbled': { ...garbled(recordKey('watch', undefined)), excuses: MESSAGES },
  'jobs-garbled': { ...garbled(recordKey('jobs', undefined)), excuses: [...MESSAGES, 'each-due-time-runs'] },
  'scaling-garbled': garbled(recordKey('scaling', undefined)),
  'backup-check-garbled': garbled(recordKey('backupCheck', undefined)),
  'image-check-garbled': garbled(recordKey('imageChecks', 'workers')),
  'balancer-fails': {
    begin: failing('balancer'),
    fits: ({ truth }) => truth.spec.ingress !== undefined,
    explains: /load balancer|addresses|checking the services/,
    excuses: ['no-requests-to-leaving'],
  },
  'snapshots-fail': {
    begin(world, dice) {
      failing('snapshots')(world, dice);
      world.table.delete({ pk: clusterKey(world.truth.spec.cluster), sk: recordKey('backupCheck', undefined) });
    },
    explains: /backups|disks/,
  },
  'backup-tags-fail': {
    begin(world, dice) {
      failing('backup-tags', ['denied', 'hangs'])(world, dice);
      for (const { tags } of world.region.internals.ec2.volumes) tags.delete(TAG.backup);
    },
    explains: /backups|disks/,
  },
  'event-bus-fails': { begin: failing('event-bus'), explains: /sending events/ },
  'event-log-fails': { begin: failing('event-log', ['denied', 'hangs']), explains: /logging events/ },
  'volume-in-unknown-state': {
    begin({ troubles, truth, region }) {
      const Tags = [{ Key: TAG.cluster, Value: truth.spec.cluster }];
      const [AvailabilityZone] = region.context.zones;
      troubles.strangeVolume = { VolumeId: 'vol-0000000000000000f', State: 'migrating', AvailabilityZone, Tags };
    },
  },
  'loads-slow': {
    // Each answer is in time, but both together are too old for a repair.
    begin: ({ troubles }) => troubles.delays.set('loads', 10_000).set('probe', 10_000),
    fits: ({ truth }) => hasRange(truth),
    explains: /reservations/,
  },
  'probes-slow': { begin: ({ troubles }, dice) => troubles.delays.set('probe', dice.within([12_000, 13_000])) },
  'worker-babbles': {
    begin(world, dice) {
      const worker = dice.pick(running(world).filter(isWorker));
      world.adversary.invention = 1;
      if (worker !== undefined && world.adversary.liar === undefined) world.adversary.take(worker.id);
    },
  },
  'stopped-worker-is-protected': { begin: stopProtectedWorker },
  'ebs-check-fails': {
    begin(world, dice) {
      const machine = dice.pick(running(world));
      if (machine !== undefined) machine.ebsImpairedAt = world.clock.now();
    },
  },
  'machine-disk-fails': {
    begin({ fleet }, dice) {
      const disk = dice.pick([...fleet.world.engines.values()])?.disk;
      if (disk === undefined) return;
      disk.fault = { condition: 'failing', nextMount: 'fails' };
      disk.freeInodes = 5_000;
    },
  },
  'second-region-fails': {
    async begin(world, dice) {
      failing('second-region', ['denied', 'hangs'])(world, dice);
      // A seed is too short for hourly checks. The older ones no longer yield to repairs.
      while (!world.removal.begun) {
        await hurryBackupCheck(world.store, world.clock.now() - dice.within([60, 100]) * 60_000);
        await world.clock.sleep(dice.within([20_000, 200_000]));
      }
    },
    fits: ({ truth }) => backupsOf(truth.spec).copyTo !== undefined,
    explains: /backups/,
  },
} satisfies Readonly<Record<string, SideFault>>;

export type SideFaultKind = keyof typeof SIDE_FAULTS;

/** A person keeps a worker to examine it, until the cluster is deleted. EC2 refuses each termination. */
async function stopProtectedWorker({ truth, region, removal, clock }: World): Promise<void> {
  const worker = truth.sizedGroup('workers').find(({ state }) => state === 'running');
  if (worker === undefined) return;
  Object.assign(worker, { terminationProtected: true });
  void region.ec2.stopByHand(worker.id);
  while (!removal.begun) await clock.sleep(10_000);
  Object.assign(worker, { terminationProtected: false });
}

function failing(api: SideApi, ways: readonly Trouble[] = ['denied', 'hangs', 'nonsense']): SideFault['begin'] {
  return ({ troubles, timeline }, dice) => {
    const trouble = dice.pick(ways) ?? 'denied';
    troubles.apis.set(api, trouble);
    timeline.add('fault', `each call of ${api}: ${trouble}`);
  };
}

/** Overwrites an item again and again: all of it, or only the fields that no reader can do without. */
function garbled(sk: string): SideFault {
  return {
    explains: new RegExp(`${sk}$`),
    async begin({ table, truth, clock }, dice) {
      const key = { pk: clusterKey(truth.spec.cluster), sk };
      const longest = dice.pick([3_000, 30_000, 200_000]) ?? 0;
      for (;;) {
        const wrong = dice.pick(['text', -1, true, [[7]]]);
        const rest = dice.chance(0.5) ? table.get(key) : { revision: wrong };
        table.put({ ...rest, ...key, at: wrong, services: wrong, jobs: wrong });
        await clock.sleep(dice.within([1_000, longest]));
      }
    },
  };
}

async function keepServiceDown(world: World, dice: Dice): Promise<void> {
  const { swarm } = world.fleet;
  // The Swarm may have no leader now, and a restore may take the service away.
  for (;;) {
    await viaLeader(world, async (via) => {
      const service = swarm.services().find(({ name }) => name === NEVER_FIXED);
      if (service === undefined) await swarm.createService(via, { name: NEVER_FIXED, replicas: 1 });
      if (service?.crashesAfter === undefined) await swarm.crashService(via, NEVER_FIXED, dice.within([0, 20_000]));
    });
    await world.clock.sleep(60_000);
  }
}
