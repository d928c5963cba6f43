import { REPLICA_LABELS, VOLUME_LABELS } from '../../../base/names.ts';
import { wantsAddress } from '../checks/address-labels.ts';
import { labelsIn } from '../labels.ts';
import { splitMount } from '../values/mount-entry.ts';
import { fieldAt, itemsOf, servicesOfTree, type Tree, type TreeFields, textOf } from '../values/tree.ts';
import { readMountAnswers } from './evidence/answers.ts';
import { isScratch } from './evidence/signs.ts';
import { locateMountSource, type MountSource, normalizeMountPath, type PathOrigin, volumeKeyOf } from './paths.ts';

/** An entry of a service's `volumes` that names a path. */
export interface BindMount {
  readonly service: string;
  readonly index: number;
  readonly entry: Tree;
  readonly source: MountSource;
  readonly target: string;
  readonly isReadOnly: boolean;
}

/** An entry of `volumes`, in its short or its long form. */
export interface ComposeMount {
  readonly type: string;
  readonly source: string;
  readonly target: string;
  readonly isReadOnly: boolean;
}

export function parseMountEntry(entry: Tree): ComposeMount {
  if (entry.kind === 'fields') {
    const text = (name: string): string => textOf(entry.fields.get(name)) ?? '';
    const target = text('target') && normalizeMountPath(text('target'));
    return { type: text('type'), source: text('source'), target, isReadOnly: /^true$/i.test(text('read_only')) };
  }
  const typed = textOf(entry) ?? '';
  const { source = '', target = '' } = splitMount(typed);
  const options = typed.slice(`${source}:${target}:`.length).split(',');
  const type = /^([./~]|[A-Za-z]:|\\\\)/.test(source) ? 'bind' : 'volume';
  return { type, source, target: target && normalizeMountPath(target), isReadOnly: options.includes('ro') };
}

/**
 * A named volume that is bound to a path of the machine counts only if a line such as `x-everswarm /srv/db: volume` is
 * about that path, or with `hasMachineVolumes`.
 */
export function findBindMounts(
  tree: TreeFields,
  origin: PathOrigin,
  { hasMachineVolumes = false } = {},
): readonly BindMount[] {
  const { given } = readMountAnswers(tree, origin);
  return servicesOfTree(tree).flatMap(([service, { fields }]) =>
    itemsOf(fields.get('volumes')).flatMap((entry, index): BindMount[] => {
      const { type, source: typed, target, isReadOnly } = parseMountEntry(entry);
      const path = type === 'volume' ? boundFolder(fieldAt(tree, 'volumes', typed)) : typed;
      // Skips entries that name no local path, and paths with an unresolved `${…}`, which has been reported already.
      if (!path || !['bind', 'volume'].includes(type) || path.includes('${')) return [];
      const source = locateMountSource(path, origin);
      const isWanted = hasMachineVolumes || given.get(source.name)?.answer === 'volume';
      if (type === 'volume' && source.where === 'machine' && !isWanted) return [];
      return [{ service, index, entry, source, target, isReadOnly }];
    }),
  );
}

/**
 * Whether the volume for this mount would get no disk: it is disposable, or its service has several tasks. A disk
 * serves only one task of each service, unless the volume is labelled `shared`.
 */
export function isDiskless({ service, source }: BindMount, tree: TreeFields): boolean {
  const deploy = fieldAt(tree, 'services', service, 'deploy');
  const isGlobal = textOf(fieldAt(deploy, 'mode'))?.startsWith('global') === true;
  const isSeveral = Number(textOf(fieldAt(deploy, 'replicas'))) > 1;
  const isScaled = labelsIn(fieldAt(deploy, 'labels')).has(REPLICA_LABELS.range);
  const volume = fieldAt(tree, 'volumes', volumeKeyOf(source));
  return isGlobal || ((isSeveral || isScaled) && !isSharedVolume(volume)) || [deploy, volume].some(isDisposable);
}

/**
 * What a service would lose if this mounted folder got an EBS disk, as words for a message: `its replicas` or `its
 * updates without downtime`.
 */
export function describeCostOfDisk(bind: BindMount, tree: TreeFields): string | undefined {
  if (isDiskless(bind, tree)) return 'its replicas';
  const service = fieldAt(tree, 'services', bind.service);
  const volumes = itemsOf(fieldAt(service, 'volumes')).map(parseMountEntry);
  const pauses = volumes.some(
    (one) =>
      one.type === 'volume' &&
      one.source &&
      !isScratch(one.target) &&
      !isSharedVolume(fieldAt(tree, 'volumes', one.source)),
  );
  const isSafe =
    wantsAddress(service) || volumes.some(({ source }) => isSharedVolume(fieldAt(tree, 'volumes', source)));
  const isStartFirst = textOf(fieldAt(service, 'deploy', 'update_config', 'order')) === 'start-first';
  const isDiskShared = isSharedVolume(fieldAt(tree, 'volumes', volumeKeyOf(bind.source)));
  return !isDiskShared && (isStartFirst || (isSafe && !pauses)) ? 'its updates without downtime' : undefined;
}

export function isSharedVolume(volume: Tree | undefined): boolean {
  const { key, value } = VOLUME_LABELS.shared;
  return textOf(labelsIn(fieldAt(volume, 'labels')).get(key)) === value;
}

/** Whether a label says that the data may be lost. @param labelled a volume, or the `deploy` of a service */
export function isDisposable(labelled: Tree | undefined): boolean {
  const { key, value } = VOLUME_LABELS.disposable;
  return textOf(labelsIn(fieldAt(labelled, 'labels')).get(key)) === value;
}

/** The folder behind a named volume with `driver_opts: { o: bind, device: ./data }`. */
export function boundFolder(volume: Tree | undefined): string | undefined {
  const options = (textOf(fieldAt(volume, 'driver_opts', 'o')) ?? '').split(',');
  const isLocal = (textOf(fieldAt(volume, 'driver')) ?? 'local') === 'local';
  return isLocal && options.includes('bind') ? textOf(fieldAt(volume, 'driver_opts', 'device')) : undefined;
}
