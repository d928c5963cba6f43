import { DISK_LABEL_PREFIX } from '../../base/names.ts';

/** The limits of volumes that have a disk. `docs/reference/limits.md` states them. */
export const DISK_LIMITS = {
  defaultGiB: 10,
  /** The maximum size of a disk. Source: EC2 API Reference, CreateVolume. */
  mostGiB: 16_384,
  /** The maximum disks on one machine, named `/dev/sdg` to `/dev/sdz`. Most Nitro types allow 27 attachments in all. */
  atOneHome: 20,
  inCluster: 100,
} as const;

/** Docker's rule for the names of volumes, and a length that fits into a tag. */
export const VOLUME_NAME = '[a-zA-Z0-9][a-zA-Z0-9_.-]{1,127}';
const IS_VOLUME_NAME = new RegExp(`^${VOLUME_NAME}$`);

export function isVolumeName(text: string): boolean {
  return IS_VOLUME_NAME.test(text);
}

/** The disk that a service requests for one of its volumes, through a service label. */
export interface DiskWish {
  readonly volume: string;
  readonly sizeGiB: number;
  /** The fixed IP address of the machine for which a new disk is created. Changing it never moves an existing disk. */
  readonly home: string;
  /**
   * The ID of an existing EBS volume from an earlier deployment, which the volume should get back as its disk. The plan
   * of `everswarm deploy` has shown this disk to a person. @default a new disk
   */
  readonly diskId?: string | undefined;
}

/** The key of two labels: the service label that asks for a disk, and the node label that shows where the disk is. */
export function diskLabel(volume: string): string {
  return `${DISK_LABEL_PREFIX}${volume}`;
}

/** The value of the node label that marks the machine with a volume's disk. */
export const DISK_IS_HERE = 'here';

/** The constraint that keeps a service on the machine with the disk. */
export function diskConstraint(volume: string): string {
  return `node.labels.${diskLabel(volume)}==${DISK_IS_HERE}`;
}

/** Finds the volumes that must be on the same machine as this one, because a chain of services mounts them together. */
export function findTiedVolumes(volume: string, services: readonly (readonly string[])[]): ReadonlySet<string> {
  const tied = new Set([volume]);
  // This loop also finds the volumes that are tied indirectly, because a set's iterator visits what is added meanwhile.
  for (const tiedVolume of tied) {
    for (const volumes of services.filter((mounted) => mounted.includes(tiedVolume)))
      for (const other of volumes) tied.add(other);
  }
  return tied;
}

const CONSTRAINT_PREFIX = `node.labels.${DISK_LABEL_PREFIX}`;

/** Returns the volume to whose disk a placement constraint ties a service. This is the reverse of `diskConstraint`. */
export function parseDiskConstraint(constraint: string): string | undefined {
  const [, key = ''] = /^\s*(\S+?)\s*==\s*here\s*$/i.exec(constraint) ?? [];
  return key.startsWith(CONSTRAINT_PREFIX) ? key.slice(CONSTRAINT_PREFIX.length) : undefined;
}

/** Formats the value of the service label that asks for a disk, such as `size=10,home=10.42.0.10`. */
export function formatDiskWish({ sizeGiB, home, diskId }: DiskWish): string {
  return `size=${sizeGiB},home=${home}${diskId === undefined ? '' : `,disk=${diskId}`}`;
}

const DISK_LABEL_VALUE = /^size=([1-9]\d{0,4}),home=(\d{1,3}(?:\.\d{1,3}){3})(?:,disk=(vol-[0-9a-f]{8,17}))?$/;

/** Parses a service label that asks for a disk. Returns `undefined` for any other label, and for an invalid value. */
export function readDiskWish(key: string, value: string): DiskWish | undefined {
  const volume = key.slice(DISK_LABEL_PREFIX.length);
  const [, size, home, diskId] = DISK_LABEL_VALUE.exec(value) ?? [];
  if (!key.startsWith(DISK_LABEL_PREFIX) || !isVolumeName(volume) || home === undefined) return undefined;
  const sizeGiB = Number(size);
  return sizeGiB > DISK_LIMITS.mostGiB ? undefined : { volume, sizeGiB, home, ...(diskId && { diskId }) };
}
