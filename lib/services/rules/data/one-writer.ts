import { SHARED_LABEL, STACK_LABEL } from '../../../base/names.ts';
import { normal } from '../../compose/mounts/paths.ts';
import {
  isTemplate,
  knownOutline,
  mayLose,
  outlineOf,
  type ServiceOutline,
  type VolumeMount,
} from '../../swarm/specs/mounts.ts';
import type { ServiceRule } from '../rule.ts';
import { type DataAdvice, together, warnOf } from '../verdicts.ts';

const SHARED = `the label \`${SHARED_LABEL.key}: ${SHARED_LABEL.value}\` under \`deploy.labels\``;

/** A service of another stack that writes to a service's volume, although no file asks for that. */
export interface RivalWriter {
  readonly mount: VolumeMount;
  readonly other: string;
}

const stackOf = ({ labels }: ServiceOutline): string | undefined => labels[STACK_LABEL];
const asksToShare = ({ labels }: ServiceOutline): boolean => labels[SHARED_LABEL.key] === SHARED_LABEL.value;

/**
 * Two programs at the same path are mostly the same server, so `external` asks to share only at another path.
 * @param isNew whether the service is still to get this mount. Then only its own file can ask.
 */
export function rivalsOf(
  own: ServiceOutline,
  all: readonly ServiceOutline[],
  isNew: (mount: VolumeMount) => boolean,
): RivalWriter[] {
  const others = all.filter((one) => stackOf(one) !== undefined && stackOf(one) !== stackOf(own));
  return own.mounts.flatMap((mount) => {
    const isRival = (other: ServiceOutline): boolean =>
      other.mounts.some((one) => {
        if (one.volume !== mount.volume || one.isReadOnly) return false;
        const isElsewhere = normal(one.target) !== normal(mount.target);
        if (isElsewhere && mount.kind === 'local') return false;
        const wasAsked = asksToShare(other) || (isElsewhere && one.isExternal);
        return !(isElsewhere && mount.isExternal) && (!wasAsked || (isNew(mount) && !isElsewhere));
      });
    const other = writesData(own, mount) && !asksToShare(own) ? others.find(isRival) : undefined;
    return other === undefined ? [] : [{ mount, other: other.name }];
  });
}

function writesData(own: ServiceOutline, mount: VolumeMount): boolean {
  const isLocalData = mount.kind === 'local' && !mayLose(own, mount) && !isTemplate(mount.volume);
  return !mount.isReadOnly && (mount.kind === 'disk' || isLocalData);
}

/** For a local volume, or a service that runs so already. */
export function rivalInWords(name: string, { mount: { volume, kind }, other }: RivalWriter): DataAdvice {
  const place = kind === 'disk' ? `the disk of ${volume}` : `${volume} whenever they run on one machine`;
  return {
    what: `${name} and ${other} both write to ${place}, and two servers destroy each other's data`,
    remedy:
      'Export the data, remove one of the two stacks, and deploy that one with a volume of its own. ' +
      `If they mean to share, give one of them ${SHARED}`,
  };
}

/** Safety 29: two stacks don't write to one disk by accident. */
export const oneWriter: ServiceRule = ({ name, spec, current }, { known, stack }) => {
  const before = outlineOf(current ?? {}).mounts;
  const isNew = ({ volume, target }: VolumeMount): boolean =>
    !before.some((one) => one.volume === volume && normal(one.target) === normal(target) && !one.isReadOnly);
  return together(
    rivalsOf(outlineOf(spec), known.services.map(knownOutline), isNew).map((rival) => {
      const { volume, index, kind, isExternal } = rival.mount;
      if (kind === 'local' || !isNew(rival.mount)) return warnOf(rivalInWords(name, rival));
      const found = `has the data of ${rival.other}, and ${name} would write beside it`;
      // The other stack has named this one's volume.
      const key = volume.startsWith(`${stack}_`) ? 'with another key, and ' : '';
      const own = `a volume ${key}without ${isExternal ? '`external` and ' : ''}\`name\`, which gives each stack its own`;
      const remedy = `${own}. To share it, mount it with \`:ro\`, or give ${name} ${SHARED}`;
      return { problems: [{ path: ['volumes', index], value: volume, found, remedy }] };
    }),
  );
};
