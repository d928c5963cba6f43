import type { EventRecord } from '../../aws/store/events.ts';
import { compareText } from '../../base/text/text-order.ts';
import type { VolumeOverview } from '../disks/volume-overview.ts';
import type { ServicesOverview } from './services-overview.ts';

/** The summary of one stack that `status` and the dashboard show: its URLs, its current release and its last backup. */
export interface AppOverview {
  /** The stack's name, or `undefined` for the services whose stack the event log doesn't know. */
  readonly stack: string | undefined;
  readonly urls: readonly string[];
  /**
   * The stack's last release. `undefined` if that release has failed, or if an earlier version of Everswarm made it.
   */
  readonly release: (NonNullable<EventRecord['release']> & { readonly at?: number | undefined }) | undefined;
  /** If the last release has failed: its number, and the number of the release whose services the Swarm has now. */
  readonly afterFailure?: { readonly failed: number; readonly running: number };
  /**
   * When the stack's data was last backed up, and whether a backup is overdue. With several disks, `at` is the oldest
   * of their latest backups, and `undefined` if a disk has no backup. The field is `undefined` if the stack has no
   * disk.
   */
  readonly backup: { readonly at: number | undefined; readonly isOverdue: boolean } | undefined;
}

/**
 * Builds the summary of each stack. Stacks with a URL and a disk come first, because they are probably production,
 * which many temporary preview stacks would otherwise push out of sight.
 * @param events the result of `Store.stackEvents`
 */
export function buildAppOverviews(
  { list: services, restoredStacks = [] }: ServicesOverview,
  events: readonly EventRecord[],
  volumes: readonly VolumeOverview[],
): readonly AppOverview[] {
  // The longest stack name comes first, because `shop_eu_web` belongs to `shop_eu` and not to `shop`.
  const deployed = events.filter(({ name }) => name === 'deploy').sort((a, b) => b.subject.length - a.subject.length);
  const byStack = Map.groupBy(services, ({ name }) => deployed.find(({ subject }) => name.startsWith(`${subject}_`)));
  return [...byStack]
    .map(([event, stackServices]): AppOverview => {
      const disks = volumes.filter(({ name }) => stackServices.some((service) => service.volumes.includes(name)));
      const times = disks.flatMap(({ backedUpAt }) => backedUpAt ?? []);
      const at = times.length < disks.length ? undefined : Math.min(...times);
      const restored =
        event &&
        restoredStacks.find((restoredStack) => restoredStack.stack === event.subject && restoredStack.at >= event.at);
      const { number: failed, runningRelease: running } = (!restored && !event?.release && event?.failure) || {};
      return {
        ...(failed !== undefined && running !== undefined && { afterFailure: { failed, running } }),
        stack: event?.subject,
        urls: [...new Set(stackServices.flatMap(({ urls }) => urls))],
        release: restored ? restored.release : event?.release && { ...event.release, at: event.at },
        backup: disks.length === 0 ? undefined : { at, isOverdue: disks.some((disk) => disk.isBackupOverdue) },
      };
    })
    .filter(
      ({ urls, release, afterFailure, backup }) => urls.length > 0 || (release ?? afterFailure ?? backup) !== undefined,
    )
    .sort((a, b) => computeSortRank(a) - computeSortRank(b) || compareText(a.stack ?? '', b.stack ?? ''));
}

const computeSortRank = ({ stack, urls, backup }: AppOverview): number =>
  stack === undefined ? 3 : Number(urls.length === 0) + Number(backup === undefined);
