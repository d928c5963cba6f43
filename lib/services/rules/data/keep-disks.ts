import { isDeepStrictEqual } from 'node:util';
import { hasCodeAt, type InspectedImage } from '../../compose/mounts/evidence/image.ts';
import { readDeployedMounts } from '../../compose/mounts/labels.ts';
import { normalizeMountPath, pathBelow, volumeKeyOf } from '../../compose/mounts/paths.ts';
import { recogniseKnownImage } from '../../compose/mounts/unnamed/known-images.ts';
import { formatContainerPathLine, unnamedKey } from '../../compose/mounts/unnamed/names.ts';
import { fieldAt, fieldsOf, textOf } from '../../compose/values/tree.ts';
import { imageOf, mountsOf, type ServiceSpec, shortName } from '../../docker/service-spec.ts';
import { isNotBuilt } from '../../docker/stand-in.ts';
import {
  disksByPath,
  isDisposableMount,
  knownOutline,
  outlineOf,
  type VolumeMount,
  volumesOf,
} from '../../swarm/specs/mounts.ts';
import { asWarning, objectToLeftData, type PlanFindings } from '../findings.ts';
import { subpathOf } from '../inventory/describe-service.ts';
import type { PlannedService, RuleContext, ServiceCheck } from '../rule.ts';
import { listAnonymousDiskPaths } from '../unnamed/mounts.ts';
import { getsImage } from '../updates/check-processor.ts';

/** Safety 28: a running service keeps its disk, unless the command names the volume with `--skip`. */
export const keepDisks: ServiceCheck = (service, context) => {
  const before = outlineOf(service.current ?? {});
  const mountsWithData = before.mounts.filter(
    (mount) => hasData(mount, context) && (mount.kind === 'disk' || !isDisposableMount(before, mount)),
  );
  const anonymousDiskPaths = listAnonymousDiskPaths(context.stack, {
    ...service,
    current: service.current ?? service.spec,
  });
  return [
    ...mountsWithData.map((mount) => judgeMount(mount, service, context)),
    ...(undoesRestore(service, context, false) ? [] : judgeInnerPaths(service, context)),
    ...anonymousDiskPaths.map((path) => checkHiddenSourceCode(path, service, context)),
  ].flat();
};

/** Whether a mounted volume may hold data. A disk that the controller has not created yet holds none. */
function hasData({ kind, volume }: VolumeMount, { cluster: { volumes } }: RuleContext): boolean {
  const record = volumes?.records.get(volume);
  const isNotCreatedYet = record?.state === 'wanted' && record.isLost !== true && !volumes?.orders.has(volume);
  return kind === 'local' || (kind === 'disk' && !isNotCreatedYet);
}

/** Checks what happens to a volume with data that the running service mounts. */
function judgeMount(former: VolumeMount, service: PlannedService, context: RuleContext): PlanFindings {
  const { name, spec, current = {} } = service;
  const { volume, target } = former;
  const next = outlineOf(spec).mounts.find((one) => normalizeMountPath(one.target) === normalizeMountPath(target));
  if (next?.volume === volume && subpathOf(spec, next) === subpathOf(current, former)) return [];

  const isNewer = next !== undefined && hasNewerDisk(next.volume, volume, context);
  if (undoesRestore(service, context, isNewer)) {
    const since = `What it has written to ${target} since then stays in ${volume}`;
    return [asWarning(`${name} gets the disks back that it had before the restore of the Swarm. ${since}`)];
  }

  const to = next === undefined ? findNewTarget(volume, service) : undefined;
  const move = to === undefined ? undefined : describeMovedDisk(volume, { from: target, to }, service);
  const warning = move?.warning ?? `${name} no longer sees its data at ${target}, which stays in ${volume}`;
  const accepted = [asWarning(warning)];
  if (to && mayMoveDiskMount({ from: target, to }, service, context)) return accepted;
  const isUnmounted = next === undefined;
  const isOnlyReader = former.isReadOnly && isUnmounted && isStillUsed(volume, context);
  if (isOnlyReader) return [];
  if (mayLoseMountData(former, service, context) || (former.kind === 'local' && isUnmounted)) return accepted;

  const problem = {
    ...describeLostMount({ former, next }, name, context),
    ...(isNewer && { consent: `If its data is on the newer disk of ${next.volume}` }),
    ...move?.problem,
    remedy: describeEditThatKeepsVolume({ former, next }, service, context),
  };
  return [objectToLeftData(volume, problem, warning)];
}

