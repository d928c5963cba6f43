/** The dashboard's history. Releases have their own list, so that a bad day's repairs can't push them out. */

import type { EventRecord } from '../../aws/store/events.ts';
import type { HeldNoted } from '../../aws/store/status.ts';
import { counted } from '../../base/text/words.ts';
import { MINUTE } from '../../base/time.ts';
import { isRequestedCheck } from '../../controller/loop/events/requested-check.ts';
import { type FoldedEvent, foldEvents, formatCountedTitle } from '../events/fold-events.ts';
import {
  isControllerError,
  isHoldEvent,
  isReleaseEvent,
  isVerdictEvent,
  repeatsOutage,
  showsWholeCluster,
} from '../events/kinds.ts';
import type { ServiceOverview } from '../services/services-overview.ts';
import { createDashboardLine, type DashboardLine, eventLine, formatViewerTime } from './lines.ts';
import type { Viewer } from './widget-event.ts';

export interface DashboardHistory {
  readonly releases: HistoryList;
  /** The controller's repairs, and what people have changed in the cluster. */
  readonly repairs: HistoryList;
}

type Fold = NonNullable<DashboardLine['steps']>;

interface HistoryList {
  readonly newest: readonly DashboardLine[];
  /** Further lines, which are hidden until the viewer unfolds them. */
  readonly folds: readonly Fold[];
}

/** The cluster's current state, which decides how past events are shown. */
interface CurrentState {
  readonly at: number;
  readonly whole: boolean;
  readonly held: readonly Pick<HeldNoted, 'rule' | 'subject'>[];
  /** @default unknown */
  readonly services?: readonly Pick<ServiceOverview, 'name' | 'why' | 'tasks'>[];
  /** How many lines of each list fit into the widget. @default 6 */
  readonly maxLines?: number;
}

const MAX_NEWEST_LINES = 6;
const MAX_FOLDED_LINES = 20;

/**
 * Adds each stack's last release, if the events don't reach back to it.
 * @param events the event log, the newest first
 * @param stacks the result of `Store.stackEvents`
 */
export function withLastReleases(
  events: readonly EventRecord[],
  stacks: readonly EventRecord[],
): readonly EventRecord[] {
  const stacksWithRelease = new Set(events.filter(isReleaseEvent).map(({ subject }) => subject));
  const missing = stacks.filter((event) => isReleaseEvent(event) && !stacksWithRelease.has(event.subject));
  return [...events, ...missing.sort((a, b) => b.at - a.at)];
}

/** Builds the dashboard's lists of releases and repairs. `events` must have the newest first. */
export function buildDashboardHistory(
  events: readonly EventRecord[],
  currentState: CurrentState,
  viewer: Viewer,
): DashboardHistory {
  const wholeAt = events.find(showsWholeCluster)?.at ?? 0;
  const isObstacle = (candidate: EventRecord) =>
    isHoldEvent(candidate) || (isControllerError(candidate) && candidate.at <= wholeAt);
  const releases = markGoodReleases(foldEvents(events.filter(isReleaseEvent)), currentState);
  const others = events.filter(
    (candidate) => !isReleaseEvent(candidate) && !isObstacle(candidate) && !isNoise(candidate, events),
  );
  // The events that only say that all machines are healthy again, or no longer, are left out, because the dashboard's
  // headline already shows that.
  const repairs = foldEvents(others.map(withoutAdvice), currentState.whole).filter(
    ({ event }) => event === undefined || !isVerdictEvent(event),
  );
  const toLine = (event: FoldedEvent) => buildFoldedLine(event, currentState.at, viewer);
  const obstacles = foldPastObstacles(events.filter(isObstacle), currentState).map(toLine);
  const label = obstacles.length === 1 ? 'past wait or error' : 'past waits and errors';
  const { maxLines = MAX_NEWEST_LINES } = currentState;
  return {
    releases: buildList(releases.map(toLine), maxLines),
    repairs: buildList(repairs.map(toLine), maxLines, buildFold(obstacles, label)),
  };
}

/**
 * Whether the dashboard's history omits this event because it tells the viewer nothing. That holds for a person's
 * request to run the controller, for all but the newest answer to such a request, and for further reports of an outage
 * that has its line. It also holds for the controller's switch to a new AMI, if the event for the resulting version of
 * `swarm.yaml` reports the same switch.
 */
function isNoise(event: EventRecord, events: readonly EventRecord[]): boolean {
  const { kind, name, subject, at } = event;
  if (isRequestedCheck(event)) return event !== events.find(isRequestedCheck);
  if (name === 'reconcile' || repeatsOutage({ name })) return true;
  const isSameRefresh = (other: EventRecord) =>
    other.kind === 'spec' && other.name === name && other.subject === subject && Math.abs(other.at - at) < MINUTE;
  return kind === 'action' && name === 'refreshImage' && events.some(isSameRefresh);
}

