import { DISK_LABEL_PREFIX } from '../../base/names.ts';

/** Limits of lasting volumes. `docs/reference/limits.md` states them. */
export const DISK_LIMITS = {
  defaultGiB: 10,
  /** Source: EC2 API Reference, CreateVolume. */
  mostGiB: 16_384,
  /** The device names `/dev/sdg` to `/dev/sdz`. Most Nitro types allow 27 attachments in all. */
  atOneHome: 20,
  inCluster: 100,
} as const;

/** Docker's rule for the names of volumes, and a length that fits into a tag. */
export const VOLUME_NAME = '[a-zA-Z0-9][a-zA-Z0-9_.-]{1,127}';
const IS_VOLUME_NAME = new RegExp(`^${VOLUME_NAME}$`);

export function isVolumeName(text: string): boolean {
  return IS_VOLUME_NAME.test(text);
}

/** What a service asks for one of its volumes, in the label `diskLabel(volume)`. */
export interface DiskWish {
  readonly volume: string;
  readonly sizeGiB: number;
  /** The logical ID for a new disk. The label never moves a disk. */
  readonly home: string;
  /** A disk of an earlier deployment that a person saw in the plan. @default a new one */
  readonly diskId?: string | undefined;
}

/** The key of two labels: a service's wish for the disk, and the node's sign that the disk is there. */
export function diskLabel(volume: string): string {
  return `${DISK_LABEL_PREFIX}${volume}`;
}

/** The value of the node label. */
export const DISK_IS_HERE = 'here';

/** The constraint that keeps a service on the machine with the disk. */
export function diskConstraint(volume: string): string {
  return `node.labels.${diskLabel(volume)}==${DISK_IS_HERE}`;
}

/** This volume and all that must be on one machine with it, because a chain of services mounts them. */
export function tiedVolumes(volume: string, services: readonly (readonly string[])[]): ReadonlySet<string> {
  const tied = new Set([volume]);
  // A set's iterator also visits what is added meanwhile.
  for (const one of tied) {
    for (const volumes of services.filter((own) => own.includes(one))) for (const other of volumes) tied.add(other);
  }
  return tied;
}

const ON_DISK = `node.labels.${DISK_LABEL_PREFIX}`;

/** The volume whose disk a constraint follows, as `diskConstraint` does. */
export function followedVolume(constraint: string): string | undefined {
  const [, key = ''] = /^\s*(\S+?)\s*==\s*here\s*$/i.exec(constraint) ?? [];
  return key.startsWith(ON_DISK) ? key.slice(ON_DISK.length) : undefined;
}

/** The value of the service's label, e.g. `size=10,home=10.42.0.10`. */
export function wishText({ sizeGiB, home, diskId }: DiskWish): string {
  return `size=${sizeGiB},home=${home}${diskId === undefined ? '' : `,disk=${diskId}`}`;
}

const WISH = /^size=([1-9]\d{0,4}),home=(\d{1,3}(?:\.\d{1,3}){3})(?:,disk=(vol-[0-9a-f]{8,17}))?$/;

/** Reads a label of a service. @returns `undefined` if it is no valid wish */
export function readWish(key: string, value: string): DiskWish | undefined {
  const volume = key.slice(DISK_LABEL_PREFIX.length);
  const [, size, home, diskId] = WISH.exec(value) ?? [];
  if (!key.startsWith(DISK_LABEL_PREFIX) || !isVolumeName(volume) || home === undefined) return undefined;
  const sizeGiB = Number(size);
  return sizeGiB > DISK_LIMITS.mostGiB ? undefined : { volume, sizeGiB, home, ...(diskId && { diskId }) };
}
