import * as z from 'zod';
import { hasSwarm } from '../groups/groups.ts';
import type { DraftSpec } from '../read/draft.ts';
import { allowed } from '../read/fields.ts';
import type { SpecPath, SpecProblems } from '../read/problems.ts';
import { readFields } from '../read/read-fields.ts';
import type { ClusterSpec, DiskBackupSpec, DiskSettings } from '../spec.ts';
import { BACKUP, DEFAULT_BACKUP } from './backup.ts';
import { readDiskBackup } from './disk-backup.ts';
import { readWindow, SHORTEST_WINDOW_MINUTES, type WeeklyWindow } from './weekly-window.ts';

export const VOLUMES = z.record(
  z.string(),
  z.unknown(),
  allowed('a mapping with `window`, `backup` or `beforeRelease`'),
);

/** The default maintenance window: early on Sunday in Europe, and on Saturday night in America. */
export const DEFAULT_WINDOW = 'Sun 03:00-06:00 UTC';
const ANY_TIME = 'any';

const WINDOWS = `a day and its hours, such as \`Sun 03:00-06:00\` or \`Sat 23:00-02:00 Europe/Berlin\`, or ${ANY_TIME}`;
export const DEFAULT_RELEASE_DAYS = 7;
const DAYS = allowed('the days for which the snapshots stay, from 1d to 99d, or none');
export const VOLUMES_FIELDS = {
  backup: BACKUP,
  beforeRelease: z.string(DAYS).regex(/^(none|[1-9]\d?d)$/, DAYS),
  window: z.string(allowed(WINDOWS)),
};
const PATH: SpecPath = ['volumes'];

const WINDOW_PROBLEMS = {
  form: ['is not a weekly window', WINDOWS],
  zone: ['has an unknown time zone', 'a name such as Europe/Berlin or America/New_York, or none for UTC'],
  length: ['is too short', `at least ${SHORTEST_WINDOW_MINUTES} minutes, and less than a day`],
} as const;

/**
 * Reads the section `volumes` of `swarm.yaml`. Returns `undefined` if it is empty, so that the stored JSON is the same
 * as without the section.
 */
export function readDiskSettings(
  value: Readonly<Record<string, unknown>>,
  problems: SpecProblems,
): DiskSettings | undefined {
  const { window, beforeRelease, ...fields } = readFields(VOLUMES_FIELDS, [], value, PATH, problems);
  const backup = fields.backup && readDiskBackup(fields.backup, problems);
  const parsedWindow = window === undefined || window === ANY_TIME ? undefined : readWindow(window);
  if (typeof parsedWindow === 'string')
    problems.add([...PATH, 'window'], window, WINDOW_PROBLEMS[parsedWindow][0], WINDOW_PROBLEMS[parsedWindow][1]);
  if (backup === undefined && window === undefined && beforeRelease === undefined) return undefined;
  return {
    ...(backup !== undefined && { backup }),
    ...(beforeRelease !== undefined && { beforeRelease }),
    ...(window !== undefined && { window }),
  };
}

export function checkDiskSettings({ volumes, groups }: DraftSpec, problems: SpecProblems): void {
  const maybeManagers = groups?.some(({ flavor }) => flavor === undefined || flavor === 'swarm-manager') ?? true;
  if (volumes === undefined || maybeManagers) return;
  problems.add(
    PATH,
    undefined,
    'is for the services of a Swarm',
    'a group with `flavor: swarm-manager`, or no `volumes`',
  );
}

/**
 * Returns the backup settings for the services' disks, or `undefined` if the disks get no backups. A cluster with a
 * Swarm has backups by default, unless `swarm.yaml` says `backup: none` under `volumes`.
 */
export function diskBackupOf({ groups, volumes }: Pick<ClusterSpec, 'groups' | 'volumes'>): DiskBackupSpec | undefined {
  if (!hasSwarm({ groups }) || volumes?.backup === 'none') return undefined;
  return volumes?.backup ?? DEFAULT_BACKUP;
}

/** The number of days for which the snapshots of a release are kept, or `undefined` if `deploy` takes none. */
export function releaseSnapshotDays({ volumes }: Pick<ClusterSpec, 'volumes'>): number | undefined {
  const declared = volumes?.beforeRelease ?? (volumes?.backup === 'none' ? 'none' : `${DEFAULT_RELEASE_DAYS}d`);
  return declared === 'none' ? undefined : Number.parseInt(declared, 10);
}

/** The text of the declared or default maintenance window, always with its time zone. */
export function windowText({ volumes }: Pick<ClusterSpec, 'volumes'>): string {
  return (volumes?.window ?? DEFAULT_WINDOW).replace(/:\d\d$/, '$& UTC');
}

/**
 * The weekly maintenance window in which the controller may begin to replace machines, to give them the
 * newest AMI. `undefined` means at any time.
 */
export function refreshWindowOf(spec: Pick<ClusterSpec, 'volumes'>): WeeklyWindow | undefined {
  const window = readWindow(windowText(spec));
  return typeof window === 'string' ? undefined : window;
}
