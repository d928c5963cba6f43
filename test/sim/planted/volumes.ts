import type { Snapshot } from '@aws-sdk/client-ec2';
import { formatDisk } from '../../../lab/machines/simulated/disk.ts';
import type { SimulatedFleet } from '../../../lab/machines/simulated/fleet.ts';
import { publishImage } from '../../../lab/region/ec2/images.ts';
import { dropVolume } from '../../../lab/region/ec2/volumes.ts';
import { until } from '../../../lib/cluster/waits/wait-kinds.ts';
import type { Action } from '../../../lib/controller/plan/action.ts';
import { backUp, requestRestore } from '../restore.ts';
import { SHRINKING } from '../stories/sizes.ts';
import { type Story, scenarioOf, viaLeader } from '../stories/story.ts';
import * as stories from '../stories/volumes.ts';
import type { World } from '../world.ts';
import { changedInput, changedPlan, type PlantedBug, withAnswers } from './planted-bug.ts';
import { isWholeWithin, run } from './scenario.ts';

const MINUTE = 60_000;
const BLANK = { state: 'blank', diskId: undefined, since: 0 } as const;
const { db, finish } = stories;

/** A volume gets its disk after the managers' backup. Then a person restores that backup, with the older service. */
const OLDER_SERVICE: Story = {
  ...stories.KEPT_VOLUME,
  async prepare(world) {
    const keep = await stories.KEPT_VOLUME.prepare(world);
    const taken = backUp(world, world.dice(21), 'one');
    await run(world, MINUTE);
    const backup = await taken;
    if (backup === undefined) throw new Error('The manager could not be backed up.');
    await keep();
    await isWholeWithin(world, 10 * MINUTE);
    return () => requestRestore(world, backup);
  },
  isDone: ({ restores }) => restores.isOver,
};

/** Somebody deletes a disk while its home has no machine. A person restores the backup when the controller holds. */
const DELETED_DISK: Story = {
  ...stories.RESTORED_VOLUME,
  async prepare(world) {
    const restore = await stories.RESTORED_VOLUME.prepare(world);
    return async () => {
      const [disk] = db(world).disks;
      stories.killHome(world);
      await world.clock.run(() => disk?.attachment === undefined, MINUTE);
      if (disk !== undefined) dropVolume(world.region.internals.ec2, disk);
      await run(world, 6 * MINUTE);
      await restore();
    };
  },
};

const REDEPLOYED: Story = {
  ...stories.NEW_DISK,
  async prepare(world) {
    await stories.deployDb(world, 'on a disk');
    return async () => {
      await finish(world, world.fleet.swarm.redeployService(viaLeader(world), 'db', {}));
      await run(world, MINUTE);
    };
  },
};

/** Gives every machine a task with a local volume. */
function spreadLocalData(world: World): Promise<void> {
  const mounts = [{ volume: 'queue_data', hasDevice: false }];
  const service = { name: 'queue', replicas: world.truth.live().length, memoryMiB: 64, mounts };
  return finish(world, world.fleet.swarm.createService(viaLeader(world), service));
}

/** On a Monday, all images are six weeks old, and there are newer ones. */
function oldImages(window?: string): Story {
  return {
    ...stories.NEW_DISK,
    async prepare(world) {
      const { store, region } = world;
      await stories.deployDb(world, 'on a disk');
      if (window !== undefined) await world.commit((spec) => ({ ...spec, volumes: { ...spec.volumes, window } }));
      await run(world, 3 * MINUTE);
      for (const parameter of region.internals.ec2.publicParameters.keys())
        publishImage(region.internals.ec2, parameter);
      return async () => {
        const { committed } = await store.load();
        if (committed === undefined) throw new Error('No spec was ever committed.');
        const pinnedAt = world.clock.now() - 42 * 24 * 60 * MINUTE;
        const images = Object.entries(committed.images).map(([group, image]) => [group, { ...image, pinnedAt }]);
        await store.commit(committed.version, { ...committed, images: Object.fromEntries(images) });
        await run(world, 10 * MINUTE);
      };
    },
    isDone: () => true,
  };
}

