/**
 * Grows disks before a deployment changes any service. On a full disk, a release step or a new task would fail, and Swarm
 * would roll the update back together with the new size.
 */

import type { ClusterStatus } from '../../aws/store/status.ts';
import { MINUTE, SECOND } from '../../base/time.ts';
import { volumeSubject } from '../../cluster/disks/disks.ts';
import { type DiskWish, diskLabel, formatDiskWish } from '../../cluster/disks/labels.ts';
import type { Operator } from '../../operate/operator.ts';
import { startPass } from '../../operate/reconcile-now.ts';
import { readSituation } from '../../operate/situation.ts';
import type { SnapshotWatcher } from '../disks/orders/take-snapshots.ts';
import { ONE_COMMAND_LABEL } from '../docker/service-spec.ts';
import { readStack } from '../follow/follow-stack.ts';
import { listFailedTasks } from '../follow/progress.ts';
import type { Dialogue } from '../model/dialogue.ts';
import type { StackPlan } from '../model/stack-plan.ts';
import type { DeployContext } from '../model/tools.ts';
import type { VolumeFacts } from '../model/volume-facts.ts';
import { runDocker } from '../swarm/manager.ts';
import { type ManagerSession, withAnyManager } from '../swarm/session.ts';
import { diskWishOf, outlineOf, volumesOf } from '../swarm/specs/mounts.ts';

const POLL_MS = 2 * SECOND;
/**
 * A service counts as failing if one of its tasks has failed within this time. Its full disk may be the cause, so the
 * deployment then keeps waiting for that disk to grow.
 */
const RECENT_MS = 2 * MINUTE;

/**
 * Finds the existing disks that are smaller than the labels of the planned services ask for, and returns the largest
 * requested size for each.
 */
export function findDisksToGrow({ changes }: Pick<StackPlan, 'changes'>, facts: VolumeFacts | undefined): DiskWish[] {
  const services = changes.flatMap(({ kind, spec }) => (kind === 'service' && spec ? [outlineOf(spec)] : []));
  return volumesOf(services).flatMap((volume) => {
    const record = facts?.records.get(volume);
    const disk = facts?.disks.find(({ id }) => id === record?.diskId);
    if (disk === undefined || facts?.orders.has(volume)) return [];
    const wishes = services.flatMap((service) => diskWishOf(service, volume) ?? []);
    const [largest] = wishes.toSorted((a, b) => b.sizeGiB - a.sizeGiB);
    return largest !== undefined && largest.sizeGiB > disk.sizeGiB ? [largest] : [];
  });
}

type GrowthTools = Pick<DeployContext, 'session' | 'operator' | 'clock' | 'newId'> & {
  readonly person: Pick<Dialogue, 'tell'>;
};

export interface PlannedGrowth {
  readonly stack: string;
  readonly wishes: readonly DiskWish[];
}

/**
 * Asks the controller for larger disks, and waits until their file systems have grown. A disk that doesn't grow only
 * causes a warning, because the services ask for the new size again.
 * @throws OperateError, AWS's errors
 */
export async function growDisks(
  deployment: GrowthTools,
  growth: PlannedGrowth,
  watcher: SnapshotWatcher,
): Promise<void> {
  const { session, person } = deployment;
  const docker = (...words: string[]) => withAnyManager(deployment, () => runDocker(session, words, { seconds: 20 }));
  // The controller reads the requested size of a disk only from the labels of services. So this creates a temporary
  // service without tasks, whose labels ask for the new sizes. It also gets `ONE_COMMAND_LABEL`, so that `once.py` on
  // the managers removes the service if this command fails to.
  const name = `everswarm-grow-${deployment.newId().slice(0, 8)}`;
  const labels = [
    `${ONE_COMMAND_LABEL}=`,
    ...growth.wishes.map((wish) => `${diskLabel(wish.volume)}=${formatDiskWish(wish)}`),
  ];
  const options = ['--detach', '--no-resolve-image', '--replicas=0', ...labels.map((label) => `--label=${label}`)];
  const { exitCode, stderr } = await docker('service', 'create', `--name=${name}`, ...options, 'none');
  try {
    const left =
      exitCode === 0
        ? await awaitGrowth(deployment, growth, watcher)
        : new Map(growth.wishes.map(({ volume }) => [volume, stderr.trim()]));
    const warnings = [...left].map(([volume, why]) => `the disk of ${volume} has not grown yet: ${why}`);
    person.tell({ kind: 'warnings', warnings });
  } finally {
    await docker('service', 'rm', name);
  }
}

