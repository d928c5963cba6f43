import type { EventRecord } from '../../../aws/store/events.ts';
import { SERVICE_NOTICE } from '../../../aws/store/keys.ts';
import { SWARM_EVENT, type WarningKind, type WarningNews } from '../../../cluster/swarm-events.ts';

const NEXT_COMMAND: Readonly<Record<WarningKind, string>> = {
  'machine-memory': 'everswarm top',
  'outside-memory': 'everswarm top',
  'memory-limit': 'everswarm top',
  'disk-space': 'everswarm doctor',
  logs: 'everswarm doctor',
  unregistered: 'everswarm status',
};

/** Creates the event `Service Warning`, which reports a problem of a service that may still work. */
export function createWarningEvent(
  { kind, service, instanceId, why, remedy }: WarningNews & { readonly instanceId?: string },
  at: number,
): EventRecord {
  const notice = {
    type: SWARM_EVENT.serviceWarning,
    id: `${SERVICE_NOTICE}warning/${kind}/${service}/${at}`,
    instanceId,
    warning: { kind, service, why, remedy },
    next: NEXT_COMMAND[kind],
  };
  return { at, kind: 'service', name: kind, subject: service, reason: `${why}. ${remedy}`, fence: undefined, notice };
}
