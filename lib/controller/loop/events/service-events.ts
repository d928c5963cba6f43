import type { EventRecord } from '../../../aws/store/events.ts';
import { SERVICE_NOTICE } from '../../../aws/store/keys.ts';
import { formatAge } from '../../../base/text/words.ts';
import { type ClusterFinding, findExplainingFinding, SYMPTOM } from '../../../cluster/diagnosis/finding.ts';
import type { HandOverVerdict } from '../../../cluster/diagnosis/hand-over.ts';
import type { ServicesVerdict } from '../../../cluster/services/judge.ts';
import type { WatchedService } from '../../../cluster/services/records.ts';
import { chooseTroubleCommand } from '../../../cluster/services/troubles.ts';
import { type EventNotice, MAX_NAMED_SERVICES, SWARM_EVENT } from '../../../cluster/swarm-events.ts';

/** An event's text explains at most this many services, and only counts the others. */
const MAX_EXPLAINED_SERVICES = 3;

/** An event gives advice on at most this many causes, because more would bury the first. */
const MAX_CAUSES = 3;

const EVENT_TYPES = {
  down: SWARM_EVENT.serviceDown,
  'still-down': SWARM_EVENT.serviceStillDown,
  back: SWARM_EVENT.serviceBack,
} as const;

/** Creates one event for all services that are back, one for those that went down, and one for those that stay down. */
export function createServiceEvents(
  { down, back, stillDown = [] }: ServicesVerdict & Partial<HandOverVerdict>,
  cluster: string,
  at: number,
  findings: readonly ClusterFinding[] = [],
): readonly EventRecord[] {
  const createEvent = (name: keyof typeof EVENT_TYPES, services: readonly WatchedService[]): readonly EventRecord[] => {
    const [first, second] = services;
    if (first === undefined) return [];
    const notice = {
      type: EVENT_TYPES[name],
      id: `${SERVICE_NOTICE}${name}/${first.name}/${at}`,
      services: services
        .slice(0, MAX_NAMED_SERVICES)
        .map(({ name, kind, why, since }) => ({ name, kind, why, since: new Date(since).toISOString() })),
      count: services.length,
      ...(name !== 'back' && adviseOnServices(services, findings)),
    };
    const description = second === undefined ? describeOneService(first, at) : describeSeveralServices(services);
    const reason = notice.next ? `${description}; run \`${notice.next}\`` : description;
    const subject = second === undefined ? first.name : cluster;
    return [{ at, kind: 'service', name, subject, reason, fence: undefined, notice }];
  };
  return [...createEvent('back', back), ...createEvent('down', down), ...createEvent('still-down', stillDown)];
}

/** Takes an event's advice from the diagnosis. A service's logs would mislead if the cause lies outside the service. */
function adviseOnServices(
  services: readonly WatchedService[],
  findings: readonly ClusterFinding[],
): Pick<EventNotice, 'advice' | 'next'> {
  const explaining = new Set(services.map(({ name }) => findExplainingFinding(findings, SYMPTOM.service(name))));
  const causes = findings.filter((finding) => explaining.has(finding)).slice(0, MAX_CAUSES);
  const advice = causes.flatMap(({ kind, cause, effect, nextStep: { by, text } }) => [
    ...(kind === 'service-down' ? [] : [`${cause} ${effect}`]),
    by === 'controller' ? `${text} You get another message if you have to act.` : text,
  ]);
  const outside = causes.find(({ kind }) => kind !== 'service-down');
  const next =
    outside === undefined ? chooseTroubleCommand(services) : (outside.nextStep.command ?? 'everswarm status');
  return { next, ...(advice.length > 0 && { advice }) };
}

function describeOneService({ why, since, worksSince }: WatchedService, at: number): string {
  return worksSince === undefined
    ? `${why}, for ${formatAge(at - since)}`
    : `${why}, after ${formatAge(worksSince - since)}`;
}

function describeSeveralServices(services: readonly WatchedService[]): string {
  const explained = services.slice(0, MAX_EXPLAINED_SERVICES).map(({ name, why }) => `${name}: ${why}`);
  const more = services.length > MAX_EXPLAINED_SERVICES ? [`and ${services.length - MAX_EXPLAINED_SERVICES} more`] : [];
  return [`${services.length} services`, ...explained, ...more].join('; ');
}