/** Finds a path at which the plan mounts a volume, and at which the running service doesn't. */
function findNewTarget(volume: string, { spec, current = {} }: PlannedService): string | undefined {
  const running = outlineOf(current).mounts.filter((mount) => mount.volume === volume);
  const planned = outlineOf(spec).mounts.filter((mount) => mount.volume === volume);
  return planned.find(({ target }) => !running.some((mount) => mount.target === target))?.target;
}

function describeLostMount(
  { former: { volume, target }, next }: { readonly former: VolumeMount; readonly next: VolumeMount | undefined },
  name: string,
  { tree }: RuleContext,
) {
  const instead = describeReplacement(next, volume);
  return {
    path: next === undefined ? ['volumes'] : ['volumes', next.index],
    found: `would ${tree ? `give ${name}` : 'get'} ${instead} at ${target}, where it has its data in ${volume}`,
  };
}

function describeReplacement(next: VolumeMount | undefined, formerVolume: string): string {
  if (next === undefined) return 'no volume';
  return next.volume === formerVolume ? 'another `subpath`' : next.volume;
}

/**
 * Describes that a disk would be mounted at another path of the container: as a refusal (`problem`), and as the warning
 * that replaces the refusal once the user has agreed.
 */
export function describeMovedDisk(
  volume: string,
  { from, to }: { from: string; to: string },
  { name }: PlannedService,
) {
  return {
    warning: `${name} finds the data of ${volume} at ${to} from now on, not at ${from}`,
    problem: {
      path: ['volumes'],
      found: `would move ${volume} with its data from ${from} to ${to}, and ${name} must look for it there`,
      consent: `If its program looks at ${to}`,
    },
  };
}

/**
 * Whether the plan gives a service back the disks that it had before a restore of the Swarm. That needs no `--skip`,
 * because a person has agreed to those disks before.
 * @param isLikely the answer to use if an earlier version of Everswarm has not recorded those disks
 */
function undoesRestore({ name, spec, current = {} }: PlannedService, context: RuleContext, isLikely: boolean): boolean {
  const { setback, volumes } = context.cluster;
  if (setback?.mounts === undefined) return setback !== undefined && isLikely;
  const hasRecordedDisks = (serviceSpec: ServiceSpec): boolean =>
    isDeepStrictEqual(disksByPath(serviceSpec), setback.mounts?.[name]);
  const exist = Object.values(disksByPath(spec)).every((volume) => volumes?.records.get(volume)?.state === 'used');
  return exist && hasRecordedDisks(spec) && !hasRecordedDisks(current);
}

function hasNewerDisk(volume: string, former: string, { cluster: { volumes } }: RuleContext): boolean {
  const [next, before] = [volumes?.records.get(volume), volumes?.records.get(former)];
  return next?.state === 'used' && next.since > (before?.since ?? Infinity);
}

function isStillUsed(volume: string, { planned, known }: RuleContext): boolean {
  const written = planned.map(({ spec }) => outlineOf(spec));
  const others = known.services.filter(({ name }) => !written.some((one) => one.name === name)).map(knownOutline);
  return volumesOf([...written, ...others]).includes(volume);
}

/**
 * Whether a service may mount its disk at another path in the container without the user's consent (`--skip`). It may
 * if the new path is a `VOLUME` of the image: `postgres:18`, for example, expects the disk at /var/lib/postgresql and
 * no longer at /var/lib/postgresql/data. It also may if the disk hides the image's source code at the old path.
 */
export function mayMoveDiskMount(
  { from, to }: { from: string; to: string },
  service: PlannedService,
  context: RuleContext,
) {
  const { name, spec } = service;
  const image = context.evidence.images.get(name);
  const volumes = image?.volumes ?? [recogniseKnownImage(imageOf(spec), undefined)?.folder];
  return volumes.includes(to) || isNotBuilt(imageOf(spec)) || hasSources(from, service, context);
}

/**
 * Whether the image has source code at this path, which a disk there would hide. The sign is a bind mount of source
 * code in the Compose file, such as `.:/app`, which `deploy` leaves out because the image has that code.
 */
function hasSources(path: string, { name }: PlannedService, { results, evidence }: RuleContext): boolean {
  const roots = (results.leftOut ?? []).flatMap(({ service, target, isPlain }) =>
    service === name && !isPlain ? [target] : [],
  );
  const isInside = roots.some((root) => pathBelow(root, path) !== undefined);
  return roots.includes(path) || (isInside && hasCodeAt(evidence.images.get(name), path));
}

