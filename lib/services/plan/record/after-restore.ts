/** Finds the migrations and release steps whose work a restored disk lacks. */
import { type DiskSnapshot, readDiskSnapshots } from '../../../aws/ec2/disk-snapshots.ts';
import { findTransitiveDependencies, type ServiceNeeds } from '../../compose/order/needs.ts';
import { nameOf, type ServiceSpec, shortName } from '../../docker/service-spec.ts';
import type { StackNow } from '../../model/stack-plan.ts';
import type { DeployContext } from '../../model/tools.ts';
import type { StepRun } from '../../swarm/about.ts';
import type { ReleaseRecord } from '../../swarm/answers.ts';
import { readState, readStoredReleases } from '../../swarm/manager.ts';
import {
  currentDiskIdsOf,
  hashStepVersion,
  hasReleaseStep,
  isRunOf,
  listDiskVolumes,
  listRecordedRuns,
  listSucceededSteps,
  type StepDiskFacts,
} from './runs.ts';

/** A migration or release step that has succeeded, and a volume that has got another disk since then. */
export interface RestoredStep {
  /** The name of the service that runs the migration or release step, without the stack's prefix. */
  readonly name: string;
  readonly spec: ServiceSpec;
  readonly volume: string;
  /** Whether the data on the restored disk contains what the migration or release step has done. */
  readonly work: 'present' | 'missing' | 'unknown';
}

/**
 * Finds the migrations and release steps that have not run on a volume's current disk, and whether that disk's data
 * contains their changes anyway. Requests are made only if a disk was replaced.
 * @throws SessionError, AWS's errors
 */
export async function readRestoredSteps(
  { session, operator }: DeployContext,
  now: StackNow,
  {
    runs,
    facts,
    needs,
  }: { readonly runs: readonly StepRun[]; readonly facts: StepDiskFacts; readonly needs: ServiceNeeds },
): Promise<readonly RestoredStep[]> {
  const short = (spec: ServiceSpec): string => shortName(nameOf({ Spec: spec }), now.stack);
  const specs = now.services.map(({ Spec }) => Spec);
  const changed = listSucceededSteps(now).flatMap(({ Spec: spec }) =>
    Object.entries(currentDiskIdsOf(listDiskVolumes(specs), facts))
      .filter(([volume, disk]) => disk !== '' && !runs.some((run) => isRunOf(run, spec) && run.disks[volume] === disk))
      .map(([volume, disk]) => ({ spec, volume, disk })),
  );
  if (changed.length === 0) return [];
  const snapshots = await readDiskSnapshots(operator.aws.ec2, operator.cluster);
  const { kept } = await readStoredReleases(session, undefined);
  const state = await readState(session);
  const stacks = [...Map.groupBy(kept, ({ stack }) => stack)].filter(([stack]) => stack !== now.stack);
  const others = stacks.map(([, own]) => ({
    since: findStartOfCompleteRecords(own),
    runs: listRecordedRuns(own, facts).map((run) => withEndTime(run, state)),
  }));
  return changed.map(({ spec, volume, disk }) => {
    const own = runs.filter((run) => isRunOf(run, spec)).map((run) => withEndTime(run, state));
    const work = judgeWorkOnDisk(traceDiskOrigin(disk, { facts, snapshots, kept }), { spec, own, others });
    // A migration whose changes the restored disk lacks is normally run again. But if its `depends_on` leads only to
    // services with other volumes, it may never have written to this disk, and a second run could change those other
    // volumes twice. The result is then `unknown` instead of `missing`.
    const dependencies = findTransitiveDependencies(needs, [short(spec)]);
    const volumesOfDependencies = listDiskVolumes(specs.filter((one) => dependencies.has(short(one))));
    const usesOtherVolumes =
      work === 'missing' && volumesOfDependencies.length > 0 && !volumesOfDependencies.includes(volume);
    return { name: short(spec), spec, volume, work: usesOtherVolumes ? 'unknown' : work };
  });
}

/**
 * Returns the time since which a stack's stored releases record every run of a migration, because since then they have
 * no gap and no release of an earlier version of Everswarm.
 */
function findStartOfCompleteRecords(kept: readonly ReleaseRecord[]): number {
  const newest = kept[0]?.about?.number ?? 0;
  const gap = kept.findIndex(({ about }, index) => about?.runs === undefined || about.number !== newest - index);
  return kept[(gap === -1 ? kept.length : gap) - 1]?.beganAt ?? Infinity;
}

