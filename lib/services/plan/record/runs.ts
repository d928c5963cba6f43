/**
 * Records which migrations and release steps have run on which disks. Each release copies that record into its own
 * history entry, so that the record outlives older entries.
 */

import { RELEASE_LABEL, STACK_LABEL } from '../../../base/names.ts';
import { shortHash } from '../../../base/text/text-hash.ts';
import { MINUTE } from '../../../base/time.ts';
import { containerOf, imageOf, nameOf, type Service, type ServiceSpec, shortName } from '../../docker/service-spec.ts';
import type { StackNow } from '../../model/stack-plan.ts';
import type { VolumeFacts } from '../../model/volume-facts.ts';
import { copiedFolderOf } from '../../rules/disks/copy-steps.ts';
import type { StepRun } from '../../swarm/about.ts';
import type { ReleaseRecord } from '../../swarm/answers.ts';
import { runsOnce } from '../../swarm/specs/condition.ts';
import { outlineOf } from '../../swarm/specs/mounts.ts';

export type StepDiskFacts = Pick<VolumeFacts, 'records' | 'disks'> & Partial<Pick<VolumeFacts, 'orders'>>;
type Version = Pick<StepRun, 'service' | 'code' | 'settings'>;

/**
 * Identifies the version of a migration or release step by hashes. The hashes don't depend on the stack's name, because
 * a copy of a volume takes its data to another stack.
 */
export function hashStepVersion(spec: ServiceSpec): Version {
  const { Command, Args, Env, Configs, Secrets } = containerOf(spec);
  const line = spec.Labels?.[RELEASE_LABEL];
  const files = [...(Configs ?? []).map((one) => one.ConfigName), ...(Secrets ?? []).map((one) => one.SecretName)];
  const names = files.map((name) => shortName(name ?? '', spec.Labels?.[STACK_LABEL] ?? ''));
  return {
    service: nameOf({ Spec: spec }),
    code: shortHash(JSON.stringify([imageOf(spec).replace(/.*@/, ''), Command ?? [], line ?? Args ?? []])),
    settings: shortHash(JSON.stringify([...(Env ?? []), ...names].sort())),
  };
}

export function isRunOf(run: Version, spec: ServiceSpec): boolean {
  const { service, code, settings } = hashStepVersion(spec);
  return run.service === service && run.code === code && run.settings === settings;
}

export const hasReleaseStep = (spec: ServiceSpec): boolean => spec.Labels?.[RELEASE_LABEL] !== undefined;

/** The services whose migration or release step has succeeded. */
export function listSucceededSteps({ stack, services, conditions }: StackNow): readonly Service[] {
  return services.filter((one) => {
    const isFinished = conditions.get(shortName(nameOf(one), stack)) === 'finished';
    return copiedFolderOf(one.Spec) === undefined && (isFinished || (hasReleaseStep(one.Spec) && !runsOnce(one.Spec)));
  });
}

/** Lists the volumes with disks that these specs mount. */
export const listDiskVolumes = (specs: readonly ServiceSpec[]): readonly string[] => [
  ...new Set(
    specs.flatMap((spec) => outlineOf(spec).mounts.flatMap(({ kind, volume }) => (kind === 'disk' ? volume : []))),
  ),
];

/**
 * Returns the EBS volume ID of each volume's current disk, by the volume's name. The ID is empty if the volume has no
 * disk yet.
 */
export function currentDiskIdsOf(volumes: readonly string[], { records }: StepDiskFacts): StepRun['disks'] {
  return Object.fromEntries(volumes.map((volume) => [volume, records.get(volume)?.diskId ?? '']));
}

/** How far the clocks of EC2 and of the managers may differ. */
const SKEW_MS = MINUTE;

function withFirstDisks(run: StepRun, { disks }: StepDiskFacts): StepRun {
  const originalDisks = disks
    .filter(({ isRestored, createdAt = 0 }) => !isRestored && createdAt > (run.after ?? 0) - SKEW_MS)
    .toSorted((a, b) => (a.createdAt ?? 0) - (b.createdAt ?? 0));
  const idOf = (volume: string) => run.disks[volume] || (originalDisks.find((one) => one.volume === volume)?.id ?? '');
  return { ...run, disks: Object.fromEntries(Object.keys(run.disks).map((volume) => [volume, idOf(volume)])) };
}

