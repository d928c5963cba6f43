import type { EventRecord } from '../../aws/store/events.ts';
import type { Timestamp } from '../../base/time.ts';
import { chooseServiceStep } from '../../cluster/diagnosis/service-findings.ts';
import { ALERT_TIMES } from '../../cluster/services/judgement.ts';
import { describeUnregistered, type UnregisteredTask } from '../../cluster/services/unregistered.ts';
import { createWarningEvent } from '../loop/events/warning-events.ts';
import type { EndedTask } from './interrupted.ts';
import type { RegistrationsSeen, RunningTask } from './plan.ts';

/** The events share a DynamoDB transaction with the record. Further warnings follow in the next check. */
const MAX_WARNINGS = 20;

const RESTART_REASONS = {
  unregistered: 'Docker sends no requests to a healthy task of the service, so that task must restart',
  interrupted: "a shutdown has ended the service's task, and its restart_policy lets Swarm start no other one",
};

export function createRestartEvent(task: RunningTask | EndedTask, at: number, failure?: string): EventRecord {
  const kind = failure === undefined ? 'action' : 'action-failed';
  const reason = failure ?? RESTART_REASONS['noticedAt' in task ? 'interrupted' : 'unregistered'];
  return { at, kind, name: 'restart', subject: task.service, reason, fence: undefined };
}

/**
 * Warns once about each service that needs a person although some of its tasks work, because no `Service Down` names
 * such a service. Returns the events, and the entries with a note of them.
 */
export function warnAboutIdleReplicas(entries: readonly UnregisteredTask[], seen: RegistrationsSeen) {
  const present = entries.filter(({ state }) => state !== 'replaced');
  const events = [...Map.groupBy(present, ({ service }) => service)]
    .flatMap(([name, unregistered]) => createDueWarning(name, unregistered, seen) ?? [])
    .slice(0, MAX_WARNINGS);
  const notified = new Set(events.map(({ subject }) => subject));
  const tasks = entries.map((entry) => (notified.has(entry.service) ? { ...entry, isNotified: true } : entry));
  return { events, tasks };
}

function createDueWarning(name: string, unregistered: readonly UnregisteredTask[], seen: RegistrationsSeen) {
  const { now } = seen;
  const { running = 0, isWatched = false } = seen.running.find(({ service }) => service === name) ?? {};
  if (!isWatched || unregistered.length >= running || unregistered.some(({ isNotified }) => isNotified))
    return undefined;
  const symptom = describeUnregistered({ running, unregistered });
  if (symptom === undefined || unregistered.every(({ since = now }) => now - since < ALERT_TIMES.lasting))
    return undefined;
  const step = chooseServiceStep({ name, ...symptom });
  if (step.by === 'controller') return undefined;
  const why = `the service ${name} still answers, but ${symptom.why}`;
  return createWarningEvent({ kind: 'unregistered', service: name, why, remedy: step.text }, now);
}

export function createFinishEvent({ service }: EndedTask, at: Timestamp): EventRecord {
  const reason = `${service} has finished, and gets 0 replicas so that a new leader of the Swarm doesn't run it again`;
  return { at, kind: 'action', name: 'finish', subject: service, reason, fence: undefined };
}
