import { VOLUME_LABELS } from '../../../base/names.ts';
import { compareText } from '../../../base/text/text-order.ts';
import { hasCodeAt } from '../../compose/mounts/evidence/image.ts';
import { isScratch } from '../../compose/mounts/evidence/signs.ts';
import { hintOf } from '../../compose/mounts/hints.ts';
import { deployedIn, MOUNT_LABEL_PREFIX } from '../../compose/mounts/labels.ts';
import { below } from '../../compose/mounts/paths.ts';
import { recognise } from '../../compose/mounts/unnamed/known-images.ts';
import { containerOf, imageOf, nameOf, type ServiceSpec } from '../../docker/service-spec.ts';
import type { ContainerSeen, WrittenFile } from '../../swarm/answers.ts';
import type { TaskSeen } from '../../swarm/look.ts';
import { outlineOf, type VolumeMount } from '../../swarm/specs/mounts.ts';

/** Data that ends with a task. */
export interface Risk {
  /** The folder that needs a disk. */
  readonly path: string;
  /** A file that shows it. `undefined`: the folder is empty yet, but hides a part of a disk. */
  readonly file: string | undefined;
  /** In a volume without a name, or in the container's own files. */
  readonly place: 'unnamed' | 'own';
  readonly isDatabase: boolean;
  /** The named volume above the folder. */
  readonly hides?: string | undefined;
}

/** The value of a service's label `everswarm.mount.<path>` if a line gives up what it has there. */
export const SKIPPED = 'skip';

export function skippedIn(spec: ServiceSpec | undefined): readonly string[] {
  return Object.entries(spec?.Labels ?? {}).flatMap(([key, value]) =>
    key.startsWith(MOUNT_LABEL_PREFIX) && value === SKIPPED ? [key.slice(MOUNT_LABEL_PREFIX.length)] : [],
  );
}

/** Whether a running service has a label that gives up this data. */
export function isGivenUp(spec: ServiceSpec, { path, file = path }: Risk): boolean {
  const { key, value } = VOLUME_LABELS.disposable;
  return spec.Labels?.[key] === value || skippedIn(spec).some((one) => below(one, file) !== undefined);
}

/** What the tasks of a running service have outside its named volumes. No folder lies inside another one. */
export function risksOf(spec: ServiceSpec, tasks: readonly TaskSeen[]): readonly Risk[] {
  const found = tasks.flatMap(({ container }) => (container === undefined ? [] : risksIn(spec, container)));
  const all = [...new Map(found.toReversed().map((risk) => [risk.path, risk])).values()];
  all.sort((a, b) => compareText(a.path, b.path));
  return all.filter((risk) => !all.some((outer) => outer.place === risk.place && below(outer.path, risk.path)));
}

function risksIn(spec: ServiceSpec, container: ContainerSeen): readonly Risk[] {
  const own = container.own.flatMap(({ file, folder, isDatabase }): Risk[] => {
    if (folder === null) return [];
    // Programs also keep tables of their own in folders called `data` or `files`.
    const isInApp = container.folder !== '/' && below(container.folder, folder);
    const isEvident = isDatabase || isInApp || /\/(uploads?|media|attachments)$/.test(folder);
    return isEvident ? [{ path: folder, file, place: 'own', isDatabase }] : [];
  });
  const unnamed = Object.entries(container.unnamed).flatMap(([path, files]) =>
    inUnnamed({ path, files }, spec, container),
  );
  return [...unnamed, ...own];
}

function inUnnamed(
  { path, files }: { readonly path: string; readonly files: readonly WrittenFile[] },
  spec: ServiceSpec,
  { image, byHostName }: ContainerSeen,
): readonly Risk[] {
  const { mounts } = outlineOf(spec);
  const riskAt = (folder: string, { file, isDatabase }: Partial<WrittenFile> = {}): Risk => ({
    ...{ path: folder, file, place: 'unnamed', isDatabase: isDatabase === true },
    hides: volumeAbove(mounts, path)?.volume,
  });
  const known = recognise(imageOf(spec), image);
  const hidesDisk = volumeAbove(mounts, path) !== undefined && image.volumes.includes(path);
  // With a fixed host name, RabbitMQ finds its queues again under Compose.
  const isFoundAgain = byHostName.includes(path) && containerOf(spec).Hostname !== undefined;
  const isLasting = hidesDisk || isFoundAgain || files.some(({ file }) => file.endsWith('.aof'));
  if (known?.isCache && known.folder === path && !isLasting) return [];
  const hasProgram = hasCodeAt(image, path) || deployedIn(spec.Labels).some(({ target }) => target === path);
  const isForData = !isScratch(path) && hintOf(path) !== 'settings';
  // Such a volume has other things, too. So only evident data counts, and only its folder gets a disk.
  if (hasProgram || !isForData || mounts.some(({ target }) => below(path, target))) {
    return files.flatMap((one) => {
      if (one.folder === null || (!one.isDatabase && !below(path, one.folder))) return [];
      return [riskAt(below(path, one.folder) ? one.folder : path, one)];
    });
  }
  const shown = files.find(({ isDatabase }) => isDatabase) ?? files[0];
  return shown !== undefined || (hidesDisk && known === undefined) ? [riskAt(path, shown)] : [];
}

function volumeAbove(mounts: readonly VolumeMount[], path: string): VolumeMount | undefined {
  return mounts.find(({ target, isReadOnly }) => !isReadOnly && below(target, path));
}

/** E.g. `data in /srv/data, such as orders.db, which ends with its task`. */
export function riskInWords({ path, file, isDatabase, hides }: Risk): string {
  const hidden = hides === undefined ? '' : `. A volume without a name hides that part of ${hides}`;
  if (file === undefined) return `no disk at ${path}, so what it writes there ends with its task${hidden}`;
  const what = isDatabase ? 'a database' : 'data';
  return `${what} in ${path} (${below(path, file) || file}), which ends with its task${hidden}`;
}

export function risksInWords(risks: readonly Risk[]): string {
  return risks.map(riskInWords).join(', and ');
}

/** The command that gives all these folders disks. They go together, because it ends the task. */
export function rescueCommand(spec: ServiceSpec, risks: readonly Pick<Risk, 'path'>[]): string {
  const quoted = (word: string): string => (/^[\w./:@+-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);
  return `\`everswarm volumes keep ${risks.map(({ path }) => quoted(`${nameOf({ Spec: spec })}:${path}`)).join(' ')}\``;
}

/** The host name that a task has now, if a volume has a folder of that name and the next task would have another. */
export function hostNameInUse(
  tasks: readonly TaskSeen[],
  paths: readonly string[],
): { readonly hostname: string; readonly path: string } | undefined {
  const [{ hostname = '', byHostName = [] } = {}] = tasks.flatMap(({ container }) => container ?? []);
  const path = byHostName.find((one) => paths.includes(one));
  return path === undefined || hostname === '' ? undefined : { hostname, path };
}
