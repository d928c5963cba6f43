import { imageOf } from '../../../../lib/services/docker/service-spec.ts';
import { type Command, isRollingBack, outputOf, skipsIn } from '../command.ts';
import { migratesAtStart } from '../model/programs.ts';
import { withoutDigest } from '../model/stack-deploy.ts';
import type { Task } from '../model/task.ts';
import type { Project } from '../people/project.ts';
import type { World } from '../world.ts';
import type { Rule } from './findings.ts';
import { JobRules } from './job-rules.ts';
import { ReturnRules } from './return-rules.ts';
import { appOf, notServing, shapeOf, withStayingServices } from './serving.ts';
import type { TargetRules } from './target-rules.ts';
import { UndoRules } from './undo-rules.ts';

const APP = ['web', 'worker'];

/** Compares what commands say with what the model runs. It reads nothing of the product's history. */
export class ReleaseRules {
  readonly #world: World;
  readonly #targets: TargetRules;
  readonly #jobs: JobRules;
  /** The deployments and rollbacks that have begun a release. */
  readonly #begun: Command[] = [];
  /** The command that has begun the newest release of each stack. */
  readonly #newest = new Map<string, Command>();
  /** The only image that may start in `shop`, since a rollback has restored the data. */
  #allowed: string | undefined;
  /** The volumes for which a person has answered. */
  readonly #skipped = new Set<string>();
  /** The stacks whose plan has warned that its new seed runs on a copy. */
  readonly #reseeded = new Set<string>();
  /** The tasks of `web` that had already started when `volumes restore` replaced their stack's data. */
  readonly #startedBeforeRestore = new Set<Task>();

  constructor(world: World, targets: TargetRules) {
    this.#targets = targets;
    this.#world = world;
    this.#jobs = new JobRules(world, targets);
    new UndoRules(world);
    new ReturnRules(world, targets);
    world.on('begin', (command) => this.#begin(command));
    world.on('end', (command) => this.#ended(command));
    world.swarm.on('start', (task) => this.#started(task));
    world.swarm.on('start', (_, { name }) => this.#checkMigrations(name.replace(/_.*/, '')));
    world.swarm.on('stop', (task) => this.#stopped(task));
    world.disks.on('restore', ({ by, volume }) => {
      const app = world.swarm.working().filter(({ spec }) => spec.Name === volume.replace(/_data$/, '_web'));
      if (by === 'volumes') for (const task of app) this.#startedBeforeRestore.add(task);
      const last = this.#begun.findLast(({ stack }) => stack === 'shop');
      this.#allowed = by === 'rollback' && last ? appOf(this.#filesOfTarget(last)) : undefined;
    });
  }

  #check(rule: Rule, holds: boolean, what: string): void {
    this.#world.findings.check(rule, holds, what);
  }

  #filesOfTarget(command: Command): Project | undefined {
    return this.#targets.filesOfTarget(command);
  }

  #begin(command: Command): void {
    const { stack, words, checkout } = command;
    if (/release steps run again: [^.]*seed/.test(outputOf(command))) this.#reseeded.add(stack);
    this.#newest.set(stack, command);
    if (words[0] !== 'deploy' && words[0] !== 'rollback') return;
    const project = isRollingBack(command) ? this.#filesOfTarget(command) : checkout?.project;
    this.#begun.push(command);
    if (stack === 'shop' && appOf(project) !== this.#allowed) this.#allowed = undefined;
  }

  #started({ spec }: Task): void {
    if (this.#allowed === undefined || !/^shop_(web|worker|migrate)/.test(spec.Name ?? '')) return;
    const image = withoutDigest(imageOf(spec));
    this.#check('older-data', image === this.#allowed, `${spec.Name} starts ${image} on the data of ${this.#allowed}`);
  }

  #migrationsOf(stack: string): readonly string[] {
    const all = this.#world.swarm.working().filter(({ program }) => program?.unfinished === 'migration');
    return all.flatMap(({ spec: { Name } }) => (Name?.startsWith(`${stack}_`) ? Name : []));
  }

  #checkMigrations(stack: string): void {
    const names = this.#migrationsOf(stack);
    this.#check('one-migration', names.length <= 1, `${names.join(' and ')} run at once`);
  }

  #stopped({ spec, program }: Task): void {
    const { writer } = this.#world;
    if (writer === undefined || program?.unfinished === undefined) return;
    const text = outputOf(writer);
    const what = `\`${writer.words.join(' ')}\` cuts ${spec.Name}`;
    const mayCut = !isRollingBack(writer) || writer.words.includes('--restore');
    if (program.unfinished === 'import')
      this.#check('first-start', mayCut && text.includes('this ends the first start'), what);
    else this.#check('running-migration', writer.words.includes('--restore') && text.includes('this ends it'), what);
  }