/** Whether a line in the Compose files allows the data of this mount to be lost, by naming its folder or its path. */
function mayLoseMountData(
  { target }: VolumeMount,
  { name, current }: PlannedService,
  { results }: RuleContext,
): boolean {
  const folder = readDeployedMounts(current?.Labels).find((one) => one.target === target)?.name;
  const isSkipped = results.unnamed?.get(name)?.skipped.includes(target) === true;
  return isSkipped || (folder !== undefined && results.declined?.includes(folder) === true);
}

/** Describes the edit of the Compose files that gives a service its previous volume again. */
export function describeEditThatKeepsVolume(
  {
    former: { volume, target },
    next,
  }: { readonly former: Pick<VolumeMount, 'volume' | 'target'>; readonly next: VolumeMount | undefined },
  { spec, current }: PlannedService,
  { stack, tree, planned }: RuleContext,
): string {
  const declared = [...fieldsOf(fieldAt(tree, 'volumes'))];
  const findVolumeKey = (name: string): string | undefined =>
    declared.find(([key, entry]) => (textOf(fieldAt(entry, 'name')) ?? `${stack}_${key}`) === name)?.[0];
  const findMountedFolder = (serviceSpec: ServiceSpec | undefined) =>
    readDeployedMounts(serviceSpec?.Labels).find((one) => one.target === target);
  const top = 'below the top-level `volumes`';
  const nextKey = next && onlyReplaces(next, volume, planned) ? findVolumeKey(next.volume) : undefined;
  if (nextKey !== undefined && next?.volume !== volume && findVolumeKey(volume) === undefined) {
    return `\`${nextKey}: { name: ${volume} }\` ${top}`;
  }
  const folder = findMountedFolder(current)?.name;
  if (
    folder !== undefined &&
    volume === `${stack}_${volumeKeyOf({ name: folder })}` &&
    findMountedFolder(spec)?.name !== folder
  ) {
    return `the mount \`${folder}:${target}\``;
  }
  const short = shortName(volume, stack);
  const key = findVolumeKey(volume) ?? (declared.some(([taken]) => taken === short) ? `former-${short}` : short);
  const entry = volume === `${stack}_${key}` ? `${key}:` : `${key}: { name: ${volume} }`;
  return `the mount \`${key}:${target}\`${findVolumeKey(volume) === undefined ? `, with \`${entry}\` ${top}` : ''}`;
}

/**
 * Whether the planned volume replaces no volume other than `former`, in any service. Only then may an error advise the
 * user to point the planned volume at the old data with `name:`, because that edit affects every mount of the volume.
 */
function onlyReplaces({ volume }: VolumeMount, former: string, planned: readonly PlannedService[]): boolean {
  return planned.every(({ spec, current = {} }) => {
    const targets = outlineOf(spec).mounts.flatMap((one) => (one.volume === volume ? [one.target] : []));
    return outlineOf(current).mounts.every((one) => one.volume === former || !targets.includes(one.target));
  });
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
    return refuseHiddenPath(hidden, service);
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

function refuseHiddenPath(
  { path, index, outerVolume, isFilled }: HiddenPath,
  { name, spec }: PlannedService,
): PlanFindings {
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
  return [objectToLeftData(outerVolume, problem, warning)];
}

/**
 * Refuses a newly built image if a disk is mounted over its source code, because the service would keep running the old
 * code on the disk. That happens after `everswarm volumes keep` has saved a database file that lay among the sources,
 * because that command moves the whole folder to a disk.
 */
function checkHiddenSourceCode(path: string, service: PlannedService, context: RuleContext): PlanFindings {
  const { name, spec } = service;
  const isMounted = outlineOf(spec).mounts.some(({ target }) => target === path);
  const getsSources = getsImage(service) && !isNotBuilt(imageOf(spec));
  if (!isMounted || !getsSources || !hasSources(path, service, context)) return [];
  const key = unnamedKey(name, path);
  const found = `has new sources for ${path}, but ${name} would keep running those on the disk that is there`;
  const remedy =
    `the mount \`${key}:/data\`, with \`${key}:\` below the top-level \`volumes\`, and let the program find its data ` +
    `in /data instead of ${path}`;
  if (service.current === undefined) {
    return [asWarning(`${name} runs the sources on its disk at ${path}, and not those of later builds. Use ${remedy}`)];
  }
  return [{ kind: 'mistakeInFiles', problem: { path: ['build'], found, remedy } }];
}

/** Lists the paths of all mounts of a service, including anonymous volumes and `tmpfs`. */
export function mountTargetsOf(spec: ServiceSpec | undefined): readonly string[] {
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
