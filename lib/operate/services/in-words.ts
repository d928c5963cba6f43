import { counted, describeUnknownWithLastKnown, formatAge } from '../../base/text/words.ts';
import type { AppOverview } from './apps.ts';
import type { ServiceOverview, ServicesOverview } from './services-overview.ts';

export function isInTrouble({ condition }: ServiceOverview): boolean {
  return condition === 'down' || condition === 'failing';
}

/**
 * Sums up the services' trouble for the first line of a status, such as `2 services in trouble`. Services whose label
 * `everswarm.notify` turns notifications off don't count.
 */
function alarmInWords({
  list,
  restoredStacks = [],
}: ServicesOverview): { readonly text: string; readonly isBad: boolean } | undefined {
  const watched = list.filter(({ isWatched }) => isWatched);
  const troubled = watched.filter(isInTrouble).length;
  const bad = [
    ...(troubled > 0 ? [`${counted(troubled, 'service')} in trouble`] : []),
    ...(restoredStacks.length > 0 ? [counted(restoredStacks.length, 'outdated stack')] : []),
  ];
  if (bad.length > 0) return { text: bad.join(', '), isBad: true };
  const starting = watched.filter(({ condition }) => condition === 'starting').length;
  return starting === 0 ? undefined : { text: `${counted(starting, 'service')} starting`, isBad: false };
}

const RUNNING: ReadonlySet<ServiceOverview['condition']> = new Set(['healthy', 'scheduled', 'done']);

/**
 * Sums up all services for a headline, such as `2 services in trouble` or `all services run`. Returns `undefined` if no
 * service is in trouble but not all are known to run, for example because one is stopped.
 */
export function verdictOnServices(
  services: ServicesOverview,
): { readonly text: string; readonly tone: 'good' | 'busy' | 'bad' } | undefined {
  const { list, total } = services;
  const alarm = alarmInWords(services);
  if (alarm !== undefined) return { text: alarm.text, tone: alarm.isBad ? 'bad' : 'busy' };
  const runs = list.length > 0 && list.length === total && list.every(({ condition }) => RUNNING.has(condition));
  return runs ? { text: 'all services run', tone: 'good' } : undefined;
}

/**
 * Counts the services, as in `4 healthy, 1 in trouble`. Returns `undefined` if there are none, or no manager was asked.
 */
export function servicesInWords(
  { total, unknown, list, lastKnownAt }: ServicesOverview,
  now: number,
): string | undefined {
  if (lastKnownAt !== undefined) {
    const ran = list.filter(({ lastKnown }) => lastKnown !== undefined && lastKnown.running >= lastKnown.wanted);
    const known = describeUnknownWithLastKnown(`${ran.length} of ${list.length} ran`, now - lastKnownAt);
    return unknown === undefined ? known : `${known} (${unknown})`;
  }
  if (unknown !== undefined) return `unknown: ${unknown}`;
  if (total === undefined) return list.length === 0 ? undefined : "at the controller's last check";
  const groups = Map.groupBy(list, (service) => {
    if (!isInTrouble(service)) return service.condition;
    return service.isWatched ? 'in trouble' : 'failing without messages';
  });
  const parts = [...groups].map(([word, { length }]) => `${length} ${word}`);
  return [...parts, ...(total > list.length ? [`${total - list.length} not listed`] : [])].join(', ') || undefined;
}

/** Describes a service's trouble, such as `down for 12 min: 0 of 2 tasks run`, or returns `undefined` without any. */
export function newsInWords({ condition, why, since, isWatched }: ServiceOverview, now: number): string | undefined {
  if (condition === 'recovering') return 'works again';
  if (why === undefined) return undefined;
  const duration = since === undefined ? '' : ` for ${formatAge(now - since)}`;
  return `${condition}${duration}: ${why}${isWatched ? '' : '; no mail is sent, because of its label everswarm.notify'}`;
}

/** Names an app by its stack. The services without a known stack are called `app`, or `others` beside known stacks. */
export function nameOfApp({ stack }: AppOverview, all: readonly AppOverview[]): string {
  return stack ?? (all.length === 1 ? 'app' : 'others');
}

/** Describes an app's last release, such as `4 (7451f1e), 2 h ago`. */
export function releaseInWords({ release, afterFailure }: AppOverview, now: number): string | undefined {
  if (afterFailure !== undefined) {
    const { running, failed } = afterFailure;
    return running === failed ? `${running}, which has failed` : `${running}, because release ${failed} has failed`;
  }
  const when = release?.at === undefined ? '' : `, ${formatAge(now - release.at)} ago`;
  return release && `${release.number}${release.commit ? ` (${release.commit})` : ''}${when}`;
}

/** Says when an app was last backed up, such as `5 h ago`. */
export function describeAppBackup({ backup }: AppOverview, now: number): string | undefined {
  if (backup === undefined) return undefined;
  return `${backup.at === undefined ? 'none' : `${formatAge(now - backup.at)} ago`}${backup.isOverdue ? ', overdue' : ''}`;
}