/**
 * Lists the runs of migrations and release steps in a stack's history, the oldest first. It fills in the times and
 * disks that the releases could not know when they began.
 */
export function listRecordedRuns(kept: readonly ReleaseRecord[], facts: StepDiskFacts): readonly StepRun[] {
  const newest = kept.find(({ about }) => about?.runs !== undefined);
  const all = kept.map((release, index) =>
    (release.about?.runs ?? []).flatMap(({ awaits, ...recordedRun }): StepRun[] => {
      const run = withFirstDisks({ ...recordedRun, after: recordedRun.after ?? release.beganAt }, facts);
      if (awaits === undefined) return [{ ...run, before: run.before ?? release.beganAt }];
      const hasSucceeded = release.end === 'good' && release.about?.id === run.release;
      if (hasSucceeded) return [{ ...run, before: kept[index - 1]?.beganAt }];
      return release === newest ? [{ ...run, awaits }] : [];
    }),
  );
  return all.toReversed().flat();
}

/**
 * Lists the recorded runs of the migrations and release steps in the versions that the stack has now. If no command saw
 * a run end, the Swarm's tasks tell its result.
 */
export function listPresentRuns(now: StackNow, facts: StepDiskFacts): readonly StepRun[] {
  const recorded = listRecordedRuns(now.kept, facts);
  const steps = listSucceededSteps(now);
  const present = currentDiskIdsOf(listDiskVolumes(now.services.map(({ Spec }) => Spec)), facts);
  return now.services.flatMap((service) => {
    const serviceRuns = recorded
      .filter((run) => isRunOf(run, service.Spec))
      .flatMap((run) => withPresentResult(run, { service, hasSucceeded: steps.includes(service) }, now));
    if (serviceRuns.length === 0) return steps.includes(service) ? [createMissingRun(service, present, facts)] : [];
    // The record of a migration's run lists the disks that it ran on. A volume that the stack got after that run is
    // added to the list, because its disk would otherwise look like a restored disk on which the migration must run
    // again.
    const addedDisks = Object.entries(present).filter(([volume]) => !serviceRuns.some(({ disks }) => volume in disks));
    const runsByDisks = Map.groupBy(serviceRuns, ({ disks }) =>
      JSON.stringify(Object.keys(present).map((volume) => disks[volume])),
    );
    return [...runsByDisks.values()].flatMap(([run]) =>
      run ? { ...run, disks: { ...Object.fromEntries(addedDisks), ...run.disks } } : [],
    );
  });
}

/**
 * Updates the record of a migration's run whose end no command has seen. The run is dropped if it has failed, or has
 * never been started.
 */
function withPresentResult(
  { awaits, ...run }: StepRun,
  { service, hasSucceeded }: { readonly service: Service; readonly hasSucceeded: boolean },
  { stack, conditions }: StackNow,
): readonly StepRun[] {
  if (awaits === undefined) return [run];
  const { Spec, UpdatedAt } = service;
  const isWritten = (Spec.TaskTemplate?.ForceUpdate ?? 0) >= awaits && Date.parse(UpdatedAt) >= (run.after ?? 0);
  if (!isWritten) return [];
  if (hasSucceeded) return [run];
  return conditions.get(shortName(run.service, stack)) === 'failed' ? [] : [{ ...run, awaits }];
}

/**
 * Creates the missing record of a run, for a migration or release step that an earlier version of Everswarm ran without
 * recording it. The time of the run is unknown. The record covers the present disks, except those that were restored
 * after the service's last update.
 */
function createMissingRun({ Spec, UpdatedAt }: Service, present: StepRun['disks'], facts: StepDiskFacts): StepRun {
  const isNewer = (id: string): boolean =>
    facts.disks.some((disk) => disk.id === id && disk.isRestored && (disk.createdAt ?? 0) > Date.parse(UpdatedAt));
  const disks = Object.fromEntries(Object.entries(present).map(([volume, id]) => [volume, isNewer(id) ? '' : id]));
  return withFirstDisks({ ...hashStepVersion(Spec), disks, after: 0 }, facts);
}
