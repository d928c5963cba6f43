import type { EventRecord } from '../../aws/store/events.ts';
import type { HeldNoted } from '../../aws/store/status.ts';
import { truncate } from '../../base/text/truncate.ts';
import { counted } from '../../base/text/words.ts';
import { MINUTE } from '../../base/time.ts';
import { type ClusterFinding, findExplainingFinding, SYMPTOM } from '../../cluster/diagnosis/finding.ts';
import { describeWait } from '../../cluster/waits/waits.ts';
import { ACTIONS } from '../../controller/plan/action-table.ts';
import { describeAddressProblem, listSilentAddresses } from '../addresses/in-words.ts';
import type { IngressOverview } from '../addresses/ingress-overview.ts';
import { unusedInWords, unusedPriceInWords } from '../disks/in-words.ts';
import { describeSlot, type EventTone, eventToneOf, isActionKind } from '../events/in-words.ts';
import type { ClusterOverview } from '../overview/overview.ts';
import { SIGNS } from './tones.ts';
import type { Viewer } from './widget-event.ts';

/**
 * One line of the dashboard: about an event, an action that the controller takes or postpones, or a Swarm node that
 * doesn't belong to the cluster.
 */
export interface DashboardLine {
  readonly tone: EventTone;
  readonly sign: string;
  /**
   * The text that begins the dashboard line: the time of an event, or else a state, such as `next` for a coming action
   * or `waits` for a postponed one.
   */
  readonly when: string;
  readonly what: string;
  readonly subject: string;
  readonly why: string;
  /** An `everswarm` command that the dashboard suggests for more details, such as `everswarm volumes`. */
  readonly next?: string;
  /**
   * Hidden lines that the viewer can unfold below this dashboard line: the single actions of a repair, or more lines of
   * the same kind. `count` is the label to click, such as `5 steps`.
   */
  readonly steps?: { readonly count: string; readonly lines: readonly DashboardLine[] };
}

/** The maximum number of lines in one of the dashboard's lists, such as the URLs that don't answer. */
const MAX_LINES = 12;
/**
 * The maximum number of characters in the explanation (`why`) of a dashboard line, because it may quote a machine,
 * whose messages can have any length.
 */
const MAX_REASON_LENGTH = 300;

/**
 * Makes the dashboard lines that say what the controller does next, and what it waits for. Its finished actions are
 * shown in the history instead.
 */
export function stepLines({ whole, doing, waiting }: ClusterOverview): readonly DashboardLine[] {
  if (whole) return [];
  return [
    ...foldAllButFirst(
      doing.map(({ what, subject, reason }) =>
        createDashboardLine('busy', 'next', formatActionName(what), subject, reason),
      ),
    ),
    ...foldAllButFirst(waiting.map((wait) => createDashboardLine('busy', 'now', '', '', describeWait(wait)))),
  ];
}

interface HoldsAndFindings {
  readonly held: readonly Omit<HeldNoted, 'since'>[];
  /** The diagnosed problems that the dashboard shows at its top. @default none */
  readonly findings?: readonly ClusterFinding[];
}

/**
 * Makes one dashboard line for each safety rule by which the controller postpones (holds) an action. An action is left
 * out if a diagnosed problem at the top already explains it, to avoid double advice.
 */
export function heldLines({ held, findings = [] }: HoldsAndFindings): readonly DashboardLine[] {
  const unexplained = held.filter(
    ({ rule, subject }) => findExplainingFinding(findings, SYMPTOM.hold(rule, subject)) === undefined,
  );
  return [...Map.groupBy(unexplained, ({ rule }) => rule)].slice(0, MAX_LINES).flatMap(([rule, all]) => {
    const lines = foldAllButFirst(
      all.map(({ subject, reason }) => createDashboardLine('unsure', 'waits', '', subject, reason)),
    );
    const next = `everswarm docs held-${rule}`;
    return lines.map((line) => (line.why.includes(next) ? line : { ...line, next }));
  });
}

function foldAllButFirst([first, ...others]: readonly DashboardLine[]): readonly DashboardLine[] {
  if (first === undefined) return [];
  if (others.length === 0) return [first];
  return [{ ...first, steps: { count: `${others.length} more`, lines: others.slice(0, MAX_LINES) } }];
}

/** Makes a dashboard line for each service with tasks that no machine has room for. */
export function unplacedLines({ unplaced }: ClusterOverview): readonly DashboardLine[] {
  return unplaced.slice(0, MAX_LINES).map(({ service, count, why, isHopeless }) => {
    return createDashboardLine(isHopeless ? 'bad' : 'busy', 'waiting', counted(count, 'task'), service, why);
  });
}

