/**
 * The log has an event for each step of the controller. People want one line for each piece of work: a volume, an
 * address, or the machines. So the steps on one topic fold into a line, until the cluster is whole. Trouble, and what a
 * person did, always has a line of its own. The same trouble has only one, where it came last.
 */
import type { EventRecord } from '../../aws/store/store.ts';
import { shortList } from '../../base/text/few.ts';
import { age } from '../../base/text/words.ts';
import { isVolumeSubject } from '../../cluster/disks/disks.ts';
import type { ActionKind } from '../../controller/plan/action.ts';
import { ACTIONS } from '../../controller/plan/action-table.ts';
import { type EventTone, isActionKind, PURPOSES, placeOf, titleOf, toneOf, type WorkPurpose } from './in-words.ts';

/** One line for people. */
export interface FoldedEvent {
  /** Of its last event, in milliseconds since the epoch. */
  readonly at: number;
  /** Of its first event. */
  readonly since: number;
  readonly tone: EventTone;
  readonly title: string;
  /** May be empty. */
  readonly reason: string;
  /** The events that it stands for, the oldest first. Empty if it is a single event, shown in full. */
  readonly steps: readonly EventRecord[];
  /** The single event. @default it is a piece of work */
  readonly event?: EventRecord;
  /** How often the same trouble came. @default once */
  readonly times?: number;
}

const MACHINES = 'machines';
/** After so many milliseconds without a step, the next one begins another piece of work. */
const GAP = 15 * 60_000;
/** Decisions that a person wants to see. */
const DECISIONS: ReadonlySet<string> = new Set<ActionKind>([
  'chooseSize',
  'refreshImage',
  'orderReplacement',
  'forceNewCluster',
]);
const ADDRESS_STEPS: ReadonlySet<string> = new Set<ActionKind>(['openAddress', 'guardAddress', 'closeAddress']);
/** They complete their work, also in a cluster that is not whole. */
const LAST_STEPS: ReadonlySet<string> = new Set(['labelDisks', 'forgetDisk', 'closeDiskOrder', ...ADDRESS_STEPS]);
/** Their reasons say why a machine had to go, or was disturbed. */
const CAUSES: ReadonlySet<string> = new Set<ActionKind>([
  'beginOperation',
  'terminate',
  'rebootMachine',
  'restartEngine',
]);
/** With these steps, a machine leaves. */
const LEAVING: ReadonlySet<string> = new Set<ActionKind>(['beginOperation', 'drainNodes', 'demoteNode', 'terminate']);

/**
 * @param events newest first
 * @param isWhole the cluster is known to be whole now, so the newest work is over, too
 * @returns newest first
 */
export function foldEvents(events: readonly EventRecord[], isWhole = false): readonly FoldedEvent[] {
  const failed = new Set(
    events.flatMap((one) => (one.name === 'deploy' && one.kind !== 'action' ? [one.correlationId] : [])),
  );
  const episodes: EventRecord[][] = [[]];
  const repeats = repeatsIn(events);
  for (const event of events.toReversed()) {
    const { kind, name, correlationId } = event;
    if (REPEATING.has(kind) && !repeats.has(event)) continue;
    // The failure of a release replaces the event about its writes.
    if (kind === 'action' && name === 'deploy' && correlationId !== undefined && failed.has(correlationId)) continue;
    episodes.at(-1)?.push(event);
    if (event.kind === 'whole') episodes.push([]);
  }
  const isOver = (episode: readonly EventRecord[]) => isWhole || episode.at(-1)?.kind === 'whole';
  return episodes.flatMap((episode) => foldEpisode(episode, repeats, isOver(episode))).reverse();
}

/** For the other kinds, the order tells what is true now, or a person has acted. */
const REPEATING: ReadonlySet<EventRecord['kind']> = new Set(['error', 'warning', 'action-failed']);

type Repeats = ReadonlyMap<EventRecord | undefined, readonly EventRecord[]>;

/** The events that say the same, by the newest of them. @param events newest first */
function repeatsIn(events: readonly EventRecord[]): Repeats {
  const troubles = events.filter(({ kind }) => REPEATING.has(kind));
  const same = Map.groupBy(troubles, ({ kind, name, subject, reason }) =>
    JSON.stringify([kind, name, subject, reason]),
  );
  return new Map([...same.values()].map((all) => [all[0], all]));
}

/** The title, and how often it came: `error Throttled shop (9 times in 2 min)`. */
export function countedTitle({ title, times, at, since }: FoldedEvent): string {
  return times === undefined ? title : `${title} (${times} times in ${age(at - since)})`;
}

interface Work {
  readonly topic: string;
  readonly first: EventRecord;
  readonly steps: EventRecord[];
  /** The spec or a group's size has changed since it began. */
  hasOldGoal?: boolean;
  /** Later work has the same topic. */
  hasSuccessor?: boolean;
}

/** Machines that come or leave for a new goal are new work, also if the cluster wasn't whole in between. */
function continues({ steps, hasOldGoal }: Work, { at, name }: EventRecord): boolean {
  if (hasOldGoal && (name === 'launch' || LEAVING.has(name))) return false;
  return at - (steps.at(-1)?.at ?? 0) < GAP;
}

