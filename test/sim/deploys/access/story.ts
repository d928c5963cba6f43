/** A team changes who may reach its two hosts. Its releases also fail, are cut, and are rolled back. */
import { createDice, type Dice } from '../../dice.ts';
import { type Command, FAULTS, hasMetFault, outputOf, refusalsOf } from '../command.ts';
import { type Entry, oneOf } from '../people/project.ts';
import { Violation } from '../rules/findings.ts';
import type { Story } from '../simulate.ts';
import type { World } from '../world.ts';
import { AccessRules } from './access-rules.ts';
import { KEYS, RANGES } from './visitors.ts';

/** What the files say about one host. Without a key and a range, it is public. */
interface Site {
  readonly host: string;
  service: string;
  isInFiles: boolean;
  key: string | undefined;
  ranges: readonly string[];
}

const STEPS_OF_A_SEED = 10;
/** Longer than a stall, the lock and Swarm's own rollback. */
const REST_SECONDS = 60;

const EDITS: Readonly<Record<string, (dice: Dice, site: Site, all: readonly Site[]) => void>> = {
  "changes the team's key"(dice, _, all) {
    const key = oneOf(dice, KEYS);
    for (const site of all) site.key &&= key;
  },
  'gives one host another key, or none'(dice, site) {
    site.key = dice.pick([...KEYS, undefined]);
  },
  'changes the ranges'(dice, site) {
    site.ranges = RANGES.filter(() => dice.chance(0.4)).slice(0, 3);
  },
  'forgets the file that makes a host private'(_, site) {
    Object.assign(site, { key: undefined, ranges: [] });
  },
  'drops a service, or adds it again'(_, site, all) {
    if (!site.isInFiles || all.every(({ isInFiles }) => isInFiles)) site.isInFiles = !site.isInFiles;
  },
  'renames a service'(_, site) {
    site.service = site.service.endsWith('2') ? site.service.slice(0, -1) : `${site.service}2`;
  },
};

function labelsOf({ host, key, ranges }: Site): Record<string, string> {
  if (key === undefined && ranges.length === 0) return { 'everswarm.host': host };
  return {
    'everswarm.private-host': host,
    ...(key !== undefined && { 'everswarm.key': key }),
    ...(ranges.length > 0 && { 'everswarm.allow': ranges.join(', ') }),
  };
}

class AccessTeam {
  readonly #world: World;
  readonly #rules: AccessRules;
  readonly #dice: Dice;
  /** The files of each commit, the newest first. */
  readonly #commits: Site[][];

  constructor(world: World, seed: number) {
    const dice = createDice(seed, 3);
    const site = (service: string): Site => {
      const access = {
        key: dice.chance(0.7) ? KEYS[0] : undefined,
        ranges: dice.chance(0.5) ? RANGES.slice(0, 1) : [],
      };
      return { host: `${service}.example.com`, service, isInFiles: true, ...access };
    };
    this.#world = world;
    this.#rules = new AccessRules(world);
    this.#dice = dice;
    this.#commits = [[site('web'), site('admin')]];
  }

  async step(): Promise<void> {
    const dice = this.#dice;
    const isRunning = this.#world.swarm.servicesOf('shop').length > 0;
    const kind = isRunning
      ? oneOf(dice, ['edit', 'edit', 'edit', 'edit', 'branch', 'back', 'back', 'remove'])
      : 'branch';
    if (kind === 'back') await this.#run(['rollback', 'shop', ...oneOf(dice, [[], ['--earlier'], ['--to', '1']])]);
    else if (kind === 'remove') await this.#run(['remove', 'shop']);
    else await this.#deploy(kind === 'edit' ? this.#commit() : oneOf(dice, this.#commits));
  }

  #commit(): readonly Site[] {
    const dice = this.#dice;
    const sites = structuredClone(this.#commits[0] ?? []);
    do {
      const [what, edit] = oneOf(dice, Object.entries(EDITS));
      edit(dice, oneOf(dice, sites), sites);
      this.#world.findings.note(`  ${what}`);
    } while (dice.chance(0.5));
    this.#commits.unshift(sites);
    return sites;
  }

  /** If the command refuses to make a host public, the person follows the remedy or gives up. */
  async #deploy(all: readonly Site[]): Promise<void> {
    const dice = this.#dice;
    const { findings, commands } = this.#world;
    const sites = all.filter(({ isInFiles }) => isInFiles);
    const image = `app:${commands.length + 1}${oneOf(dice, ['', '', '', '-crashes', '-answers-503'])}`;
    const words = ['deploy', 'shop', '--prune', ...oneOf(dice, [['--no-rollback'], [], [], ['--no-wait']])];
    const opens = sites.some((site) => 'everswarm.host' in labelsOf(site) && this.#rules.wasPrivate(site.host));
    const flagsIn = (command: Command) =>
      refusalsOf(command).flatMap(({ text }) => /`(--make-public [^`]+)`/.exec(text)?.[1]?.split(' ') ?? []);

    const flags = flagsIn(await this.#run(words, { sites, image }));
    if (flags.length === 0) return;
    findings.count('openings refused');
    findings.check('false-alarm', opens, `${flags.join(' ')} is needed, although that host was not private`);
    if (dice.chance(0.5)) return;
    const again = await this.#run([...words, ...flags], { sites, image });
    findings.check('remedy', flagsIn(again).length === 0, `${flags.join(' ')} does not help: ${outputOf(again)}`);
  }

  async #run(words: readonly string[], files?: { readonly sites: readonly Site[]; readonly image: string }) {
    const [world, dice] = [this.#world, this.#dice];
    const fault = dice.chance(0.2) ? { kind: oneOf(dice, FAULTS), after: oneOf(dice, [1, 2, 3, 4, 5, 6]) } : undefined;
    this.#rules.begin({ words, hosts: new Map(files?.sites.map((site) => [site.host, labelsOf(site)])) });
    const command = world.type({
      words,
      stack: 'shop',
      checkout: files && checkoutOf(files.sites, files.image),
      fault,
    });
    await world.rest(REST_SECONDS);
    this.#rules.end(command, hasMetFault(command) && fault?.kind !== 'stalled');
    const [first] = world.findings.broken;
    if (first !== undefined) throw new Violation(...first);
    return command;
  }
}

function checkoutOf(sites: readonly Site[], image: string) {
  const services = sites.map((site): Entry => {
    const fields = { healthcheck: { test: ['CMD', 'check'] }, ports: ['80'], deploy: { labels: labelsOf(site) } };
    return { name: site.service, kind: 'app', image, mounts: [], variable: 0, replicas: 1, fields };
  });
  const project = {
    origin: 'acme/shop',
    services,
    volumes: {},
    lines: {},
    sources: { version: 1, volumes: [], data: [] },
  };
  return { project, clone: 'own', folder: 'shop' } as const;
}

export function accessStory(seed: number): Story {
  const play = async (world: World) => {
    const team = new AccessTeam(world, seed);
    for (let count = 0; count < STEPS_OF_A_SEED; count++) await team.step();
  };
  return Object.assign(play, { isAboutAccess: true });
}
