/**
 * No file names the disk of a kept path or of a mounted folder. But its volume's name says where it belongs, and the
 * disk and its backups carry that name. So this outlives the service, the Swarm and the table (docs/decisions/0050).
 */

import { answerLine } from '../../compose/mounts/evidence/answers.ts';
import { deployedIn, isLasting } from '../../compose/mounts/labels.ts';
import { volumeKeyOf } from '../../compose/mounts/paths.ts';
import { isHashed, isKeyOf, pathOfKey, unnamedLine } from '../../compose/mounts/unnamed/names.ts';
import { mountsOf, shortName } from '../../docker/service-spec.ts';
import { volumesWithData } from '../../model/volume-facts.ts';
import { outlineOf, volumesOf, whySeveral } from '../../swarm/specs/mounts.ts';
import { lineThatKeeps } from '../data/keep-disks.ts';
import type { PlannedService, RuleContext, RuleResult, ServiceRule } from '../rule.ts';
import { refusedUnlessSkipped, together } from '../verdicts.ts';
import { mountAt } from './mounts.ts';

export interface LeftDisk {
  readonly volume: string;
  /** `undefined` if neither the name nor the files tell it. */
  readonly path: string | undefined;
}

function storedVolumes({ cluster: { volumes } }: RuleContext): ReadonlySet<string> {
  return volumes === undefined ? new Set() : volumesWithData(volumes);
}

/** The disks of a service's paths that it doesn't mount, and that no line gives up. */
export function leftDisks({ name, spec, current = {} }: PlannedService, context: RuleContext): readonly LeftDisk[] {
  const { stack, results } = context;
  const { paths = [], skipped = [] } = results.unnamed?.get(name) ?? {};
  const known = [
    ...[...paths, ...(results.leftOut ?? [])].map(({ target }) => target),
    ...mountsOf(spec).flatMap(({ Target }) => Target ?? []),
    ...skipped,
  ];
  const mounted = volumesOf([outlineOf(spec), outlineOf(current)]);
  return [...storedVolumes(context)]
    .filter((volume) => volume.startsWith(`${stack}_`) && isKeyOf(name, shortName(volume, stack)))
    .filter((volume) => !mounted.includes(volume))
    .map((volume) => ({ volume, path: pathOfKey(name, shortName(volume, stack), known) }))
    .filter(({ path = '' }) => !skipped.includes(path));
}

/** Whether the Swarm can't know the service's disks: it is new, or a backup has brought back an older spec. */
export function isForgotten({ current }: PlannedService, { cluster }: RuleContext): boolean {
  return current === undefined || cluster.setback !== undefined;
}

/** Safety 21: a service doesn't start without the disk that it had. `keepUnnamed` has mounted all that it could. */
export const judgeLeftDisks: ServiceRule = (service, context) => {
  const used = volumesOf(context.planned.map(({ spec }) => outlineOf(spec)));
  const unused = leftDisks(service, context).filter(({ volume }) => !used.includes(volume));
  const isUnsure = service.current === undefined && context.cluster.volumes?.snapshots instanceof Error;
  const unsure = 'EC2 has not listed the backups, so a new service misses a kept folder of which only a backup is left';
  return together([
    { warnings: isUnsure ? [unsure] : [] },
    ...unused.map((disk) => judgePath(disk, service, context)),
    ...judgeFolders(service, used, context),
  ]);
};

function judgePath({ volume, path }: LeftDisk, service: PlannedService, context: RuleContext): RuleResult {
  const { name, spec } = service;
  const other = path === undefined ? undefined : mountAt(service, path, context);
  const emptyDisk = outlineOf(spec).mounts.find(
    (one) => one.target === other?.Target && one.kind === 'disk' && !storedVolumes(context).has(one.volume),
  );
  // The files have put something else in its place, which a running service allows only by consent.
  if (other !== undefined && emptyDisk === undefined) return {};
  const line = `the line ${unnamedLine(name, path ?? '/PATH', 'volume')} at the top level`;
  const lack = `without ${volume}, which has its data of ${path ?? 'a folder'}`;
  if (!isForgotten(service, context)) {
    const remedy = `To use that data, add ${line}. Or else run \`everswarm volumes delete ${volume}\``;
    return { warnings: other === undefined ? [`${name} runs ${lack}. ${remedy}`] : [] };
  }
  const inPlace = emptyDisk && lineThatKeeps({ former: { ...emptyDisk, volume }, next: emptyDisk }, service, context);
  const byLine = path === undefined ? `${line}, with the path of that folder` : `one replica: it ${whySeveral(spec)}`;
  const problem = { path: ['volumes'], found: `would start ${name} ${lack}`, remedy: inPlace ?? byLine };
  return refusedUnlessSkipped(volume, context, {}, problem);
}

/** A volume that a mounted folder may have had. */
interface FolderVolume {
  readonly volume: string;
  readonly folder: string;
  readonly target: string;
  readonly remedy: string;
}

function judgeFolders(service: PlannedService, used: readonly string[], context: RuleContext): readonly RuleResult[] {
  if (!isForgotten(service, context) || context.tree === undefined) return [];
  const targets = outlineOf(service.spec).mounts.map(({ target }) => target);
  return [...ownFolders(service, context), ...innerFolders(service, context)]
    .filter(({ volume }) => storedVolumes(context).has(volume) && !used.includes(volume))
    .filter(({ folder, target }) => !targets.includes(target) && !context.results.declined?.includes(folder))
    .map(({ volume, target, remedy }) => {
      const found = `would start ${service.name} without ${volume}, which has its data of ${target}`;
      return refusedUnlessSkipped(volume, context, {}, { path: ['volumes'], found, remedy });
    });
}

/** A running service keeps the volume of a folder, even if the folder's files would now make it a copy. */
function ownFolders({ name, spec }: PlannedService, { stack, results }: RuleContext): readonly FolderVolume[] {
  const leftOut = (results.leftOut ?? []).filter((one) => one.service === name);
  return [...deployedIn(spec.Labels), ...leftOut].flatMap(({ name: folder, target }) => {
    if (folder === undefined) return [];
    const withFiles = `${answerLine(folder, 'writable')}, which also copies the files that Git tracks`;
    const remedy = `the line ${answerLine(folder, 'volume')} at the top level, or ${withFiles}`;
    return [{ volume: `${stack}_${volumeKeyOf({ name: folder })}`, folder, target, remedy }];
  });
}

/** A running service with `./data` keeps the volume of `./data/uploads`, also after the files have dropped that mount. */
function innerFolders({ spec }: PlannedService, context: RuleContext): readonly FolderVolume[] {
  const outers = deployedIn(spec.Labels).filter(({ kind }) => isLasting(kind));
  return outers.flatMap((outer) => {
    const start = `${context.stack}_${volumeKeyOf(outer)}.`;
    const inner = [...storedVolumes(context)].filter((volume) => volume.startsWith(start));
    return inner.flatMap((volume) => {
      const rest = volume.slice(start.length).replaceAll('.', '/');
      const [folder, target] = [`${outer.name}/${rest}`, `${outer.target}/${rest}`];
      return isHashed(volume) ? [] : { volume, folder, target, remedy: `the mount \`${folder}:${target}\`` };
    });
  });
}
