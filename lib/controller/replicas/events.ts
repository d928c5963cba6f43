import type { EventRecord } from '../../aws/store/events.ts';
import { counted } from '../../base/text/words.ts';
import { REPLICA_LIMITS } from '../../cluster/replicas/labels.ts';
import type { ScaledService, ScalingRecord } from '../../cluster/replicas/records.ts';

export type ReplicaEvent = Pick<EventRecord, 'kind' | 'name' | 'subject' | 'reason'>;

/** Creates the events for a changed scaling record: one for each scaling, and one for each new problem with labels. */
export function createReplicaEvents(before: ScalingRecord | undefined, after: ScalingRecord): readonly ReplicaEvent[] {
  const previousById = new Map(before?.services.map((entry) => [entry.id, entry]));
  const events = after.services.flatMap((service) => createServiceEvents(previousById.get(service.id), service));
  const { unlisted = 0 } = after;
  if (unlisted <= (before?.unlisted ?? 0)) return events;
  const reason =
    `${counted(unlisted, 'service')} can't follow the CPU, because the controller scales at most ` +
    `${REPLICA_LIMITS.services} services with some thousand tasks. Remove the labels from some services.`;
  return [...events, { kind: 'warning', name: 'replicas-limit', subject: 'services', reason }];
}

function createServiceEvents(
  old: ScaledService | undefined,
  { name: subject, last, why }: ScaledService,
): ReplicaEvent[] {
  const events: ReplicaEvent[] = [];
  if (last !== undefined && last.at !== old?.last?.at) {
    const { from, to, used, target } = last;
    const lately = to < from ? ', and needed no more for 5 minutes' : '';
    const cause =
      used === undefined
        ? 'the number was outside its range'
        : `its tasks used ${used}% of their CPU reservation (target ${target}%)${lately}`;
    events.push({
      kind: 'action',
      name: 'scale',
      subject,
      reason: `from ${from} to ${counted(to, 'replica')}: ${cause}`,
    });
  }
  if (why.kind === 'refused' && (old?.why.kind !== 'refused' || old.why.problem !== why.problem)) {
    events.push({ kind: 'warning', name: 'replicas-refused', subject, reason: `not scaling it: ${why.problem}` });
  }
  return events;
}

export function createScaleFailureEvent({ name, asked }: ScaledService, reason: string): ReplicaEvent {
  return {
    kind: 'action-failed',
    name: 'scale',
    subject: name,
    reason: `from ${asked?.from} to ${asked?.to}: ${reason}`,
  };
}
