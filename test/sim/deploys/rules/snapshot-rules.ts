import { imageOf } from '../../../../lib/services/docker/service-spec.ts';
import { type Command, isRollingBack, outputOf } from '../command.ts';
import type { Service } from '../model/swarm.ts';
import type { World } from '../world.ts';

/** The shop's data has a snapshot from before each new image, and nobody is sent to it without a reason. */
export class SnapshotRules {
  readonly #world: World;
  #lastTaskStart = 0;
  /** The commands that have begun their release while the shop had a disk. */
  readonly #foundDisk = new Set<Command>();

  constructor(world: World) {
    this.#world = world;
    world.on('begin', (command) => void (world.disks.dataOf('shop_data') && this.#foundDisk.add(command)));
    world.on('end', (command) => this.#ended(command));
    world.swarm.on('write', (service) => this.#wrote(service));
    world.swarm.on('start', () => {
      this.#lastTaskStart = world.swarm.now();
    });
  }

  #findSnapshot({ releases: [release] }: Command) {
    const snapshots = this.#world.disks.snapshotsOf('shop_data');
    return snapshots.findLast(({ Description }) => Description?.startsWith(`Before release ${release?.number} `));
  }

  #wrote({ name, spec, previous }: Service): void {
    const { writer, disks, findings } = this.#world;
    if (writer?.words[0] !== 'deploy' || writer.isOld || isRollingBack(writer) || !this.#foundDisk.has(writer)) return;
    const image = imageOf(spec);
    if (name !== 'shop_web' || !image.startsWith('app:') || image === imageOf(previous)) return;
    // Swarm's own rollback can make an image new after the plan was shown.
    if (!/~ web image/.test(outputOf(writer))) return;

    const wasPending = disks
      .snapshotsOf('shop_data')
      .some(({ StartTime }) => Number(StartTime) + disks.snapshotDuration > writer.typedAt);
    const hasObstacle = wasPending || writer.awsFault === 'list of snapshots';
    const isExcused = hasObstacle && outputOf(writer).includes('skips its routine snapshot');
    findings.check('snapshot-first', this.#findSnapshot(writer) !== undefined || isExcused, `${image} has none`);
    findings.count(isExcused ? 'skipped routine snapshots' : 'snapshots before a new image');
  }

  #ended(command: Command): void {
    const offersRestore = command.lines.some((line) => /^ +everswarm rollback shop .*--restore/.test(line));
    if (command.words[0] !== 'deploy' || command.isOld || !offersRestore) return;
    const takenAt = Number(this.#findSnapshot(command)?.StartTime ?? 0);
    this.#world.findings.check('needless-restore', this.#lastTaskStart >= takenAt, 'no task has started');
  }
}
