import type { SimulatedFleet } from '../../lab/machines/simulated/fleet.ts';
import { following } from '../../lab/machines/simulated/swarm/raft.ts';
import type { Volume } from '../../lab/region/ec2/model.ts';
import type { Region } from '../../lab/region/region.ts';
import type { Store } from '../../lib/aws/store/store.ts';
import { TAG } from '../../lib/base/names.ts';
import { ANY_SWARM } from '../../lib/cluster/records.ts';
import { computeMajority } from '../../lib/cluster/swarm/swarm-view.ts';
import type { Dice } from './dice.ts';
import { callDirectly } from './direct.ts';
import type { Truth } from './truth.ts';
import type { World } from './world.ts';

/** The share of seeds in which an operator restores a backup. */
const RATE = 0.1;
/** Backups of one moment are taken one after the other. */
const BETWEEN_BACKUPS = [0, 5_000] as const;
/** How long after the backup the operator restores it. */
const LATER = [5_000, 120_000] as const;
/** Only one snapshot can miss what its manager had not received yet. */
const FOLLOWER_LAG = 30_000;

/** Rules that a restore breaks on purpose while it runs, because it terminates all managers at once. */
const EXCUSED: ReadonlySet<string> = new Set([
  // Only for a manager that is being removed at the same time.
  'drained-before-removed',
  'looked-at-twice',
  'no-working-machine-is-ended',
  'others-work-first',
  'outage-has-a-snapshot',
  'outage-needs-consent',
  'quorum-is-kept',
]);

interface Parts {
  readonly region: Region;
  readonly fleet: SimulatedFleet;
  readonly truth: Truth;
  report(rule: string, what: string): void;
}

/** Watches the restore of a backup, which happens at most once in a seed. */
export class Restores {
  readonly #parts: Parts;
  /** When the backup began, in milliseconds since the epoch. `undefined` without a restore. */
  takenAt: number | undefined;
  /** From the request until the cluster is whole again. */
  isUnderWay = false;
  /** True once the controller has recorded its beginning. */
  #isBegun = false;
  /** True once the controller has deleted the request. */
  isOver = false;
  /** Ids of the volumes that had the state of a manager at the request. */
  former: ReadonlySet<string> = new Set();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  excuses(rule: string): boolean {
    return this.#isBegun && !this.isOver && EXCUSED.has(rule);
  }

  /** Watches the table itself, so that calls with a lost answer count too. */
  watch(store: Store): Store {
    return {
      ...store,
      beginRecovery: async (lease, recovery) => {
        const isBegun = await store.beginRecovery(lease, recovery);
        this.#isBegun ||= isBegun;
        return isBegun;
      },
      remove: async (lease, kind, key) => {
        await store.remove(lease, kind, key);
        this.isOver ||= kind === 'recovery';
      },
    };
  }

  /** Must run after each change in the Swarm. A restored manager must never follow one with newer state, nor lead it. */
  swarmChanged(): void {
    if (this.takenAt === undefined) return;
    const { fleet, truth, report } = this.#parts;
    for (const leader of truth.leaders()) {
      const voters = following(fleet.world, leader).map(({ engine }) => this.#volumeOf(engine.instanceId));
      const restored = voters.find((one) => one?.snapshotId !== undefined);
      const former = voters.find((one) => one !== undefined && this.former.has(one.id));
      if (restored !== undefined && former !== undefined) {
        report('no-former-disk-beside-restored', `${former.id} votes beside ${restored.id} from a backup`);
      }
    }
  }

  #volumeOf(instanceId: string): Volume | undefined {
    const held = this.#parts.region.internals.ec2.held.get(instanceId) ?? [];
    return [...held].find(({ tags }) => tags.has(TAG.logicalId));
  }

  /** Writes that the Swarm has lost although the backup must contain them, or although there was no restore. */
  lostWrites(): readonly string[] {
    const until = this.takenAt ?? Number.POSITIVE_INFINITY;
    return this.#parts.fleet.swarm.lostWrites().flatMap(({ at, entry }) => (at < until ? [entry.what] : []));
  }
}

/** Snapshots of the managers' volumes. */
export interface Backup {
  /** Milliseconds since the epoch. It has all writes from before. */
  readonly takenAt: number;
  /** Snapshot ids, by logical ID. */
  readonly snapshots: Readonly<Record<string, string>>;
}

