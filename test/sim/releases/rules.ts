import { containerOf, imageOf, type ServiceSpec } from '../../../lib/services/docker/service-spec.ts';
import { lifeOf } from './project.ts';
import { stackOf, type Task } from './swarm.ts';
import type { Command, World } from './world.ts';

export const RULES = {
  'rollback-serves': 'after exit code 0, `rollback` serves what the release that it names asked for',
  'undoes-its-own': '`deploy --rollback` returns to what ran before it, or changes nothing',
  'first-start': 'no command cuts an import unasked, and no deployment is silent about half of one (Safety 33)',
  'running-migration': '`rollback` says what happens to a running migration',
  'older-data': 'the newer code never starts on the older data (Safety 35)',
  migrated: 'after exit code 0, the data has the migration of the deployment, and no second seed',
  'all-snapshots': '`--restore` names each snapshot of the releases that it undoes',
  'deploy-serves': 'after exit code 0, `deploy` serves its own version',
  order: '`restart` starts no service before its database',
  ends: 'each command ends, and never with a bug',
} as const;
export type Rule = keyof typeof RULES;

export const textOf = ({ lines }: Command): string => lines.join(' ').replaceAll(/\s+/g, ' ');
const targetOf = (command: Command): number => Number([...textOf(command).matchAll(/\(release (\d+)\)/g)].at(-1)?.[1]);
const imageIn = ({ compose }: Command): string => JSON.parse(compose).services.web.image;
const shapeOf = (spec: ServiceSpec | undefined) =>
  `${spec?.Mode?.Replicated?.Replicas} × ${imageOf(spec)} ${containerOf(spec).Env ?? ''}`.trim();
const APP = ['web', 'worker'];

/** Compares what commands say with what the model runs. It reads nothing of the product's history. */
export class Referee {
  readonly violations = new Map<Rule, string>();
  readonly #world: World;
  /** The images that the releases of `shop` asked for. */
  readonly #asked = new Map<number, string | undefined>();
  /** The deployments and rollbacks of `shop` that have begun a release. */
  readonly #begun: Command[] = [];
  /** The only image that may start, since a rollback has restored the data. */
  #allowed: string | undefined;
  /** The volumes for which a person has answered. */
  readonly #skipped = new Set<unknown>();
  /** The stacks whose plan has warned that its new seed runs on a copy. */
  readonly #reseeded = new Set<unknown>();
  #newest: Command | undefined;

  constructor(world: World) {
    this.#world = world;
    world.hooks.onBegin = (command) => this.#begin(command);
    world.hooks.onSwitch = ({ by }) => {
      const last = this.#begun.at(-1);
      this.#allowed = by === 'rollback' && last ? this.#asked.get(targetOf(last)) : undefined;
    };
    world.swarm.onCut = (task) => this.#cut(task);
    world.swarm.onStart = ({ spec }) => {
      const isNewer =
        /^shop_(web|worker|migrate)/.test(spec.Name ?? '') && imageOf(spec) !== (this.#allowed ?? imageOf(spec));
      this.check('older-data', !isNewer, `${spec.Name} starts ${imageOf(spec)} on the data of ${this.#allowed}`);
    };
  }

  check(rule: Rule, holds: boolean, what: string): void {
    if (!holds && !this.violations.has(rule)) this.violations.set(rule, what);
  }

  #begin(command: Command): void {
    const [verb, stack] = command.words;
    if (/even if it has their work: [^.]*seed/.test(textOf(command))) this.#reseeded.add(stack);
    if (stack !== 'staging') this.#newest = command;
    if (stack !== 'shop' || verb === 'restart') return;
    const image =
      verb === 'deploy' && command.releases.length === 1 ? imageIn(command) : this.#asked.get(targetOf(command));
    this.#asked.set(command.releases.at(-1)?.number ?? 0, image);
    this.#begun.push(command);
    if (image !== this.#allowed) this.#allowed = undefined;
  }

  #cut({ spec, imports }: Task): void {
    const { writer } = this.#world.hooks;
    if (writer === undefined) return;
    const [text, what] = [textOf(writer), `\`${writer.words.join(' ')}\` cuts ${spec.Name}`];
    const returns = writer.words[0] === 'rollback' || writer.releases.length > 1;
    const mayCut = !returns || writer.words.includes('--restore');
    if (imports) this.check('first-start', mayCut && text.includes('this ends the first start'), what);
    else if (returns) this.check('running-migration', mayCut && text.includes('this ends it'), what);
  }

