import { errorCode, errorMessage } from '../../../aws/errors.ts';
import type { ClusterStatus, EventRecord } from '../../../aws/store/store.ts';
import { LOCAL_DATA_RULE } from '../../../cluster/disks/local-data.ts';
import type { HeldRule } from '../../../cluster/held-rules.ts';
import { SWARM_EVENT } from '../../../cluster/swarm-events.ts';
import { type UnreadableRecord, unreadableInWords } from '../../../cluster/unreadable.ts';
import { subjectOf } from '../../plan/action-table.ts';
import type { PassResult } from '../pass.ts';
import type { DroppedAction } from '../perform-all.ts';
import { confirmedStrangers } from '../status.ts';
import { noticesOf, rolloutNotice, wholeNotice } from './notices.ts';

/** The events for the actions of a pass. */
export function eventsOf(
  { cluster, performed }: Pick<PassResult, 'cluster' | 'performed'>,
  fence: number,
  at: number,
): readonly EventRecord[] {
  return performed.map(({ action, outcome }) => {
    const notice = outcome.ok ? rolloutNotice(cluster, action) : undefined;
    return {
      at,
      kind: outcome.ok ? 'action' : 'action-failed',
      name: action.kind,
      subject: subjectOf(action),
      // Some scripts print nothing.
      reason: (outcome.ok ? [action.reason, outcome.detail] : [action.reason, outcome.code, outcome.message])
        .filter((part) => part !== '')
        .join(': '),
      fence,
      ...(notice === undefined ? {} : { notice }),
    };
  });
}

/** The events for changes since the last status. */
export function changesOf(
  before: ClusterStatus | undefined,
  now: ClusterStatus,
  cluster: string,
): readonly EventRecord[] {
  const event = { at: now.at, fence: now.fence };
  const events: EventRecord[] = noticesOf(before, now).map((one) => ({ ...event, ...one }));
  if (now.whole && before?.whole !== true) {
    const notice = wholeNotice(before, now);
    events.push({
      ...event,
      kind: 'whole',
      name: 'whole',
      subject: cluster,
      reason: `the cluster matches spec version ${now.specVersion}, and every machine is healthy`,
      ...(notice === undefined ? {} : { notice }),
    });
  }
  if (!now.whole && before?.whole === true) {
    const what = [...now.held.map((one) => one.subject), ...now.waiting.map((one) => one.subject)];
    events.push({
      ...event,
      kind: 'not-whole',
      name: 'not-whole',
      subject: cluster,
      reason: `no longer whole: ${[...new Set(what)].join(', ') || 'the controller has work to do'}`,
    });
  }
  const already = new Set(before?.held.map(({ rule, subject }) => `${rule} ${subject}`));
  for (const { rule, subject, reason } of now.held) {
    if (!already.has(`${rule} ${subject}`)) events.push({ ...event, kind: 'held', name: rule, subject, reason });
  }
  for (const { group, reason } of now.loads?.kept ?? []) {
    if (before?.loads?.kept?.some((one) => one.group === group) === true) continue;
    events.push({ ...event, kind: 'warning', name: LOCAL_DATA_RULE, subject: group, reason });
  }
  const known = confirmedStrangers(before);
  for (const [id, what] of confirmedStrangers(now)) {
    const reason = `${what} is in the Swarm but on no machine of this cluster; see \`everswarm docs strangers\``;
    if (!known.has(id)) events.push({ ...event, kind: 'warning', name: 'stranger', subject: id, reason });
  }
  return events;
}

/** The event for a failed pass. */
export function errorEvent(error: unknown, fence: number, cluster: string, at: number): EventRecord {
  return { at, kind: 'error', name: errorCode(error), subject: cluster, reason: errorMessage(error), fence };
}

/** The event for a planned action that the pass did not begin. */
export function droppedEvent({ action, why }: DroppedAction, fence: number, at: number): EventRecord {
  const reason = `dropped, because ${why}; the next pass plans again`;
  return { at, kind: 'warning', name: action.kind, subject: subjectOf(action), reason, fence };
}

const HOUR = 3_600_000;

/** The event for an unreadable item that the controller has given up. People hear of an item at most once an hour. */
export function discardEvent(item: Pick<UnreadableRecord, 'key' | 'found'>, fence: number, at: number): EventRecord {
  const rule = 'unreadable-record' satisfies HeldRule;
  const reason = `${unreadableInWords(item)}; it protects no data, so the controller starts a new one`;
  const notice = { type: SWARM_EVENT.actionHeld, id: `action-held/${rule}/${item.key}/${Math.floor(at / HOUR)}`, rule };
  return { at, kind: 'warning', name: rule, subject: item.key, reason, fence, notice };
}
