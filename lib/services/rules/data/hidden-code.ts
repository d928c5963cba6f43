/**
 * Checks the disks that `volumes keep` has put at folders with code. Such a disk keeps the code of the day on which it
 * was made, so a release would succeed while the old code runs, or without its migrations (docs/decisions/0115).
 */

import { STACK_LABEL } from '../../../base/names.ts';
import { findCodeInFolder } from '../../compose/mounts/evidence/image.ts';
import { isCopyAt } from '../../compose/mounts/labels.ts';
import { normalizeMountPath } from '../../compose/mounts/paths.ts';
import { formatContainerPathLine } from '../../compose/mounts/unnamed/names.ts';
import { imageOf, type ServiceSpec, shortName } from '../../docker/service-spec.ts';
import { isNotBuilt } from '../../docker/stand-in.ts';
import { imageOfTasks, type TaskSeen } from '../../swarm/look.ts';
import { outlineOf } from '../../swarm/specs/mounts.ts';
import { asWarning, type DataAdvice, formatDataAdvice, type PlanFindings } from '../findings.ts';
import type { PlannedService, RuleContext } from '../rule.ts';
import { listAnonymousDiskPaths, nameAnonymousVolume } from '../unnamed/mounts.ts';
import { getsImage } from '../updates/check-processor.ts';
import {
  type CodeBesideData,
  describeCodeInFolders,
  describeMountsElsewhere,
  keepsCodeInVolume,
} from './beside-code.ts';

/** Lists the folders of a running service that have got a disk under a generated name, as from `volumes keep`. */
export function listKeptFolders(current: ServiceSpec = {}): readonly string[] {
  const stack = current.Labels?.[STACK_LABEL] ?? '';
  const paths = listAnonymousDiskPaths(stack, { name: shortName(current.Name ?? '', stack), current });
  // The files of a copied project folder are mounted on top of its disk, so that disk hides nothing.
  return paths.filter((path) => !isCopyAt(current.Labels, path));
}

/** Whether the Compose file mounts sources at this path, as with `.:/app`, which the image has instead. */
function isSourceMount(path: string, { name }: PlannedService, { results }: RuleContext): boolean {
  return (results.leftOut ?? []).some((one) => one.service === name && one.target === path && !one.isPlain);
}

/** Finds the code that a disk at this path hides in the image that a service gets. */
export function findHiddenCode(
  path: string,
  service: PlannedService,
  context: RuleContext,
): CodeBesideData | undefined {
  const { images, tasks } = context.evidence;
  const container = tasks.get(service.name)?.find((task) => task.container)?.container;
  const image = images.get(service.name) ?? container?.image;
  const code = findCodeInFolder(image, path);
  const hasSources = isSourceMount(path, service, context) && code !== null;
  const hasCode = code && !keepsCodeInVolume(path, service.spec, { image, folder: container?.folder });
  const usedPaths = [...(image?.volumes ?? []), container?.folder ?? '/'];
  return hasSources || hasCode ? { file: code?.file, usedPaths } : undefined;
}

/** Lists the folders with code at which the plan mounts a kept disk, although the Compose files don't ask for that. */
export function listDisksOverCode(service: PlannedService, context: RuleContext) {
  const { name, spec, current = spec } = service;
  const asked = context.asked.find((one) => one.name === name)?.spec ?? spec;
  const hasVolumeAt = (one: ServiceSpec, path: string): boolean =>
    outlineOf(one).mounts.some(({ target }) => normalizeMountPath(target) === path);
  // `deploy` gives these anonymous volumes their disks by itself, because Compose keeps their files too.
  const declared = context.results.unnamed?.get(name)?.paths.filter(({ kind }) => kind === 'data') ?? [];
  return listKeptFolders(current)
    .filter((path) => declared.every(({ target }) => target !== path))
    .filter((path) => hasVolumeAt(spec, path) && !hasVolumeAt(asked, path))
    .flatMap((path) => {
      const code = findHiddenCode(path, service, context);
      return code === undefined ? [] : [{ path, code }];
    });
}

