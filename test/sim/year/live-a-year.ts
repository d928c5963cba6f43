import { readFileSync } from 'node:fs';
import { participants } from '../../../lab/machines/simulated/swarm/raft.ts';
import { publishImage, withdrawImage } from '../../../lab/region/ec2/images.ts';
import { powerCut } from '../../../lab/region/ec2/lifecycle.ts';
import { parseSpec } from '../../../lib/spec/parse.ts';
import type { ClusterSpec } from '../../../lib/spec/spec.ts';
import { crashOne } from '../crashes.ts';
import { finish } from '../stories/volumes.ts';
import { isManager } from '../victims.ts';
import { VolumeCommands } from '../volumes/commands.ts';
import { createWorld, type World } from '../world.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const YEAR = 365 * DAY;

/** Every two weeks all publishers have new images. They withdraw each one after 90 days. */
const PUBLISHED_EVERY = 14 * DAY;
const WITHDRAWN_AFTER = 90 * DAY;
/** While nothing happens, the function runs this often instead of every minute. EC2's events still wake it at once. */
const QUIET_STEP = 12 * HOUR;
/** In a quiet step, a machine dies with this probability: about three a month. */
const DEATH = 1 / 20;
/** In a quiet step, a service begins to crash with this probability: about three a month. */
const CRASH = 1 / 20;

export interface Year {
  readonly violations: World['violations'];
  /** What is wrong with the cluster at the end. */
  readonly flaws: readonly string[];
  readonly deaths: number;
  /** How often a service began to crash, and the messages about services. */
  readonly crashes: number;
  readonly messages: readonly string[];
  readonly imagesPublished: number;
  /** The highest age of any machine's image, in days, at any time and at the end. */
  readonly oldestImage: number;
  readonly oldestImageAtEnd: number;
  /** The managers' highest while one of them has a disk. They then wait for the window, and count only here. */
  readonly oldestImageOfHomes: number;
  /** The shortest time that any node's certificate had left, in days. */
  readonly certificateLeft: number;
  /** The highest age of the join tokens, in days. */
  readonly oldestTokens: number;
  /** How many times fewer than a majority of the managers were up. */
  readonly quorumLost: number;
  /** How many machines the service with a disk has run on. */
  readonly machinesOfVolume: number;
  /** Who committed a spec after the first one. */
  readonly committers: readonly string[];
}

/** Leaves a cluster with the repository's spec alone for a year, from its deployment. From July a service has a disk. */
export async function liveAYear(seed: number): Promise<Year> {
  const world = await createWorld({ seed, spec: shippedSpec(), scheduled: false, overrides: { checksServices: true } });
  const { clock, lambda, truth, region, store, violations, messageRules } = world;
  const { ec2 } = region.internals;
  const dice = world.dice(20);
  const watch = watchYear(world);
  const db = new VolumeCommands(world, 'db');
  const holders = new Set<string | undefined>();
  const crashDice = world.dice(40);
  let crashes = 0;
  let deaths = 0;
  let published = 0;
  while (world.now() < YEAR && violations.length === 0) {
    const isWhole = lambda.running.size === 0 && (await store.status())?.whole === true && truth.flaws().length === 0;
    // A refresh may be starting. A quiet step would leave it without the schedule until the window has closed.
    const hasWindowJustOpened = untilWindow(clock.now()) > 7 * DAY - 3 * MINUTE;
    const isQuiet = isWhole && !messageRules.isBusy && !hasWindowJustOpened;
    const step = isQuiet ? Math.min(QUIET_STEP, untilWindow(clock.now())) : MINUTE;
    if (isQuiet && db.deployed !== undefined) holders.add(db.diskWithData?.attachment?.instanceId);
    else if (isQuiet && world.now() >= YEAR / 2) {
      await finish(world, db.deploy({ home: truth.managerIds()[0] ?? '', sizeGiB: 10 }));
    }
    if (world.now() >= (published + 1) * PUBLISHED_EVERY) {
      published += 1;
      for (const parameter of ec2.publicParameters.keys()) watch.published(publishImage(ec2, parameter));
      for (const id of watch.imagesOlderThan(WITHDRAWN_AFTER)) withdrawImage(ec2, id);
    }
    if (isQuiet && dice.chance(DEATH)) {
      deaths += 1;
      void clock.sleep(dice.random() * step).then(() => {
        const victim = dice.pick(truth.live());
        if (victim !== undefined) void powerCut(ec2, victim);
      });
    }
    if (isQuiet && crashDice.chance(CRASH)) {
      crashes += 1;
      void clock.sleep(crashDice.random() * step).then(() => crashOne(world, crashDice, 20 * MINUTE));
    }
    const end = world.now() + step;
    // A service in trouble needs the schedule, whose next run comes within a minute.
    const isCut = isQuiet && (await clock.run(() => messageRules.isBusy, step));
    await clock.advance(isCut ? crashDice.random() * MINUTE : end - world.now());
    messageRules.checkDue(0);
    lambda.invoke('schedule');
    if (isQuiet) await watch.look(holders.size > 0);
  }
  const counts = {
    deaths,
    crashes,
    messages: messageRules.messages,
    imagesPublished: published,
    machinesOfVolume: holders.size,
  };
  return { violations, flaws: truth.flaws(), ...counts, ...(await watch.result()) };
}