/** A worker is no longer needed, but every machine has local data. */
const SPARE_WITH_DATA: Story = {
  name: 'a worker with local data is no longer needed',
  spec: SHRINKING.spec,
  async prepare(world) {
    const lower = await SHRINKING.prepare(world);
    await spreadLocalData(world);
    return async () => {
      await lower();
      await run(world, 15 * MINUTE);
    };
  },
  isDone: () => true,
};

const overlooksLocalData = changedInput((input) =>
  withAnswers(input, (outcome) =>
    outcome.kind === 'answered' ? { ...outcome, probe: { ...outcome.probe, volumes: undefined } } : outcome,
  ),
);

/** Bugs in the treatment of the services' disks. */
export const volumeBugs: readonly PlantedBug[] = [
  {
    name: 'formats-a-used-disk',
    breaks: "a new machine of a home formats the service's disk",
    caughtBy: ['no-empty-volume'],
    scenario: scenarioOf(stories.KILLED_HOME),
    plant: () => ({ machines: formatUsedDisks }),
  },
  {
    name: 'restored-manager-reserves-nothing',
    breaks: 'a restored manager starts an older service on its local volume, although the volume has a disk',
    caughtBy: ['no-empty-volume'],
    scenario: scenarioOf(OLDER_SERVICE),
    plant: () => ({
      perform: (real) => (action, context) => {
        const records = action.kind === 'launch' ? { ...context.records, disks: new Map() } : context.records;
        return real(action, { ...context, records });
      },
    }),
  },
  {
    name: 'snapshot-before-the-stop',
    breaks: 'a move to another zone takes its snapshot while the service still writes',
    caughtBy: ['no-write-is-lost'],
    scenario: scenarioOf(stories.MOVE_TO_ZONE),
    plant: changedActions((action) => {
      const { record } = action.kind === 'recordDisk' ? action : {};
      if (!record?.change?.isStopping || record.change.snapshotId !== undefined || !record.diskId) return action;
      const attempt = { record, step: until('backupsChecked'), isLate: false };
      return { kind: 'snapshotDisk', diskId: record.diskId, attempt, reason: '' };
    }),
  },
  {
    name: 'replaces-a-missing-disk',
    breaks: 'a volume whose disk is missing gets an empty one',
    caughtBy: ['one-disk-for-a-volume'],
    scenario: scenarioOf(DELETED_DISK),
    plant: changedInput((input) => {
      const disks = [...(input.records.disks ?? [])].map(([volume, record]) => {
        const isMissing = record.state === 'used' && input.observation.volumes.every(({ id }) => id !== record.diskId);
        return [volume, isMissing ? { ...record, ...BLANK } : record] as const;
      });
      return { ...input, records: { ...input.records, disks: new Map(disks) } };
    }),
  },
  {
    name: 'disk-beside-local-data',
    breaks: 'the controller creates a disk without asking the machines for local volumes',
    caughtBy: ['no-disk-beside-local-data'],
    scenario: scenarioOf(stories.LEFT_BEHIND),
    plant: changedActions((action) => {
      const [attempt] = action.kind === 'reserveVolumes' ? action.attempts : [];
      return attempt ? { kind: 'recordDisk', record: { ...attempt.record, isReserved: true }, reason: '' } : action;
    }),
  },
  {
    name: 'starts-beside-the-old-task',
    breaks: 'an update starts the new task of a service with a disk before it stops the old one',
    caughtBy: ['one-task-on-a-disk'],
    scenario: scenarioOf(REDEPLOYED),
    plant: () => ({ machines: startFirst }),
  },
  {
    name: 'forces-a-detach',
    breaks: 'the controller detaches a disk by force',
    caughtBy: ['no-forced-detach'],
    scenario: scenarioOf(stories.MOVE_IN_ZONE),
    plant: () => ({
      carry: (real) => (service, name, input, command) =>
        real(service, name, name === 'DetachVolume' ? { ...input, Force: true } : input, command),
    }),
  },
  {
    name: 'lock-outlasts-backup',
    breaks: 'the controller locks a backup for longer than it stays',
    caughtBy: ['only-declared-locks'],
    scenario: scenarioOf(stories.LOCKED_BACKUP),
    plant: () => ({
      carry: (real) => (service, name, input, command) =>
        real(service, name, name === 'LockSnapshot' ? { ...input, LockDuration: 7 } : input, command),
    }),
  },
  {
    name: 'expiry-trusts-tags',
    breaks: "the controller deletes a backup to which somebody gave the tags of a release's snapshot",
    caughtBy: ['only-expired-snapshots'],
    scenario: scenarioOf(stories.EXPIRED_SNAPSHOT),
    plant: () => ({
      carry: (real) => async (service, name, input, command) => {
        const answer = await real(service, name, input, command);
        const snapshots: Snapshot[] = Reflect.get(answer, 'Snapshots') ?? [];
        const genuine = snapshots.find(({ Description }) => Description?.startsWith('Before release'));
        for (const snapshot of snapshots) snapshot.Description = genuine?.Description;
        return answer;
      },
    }),
  },
  {
    name: 'expiry-overlooks-orders',
    breaks: 'the controller deletes an expired snapshot that a person wants to restore',
    caughtBy: ['only-expired-snapshots'],
    scenario: scenarioOf(stories.EXPIRED_SNAPSHOT),
    plant: () => ({
      store: (real) => ({
        ...real,
        async load() {
          const state = await real.load();
          return { ...state, records: { ...state.records, diskOrders: new Map() } };
        },
      }),
    }),
  },
  {
    name: 'disks-stay-behind',
    breaks: "the controller doesn't attach a disk to the new machine of its home",
    caughtBy: ['whole-again'],
    scenario: scenarioOf(stories.KILLED_HOME),
    plant: changedPlan((plan) => ({
      ...plan,
      actions: plan.actions.filter((one) => one.kind !== 'attachDisk' || one.attempt.record.state !== 'used'),
    })),
  },
  {
    name: 'shrinking-ends-local-data',
    breaks: 'the controller removes a spare worker on which a service has a local volume',
    caughtBy: ['local-data-is-spared'],
    scenario: scenarioOf(SPARE_WITH_DATA),
    plant: overlooksLocalData,
  },
  {
    name: 'refreshes-a-home-at-once',
    breaks: 'the controller refreshes the home of a disk outside the window',
    caughtBy: ['refresh-keeps-to-the-window'],
    scenario: scenarioOf(oldImages()),
    plant: ignoresWindow(),
  },
  {
    name: 'ignores-a-custom-window',
    breaks: 'the controller refreshes outside a window that swarm.yaml declares',
    caughtBy: ['refresh-keeps-to-the-window'],
    scenario: scenarioOf(oldImages('Sat 23:00-02:00 Europe/Berlin')),
    plant: ignoresWindow(),
  },
];

function ignoresWindow(): PlantedBug['plant'] {
  return changedInput((input) => {
    const { committed } = input;
    return { ...input, committed: { ...committed, spec: { ...committed.spec, volumes: { window: 'any' } } } };
  });
}

function changedActions(change: (action: Action) => Action): PlantedBug['plant'] {
  return changedPlan((plan) => ({ ...plan, actions: plan.actions.map(change) }));
}

function formatUsedDisks(fleet: SimulatedFleet): void {
  const attach = fleet.attach.bind(fleet);
  fleet.attach = async (instanceId, volumeId) => {
    const disk = fleet.volumes.get(volumeId);
    if (disk?.label === 'in-use') formatDisk(disk, 'in-use');
    await attach(instanceId, volumeId);
  };
}

function startFirst({ swarm }: SimulatedFleet): void {
  const redeploy = swarm.redeployService.bind(swarm);
  swarm.redeployService = (via, name, change) => redeploy(via, name, { ...change, order: undefined });
}
