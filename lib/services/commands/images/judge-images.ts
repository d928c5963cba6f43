/** Decides which built images stay: docs/decisions/0022-deploy-builds-on-the-users-computer.md */

import type { BuiltImage } from '../../../aws/leftovers/built-images.ts';
import type { ImageNotes } from '../../../aws/leftovers/image-notes.ts';

export interface SwarmBackup {
  readonly id: string;
  readonly volumeId: string | undefined;
  readonly takenAt: number;
}

/** What one or several Swarms need. Times are milliseconds since the epoch. */
export interface ImageUse {
  /** By a manager's clock, because this computer's may be wrong. */
  readonly at: number;
  /** Each digest in a service, its previous spec, a task, a job or a release. */
  readonly digests: ReadonlySet<string>;
  /** The EBS volumes of the managers that have this state. */
  readonly volumes: readonly string[];
  readonly backups: readonly SwarmBackup[];
}

export interface ImageFacts {
  readonly images: readonly BuiltImage[];
  /** By the digest of an index. */
  readonly parts: ReadonlyMap<string, readonly string[]>;
  readonly use: ImageUse;
  /** With the present check. */
  readonly notes: ImageNotes;
}

/** Why an image stays. The first reason counts. */
export const REASONS = ['used', 'tagged', 'recent', 'backup'] as const;
export type ImageKeepReason = (typeof REASONS)[number];

export interface ImagesVerdict {
  /** By digest. Nothing needs the other images. */
  readonly staying: ReadonlyMap<string, ImageKeepReason>;
  /** The backups that may need an image which nothing else needs. The oldest comes first. */
  readonly holding: readonly SwarmBackup[];
}

/** A deployment may follow its push so much later, and ECR may record a pull so late. */
const DAY = 24 * 3_600_000;

/** A check takes a while, and clocks differ. */
const MARGIN = 10 * 60_000;

/** Two images with one key only keep each other. */
const keyOf = (digest: string): string => digest.slice('sha256:'.length, 'sha256:'.length + 12);

export function judgeImages({ images, parts, use, notes }: ImageFacts): ImagesVerdict {
  const byDigest = new Map(images.map((image) => [image.digest, image]));
  const touchedAt = (digest: string): number =>
    Math.max(byDigest.get(digest)?.touchedAt ?? 0, ...(parts.get(digest) ?? []).map(touchedAt));
  const backups = use.backups.map((backup) => ({ backup, since: checkBefore(backup, notes)?.at }));
  const holding = new Set<SwarmBackup>();
  // Only a restore can read a backup. But it can only name what was in use at the check before it, or what
  // somebody has pushed or pulled since then.
  const isInBackup = ({ digest, pushedAt }: BuiltImage): boolean => {
    const [firstPush = pushedAt, lastUse = 0] = notes.used[keyOf(digest)] ?? [];
    const until = Math.max(lastUse, touchedAt(digest) + DAY);
    const found = backups.filter(({ backup, since = 0 }) => firstPush <= backup.takenAt + MARGIN && until >= since);
    for (const { backup } of found) holding.add(backup);
    return found.length > 0;
  };
  const applies: Record<ImageKeepReason, (image: BuiltImage) => boolean> = {
    used: ({ digest }) => use.digests.has(digest),
    tagged: ({ tags }) => tags.length > 0,
    recent: ({ digest }) => touchedAt(digest) + DAY >= use.at,
    backup: isInBackup,
  };
  const referrers = Map.groupBy(images, ({ subject }) => subject);
  const staying = new Map<string, ImageKeepReason>();
  const keep = (digest: string, reason: ImageKeepReason): void => {
    if (staying.has(digest) || !byDigest.has(digest)) return;
    staying.set(digest, reason);
    for (const part of parts.get(digest) ?? []) keep(part, reason);
    for (const referrer of referrers.get(digest) ?? []) keep(referrer.digest, reason);
  };
  for (const reason of REASONS) {
    for (const image of images) if (!staying.has(image.digest) && applies[reason](image)) keep(image.digest, reason);
  }
  return { staying, holding: [...holding].sort((a, b) => a.takenAt - b.takenAt) };
}

/** A restore brings old images back into use. It also makes new EBS volumes, so earlier checks don't count for those. */
function checkBefore({ volumeId = '', takenAt }: SwarmBackup, { checks }: Pick<ImageNotes, 'checks'>) {
  return checks.findLast(({ at, volumes }) => at + MARGIN <= takenAt && volumes.includes(volumeId));
}

/** Adds the present check, and forgets what no backup depends on. */
export function withCheck(notes: ImageNotes, { images, use }: Pick<ImageFacts, 'images' | 'use'>): ImageNotes {
  // A backup of this minute may not be listed yet.
  const unlisted = use.volumes.map((volumeId) => ({ id: '', volumeId, takenAt: use.at }));
  const needed = new Set([...use.backups, ...unlisted].map((backup) => checkBefore(backup, notes)));
  const checks = [...notes.checks.filter((check) => needed.has(check)), { at: use.at, volumes: [...use.volumes] }];
  const oldest = Math.min(...checks.map(({ at }) => at));
  const used: ImageNotes['used'] = {};
  for (const { digest, pushedAt } of images) {
    const key = keyOf(digest);
    const [firstPush = pushedAt, before = 0] = used[key] ?? notes.used[key] ?? [];
    const lastUse = use.digests.has(digest) ? Math.max(before, use.at) : before;
    if (lastUse >= oldest) used[key] = [Math.min(firstPush, pushedAt), lastUse];
  }
  return { checks, used };
}
