import { RUN_LABEL, STACK_LABEL, VOLUME_LABELS } from '../../../base/names.ts';
import { fieldAt, fieldsOf, type Tree, textOf } from '../../compose/values/tree.ts';
import { hostPortsOf, type ServiceSpec } from '../../docker/service-spec.ts';
import { hasAddress } from '../addressed-service.ts';
import { lockPortOf } from './lock-port.ts';
import { describeSeveralTasks, outlineOf, type ServiceOutline, type VolumeMount } from './mounts.ts';

export const SHARED_WORDS = `\`${VOLUME_LABELS.shared.key}: ${VOLUME_LABELS.shared.value}\``;

/**
 * Lists the mounts without the label `shared` that limit a service to one task. Mounts that are read-only or never get
 * a disk don't count.
 */
export function unsharedMounts({ mounts }: ServiceOutline): readonly VolumeMount[] {
  return mounts.filter((one) => !one.isShared && !one.isReadOnly && !one.isDisposable && one.kind !== 'other');
}

/** Whether the labels of a service's volumes allow several tasks at once, which is the exception of Safety 22. */
export function mayShare(service: ServiceOutline): boolean {
  return service.mounts.some(({ isShared }) => isShared) && unsharedMounts(service).length === 0;
}

/** Whether several tasks of a service can use its volumes at once. The spec must already have its disks. */
export function isSharing(spec: ServiceSpec | undefined): boolean {
  const service = outlineOf(spec ?? {});
  const isLasting = service.mounts.some(({ isShared, kind }) => isShared && kind !== 'local');
  return isLasting && mayShare(service) && lockPortOf(spec) === undefined;
}

/** Another service that writes to a shared volume, although its Compose files lack the label `shared`. */
export interface UnlabelledWriter {
  readonly volume: string;
  readonly other: string;
}

/**
 * Finds another service that writes to a shared volume without labelling it `shared`. Skips external volumes, which
 * can't have labels, and job runs, which copy their service's mounts.
 */
export function findUnlabelledWriter(
  service: ServiceOutline,
  others: readonly ServiceOutline[],
): UnlabelledWriter | undefined {
  const shared = service.mounts.flatMap(({ volume, isShared, isReadOnly }) =>
    isShared && !isReadOnly ? [volume] : [],
  );
  return others
    .filter(({ labels }) => labels[STACK_LABEL] !== undefined && labels[RUN_LABEL] === undefined)
    .flatMap((other) =>
      unsharedMounts(other)
        .filter(({ volume, isExternal }) => !isExternal && shared.includes(volume))
        .map(({ volume }) => ({ volume, other: other.name })),
    )[0];
}

/** Explains why a service's tasks can't all use a disk on one machine, as in `has 3 replicas`. */
export function describeMultiTaskConflict(spec: ServiceSpec, unlabelledWriter?: UnlabelledWriter): string | undefined {
  const several = describeSeveralTasks(spec);
  const service = outlineOf(spec);
  const { Global, GlobalJob, Replicated } = spec.Mode ?? {};
  if (several === undefined || Global || GlobalJob || !service.mounts.some(({ isShared }) => isShared)) return several;
  const [unshared] = unsharedMounts(service);
  if (unshared !== undefined) return `${several}, and writes to ${unshared.volume}, which is not shared`;
  if (unlabelledWriter !== undefined)
    return `${several}, and ${unlabelledWriter.other} writes to ${unlabelledWriter.volume} without the label`;
  // A service that still has the port which keeps a second task off its disk (the lock port) also has a limit of one
  // replica per node. Neither is a conflict, because both are removed when the volume becomes shared.
  if (lockPortOf(spec) !== undefined) return undefined;
  const [port] = hostPortsOf(spec);
  if (port !== undefined)
    return `${several}, and only one task on the disk's machine can have port ${port} in host mode`;
  const maxPerNode = spec.TaskTemplate?.Placement?.MaxReplicas || Infinity;
  return maxPerNode < (Replicated?.Replicas ?? 0)
    ? `${several}, and all must run on the disk's machine, where max_replicas_per_node allows ${maxPerNode}`
    : undefined;
}

/** Formats the entry of the top-level `volumes` that gives a volume the label `shared`. */
export function formatSharedVolumeLine(
  volume: string,
  { stack, tree }: { stack: string; tree: Tree | undefined },
): string {
  const declared = [...fieldsOf(fieldAt(tree, 'volumes'))];
  const [named] = declared.find(([, entry]) => textOf(fieldAt(entry, 'name')) === volume) ?? [];
  const key = named ?? (volume.startsWith(`${stack}_`) ? volume.slice(stack.length + 1) : volume);
  const { key: label, value } = VOLUME_LABELS.shared;
  return `\`${key}: { labels: { ${label}: ${value} } }\``;
}

/**
 * Returns a hint for the error that a service with a disk has several replicas: the volume could get the label
 * `shared`. The hint is empty unless the service has a URL, because a web server's volume may hold only uploads, which
 * are safe to share.
 */
export function suggestSharedLabel({ labels }: ServiceOutline, { isShared, isExternal }: VolumeMount): string {
  if (!hasAddress({ Labels: labels }) || isShared || isExternal) return '';
  return `. If it has only files such as uploads, and no database, give the volume the label ${SHARED_WORDS}`;
}
