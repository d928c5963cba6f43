/**
 * Decides which of the images that `deploy` has built must stay in ECR, and which a cleanup may delete. See
 * docs/decisions/0022-deploy-builds-on-the-users-computer.md
 */

import type { BuiltImage } from '../../../aws/leftovers/built-images.ts';
import type { ImageNotes } from '../../../aws/leftovers/image-notes.ts';
import { DAY, MINUTE, type Timestamp } from '../../../base/time.ts';

export interface SwarmBackup {
  readonly id: string;
  readonly volumeId: string | undefined;
  readonly takenAt: Timestamp;
}

/** Which images one or several Swarms need. */
export interface ImageUse {
  /**
   * The time at which the needed images were read from the Swarm. It comes from a manager's clock, because this
   * computer's clock may be wrong.
   */
  readonly at: Timestamp;
  /** Each digest that appears in a service, its previous spec, a task, a job or a release. */
  readonly digests: ReadonlySet<string>;
  /**
   * The IDs of the EBS volumes on which the managers store the Swarm's state, from which the needed images were read.
   */
  readonly volumes: readonly string[];
  readonly backups: readonly SwarmBackup[];
}

export interface ImageFacts {
  readonly images: readonly BuiltImage[];
  /** The digests that each image index lists, such as one for each platform, by the digest of the index. */
  readonly parts: ReadonlyMap<string, readonly string[]>;
  readonly use: ImageUse;
  /**
   * The stored history of which images were in use at earlier cleanups, including this one. It shows which images a
   * backup of the Swarm may need.
   */
  readonly notes: ImageNotes;
}

/**
 * The reasons to keep an image in ECR: a Swarm has `used` it, it is `tagged`, its last push or pull is `recent`, or a
 * `backup` of the Swarm may refer to it. If several reasons apply, the first one in this list is reported.
 */
export const IMAGE_KEEP_REASONS = ['used', 'tagged', 'recent', 'backup'] as const;
export type ImageKeepReason = (typeof IMAGE_KEEP_REASONS)[number];

export interface ImagesVerdict {
  /**
   * The images that must stay in ECR, by digest, each with the reason. Images that aren't in this map may be deleted.
   */
  readonly staying: ReadonlyMap<string, ImageKeepReason>;
  /**
   * The backups of the Swarm that keep at least one image from being deleted, because they may refer to an image that
   * is otherwise unused. The oldest backup comes first.
   */
  readonly holding: readonly SwarmBackup[];
}

/**
 * An image stays this long after its last push or pull. A deployment may follow its push that much later, and ECR may
 * record a pull that late.
 */
const GRACE_PERIOD = DAY;

/**
 * A safety margin for comparing the time of a backup with the times of image pushes and cleanups, because a cleanup
 * takes a while, and clocks differ.
 */
const MARGIN = 10 * MINUTE;

/**
 * Shortens an image's digest to 12 characters for the stored history of image use. If two images share a key, the only
 * harm is that both are kept.
 */
const shortenDigest = (digest: string): string => digest.slice('sha256:'.length, 'sha256:'.length + 12);

export function judgeImages({ images, parts, use, notes }: ImageFacts): ImagesVerdict {
  const byDigest = new Map(images.map((image) => [image.digest, image]));
  const touchedAt = (digest: string): number =>
    Math.max(byDigest.get(digest)?.touchedAt ?? 0, ...(parts.get(digest) ?? []).map(touchedAt));
  const backups = use.backups.map((backup) => ({ backup, since: findCheckBefore(backup, notes)?.at }));
  const blockingBackups = new Set<SwarmBackup>();
  // Whether a backup of the Swarm may refer to an image, which only a restore could show for certain. A backup can only
  // name images that were in use at the last cleanup before it, or that somebody has pushed or pulled since then.
  const isInBackup = ({ digest, pushedAt }: BuiltImage): boolean => {
    const [firstPush = pushedAt, lastUse = 0] = notes.used[shortenDigest(digest)] ?? [];
    const until = Math.max(lastUse, touchedAt(digest) + GRACE_PERIOD);
    const matchingBackups = backups.filter(
      ({ backup, since = 0 }) => firstPush <= backup.takenAt + MARGIN && until >= since,
    );
    for (const { backup } of matchingBackups) blockingBackups.add(backup);
    return matchingBackups.length > 0;
  };
  const applies: Record<ImageKeepReason, (image: BuiltImage) => boolean> = {
    used: ({ digest }) => use.digests.has(digest),
    tagged: ({ tags }) => tags.length > 0,
    recent: ({ digest }) => touchedAt(digest) + GRACE_PERIOD >= use.at,
    backup: isInBackup,
  };
  const referrers = Map.groupBy(images, ({ subject }) => subject);
  const keptImages = new Map<string, ImageKeepReason>();
  const keep = (digest: string, reason: ImageKeepReason): void => {
    if (keptImages.has(digest) || !byDigest.has(digest)) return;
    keptImages.set(digest, reason);
    for (const part of parts.get(digest) ?? []) keep(part, reason);
    for (const referrer of referrers.get(digest) ?? []) keep(referrer.digest, reason);
  };
  for (const reason of IMAGE_KEEP_REASONS) {
    for (const image of images) if (!keptImages.has(image.digest) && applies[reason](image)) keep(image.digest, reason);
  }
  return { staying: keptImages, holding: [...blockingBackups].sort((a, b) => a.takenAt - b.takenAt) };
}

/**
 * Finds the last time before a backup at which the images in use were recorded, for the same EBS volume. Records for
 * other volumes don't count, because a restore creates new volumes and brings old images back into use.
 */
function findCheckBefore({ volumeId = '', takenAt }: SwarmBackup, { checks }: Pick<ImageNotes, 'checks'>) {
  return checks.findLast(({ at, volumes }) => at + MARGIN <= takenAt && volumes.includes(volumeId));
}

/**
 * Adds the images that are in use now to the stored history of image use, and drops the entries that no backup of the
 * Swarm depends on.
 */
export function withImageCheck(notes: ImageNotes, { images, use }: Pick<ImageFacts, 'images' | 'use'>): ImageNotes {
  // Assumes that each manager's EBS volume has a snapshot from this moment, because EC2 may not list a brand-new
  // snapshot yet. The entries of the history that such a snapshot would depend on are then kept.
  const assumedBackups = use.volumes.map((volumeId) => ({ id: '', volumeId, takenAt: use.at }));
  const neededChecks = new Set([...use.backups, ...assumedBackups].map((backup) => findCheckBefore(backup, notes)));
  const checks = [
    ...notes.checks.filter((check) => neededChecks.has(check)),
    { at: use.at, volumes: [...use.volumes] },
  ];
  const oldest = Math.min(...checks.map(({ at }) => at));
  const used: ImageNotes['used'] = {};
  for (const { digest, pushedAt } of images) {
    const key = shortenDigest(digest);
    const [firstPush = pushedAt, previousUse = 0] = used[key] ?? notes.used[key] ?? [];
    const lastUse = use.digests.has(digest) ? Math.max(previousUse, use.at) : previousUse;
    if (lastUse >= oldest) used[key] = [Math.min(firstPush, pushedAt), lastUse];
  }
  return { checks, used };
}