/** Milliseconds until the next Sunday at 03:01 UTC, when the window for refreshes has just opened. */
function untilWindow(now: number): number {
  const sunday = Date.UTC(2026, 0, 4, 3, 1);
  return 7 * DAY - ((now - sunday) % (7 * DAY));
}

/** The spec that the repository ships, with all its defaults. */
function shippedSpec(): ClusterSpec {
  return parseSpec(readFileSync(new URL('../../../swarm.yaml', import.meta.url), 'utf8'));
}

/** Records the worst that happens to images, certificates, tokens and the quorum. */
function watchYear({ clock, truth, region, fleet, store }: World) {
  const publishedAt = new Map([...region.internals.ec2.images].map(({ id }) => [id, clock.now()]));
  const worst = { oldestImage: 0, oldestImageOfHomes: 0, certificateLeft: Infinity, oldestTokens: 0, quorumLost: 0 };
  const age = (since: number) => (clock.now() - since) / DAY;
  const oldestImage = (machines = truth.live()) =>
    Math.max(0, ...machines.map(({ imageId }) => age(publishedAt.get(imageId) ?? 0)));

  let hadQuorum = false;
  const settle = fleet.world.settle;
  fleet.world.settle = () => {
    settle();
    const voting = participants(fleet.world);
    const members = Math.max(1, ...voting.map(({ raft }) => raft.head.state.members.size));
    const hasQuorum = voting.length * 2 > members;
    if (hadQuorum && !hasQuorum) worst.quorumLost += 1;
    hadQuorum = hasQuorum;
  };

  return {
    published: (id: string) => publishedAt.set(id, clock.now()),
    imagesOlderThan: (limit: number) =>
      [...publishedAt].filter(([, at]) => clock.now() - at >= limit).map(([id]) => id),
    async look(hasDisk: boolean) {
      const homes = hasDisk ? truth.live().filter(isManager) : [];
      const others = truth.live().filter((one) => !homes.includes(one));
      worst.oldestImage = Math.max(worst.oldestImage, oldestImage(others));
      worst.oldestImageOfHomes = Math.max(worst.oldestImageOfHomes, oldestImage(homes));
      const ends = [...fleet.world.engines.values()].flatMap(({ disk }) => disk.swarm?.certificateEnds ?? []);
      worst.certificateLeft = Math.min(worst.certificateLeft, ...ends.map((end) => -age(end)));
      const { rotation, genesis } = (await store.load()).records;
      worst.oldestTokens = Math.max(worst.oldestTokens, age(rotation?.at ?? genesis?.claimedAt ?? 0));
    },
    async result() {
      const { committed } = await store.load();
      const versions = Array.from({ length: (committed?.version ?? 1) - 1 }, (_, index) => store.version(index + 2));
      const committers = (await Promise.all(versions)).map((version) => version?.committedBy ?? '?');
      return { ...worst, oldestImageAtEnd: oldestImage(), committers: [...new Set(committers)] };
    },
  };
}
