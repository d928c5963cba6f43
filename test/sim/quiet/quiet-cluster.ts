import assert from 'node:assert/strict';
import type { EventRecord } from '../../../lib/aws/store/events.ts';
import { TAG } from '../../../lib/base/names.ts';
import { HOUR, MINUTE, SECOND } from '../../../lib/base/time.ts';
import { logDecision } from '../../../lib/operate/operator.ts';
import { publishAll } from '../amis/new-amis.ts';
import { createSimOperator, type Team } from '../bad-days/team.ts';
import { deployJob } from '../jobs/people.ts';
import type { Overrides } from '../overrides.ts';
import { OrdinaryCluster, SITE } from '../refresh/ordinary-cluster.ts';
import { viaLeader } from '../stories/story.ts';
import { finish } from '../stories/volumes.ts';
import { VolumeCommands } from '../volumes/commands.ts';
import type { World } from '../world.ts';

const TUESDAY_MORNING = Date.UTC(2026, 0, 6, 8, 20);
const DAYS_BETWEEN_AMIS = 14;
const HOUR_OF_RELEASE = 3;
/** This hour of the quiet time begins shortly after midnight UTC, when the daily backups are due. */
const HOUR_OF_DAILY_BACKUP = 17;
const KEPT_BACKUPS = { 'every 24h': 7, hourly: 24 };
const MAX_EVENTS = 100_000;

/** A cluster without faults that has a database on a disk, a site, an hourly job, and a release each day. */
export class QuietCluster {
  readonly world: World;
  readonly team: Team;
  /** When the cluster and its services were set up, and the quiet time began. */
  readonly since: number;
  readonly #database: VolumeCommands;
  #hours = 0;
  #releases = 0;

  private constructor({ world, team }: OrdinaryCluster) {
    this.world = world;
    this.team = team;
    this.since = world.clock.now();
    this.#database = new VolumeCommands(world, 'db');
  }

  static async start(machines: number, carry: Overrides['carry'] = (real) => real): Promise<QuietCluster> {
    const cluster = await OrdinaryCluster.start({ machines, startsAt: TUESDAY_MORNING, carry });
    const { world } = cluster;
    await cluster.deployDatabase();
    await cluster.deploy('web', { ...SITE, replicas: 2 });
    const work = { lasts: 20 * SECOND, exitCode: 0 };
    await finish(world, deployJob(world, { name: 'report', expression: '0 * * * *', work }));
    await world.clock.advance(10 * MINUTE);
    world.outlets.metrics.clear();
    return new QuietCluster(cluster);
  }

  /**
   * Saves CPU time: while the cluster is whole, only every so many minutes does the schedule wake the controller. Each
   * job's due time is among those minutes.
   * @returns a function that brings the whole schedule back
   */
  thinSchedule(minutes: number): () => void {
    const { lambda, clock, store } = this.world;
    const invoke = lambda.invoke.bind(lambda);
    const isSkipped = async () =>
      Math.floor(clock.now() / MINUTE) % minutes !== 0 && (await store.status())?.whole === true;
    lambda.invoke = async (why, attempt) => {
      if (why !== 'schedule' || !(await isSkipped())) invoke(why, attempt);
    };
    return () => {
      lambda.invoke = invoke;
    };
  }

  /** Lets hours pass, with AWS's backups and a release each day. Every two weeks, AWS publishes new AMIs. */
  async passHours(count: number): Promise<void> {
    const { world } = this;
    for (let passed = 0; passed < count; passed += 1) {
      this.#hours += 1;
      await finish(world, this.#backUp(this.#hours % 24 === HOUR_OF_DAILY_BACKUP ? 'every 24h' : 'hourly'));
      await world.clock.advance(10 * MINUTE);
      if (this.#hours % 24 === HOUR_OF_RELEASE) await finish(world, this.release());
      if (this.#hours % (24 * DAYS_BETWEEN_AMIS) === 0) publishAll(world);
      await world.clock.advance(this.since + this.#hours * HOUR - world.clock.now());
    }
  }

  /**
   * Does what `everswarm deploy` does for a new image of the site.
   * @param age how much older the release's snapshot seems, so that it expires sooner
   */
  async release(age = 0): Promise<void> {
    const { world } = this;
    await this.#database.snapshotForRelease(this.#database.disks[0] ?? assert.fail('db has no disk'), age);
    await world.fleet.swarm.redeployService(viaLeader(world), 'web', {});
    this.#releases += 1;
    const release = { number: this.#releases };
    await logDecision(createSimOperator(world), { name: 'deploy', subject: 'shop', reason: 'changed web', release });
  }

  /** Does what Data Lifecycle Manager does. Only the database's disk gets hourly backups. */
  async #backUp(schedule: keyof typeof KEPT_BACKUPS): Promise<void> {
    const { volumes, snapshots } = this.world.region.internals.ec2;
    const targets = schedule === 'hourly' ? this.#database.disks : volumes.filter(({ tags }) => tags.has(TAG.backup));
    for (const volume of targets) {
      await this.#database.backUp(volume, schedule);
      const backups = snapshots.filter(
        ({ volumeId, tags }) => volumeId === volume.id && tags.get('aws:dlm:lifecycle-schedule-name') === schedule,
      );
      for (const { id } of backups.slice(0, -KEPT_BACKUPS[schedule])) snapshots.delete(id);
    }
  }

  /** Lets the join tokens fall due after an hour instead of a day, and waits until the controller has seen that. */
  async rotateTokensHourly(): Promise<void> {
    const { store, clock } = this.world;
    const { version, ...committed } = (await store.load()).committed ?? assert.fail();
    await store.commit(version, { ...committed, deployment: { ...committed.deployment, tokenRotationHours: 1 } });
    await clock.advance(2 * MINUTE);
  }

  /** The events of the quiet time, the oldest first. */
  async readEvents(): Promise<readonly EventRecord[]> {
    return (await this.world.store.events(MAX_EVENTS, this.since)).toReversed();
  }

  /** How often each kind of event has come, by keys such as `action checkBackups`. */
  async countEvents(): Promise<Record<string, number>> {
    const byKind = Map.groupBy(await this.readEvents(), ({ kind, name }) => `${kind} ${name}`);
    return Object.fromEntries([...byKind].map(([kind, events]) => [kind, events.length]));
  }
}
