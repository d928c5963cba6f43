import { SHARED_LABEL, STACK_LABEL } from '../../../base/names.ts';
import { normalizeMountPath } from '../../compose/mounts/paths.ts';
import { isDisposableMount, isTemplate, type ServiceOutline, type VolumeMount } from '../../swarm/specs/mounts.ts';
import type { DataAdvice } from '../findings.ts';

export const SHARING_LABEL_ADVICE = `the label \`${SHARED_LABEL.key}: ${SHARED_LABEL.value}\` under \`deploy.labels\``;

/** A service of another stack that writes to a service's volume, although no Compose file asks to share it. */
export interface RivalWriter {
  readonly mount: VolumeMount;
  readonly other: string;
}

const stackOf = ({ labels }: ServiceOutline): string | undefined => labels[STACK_LABEL];
const asksToShare = ({ labels }: ServiceOutline): boolean => labels[SHARED_LABEL.key] === SHARED_LABEL.value;

/**
 * Finds the services of other stacks that write to a service's volumes without permission to share them.
 * @param isNew whether the plan adds this mount to the service
 */
export function findRivalWriters(
  service: ServiceOutline,
  all: readonly ServiceOutline[],
  isNew: (mount: VolumeMount) => boolean,
): RivalWriter[] {
  const others = all.filter((one) => stackOf(one) !== undefined && stackOf(one) !== stackOf(service));
  return service.mounts.flatMap((mount) => {
    const isRival = (other: ServiceOutline): boolean =>
      other.mounts.some((theirs) => isUnwantedWrite({ mount, isNew: isNew(mount) }, theirs, other));
    const other = writesData(service, mount) && !asksToShare(service) ? others.find(isRival) : undefined;
    return other === undefined ? [] : [{ mount, other: other.name }];
  });
}

/**
 * Whether a service of another stack (`other`) writes to the same volume as `mount` through its own mount (`theirs`),
 * although nothing in the Compose files shows that the volume is meant to be shared.
 */
function isUnwantedWrite(
  { mount, isNew }: { readonly mount: VolumeMount; readonly isNew: boolean },
  theirs: VolumeMount,
  other: ServiceOutline,
): boolean {
  if (theirs.volume !== mount.volume || theirs.isReadOnly) return false;
  // If both services mount the volume at the same path, they are usually two copies of one server, which would destroy
  // each other's data. So the write counts as unwanted even if the volume is `external`. It is accepted only if this
  // service already has the mount, and the other service has the label that allows sharing.
  if (normalizeMountPath(theirs.target) === normalizeMountPath(mount.target)) return isNew || !asksToShare(other);
  if (mount.kind === 'local') return false;
  return !mount.isExternal && !theirs.isExternal && !asksToShare(other);
}

function writesData(service: ServiceOutline, mount: VolumeMount): boolean {
  const isLocalData = mount.kind === 'local' && !isDisposableMount(service, mount) && !isTemplate(mount.volume);
  return !mount.isReadOnly && (mount.kind === 'disk' || isLocalData);
}

/**
 * Warns that two stacks write to one volume. `deploy` only warns and doesn't refuse, because the volume is local, or
 * because both services already run.
 */
export function describeRivalWriter(name: string, { mount: { volume, kind }, other }: RivalWriter): DataAdvice {
  const place = kind === 'disk' ? `the disk of ${volume}` : `${volume} whenever they run on one machine`;
  return {
    what: `${name} and ${other} both write to ${place}, and two servers destroy each other's data`,
    remedy:
      'Export the data, remove one of the two stacks, and deploy that one with a volume of its own. ' +
      `If they mean to share, give one of them ${SHARING_LABEL_ADVICE}`,
  };
}