  /** Call it at the moment at which a command ends. */
  ended(command: Command): void {
    const [verb, stack = '', flag, volume] = command.words;
    if (flag === '--skip') this.#skipped.add(volume);
    this.check('ends', !/TypeError|ZodError|AssertionError|\.ts:\d+/.test(textOf(command)), textOf(command));
    if (verb === 'rollback') this.#snapshots(command);
    // The next person may write between a command's last look and its end.
    if (stack === 'shop' && this.#newest !== command && command.releases.length > 0) return;
    if (verb === 'deploy') command.exit === 0 ? this.#deployed(command, stack) : this.#undone(command, stack);
    if (verb === 'rollback' && command.exit === 0) this.#returned(command);
    if (verb === 'restart' && stack === 'shop' && command.exit === 0) this.#restarted();
  }

  #runs(name: string): string {
    const { swarm } = this.#world;
    return swarm.serving(name).length === 0 ? 'nothing' : shapeOf(swarm.services.get(name)?.Spec);
  }

  #deployed(command: Command, stack: string): void {
    const [{ disks }, text, image] = [this.#world, textOf(command), imageIn(command)];
    for (const runs of APP.map((name) => this.#runs(`${stack}_${name}`)))
      this.check('deploy-serves', runs === `1 × ${image}`, `${runs} serves, and not ${image}`);
    for (const volume of [`${stack}_data`, `${stack}_index`].filter((one) => disks.dataOf(one)?.imported === 'half')) {
      const isKnown = text.includes(`${volume} may be incomplete`) || this.#skipped.has(volume);
      this.check('first-start', isKnown, `${volume} has half of its import`);
    }
    const { work = [] } = disks.dataOf(`${stack}_data`) ?? {};
    const seeds = work.filter((one) => one === 'seed').length;
    const isWhole =
      (work.includes(image) && seeds > 0) ||
      text.includes('it is unknown whether') ||
      this.#skipped.has(`${stack}_data`);
    this.check('migrated', isWhole && (seeds <= 1 || this.#reseeded.has(stack)), `${image} runs on ${work}`);
  }

  #undone(command: Command, stack: string): void {
    const text = textOf(command);
    if (!/No service was changed|runs again\.|as they were before/.test(text)) return;
    for (const name of APP.map((one) => `${stack}_${one}`)) {
      const before = shapeOf(command.releases[0]?.before.find(({ Name }) => Name === name));
      const now = shapeOf(this.#world.swarm.services.get(name)?.Spec);
      // Swarm itself takes such a version back.
      this.check(
        'undoes-its-own',
        now === before || before.includes('crashes'),
        `${name} had ${before}, and has ${now}`,
      );
    }
  }

  #returned(command: Command): void {
    const text = textOf(command);
    const [former, last] = this.#begun.filter((one) => one !== command).slice(-2);
    const isPlain =
      command.words[2] === '--yes' && [former, last].every((one) => one?.words[0] === 'deploy' && one.exit === 0);
    const previous = isPlain && former && last && imageIn(former) !== imageIn(last) ? imageIn(former) : undefined;
    const image = previous ?? this.#asked.get(targetOf(command));
    for (const name of APP) {
      const runs = this.#runs(`shop_${name}`);
      const isRight = image === undefined ? runs !== 'nothing' : runs === `1 × ${image}`;
      this.check('rollback-serves', isRight, `${name} serves ${runs}, and not ${image ?? 'a good release'}`);
    }
    const migration = this.#world.swarm.working().find(({ spec }) => lifeOf(spec).work && stackOf(spec) === 'shop');
    this.check('running-migration', !migration || text.includes('runs on,'), `${migration?.spec.Name} still runs`);
  }

  #snapshots(command: Command): void {
    const text = textOf(command);
    if (!text.includes('The controller makes a disk')) return;
    for (const { SnapshotId = '', Description, Tags } of this.#world.disks.snapshots) {
      const number = Number(/^Before release (\d+)/.exec(Description ?? '')?.[1]);
      // The release that it stops may take one more.
      const last = (command.releases[0]?.number ?? 0) - (text.includes('is under way') ? 2 : 1);
      const isUndone = number > targetOf(command) && number <= last && Tags?.some(({ Value }) => Value === 'shop_data');
      this.check('all-snapshots', !isUndone || text.includes(SnapshotId), `the plan lacks ${SnapshotId}`);
    }
  }

  #restarted(): void {
    const [db, worker] = ['db', 'worker'].map((name) => this.#world.swarm.services.get(`shop_${name}`)?.tasks[0]);
    this.check('order', (worker?.createdAt ?? 0) >= (db?.changedAt ?? 0), 'worker starts before db is healthy');
  }
}