  #ended(command: Command): void {
    const { words, stack, exit, checkout, releases } = command;
    const [verb, operand] = words;
    for (const volume of skipsIn(words.join(' '))) this.#skipped.add(volume);
    this.#check('ends', !/TypeError|ZodError|AssertionError|\.ts:\d+/.test(outputOf(command)), outputOf(command));
    if (verb === 'rollback') this.#snapshots(command);
    // The next person may write between a command's last look and its end.
    if (this.#newest.get(stack) !== command && releases.length > 0) return;
    if (exit === 0 && words.includes('--no-wait')) return;
    if (checkout !== undefined && exit === 0) this.#deployed(command, checkout.project);
    if (verb === 'rollback' && exit === 0) this.#returned(command);
    if (exit === 0) this.#jobs.checkResult(command);
    if (verb === 'restart' && operand === 'shop' && exit === 0) this.#restarted();
  }

  #runs(name: string): string {
    const { swarm } = this.#world;
    return swarm.serving(name).length === 0 ? 'nothing' : shapeOf(swarm.services.get(name)?.spec);
  }

  /** Each server of the files runs with their image and variables. A disk may limit it to one replica. */
  #checkServers(rule: Rule, stack: string, project: Project): void {
    const wrong = notServing(this.#world.swarm, stack, project);
    for (const { name, image, replicas } of project.services.filter(({ ends }) => !ends)) {
      const runs = this.#runs(`${stack}_${name}`);
      const isRight = !wrong.includes(name) && [1, replicas].some((count) => runs.startsWith(`${count} ×`));
      this.#check(rule, isRight, `${name} has ${runs}, and should serve ${replicas} × ${image}`);
    }
  }

  #deployed(command: Command, project: Project): void {
    const { disks, swarm } = this.#world;
    const { stack } = command;
    const text = outputOf(command);
    this.#checkServers('deploy-serves', stack, project);
    for (const volume of [`${stack}_data`, `${stack}_index`].filter((one) => disks.dataOf(one)?.imported === 'half')) {
      const isKnown = text.includes(`${volume} may be incomplete`) || this.#skipped.has(volume);
      this.#check('first-start', isKnown, `${volume} has half of its import`);
    }
    const image = appOf(project);
    if (image === undefined) return;
    const isOrphan = swarm.services.has(`${stack}_mailer`) && !project.services.some(({ name }) => name === 'mailer');
    this.#check('deploy-serves', !isOrphan || !command.words.includes('--prune'), '--prune has left mailer');
    const { work = [] } = disks.dataOf(`${stack}_data`) ?? {};
    const seeds = work.filter((one) => one === 'seed').length;
    const isInDoubt = text.includes('it is unknown whether') || this.#skipped.has(`${stack}_data`);
    const isMigrated = work.includes(image) || this.#needsRestartByHand(stack);
    this.#check('migrated', (isMigrated && seeds > 0) || isInDoubt, `${image} runs on ${work}`);
    this.#check('migrated', seeds <= 1 || this.#reseeded.has(stack), `${image} runs on ${work}`);
  }

  /** No command can know that an app must restart to migrate a restored disk, so a person must restart the app. */
  #needsRestartByHand(stack: string): boolean {
    const tasks = this.#world.swarm.working().filter(({ spec }) => spec.Name === `${stack}_web`);
    return (
      tasks.length > 0 && tasks.every((task) => migratesAtStart(task.spec) && this.#startedBeforeRestore.has(task))
    );
  }

  #returned(command: Command): void {
    const { stack } = command;
    const project = this.#filesOfTarget(command);
    // `incomplete-return` judges the settings of the services that stay.
    if (project !== undefined)
      this.#checkServers('rollback-serves', stack, withStayingServices(this.#world.swarm, stack, project));
    const hasApp = this.#begun.some(({ checkout }) => appOf(checkout?.project));
    for (const name of hasApp ? APP : []) {
      this.#check('rollback-serves', this.#runs(`${stack}_${name}`) !== 'nothing', `${name} serves nothing`);
    }
    const [migration] = this.#migrationsOf(stack);
    this.#check(
      'running-migration',
      !migration || outputOf(command).includes('keeps running,'),
      `${migration} still runs`,
    );
  }

  #snapshots(command: Command): void {
    const text = outputOf(command);
    if (!text.includes('The controller makes a disk')) return;
    for (const { SnapshotId = '', Description } of this.#world.disks.snapshotsOf('shop_data')) {
      const number = Number(/^Before release (\d+)/.exec(Description ?? '')?.[1]);
      // The release that it stops may take one more.
      const last = (command.releases[0]?.number ?? 0) - (text.includes('is under way') ? 2 : 1);
      const isUndone = number > (this.#targets.targetOf(command)?.number ?? Infinity) && number <= last;
      this.#check('all-snapshots', !isUndone || text.includes(SnapshotId), `the plan lacks ${SnapshotId}`);
    }
  }

  #restarted(): void {
    const [db, worker] = ['db', 'worker'].map((name) => this.#world.swarm.services.get(`shop_${name}`)?.tasks[0]);
    this.#check('order', (worker?.createdAt ?? 0) >= (db?.changedAt ?? 0), 'worker starts before db is healthy');
  }
}