/**
 * Takes snapshots of one manager or of a majority.
 * @returns `undefined` if they would be useless now
 */
export async function backUp(world: World, dice: Dice, of: 'one' | 'majority'): Promise<Backup | undefined> {
  const { clock, region, truth, timeline } = world;
  const managers = truth.managerIds();
  const majority = computeMajority(managers.length);
  const wanted = of === 'one' ? 1 : majority;
  const chosen = region.internals.ec2.volumes.filter(
    ({ id, tags, attachment }) =>
      managers.includes(tags.get(TAG.logicalId) ?? '') &&
      !tags.has(TAG.mark) &&
      truth.votes(attachment?.instanceId ?? '') &&
      world.fleet.volumes.get(id)?.swarm?.raft !== undefined,
  );
  // A damaged disk gives a useless backup.
  if (chosen.length < majority || world.lostStates.length > 0 || world.adversary.liar !== undefined) return undefined;
  const takenAt = clock.now();
  const snapshots: Record<string, string> = {};
  for (const { id: VolumeId, tags, zone } of chosen.slice(0, wanted)) {
    // EC2 takes no snapshot there now.
    if (region.internals.ec2.outages.has(zone)) return undefined;
    const Tags = [...tags].map(([Key, Value]) => ({ Key, Value }));
    const TagSpecifications = [{ ResourceType: 'snapshot', Tags }];
    const made = await callDirectly(region.internals, 'ec2', 'CreateSnapshot', { VolumeId, TagSpecifications });
    snapshots[tags.get(TAG.logicalId) ?? ''] = String(Reflect.get(made, 'SnapshotId'));
    await clock.sleep(dice.within(BETWEEN_BACKUPS));
  }
  timeline.add('user', `backs up ${Object.keys(snapshots).join(' and ')}`);
  return { takenAt: takenAt - (wanted === 1 ? FOLLOWER_LAG : 0), snapshots };
}

/** Does what `everswarm restore` does. */
export async function requestRestore(world: World, { takenAt, snapshots }: Backup): Promise<void> {
  const { clock, region, restores, store, timeline } = world;
  restores.takenAt = takenAt;
  const hasState = ({ id }: Volume) => world.fleet.volumes.get(id)?.swarm?.raft !== undefined;
  restores.former = new Set(region.internals.ec2.volumes.filter(hasState).map(({ id }) => id));
  restores.isUnderWay = true;
  const [survivor = ''] = Object.keys(snapshots);
  timeline.add('user', `restores ${Object.values(snapshots).join(' and ')}`);
  world.coverage.reached('restore');
  await store.setRecovery({ survivor, clusterId: ANY_SWARM, snapshots, by: 'operator', requestedAt: clock.now() });
  await store.wake();
  world.lambda.invoke('operator');
}

/** In some seeds, backs up the managers, and has an operator restore the backup later. */
export async function restoreSometimes(world: World): Promise<void> {
  const { clock, truth, restores, store, timeline } = world;
  const dice = world.dice(21);
  if (!dice.chance(RATE)) return;
  await clock.sleep(dice.within([0, 120_000]));
  const backup = await backUp(world, dice, dice.chance(0.3) ? 'one' : 'majority');
  if (backup === undefined) return;
  await clock.sleep(dice.within(LATER));
  const isDeclared = () => Object.keys(backup.snapshots).every((logicalId) => truth.managerIds().includes(logicalId));
  if (!isDeclared() || world.removal.begun || world.calmSince !== undefined) return;
  await requestRestore(world, backup);
  for (;;) {
    await clock.sleep(10_000);
    const { recovery } = (await store.load()).records;
    if (recovery === undefined && truth.withCache(() => truth.flaws()).length === 0) break;
    if (recovery === undefined || recovery.begunAt !== undefined || isDeclared() || world.calmSince === undefined)
      continue;
    if (!world.sideRules.lastHeld.some(({ rule }) => rule === 'recovery')) continue;
    timeline.add('user', 'withdraws the restore, because a manager is no longer declared');
    await store.setRecovery(undefined);
    await store.wake();
  }
  restores.isUnderWay = false;
  timeline.add('state', 'the cluster is whole after the restore');
  world.coverage.reached('restored');
}