/** Waits for the disks to grow. @returns why each remaining disk has not grown, by volume */
async function awaitGrowth(
  { operator, session }: GrowthTools,
  { stack, wishes }: PlannedGrowth,
  watcher: SnapshotWatcher,
): Promise<ReadonlyMap<string, string>> {
  const left = new Map(wishes.map(({ volume }) => [volume, 'the controller has not answered']));
  const earlierPass = new Map<string, number | undefined>();
  for (const { volume, sizeGiB } of wishes) watcher.tell(`${volume}: growing its disk to ${sizeGiB} GiB`);
  await startPass(operator);
  while (await watcher.pause(POLL_MS)) {
    const postponed = await checkGrowth(operator, { wishes, left, earlierPass }, watcher);
    if (postponed.length < left.size) continue;
    // The controller retries if it had to postpone growing a disk. Waiting for that is only worthwhile if the disk's
    // services are failing.
    if (left.size === 0 || !(await haveFailingServices(session, stack, postponed))) break;
    for (const [volume, why] of left) watcher.tell(`${volume}: ${why}`);
  }
  return left;
}

interface GrowthProgress extends Pick<PlannedGrowth, 'wishes'> {
  /** Why each disk has not grown yet, by volume. */
  readonly left: Map<string, string>;
  /**
   * For each volume, the time of the controller's latest run at the moment when EC2 first showed the new size. Only a
   * later run knows whether the file system has grown.
   */
  readonly earlierPass: Map<string, number | undefined>;
}

/**
 * Checks once which disks and file systems have grown. It removes their volumes from `left`, and records there why the
 * others have not grown yet. It also updates `earlierPass`.
 * @returns the volumes whose growth the controller has postponed
 */
async function checkGrowth(
  operator: Operator,
  { wishes, left, earlierPass }: GrowthProgress,
  watcher: SnapshotWatcher,
): Promise<readonly string[]> {
  const { cluster } = await readSituation(operator, { ask: false });
  const status = await operator.store.status();
  const at = status?.at;
  const postponed: string[] = [];
  for (const { volume, sizeGiB } of wishes.filter((wish) => left.has(wish.volume))) {
    const { why, isHeld } = findObstacle(status, volume);
    if (why !== undefined) left.set(volume, why);
    if (isHeld) postponed.push(volume);
    const currentGiB = cluster.disks.find((one) => one.volume === volume)?.seen?.disk?.sizeGiB ?? 0;
    if (currentGiB < sizeGiB) continue;
    if (!earlierPass.has(volume)) {
      earlierPass.set(volume, at);
      await startPass(operator);
    } else if (why === undefined && at !== earlierPass.get(volume)) {
      left.delete(volume);
      watcher.tell(`${volume}: its disk has ${sizeGiB} GiB`);
    }
  }
  return postponed;
}

/**
 * Reads from the controller's status why it has postponed (held) its action on a volume, or what the action waits for.
 */
function findObstacle(status: Pick<ClusterStatus, 'held' | 'waiting'> | undefined, volume: string) {
  const { held = [], waiting = [] } = status ?? {};
  const hold = held.find(({ subject }) => subject === volumeSubject(volume))?.reason;
  const wait = waiting.find(({ subject }) => subject === volumeSubject(volume));
  return { why: hold ?? (wait && `waiting for ${wait.what}`), isHeld: hold !== undefined };
}

async function haveFailingServices(
  session: ManagerSession,
  stack: string,
  volumes: readonly string[],
): Promise<boolean> {
  const { services = [], at = 0 } = (await readStack(session, stack)) ?? {};
  return services
    .filter(({ disks }) => disks?.some((volume) => volumes.includes(volume)))
    .some((service) => service.running < service.desired || listFailedTasks(service, at - RECENT_MS).length > 0);
}
