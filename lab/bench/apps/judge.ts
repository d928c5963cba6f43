import { join } from 'node:path';
import { waitUntilWhole } from '../../demo/heal.ts';
import type { DockerRelease } from '../../machines/image/recipe.ts';
import { run } from '../../machines/real/run.ts';
import { feedMachines, type Image, supply } from '../data/images/images.ts';
import type { Bench } from '../data/play.ts';
import { ensureArchive } from '../debian-archive.ts';
import { inLanes } from '../lanes.ts';
import { type App, QUEUE_ENDS } from './apps.ts';
import { COMPOSE, IMAGES } from './images/images.ts';
import { filesOf, PROJECTS, Trial } from './trial.ts';

const COMPOSE_FOLDER = '/srv/projects';

/** Takes all projects through each step together, so that they share one cluster and each kill. */
export class Judge {
  readonly trials: readonly Trial[];
  readonly images: readonly Image[];
  readonly #bench: Bench;
  readonly #docker: DockerRelease;

  private constructor(trials: readonly Trial[], images: readonly Image[], bench: Bench, docker: DockerRelease) {
    this.trials = trials;
    this.images = images;
    this.#bench = bench;
    this.#docker = docker;
  }

  static async create(apps: readonly App[], bench: Bench, docker: DockerRelease): Promise<Judge> {
    const { committed } = await bench.stage.store.load();
    const trials = apps.map((app) => new Trial(app, bench, committed?.deployment.ingress?.dnsName));
    const text = JSON.stringify(await Promise.all(apps.map(filesOf)));
    const images = IMAGES.filter(({ name }) => text.includes(` ${name}`));
    return new Judge(trials, images, bench, docker);
  }

  async supplyImages(): Promise<void> {
    const { stage, progress } = this.#bench;
    const supplied = inLanes(this.images, (image) => supply(stage.lab.state.name, image, this.#docker));
    await progress.during(`the machines get ${this.images.length} images`, supplied);
  }

  async runCompose(): Promise<void> {
    const { stage, directory } = this.#bench;
    const projects = join(directory, 'projects.tar');
    // The first user of a computer has this id, and Node-RED's image relies on that.
    await run('tar', ['-c', '--owner=:1000', '--group=:1000', '-f', projects, '-C', PROJECTS, '.']);
    const unpack = ['sh', '-c', 'mkdir -p "$0" && tar -x -C "$0"', COMPOSE_FOLDER];
    for (const archive of [await ensureArchive(COMPOSE), projects])
      await feedMachines(stage.lab.state.name, archive, unpack);
    await inLanes(this.trials, (trial) => trial.underCompose(COMPOSE_FOLDER));
  }

  /**
   * The projects that may lose no request come first, and take turns with their releases. All machines share this
   * computer's processors, so beside other deployments, a failed request wouldn't show that the release is at fault.
   */
  async deployAndUpdate(): Promise<void> {
    const { seamless = [], others = [] } = Object.groupBy(this.trials, ({ app }) =>
      app.isSeamless ? 'seamless' : 'others',
    );
    await inLanes(seamless, deployAndRepeat);
    for (const trial of seamless) await releaseGoodAndBad(trial);
    await inLanes(others, async (trial) => {
      await deployAndRepeat(trial);
      await releaseGoodAndBad(trial);
    });
  }

  /** For each project with a queue, kills only the database's machine, and then only the app's machine. */
  async cutQueues(): Promise<void> {
    for (const trial of this.trials) {
      for (const end of QUEUE_ENDS) {
        await trial.cutQueue(end, (id) => this.#cutPower([id], `the ${end}'s machine is replaced`));
      }
    }
  }

  /** Kills all machines of each group, one group after the other. Only logical IDs keep their images. */
  async kill(...groups: readonly string[]): Promise<void> {
    for (const group of groups) {
      const ids = (await this.#bench.stage.machines.running(group)).map(({ id }) => id);
      await this.#cutPower(ids, `the killed ${group} are replaced`);
    }
    await Promise.all(this.trials.map((trial) => trial.afterKill()));
  }

  /** Kills machines, and waits for their replacements. @param what names that wait in the output */
  async #cutPower(instanceIds: readonly string[], what: string): Promise<void> {
    const { stage, progress } = this.#bench;
    // Linux flushes files after 30 s by default, but this computer may wait much longer.
    await Promise.all(instanceIds.map((id) => stage.engines.run(id, ['sync'])));
    await Promise.all(instanceIds.map((id) => stage.kill(id)));
    await waitUntilWhole(stage, what, progress);
  }
}

async function deployAndRepeat(trial: Trial): Promise<void> {
  await trial.deploy();
  await trial.deployAgain();
}

async function releaseGoodAndBad(trial: Trial): Promise<void> {
  await trial.update();
  await trial.crash();
}
