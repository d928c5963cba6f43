import { SwarmError } from '../../../lab/machines/simulated/swarm/errors.ts';
import { isAwsError } from '../../../lib/aws/errors.ts';
import { volumeSubject } from '../../../lib/cluster/disks/disks.ts';
import type { ClusterSpec } from '../../../lib/spec/spec.ts';
import { withGroup } from '../changes.ts';
import { createDice, type Dice } from '../dice.ts';
import { withHomes } from '../spec.ts';
import type { World } from '../world.ts';
import { VolumeCommands } from './commands.ts';
import { DEEDS, type Deed, deploy, MISHAPS, type Scene } from './deeds.ts';
import { REMEDIES } from './remedies.ts';

const STREAM = 30;
/** Milliseconds between two looks of a person at a volume. */
const TURN = [2_000, 30_000] as const;
/** For how long a hold must stay the same before a person reacts. */
const REACTION_TIME = 90_000;
/** How often a person helps one volume after the faults have ended. A controller that needs more is broken. */
const MAX_REMEDIES = 5;
/** Milliseconds between two writes of a task while the Swarm doesn't change. */
const WRITE_INTERVAL = 2_000;

/** Every ninth seed has services with volumes. */
export function hasVolumes(seed: number): boolean {
  return seed % 9 === 0;
}

/** In half of the seeds with volumes, adds workers with logical IDs. */
export function drawHomes(spec: ClusterSpec, seed: number): ClusterSpec {
  return createDice(seed, STREAM).chance(0.5) ? withHomes(spec) : spec;
}

/** Lets EC2 take its time for changes of disks, and lets tasks write all the time. */
export function beginVolumes(world: World): void {
  const delays = { snapshotMilliseconds: 20_000, modifyVolumeMilliseconds: 5_000, optimizeVolumeMilliseconds: 60_000 };
  Object.assign(world.region.settings, { ...delays, createVolumeMilliseconds: 2_000 });
  void (async () => {
    for (;;) await world.clock.sleep(WRITE_INTERVAL).then(() => world.volumes.ledger.write());
  })();
}

/**
 * People deploy two services with disks and one with a local volume. They work with them while the faults last, and
 * then do only what holds tell them.
 * @param duration of the faults, in milliseconds
 * @param without names of deeds and mishaps to leave out
 * @returns the names of those that this seed has
 */
export function useVolumes(world: World, duration: number, without: readonly string[]): readonly string[] {
  const dice = world.dice(STREAM + 1);
  const deeds = [
    ...Object.entries(DEEDS).filter(() => dice.chance(0.7)),
    ...Object.entries(MISHAPS).filter(() => dice.chance(0.25)),
  ].filter(([name]) => !without.includes(name));
  beginVolumes(world);
  for (const [index, service] of ['db', 'files', 'old'].entries()) {
    void new Owner(world, service, world.dice(STREAM + 2 + index)).live(deeds, world.now() + duration);
  }
  return deeds.map(([name]) => name);
}

/** The person who cares for one volume. */
class Owner {
  readonly #world: World;
  readonly #dice: Dice;
  readonly #commands: VolumeCommands;
  readonly #retagged = new Set<string>();
  #isDeployed = false;
  #remedies = 0;
  /** The hold that names a remedy, and since when. */
  #held: { readonly remedy: Deed; readonly since: number } | undefined;

  constructor(world: World, service: string, dice: Dice) {
    this.#world = world;
    this.#dice = dice;
    this.#commands = new VolumeCommands(world, service);
  }

  /** @param end when the faults end */
  async live(deeds: readonly (readonly [string, Deed])[], end: number): Promise<void> {
    const world = this.#world;
    while (!world.removal.begun) {
      const pause = this.#dice.within(TURN);
      await world.clock.sleep(pause);
      try {
        const scene = await this.#look();
        if (scene === undefined) continue;
        if (this.#commands.account.isGivenUp) await this.#commands.deleteReleased();
        if (world.calmSince !== undefined) await this.#help(scene, pause);
        else if (world.now() >= end) continue;
        else if (!this.#isDeployed) await this.#deployFirst(scene);
        else await this.#do(scene, this.#dice.pick(deeds));
      } catch (error) {
        if (!(error instanceof SwarmError) && !isAwsError(error)) throw error;
      }
    }
  }

  /** @returns `undefined` if no machine can be a home */
  async #look(): Promise<Scene | undefined> {
    const [world, dice, commands] = [this.#world, this.#dice, this.#commands];
    const seen = await commands.read();
    const home = dice.pick(seen.homes);
    if (home !== undefined) return { ...seen, world, dice, commands, home, retagged: this.#retagged };
    if (world.calmSince !== undefined) await world.commit((spec) => withGroup(spec, 'managers', { workloads: true }));
    return undefined;
  }

  async #deployFirst(scene: Scene): Promise<void> {
    if (this.#commands.service === 'old') await this.#commands.deploy(undefined);
    else await deploy(scene);
    this.#isDeployed = true;
  }

  async #do(scene: Scene, chosen: readonly [string, Deed] | undefined): Promise<void> {
    const [name = '', deed] = chosen ?? [];
    if (deed === undefined || !(await deed(scene))) return;
    this.#world.coverage.fault(name);
    if (name in MISHAPS) this.#world.timeline.add('fault', `${name}: ${this.#commands.volume}`);
  }

  async #help(scene: Scene, waited: number): Promise<void> {
    const world = this.#world;
    if (this.#remedies === MAX_REMEDIES) return;
    const subject = volumeSubject(this.#commands.volume);
    const { held = [], waiting = [] } = (await world.store.status()) ?? {};
    // A stranded disk needs no person: its home must come back by itself.
    const reasons = held.filter((one) => one.subject === subject && one.rule !== 'stranded').map((one) => one.reason);
    const reason = reasons.find((text) => REMEDIES.some(([words]) => words.test(text))) ?? reasons[0];
    // A pass that asks no machine reports no hold.
    if (reason === undefined && waiting.some((one) => one.subject === subject)) return;
    const remedy = REMEDIES.find(([words]) => words.test(reason ?? ''))?.[1];
    if (remedy !== this.#held?.remedy) this.#held = remedy && { remedy, since: world.now() };
    if (this.#held === undefined) return;
    world.awaitedPerson += waited;
    if (world.now() - this.#held.since < REACTION_TIME) return;
    world.timeline.add('user', `reads the hold of ${subject}: ${reason}`);
    if (await this.#held.remedy({ ...scene, hold: reason })) this.#remedies += 1;
    this.#held = undefined;
  }
}
