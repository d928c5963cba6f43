import { containerOf, mountsOf, type ServiceSpec } from '../../../../lib/services/docker/service-spec.ts';
import { type Command, hasMetFault, isRollingBack, outputOf } from '../command.ts';
import { type Container, type Mounted, mountFor, overlaps, serves } from '../model/container.ts';
import { type Service, shortNameOf } from '../model/swarm.ts';
import type { Task } from '../model/task.ts';
import { PASSWORD } from '../people/project.ts';
import type { World } from '../world.ts';
import { volumesIn } from './serving.ts';
import type { TargetRules } from './target-rules.ts';

/** The settings that people change besides images and disks, by the word that names each one in a Compose file. */
type Settings = Readonly<Record<'LEVEL' | 'command', string>>;

const LAST_LINES = 12;

function settingsOf(spec: ServiceSpec): Settings {
  const { Env = [], Args = [] } = containerOf(spec);
  return { LEVEL: `${Env}`, command: `${Args}` };
}

/** People rename `db` to `db2`, and back. */
const originalName = ({ Name }: ServiceSpec) => Name?.replace(/2$/, '');

/** Finds the service whose place a returning spec takes, under the same name or a newer one. */
function findReplaced(spec: ServiceSpec, { releases }: Command): ServiceSpec | undefined {
  const [first = [], last = first] = releases.map(({ before }) =>
    before.filter((one) => originalName(one) === originalName(spec)),
  );
  // If both names ran side by side before the command, they are two services, each with its own disk.
  return last.find(({ Name }) => Name === spec.Name) ?? (first.length > 1 ? undefined : last[0]);
}

const mountsDisk = (spec: ServiceSpec, disk: string): boolean => mountsOf(spec).some(({ Source }) => Source === disk);

function disksWithData(container: Container): readonly Mounted[] {
  return container.image.data.map((file) => mountFor(container, file)).filter(({ store }) => store.kind === 'disk');
}

/** Judges each return, which is a `rollback` or the undo of a failed `deploy`, by what the model has served. */
export class ReturnRules {
  readonly #world: World;
  readonly #targets: TargetRules;
  /** The disks on which a program has been ready with its data. */
  readonly #served = new Set<string>();
  /** The return that has written each spec. */
  readonly #returns = new Map<ServiceSpec, Command>();

  constructor(world: World, targets: TargetRules) {
    this.#world = world;
    this.#targets = targets;
    world.on('tick', () => this.#watch());
    world.on('end', (command) => isRollingBack(command) && this.#ended(command));
    world.swarm.on('start', (task) => this.#checkDisks(task));
    world.swarm.on('write', ({ spec }) => {
      if (world.writer && isRollingBack(world.writer)) this.#returns.set(spec, world.writer);
    });
  }

  #watch(): void {
    for (const { phase, container } of this.#world.swarm.working()) {
      if (phase !== 'running' || container === undefined || !serves(container)) continue;
      for (const { store } of disksWithData(container)) this.#served.add(store.name);
    }
  }

  #checkDisks({ spec, container }: Task): void {
    const command = this.#returns.get(spec);
    const replaced = command && findReplaced(spec, command);
    if (command === undefined || container === undefined || replaced === undefined) return;
    for (const { target, store } of disksWithData(container).filter((one) => !mountsDisk(replaced, one.store.name))) {
      for (const { Source: left, Target } of volumesIn(replaced)) {
        const isSwapped = !mountsDisk(spec, left) && overlaps(target, Target);
        if (!isSwapped) continue;
        const isNamed = command.words.includes(left) || command.words.join(' ').includes(`--restore ${store.name}`);
        const what = `${spec.Name} starts on ${store.name}, although ${replaced.Name} has served from ${left}`;
        this.#world.findings.check('older-disk', isNamed || !this.#served.has(left), what);
        this.#world.findings.count(`returns to an older disk, ${isNamed ? 'with' : 'without'} consent`);
      }
    }
  }

  #ended(command: Command): void {
    const { findings, commands } = this.#world;
    const { checkout, words, typedAt } = command;
    const text = outputOf(command);
    const ownText = checkout === undefined ? text : text.split(/Rolling \w+ back|No service needs a rollback/)[1];
    const [offer] = /everswarm volumes delete [\w.-]+/.exec(ownText ?? '') ?? [];
    findings.check('offers-deletion', offer === undefined, `\`${words.join(' ')}\` offers \`${offer}\``);

    // Another person's command may change the stack between this command's last look and its end.
    const hasCompany = commands.some((one) => one.exit === undefined || one.typedAt > typedAt);
    if (!hasCompany && !words.includes('--no-wait')) this.#checkVerdict(command);
  }