/**
 * Gives a check mark to the releases that have not failed. A stack's newest release gets one only while its services
 * run, because its event is logged before the outcome is known.
 */
function markGoodReleases(releases: readonly FoldedEvent[], { services = [] }: CurrentState): readonly FoldedEvent[] {
  const isGood = (release: FoldedEvent): boolean => {
    const { event, tone } = release;
    if (event?.release === undefined || tone !== 'off') return false;
    if (release !== releases.find((other) => other.event?.subject === event.subject)) return true;
    const own = services.filter(({ name }) => name.startsWith(`${event.subject}_`));
    return own.length > 0 && own.every(({ why, tasks }) => why === undefined && tasks !== undefined);
  };
  return releases.map((release) => (isGood(release) ? { ...release, tone: 'good' } : release));
}

/** The advice in an event about services is left out, because the next step may be another one by now. */
function withoutAdvice(event: EventRecord): EventRecord {
  const next = event.notice?.services && event.notice.next;
  return next === undefined ? event : { ...event, reason: event.reason.replace(`; run \`${next}\``, '') };
}

/**
 * Makes one history line for each past error or postponed (held) action of the controller, however often it occurred.
 * Actions that are still postponed are left out, because the dashboard shows them further up.
 */
function foldPastObstacles(events: readonly EventRecord[], { held }: CurrentState): readonly FoldedEvent[] {
  const eventsByProblem = Map.groupBy(events, ({ name, subject }) => `${name} ${subject}`);
  for (const { rule, subject } of held) eventsByProblem.delete(`${rule} ${subject}`);
  return [...eventsByProblem.values()].flatMap((all) => {
    const repeats = all.length > 1 && { times: all.length, since: Math.min(...all.map(({ at }) => at)) };
    return foldEvents(all.slice(0, 1)).map((newest): FoldedEvent => ({ ...newest, ...repeats, tone: 'off' }));
  });
}

const HEADINGS: ReadonlyMap<string, string> = new Map([
  ['spec commit', 'swarm.yaml changed'],
  ['action pause', 'repairs paused'],
  ['action resume', 'repairs resumed'],
  ['woken checked', 'checked on request'],
]);

/**
 * Formats the heading of a history line, such as `shop 4 (7451f1e)` for a release. A new version of `swarm.yaml` is not
 * called a commit, because Git's commits are shown nearby.
 */
function formatHeading(folded: FoldedEvent): string {
  const { kind, name, subject, release } = folded.event ?? {};
  if (release !== undefined) return `${subject} ${release.number}${release.commit ? ` (${release.commit})` : ''}`;
  return HEADINGS.get(`${kind} ${name}`) ?? formatCountedTitle(folded);
}

function buildList(lines: readonly DashboardLine[], maxLines: number, more: readonly Fold[] = []): HistoryList {
  return { newest: lines.slice(0, maxLines), folds: [...buildFold(lines.slice(maxLines), 'earlier'), ...more] };
}

/**
 * Puts history lines into one collapsed section that the viewer can open. Returns an empty list if there are no lines.
 */
function buildFold(all: readonly DashboardLine[], label: string): readonly Fold[] {
  const part = all.length > MAX_FOLDED_LINES ? `last ${MAX_FOLDED_LINES} of ` : '';
  return all.length === 0 ? [] : [{ count: `${part}${all.length} ${label}`, lines: all.slice(0, MAX_FOLDED_LINES) }];
}

function buildFoldedLine(event: FoldedEvent, now: number, viewer: Viewer): DashboardLine {
  const { at, tone, reason, steps } = event;
  const folded = createDashboardLine(tone, formatMoment(at, now, viewer), formatHeading(event), '', reason);
  if (steps.length < 2) return folded;
  const lines = steps.slice(-MAX_FOLDED_LINES).map((step) => eventLine(step, viewer));
  const count = counted(steps.length, 'step');
  return {
    ...folded,
    steps: { count: steps.length > MAX_FOLDED_LINES ? `last ${MAX_FOLDED_LINES} of ${count}` : count, lines },
  };
}

/** Formats a time as `14:03:09` if it is today in the viewer's time zone, and otherwise as `27 Dec 14:03`. */
function formatMoment(at: number, now: number, viewer: Viewer): string {
  const formatDay = (time: number) => new Date(time + viewer.utcOffset * MINUTE).toUTCString().slice(5, 16);
  const time = formatViewerTime(at, viewer);
  return formatDay(at) === formatDay(now) ? time : `${formatDay(at).slice(0, 6)} ${time.slice(0, 5)}`;
}
