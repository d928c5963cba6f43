/** Finds the mounts that would cover data on a disk. */

import type { InspectedImage } from '../../compose/mounts/evidence/image.ts';
import { normalizeMountPath, pathBelow } from '../../compose/mounts/paths.ts';
import { formatContainerPathLine, isKeyOf } from '../../compose/mounts/unnamed/names.ts';
import { mountsOf, type ServiceSpec, shortName } from '../../docker/service-spec.ts';
import { outlineOf, type VolumeMount } from '../../swarm/specs/mounts.ts';
import type { PlanFindings } from '../findings.ts';
import { listDataDiskMounts } from '../inventory/describe-service.ts';
import { mountsVolume } from '../inventory/owned-disks.ts';
import type { PlannedState } from '../result/planned-state.ts';
import type { PlannedService, RuleContext } from '../rule.ts';
import { getsImage } from '../updates/check-processor.ts';
import { undoesRestore } from './expected-data.ts';
import { type LeftData, objectToLeftData } from './left-data.ts';
import { describeEditThatKeepsVolume } from './remedies.ts';

export function findCoveredData(service: PlannedService, state: PlannedState): PlanFindings {
  return undoesRestore(service, state, false) ? [] : judgeInnerPaths(service, state);
}

/**
 * Checks new mounts inside a disk, because they hide what the disk has at their path. An anonymous volume also loses
 * everything that is written to it later.
 */
function judgeInnerPaths(service: PlannedService, context: RuleContext): PlanFindings {
  const { name, spec, current = {} } = service;
  const { evidence, results } = context;
  const containers = (evidence.tasks.get(name) ?? []).flatMap(({ container }) => container ?? []);
  const { paths = [], skipped = [] } = results.unnamed?.get(name) ?? {};
  return listNewPathsInsideDisks(service, evidence.images.get(name)).flatMap((path) => {
    const above = outlineOf(current).mounts.findLast(({ kind, target }) => kind === 'disk' && pathBelow(target, path));
    const index = mountTargetsOf(spec).indexOf(path);
    const isFilled = containers.some(({ filled }) => filled.includes(path));
    const isHiddenAlready = containers.some(({ unnamed }) => Object.hasOwn(unnamed, path));
    const isForData = paths.some(({ target }) => target === path) && getsImage(service) && containers.length > 0;
    if (above === undefined || isHiddenAlready || skipped.includes(path) || !(isFilled || isForData)) return [];
    const hidden = { path, index, outerVolume: above.volume, isFilled };
    return objectToLeftData(describeHiddenPath(hidden, service), service, context);
  });
}

/**
 * A folder on a service's disk that the service would no longer see, because a new mount or a `VOLUME` of the new image
 * would be mounted over it.
 */
interface HiddenPath {
  readonly path: string;
  /** The position of the new mount in the spec, or -1 for a `VOLUME` of the image. */
  readonly index: number;
  readonly outerVolume: string;
  /** True if the disk has files in the folder that would be hidden. */
  readonly isFilled: boolean;
}

function describeHiddenPath(
  { path, index, outerVolume, isFilled }: HiddenPath,
  { name, spec }: PlannedService,
): LeftData {
  const isOfImage = index === -1;
  const volume = outlineOf(spec).mounts.find((one) => one.index === index)?.volume;
  const what = isOfImage ? 'the `VOLUME` of its new image' : (volume ?? 'a new mount');
  const hidden = isFilled ? 'data' : 'folder';
  const remedy = isOfImage ? 'the former image' : `no mount at ${path}`;
  const warning = `${name} no longer sees what ${outerVolume} has at ${path}`;
  const problem = {
    path: isOfImage ? ['image'] : ['volumes', index],
    found: `would hide the ${hidden} that ${name} has at ${path} in ${outerVolume}, below ${what}`,
    remedy: isFilled ? remedy : `the line ${formatContainerPathLine(name, path, 'volume')} at the top level`,
  };
  return { ...problem, volume: outerVolume, warning };
}

/**
 * Refuses to mount a new, empty disk at a path inside another disk that has data, because it could hide files there.
 * The outer disk is not mounted yet, so there is no running task in which `deploy` could look for such files.
 */
export function judgeCoveredData(inner: VolumeMount, service: PlannedService, state: PlannedState): PlanFindings {
  const { name, spec, current } = service;
  const path = normalizeMountPath(inner.target);
  const [outer] = listDataDiskMounts(spec)
    .filter(({ target }) => pathBelow(normalizeMountPath(target), path))
    .toSorted((a, b) => b.target.length - a.target.length);
  if (outer === undefined || !state.owned.withData.has(outer.volume) || mountsVolume(current, outer.volume)) return [];
  const uses = state.owned.remembered.get(outer.volume)?.uses ?? [];
  const use = uses.find((one) => one.path === normalizeMountPath(outer.target));
  const isMoved = use === undefined && uses.length > 0;
  if (isMoved || use?.covered?.includes(path) || mountsVolume(current, inner.volume)) return [];
  const isOfImage = isKeyOf(name, shortName(inner.volume, state.stack));
  const moveBack = describeEditThatKeepsVolume(
    { former: { volume: outer.volume, target: path }, next: undefined },
    service,
    state,
  );
  const imageRemedy = use === undefined ? `${moveBack}, if the disk was there before` : 'the former image';
  const problem = {
    path: ['volumes', inner.index],
    found: `would give ${name} the empty ${inner.volume} at ${path}, which covers a part of ${outer.volume}`,
    remedy: isOfImage ? imageRemedy : `no mount at ${path}`,
    consent: `If ${outer.volume} has no data there`,
  };
  return [objectToLeftData({ ...problem, volume: outer.volume }, service, state)];
}

/** Lists the paths of all mounts of a service, including anonymous volumes and `tmpfs`. */
function mountTargetsOf(spec: ServiceSpec | undefined): readonly string[] {
  return mountsOf(spec).map((mount) => mount.Target ?? '');
}

/** Lists the paths inside a service's disks at which the plan adds a mount, or the new image has a `VOLUME`. */
export function listNewPathsInsideDisks(
  { spec, current }: PlannedService,
  image: InspectedImage | undefined,
): readonly string[] {
  const before = outlineOf(current ?? {}).mounts;
  const after = [...mountTargetsOf(spec), ...(image?.volumes ?? [])];
  return [...new Set(after)].filter(
    (path) =>
      !mountTargetsOf(current).includes(path) &&
      before.some(({ kind, target }) => kind === 'disk' && pathBelow(target, path)),
  );
}