/** Compares the code that the next image has in a folder with that of the present image, and that on the disk. */
function compareCode(path: string, service: PlannedService, context: RuleContext): 'same' | 'changed' | 'unknown' {
  if (!getsImage(service)) return 'same';
  const { images, tasks, presentImages } = context.evidence;
  const next = images.get(service.name);
  const present = imageOfTasks(tasks.get(service.name) ?? []) ?? presentImages?.get(service.name);
  const [digest, before] = [next?.code?.[path]?.digest, present?.code?.[path]];
  if (digest !== undefined && (before === null || before?.digest !== undefined))
    return [before?.digest, before?.onDisk?.digest].includes(digest) ? 'same' : 'changed';
  // A cluster of an earlier version has one digest for all files of the folder.
  const digestOfAll = next?.folders?.[path]?.digest;
  if (digestOfAll && present?.folders) return digestOfAll === present.folders[path]?.digest ? 'same' : 'changed';
  return service.current !== undefined && isSourceMount(path, service, context) ? 'changed' : 'unknown';
}

/** Refuses a release whose changed code a kept disk would hide, and warns if the disk has outdated code already. */
export function checkHiddenCode(service: PlannedService, context: RuleContext): PlanFindings {
  const { name, spec, current = {} } = service;
  const folders = isNotBuilt(imageOf(spec)) ? [] : listDisksOverCode(service, context);
  const asked = context.asked.find((one) => one.name === name)?.spec ?? spec;
  return folders.flatMap((folder): PlanFindings => {
    const { path } = folder;
    const remedy = describeMountsElsewhere(asked, folders);
    const warning = `${name} runs the sources on its disk at ${path}, and not those of its image. Use ${remedy}`;
    const comparison = compareCode(path, service, context);
    if (comparison === 'unknown') return [asWarning(warning)];
    if (comparison === 'same') {
      const tasks = context.evidence.tasks.get(name) ?? [];
      const onDisk = imageOfTasks(tasks)?.code?.[path]?.onDisk?.digest;
      const returnsToDisk = onDisk === context.evidence.images.get(name)?.code?.[path]?.digest;
      return returnsToDisk ? [] : adviseOnOutdatedCode(current, tasks, [path]).map(formatDataAdvice).map(asWarning);
    }
    const volume = nameAnonymousVolume(context.stack, name, path);
    const problem = {
      path: [],
      found:
        `would keep running its old code: ${describeCodeInFolders([folder])} and changes that folder, ` +
        `but the disk of ${volume} hides it`,
      remedy:
        `${remedy}. If the program creates that data again by itself, the top-level line ` +
        `${formatContainerPathLine(name, path, 'skip')} starts it without the disk`,
    };
    const consent = { volume, when: 'To release with the old code and the data on the disk', warning };
    return [{ kind: 'mistakeInFiles', problem, warning, consent }];
  });
}

/** Warns if a running service has other code on a kept disk than its image has in that folder. */
export function adviseOnOutdatedCode(
  spec: ServiceSpec,
  tasks: readonly TaskSeen[],
  paths = listKeptFolders(spec),
): readonly DataAdvice[] {
  const container = tasks.find((task) => task.container)?.container;
  if (container === undefined) return [];
  const usedPaths = [...container.image.volumes, container.folder];
  const folders = paths.flatMap((path) => {
    const file = container.image.code?.[path]?.onDisk?.outdated;
    return file && !keepsCodeInVolume(path, spec, container) ? [{ path, code: { file, usedPaths } }] : [];
  });
  return folders.map(({ path, code }) => ({
    what: `${spec.Name} doesn't run its image's version of ${code.file}, because the disk at ${path} hides it`,
    remedy: `Deploy with ${describeMountsElsewhere(spec, folders)}`,
  }));
}