/**
 * Makes a dashboard line for each Swarm node that is on no machine of the cluster, such as a laptop that has joined.
 */
export function buildForeignNodeLines({ strangers }: ClusterOverview): readonly DashboardLine[] {
  return strangers.slice(0, MAX_LINES).map(({ id, what, state }) => createDashboardLine('bad', state, what, id, ''));
}

/** Makes lines for URLs that don't answer, and for labels that can't give their service a URL. */
export function addressTroubleLines(
  ingress: IngressOverview,
  findings: readonly ClusterFinding[] = [],
): readonly DashboardLine[] {
  const { problems } = ingress;
  const silent = listSilentAddresses(ingress, findings);
  return [
    ...silent.map(({ service, urls, state, reason = '' }) =>
      state === 'unknown'
        ? createDashboardLine('unsure', state, urls[0] ?? '', service, reason)
        : createDashboardLine('bad', 'silent', urls[0] ?? '', service, reason),
    ),
    ...problems.map((problem) =>
      createDashboardLine('unsure', 'refused', problem.service, '', describeAddressProblem(problem)),
    ),
  ].slice(0, MAX_LINES);
}

/**
 * Makes dashboard lines for backups that lack their deletion lock or their copy in another Region, and for unused
 * disks. Full disks and overdue backups are shown at the top instead, as diagnosed problems.
 */
export function volumeTroubleLines({ volumes, spareDisks }: ClusterOverview): readonly DashboardLine[] {
  const toTroubleLines = (when: string, name: string, why: string | undefined) =>
    why === undefined ? [] : [createDashboardLine('bad', when, '', name, why)];
  const unused = unusedInWords(volumes, spareDisks);
  const cost = `${unusedPriceInWords(volumes, spareDisks)} for ${unused}`;
  return [
    ...volumes.flatMap((volume) =>
      volume.backupTroubles.flatMap(({ what }) => toTroubleLines('backup', volume.name, what)),
    ),
    ...(unused === undefined
      ? []
      : [{ ...createDashboardLine('off', 'cost', '', '', cost), next: 'everswarm volumes' }]),
  ].slice(0, MAX_LINES);
}

/**
 * Makes dashboard lines for the groups whose machines are being replaced (a rollout), also if that is paused, unless a
 * diagnosed problem at the top already describes it.
 */
export function rolloutLines({ groups, findings }: ClusterOverview): readonly DashboardLine[] {
  return groups.flatMap(({ rollout: { group, phase, version, declared, outdated, pause } }) => {
    const isExplained = findExplainingFinding(findings, SYMPTOM.rollout(group)) !== undefined;
    if (phase === 'done' || isExplained) return [];
    const progress =
      outdated === 0
        ? `all machines have version ${version} of swarm.yaml, and the controller checks that they stay healthy`
        : `${outdated} of ${counted(declared, 'machine')} must still be replaced to get version ${version} of swarm.yaml`;
    if (pause === undefined)
      return [createDashboardLine('busy', outdated === 0 ? 'checking' : 'replacing', '', group, progress)];
    return [createDashboardLine('bad', 'paused', '', group, `paused by ${pause.by}: ${pause.reason}; ${progress}`)];
  });
}

export function eventLine(event: EventRecord, viewer: Viewer): DashboardLine {
  const { at, kind, name, subject, reason } = event;
  const what = kind === 'action-failed' ? `failed: ${formatActionName(name)}` : formatActionName(name);
  return createDashboardLine(eventToneOf(event), formatViewerTime(at, viewer), what, subject, reason);
}

/** Turns the internal name of a controller's action into words for people. Any other name stays as it is. */
function formatActionName(name: string): string {
  return isActionKind(name) ? ACTIONS[name].words : name;
}

export function createDashboardLine(
  tone: EventTone,
  when: string,
  what: string,
  subject: string,
  why: string,
): DashboardLine {
  const shortReason = truncate(why, MAX_REASON_LENGTH);
  const place = describeSlot(subject);
  // The name of the machine, volume or service (`subject`) is omitted if the explanation begins with that name, as most
  // do, or if the action's name ends with it, so that the dashboard line doesn't show the name twice.
  const isRepeated = shortReason.startsWith(place) || what.endsWith(` ${place}`);
  return { tone, sign: SIGNS[tone], when, what, subject: isRepeated ? '' : place, why: shortReason };
}

/** Formats a time as `14:03:09` in the viewer's time zone. */
export function formatViewerTime(at: number, { utcOffset }: Viewer): string {
  return new Date(at + utcOffset * MINUTE).toISOString().slice(11, 19);
}
