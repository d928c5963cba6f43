/** Which migrations and release steps have run on which disks. Each release passes that on. */
import { RELEASE_LABEL, STACK_LABEL } from '../../../base/names.ts';
import { shortHash } from '../../compose/mounts/paths.ts';
import { containerOf, imageOf, nameOf, type Service, type ServiceSpec, shortName } from '../../docker/service-spec.ts';
import type { StackNow } from '../../model/stack-plan.ts';
import type { VolumeFacts } from '../../model/volume-facts.ts';
import { copiedBy } from '../../rules/disks/copy-steps.ts';
import type { StepRun } from '../../swarm/about.ts';
import type { ReleaseRecord } from '../../swarm/answers.ts';
import { runsOnce } from '../../swarm/specs/condition.ts';
import { outlineOf } from '../../swarm/specs/mounts.ts';

export type StepDiskFacts = Pick<VolumeFacts, 'records' | 'disks'> & Partial<Pick<VolumeFacts, 'orders'>>;
type Version = Pick<StepRun, 'service' | 'code' | 'settings'>;

/** The hashes don't depend on the stack, because a copy takes its data to another one. */
export function versionOf(spec: ServiceSpec): Version {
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
  const { service, code, settings } = versionOf(spec);
  return run.service === service && run.code === code && run.settings === settings;
}

export const hasStep = (spec: ServiceSpec): boolean => spec.Labels?.[RELEASE_LABEL] !== undefined;

/** The services whose migration or release step has succeeded. */
export function stepsIn({ stack, services, conditions }: StackNow): readonly Service[] {
  return services.filter((one) => {
    const isFinished = conditions.get(shortName(nameOf(one), stack)) === 'finished';
    return copiedBy(one.Spec) === undefined && (isFinished || (hasStep(one.Spec) && !runsOnce(one.Spec)));
  });
}

/** Those with disks. */
export const volumesIn = (specs: readonly ServiceSpec[]): readonly string[] => [
  ...new Set(
    specs.flatMap((spec) => outlineOf(spec).mounts.flatMap(({ kind, volume }) => (kind === 'disk' ? volume : []))),
  ),
];

/** `StepRun.disks` of this moment. */
export function disksOf(volumes: readonly string[], { records }: StepDiskFacts): StepRun['disks'] {
  return Object.fromEntries(volumes.map((volume) => [volume, records.get(volume)?.diskId ?? '']));
}

/** EC2 and the managers have different clocks. */
const SKEW_MS = 60_000;

function withFirstDisks(run: StepRun, { disks }: StepDiskFacts): StepRun {
  const first = disks
    .filter(({ isRestored, createdAt = 0 }) => !isRestored && createdAt > (run.after ?? 0) - SKEW_MS)
    .toSorted((a, b) => (a.createdAt ?? 0) - (b.createdAt ?? 0));
  const idOf = (volume: string) => run.disks[volume] || (first.find((one) => one.volume === volume)?.id ?? '');
  return { ...run, disks: Object.fromEntries(Object.keys(run.disks).map((volume) => [volume, idOf(volume)])) };
}

/** The runs in the history of one stack, the oldest first, with what their releases could not know at their start. */
export function runsIn(kept: readonly ReleaseRecord[], facts: StepDiskFacts): readonly StepRun[] {
  const newest = kept.find(({ about }) => about?.runs !== undefined);
  const all = kept.map((release, index) =>
    (release.about?.runs ?? []).flatMap(({ awaits, ...given }): StepRun[] => {
      const run = withFirstDisks({ ...given, after: given.after ?? release.beganAt }, facts);
      if (awaits === undefined) return [{ ...run, before: run.before ?? release.beganAt }];
      const hasSucceeded = release.end === 'good' && release.about?.id === run.release;
      if (hasSucceeded) return [{ ...run, before: kept[index - 1]?.beganAt }];
      return release === newest ? [{ ...run, awaits }] : [];
    }),
  );
  return all.toReversed().flat();
}

/** The runs of the versions that a stack has now. The Swarm tells the result of those that no command saw end. */
export function presentRuns(now: StackNow, facts: StepDiskFacts): readonly StepRun[] {
  const recorded = runsIn(now.kept, facts);
  const steps = stepsIn(now);
  const present = disksOf(volumesIn(now.services.map(({ Spec }) => Spec)), facts);
  return now.services.flatMap((service) => {
    const { Spec, UpdatedAt } = service;
    const own = recorded.flatMap(({ awaits, ...run }): StepRun[] => {
      if (!isRunOf(run, Spec)) return [];
      if (awaits === undefined) return [run];
      const isWritten = (Spec.TaskTemplate?.ForceUpdate ?? 0) >= awaits && Date.parse(UpdatedAt) >= (run.after ?? 0);
      if (!isWritten || steps.includes(service)) return isWritten ? [run] : [];
      return now.conditions.get(shortName(run.service, now.stack)) === 'failed' ? [] : [{ ...run, awaits }];
    });
    if (own.length === 0) return steps.includes(service) ? [unrecordedRun(service, present, facts)] : [];
    // A volume that came later lacks nothing.
    const later = Object.entries(present).filter(([volume]) => !own.some(({ disks }) => volume in disks));
    const first = Map.groupBy(own, ({ disks }) => JSON.stringify(Object.keys(present).map((volume) => disks[volume])));
    return [...first.values()].flatMap(([run]) =>
      run ? { ...run, disks: { ...Object.fromEntries(later), ...run.disks } } : [],
    );
  });
}

/** An earlier version of Everswarm ran it, at an unknown time, and not on a disk that was restored since. */
function unrecordedRun({ Spec, UpdatedAt }: Service, present: StepRun['disks'], facts: StepDiskFacts): StepRun {
  const isNewer = (id: string): boolean =>
    facts.disks.some((disk) => disk.id === id && disk.isRestored && (disk.createdAt ?? 0) > Date.parse(UpdatedAt));
  const disks = Object.fromEntries(Object.entries(present).map(([volume, id]) => [volume, isNewer(id) ? '' : id]));
  return withFirstDisks({ ...versionOf(Spec), disks, after: 0 }, facts);
}