  #checkVerdict(command: Command): void {
    const { swarm, findings } = this.#world;
    const { exit, stack, lines } = command;
    const servers = swarm.servicesOf(stack).filter(({ name }) => !/_(seed|migrate)$|-once-/.test(name));
    const newer = servers.flatMap((one) => this.#newerSettings(command, one).map((key) => ({ name: one.name, key })));
    const flaws = [
      ...servers.filter((one) => this.#crashes(one)).map(({ name }) => `${name} crashes`),
      ...newer.map(({ name, key }) => `${name} keeps its newer ${key}`),
    ];
    const claimsSuccess = exit === 0 || outputOf(command).includes('The previous deployment runs again');
    findings.check('incomplete-return', !claimsSuccess || flaws.length === 0, `it claims success, but ${flaws[0]}`);
    // In the scripted shop, timeouts and failed migrations end a return before its verdict.
    if (command.releases.length === 0 || hasMetFault(command) || swarm.services.has(`${stack}_web`)) return;
    if (exit === 3 && flaws.length === 0)
      findings.check('incomplete-return', !this.#runsTarget(command), 'it exits with 3, although its target serves');

    const last = lines.filter(Boolean).slice(-LAST_LINES).join(' ');
    for (const { name, key } of newer)
      findings.check('incomplete-return', last.includes(key), `the last lines lack the ${key} of ${name}: ${last}`);
    if (newer.length === 0) return;
    findings.check('incomplete-return', !last.includes(PASSWORD), 'the last lines show a password');
    findings.check('incomplete-return', exit === 3 || command.checkout !== undefined, `it exits with ${exit}`);
    findings.count('returns that leave newer settings');
  }

  /** Whether the stack has exactly the target's services, and each is ready with its replicas and host name. */
  #runsTarget(command: Command): boolean {
    const { swarm } = this.#world;
    const entries = this.#targets.filesOfTarget(command)?.services;
    if (entries?.length !== swarm.servicesOf(command.stack).length) return false;
    return entries.every(({ name, replicas, hostname = `${name}.task` }) => {
      const fullName = `${command.stack}_${name}`;
      const { Hostname = `${name}.task` } = containerOf(swarm.services.get(fullName)?.spec);
      return swarm.serving(fullName).length === replicas && Hostname === hostname;
    });
  }

  #crashes({ tasks: [newest] }: Service): boolean {
    return newest !== undefined && newest.phase !== 'shutdown' && this.#world.swarm.crashes?.(newest) === true;
  }

  #newerSettings(command: Command, service: Service): readonly string[] {
    const [present, wanted] = [settingsOf(service.spec), this.#wantedSettings(command, service)];
    return (['LEVEL', 'command'] as const).filter((key) => wanted !== undefined && wanted[key] !== present[key]);
  }

  /** @returns `undefined` if the service was not part of what the command returns to */
  #wantedSettings(command: Command, service: Service): Settings | undefined {
    if (command.checkout === undefined) {
      const entry = this.#targets.filesOfTarget(command)?.services.find(({ name }) => name === shortNameOf(service));
      return entry && { LEVEL: `LEVEL=${entry.variable}`, command: `${entry.command ?? []}` };
    }
    // `undoes-its-own` judges the specs that an undo has written.
    if (this.#returns.get(service.spec) === command) return undefined;
    const replaced = command.releases[0]?.before.find(({ Name }) => Name === service.name);
    return replaced && settingsOf(replaced);
  }
}