/** @param events oldest first. Only the last one can be `whole`. */
function foldEpisode(events: readonly EventRecord[], repeats: Repeats, isOver: boolean): readonly FoldedEvent[] {
  const [all, open] = [[] as Work[], new Map<string, Work>()];
  const single = new Set<EventRecord>();
  for (const event of events) {
    const topics = topicsOf(event, isOver);
    if (topics.length === 0) single.add(event);
    const machines = open.get(MACHINES);
    if (machines && (event.kind === 'spec' || event.name === 'chooseSize')) machines.hasOldGoal = true;
    for (const topic of topics) {
      const known = open.get(topic);
      const goesOn = known !== undefined && continues(known, event);
      const work = goesOn ? known : { topic, first: event, steps: [] };
      if (!goesOn) all.push(work);
      if (!goesOn && known) known.hasSuccessor = true;
      work.steps.push(event);
      open.set(topic, work);
    }
  }
  const began = events.find(({ kind }) => kind === 'not-whole');
  const recent = all.filter(({ steps }) => began !== undefined && steps.some(({ at }) => at >= began.at - 60_000));
  // Work explains why the cluster is not whole. That it is whole again is news only after work on machines.
  if (began !== undefined && recent.some((work) => isShown(work) || work.topic !== MACHINES)) {
    const isRoutine = !recent.some((work) => work.topic === MACHINES && isShown(work));
    for (const event of single) if (event === began || (event.kind === 'whole' && isRoutine)) single.delete(event);
  }
  const endingWith = Map.groupBy(all.filter(isShown), ({ steps }) => steps.at(-1));
  return events.flatMap((event) => [
    ...(single.has(event) ? [singleLine(event, repeats.get(event))] : []),
    ...(endingWith.get(event) ?? []).map((work) => workLine(work, isOver)),
  ]);
}

/** @returns none if the event is no step */
function topicsOf(event: EventRecord, isOver: boolean): readonly string[] {
  const { kind, name, subject, notice } = event;
  if (kind === 'machine' && name === 'back') return [MACHINES];
  // A hold that lasts becomes a warning.
  const isStep = kind === 'held' ? isOver : kind === 'action' && isActionKind(name) && toneOf(event) !== 'bad';
  if (!isStep || notice !== undefined || DECISIONS.has(name)) return [];
  if (ADDRESS_STEPS.has(name)) return [`${name} ${subject}`];
  return isVolumeSubject(subject) ? subjectsOf(event) : [MACHINES];
}

/** The log shortens a long list to `a, b, c and 4 more`. */
function subjectsOf({ subject }: EventRecord): readonly string[] {
  return subject.replace(/ and \d+ more$/, '').split(', ');
}

function isChange({ kind, name }: EventRecord): boolean {
  return kind !== 'held' && (!isActionKind(name) || ACTIONS[name].effect !== 'note');
}

/** Bookkeeping alone is no work. */
function isShown({ steps }: Work): boolean {
  return steps.some(isChange);
}

/** @param same it and its repeats, newest first */
function singleLine(event: EventRecord, same: readonly EventRecord[] = []): FoldedEvent {
  // The result of an action may be empty. Then its reason ends with a colon.
  const said = event.reason.replace(/:\s*$/, '').replace(/^no longer whole: /, '');
  const reason = event.kind === 'whole' ? 'every machine is healthy' : said;
  const line = { at: event.at, since: same.at(-1)?.at ?? event.at, tone: toneOf(event), title: titleOf(event), reason };
  return { ...line, event, steps: [], ...(same.length > 1 && { times: same.length }) };
}

function workLine({ topic, first, steps, hasSuccessor }: Work, isOver: boolean): FoldedEvent {
  const last = steps.findLast(isChange) ?? first;
  const isDone = isOver || LAST_STEPS.has(last.name) || LAST_STEPS.has(steps.at(-1)?.name ?? '');
  const line = { at: steps.at(-1)?.at ?? first.at, since: first.at, tone: isDone ? 'good' : 'busy', steps } as const;
  if (isVolumeSubject(topic)) {
    const words = purposeOf(steps) ?? { doing: 'preparing %', done: 'updated %' };
    return { ...line, title: (isDone ? words.done : words.doing).replace('%', () => topic), reason: '' };
  }
  if (isDone) return { ...line, ...workInWords(steps, last, 'done') };
  if (hasSuccessor) return { ...line, tone: 'off', ...workInWords(steps, last, 'done') };
  return { ...line, ...workInWords(presentSteps(steps), last, 'doing') };
}

/** Once a machine leaves, earlier launches no longer say what the controller is doing. */
function presentSteps(steps: readonly EventRecord[]): readonly EventRecord[] {
  const sinceLaunch = steps.slice(steps.findLastIndex(({ name }) => name === 'launch') + 1);
  return sinceLaunch.some(({ name }) => LEAVING.has(name)) ? sinceLaunch : steps;
}

function purposeOf(steps: readonly EventRecord[]): WorkPurpose | undefined {
  return PURPOSES.find(({ step }) => steps.some(({ name }) => name === step));
}

function workInWords(
  steps: readonly EventRecord[],
  last: EventRecord,
  tense: 'doing' | 'done',
): Pick<FoldedEvent, 'title' | 'reason'> {
  const purpose = purposeOf(steps);
  if (purpose === undefined) return { title: titleOf(last), reason: singleLine(last).reason };
  const subjects = steps.flatMap((step) => (step.name === purpose.step ? subjectsOf(step) : []));
  const names = [...new Set(subjects)];
  const causes = steps.filter(({ name }) => CAUSES.has(name));
  const cause = causes.find((step) => subjectsOf(step).some((one) => names.includes(one))) ?? causes[0];
  const [reason = ''] = cause?.reason.split(': ') ?? [];
  const words = names.length > 1 ? purpose[tense].replace('a new machine', 'new machines') : purpose[tense];
  return { title: words.replace('%', () => placeOf(shortList(names))), reason };
}