/**
 * Sets the latest time at which a run of a migration or release step can have ended (`before`), from the Swarm's tasks.
 * A migration ends with its task, and a release step ends before its service gets new tasks.
 */
function withEndTime(run: StepRun, { services, tasks }: Awaited<ReturnType<typeof readState>>): StepRun {
  const service = services.find(({ Spec }) => isRunOf(run, Spec));
  if (service === undefined || run.awaits !== undefined) return run;
  const serviceTasks = tasks.filter((task) => task.service === service.ID && !task.isOutdated);
  const times = hasReleaseStep(service.Spec)
    ? [service.UpdatedAt, ...serviceTasks.map(({ createdAt }) => createdAt)]
    : serviceTasks.flatMap(({ state, changedAt }) => (state === 'complete' && changedAt) || []);
  const ends = times.map(Date.parse).filter((time) => time > (run.after ?? 0));
  return { ...run, before: Math.min(run.before ?? Infinity, ...ends) };
}

/** Where the data on a disk came from. */
interface DiskOrigin {
  /**
   * The disks from which this disk was restored, directly or through other disks. The key is such a disk's ID, and the
   * value is the time of its snapshot, up to which its data was passed on.
   */
  readonly until: ReadonlyMap<string, number>;
  /**
   * True if the disk's whole history is known: all disks that it was restored from belong to one volume, and the first
   * of them began empty.
   */
  readonly isWhole: boolean;
}

function traceDiskOrigin(
  id: string,
  records: {
    readonly facts: StepDiskFacts;
    readonly snapshots: readonly DiskSnapshot[];
    readonly kept: readonly ReleaseRecord[];
  },
): DiskOrigin {
  const disk = records.facts.disks.find((one) => one.id === id);
  const snapshot = records.snapshots.find((one) => one.id === disk?.snapshotId);
  if (disk === undefined || snapshot?.volumeId === undefined)
    return { until: new Map(), isWhole: disk !== undefined && !disk.isRestored };
  const { volume, volumeId, takenAt, release } = snapshot;
  const earlier = traceDiskOrigin(volumeId, {
    ...records,
    snapshots: records.snapshots.filter((one) => one !== snapshot),
  });
  // A snapshot that a release has taken counts as being from the moment when that release began, because a release
  // takes its snapshots before it runs any migration.
  const time = (release && records.kept.find(({ about }) => about?.id === release.id)?.beganAt) ?? takenAt;
  return { until: new Map([...earlier.until, [volumeId, time]]), isWhole: earlier.isWhole && volume === disk.volume };
}

/**
 * The input for deciding whether a disk's data contains the work of one migration or release step: the step's spec, and
 * the runs that the releases of all stacks have recorded.
 */
interface RunEvidence {
  readonly spec: ServiceSpec;
  /** The recorded runs of this version of the migration or release step, in its own stack. */
  readonly own: readonly StepRun[];
  /**
   * For each other stack, its recorded runs of migrations and release steps, and since when that record is complete.
   */
  readonly others: readonly { readonly since: number; readonly runs: readonly StepRun[] }[];
}

function judgeWorkOnDisk({ until, isWhole }: DiskOrigin, { spec, own, others }: RunEvidence): RestoredStep['work'] {
  const { code, settings } = hashStepVersion(spec);
  const findSnapshotTime = ({ disks }: StepRun): number =>
    Math.max(0, ...Object.values(disks).map((id) => until.get(id) ?? 0));
  const runsWithSameCode = [...own, ...others.flatMap(({ runs }) => runs)].filter((run) => run.code === code);
  if (runsWithSameCode.some((run) => run.settings === settings && (run.before ?? Infinity) <= findSnapshotTime(run)))
    return 'present';
  // The migration's effect on the data is unknown if the snapshot was taken while it ran, or if another stack ran it
  // with other variables.
  if (runsWithSameCode.some((run) => (run.after ?? 0) < findSnapshotTime(run))) return 'unknown';
  const isRecorded =
    own.some((run) => findSnapshotTime(run) > 0) ||
    (isWhole && own.every(({ after }) => after !== 0)) ||
    others.some(({ since, runs }) => runs.some((run) => findSnapshotTime(run) >= since));
  return isRecorded ? 'missing' : 'unknown';
}
