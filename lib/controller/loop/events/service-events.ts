import type { EventRecord } from '../../../aws/store/events.ts';
import { SERVICE_NOTICE } from '../../../aws/store/keys.ts';
import { formatAge } from '../../../base/text/words.ts';
import { type ClusterFinding, findExplainingFinding, SYMPTOM } from '../../../cluster/diagnosis/finding.ts';
import type { ServicesVerdict } from '../../../cluster/services/judge.ts';
import type { WatchedService } from '../../../cluster/services/records.ts';
import { chooseTroubleCommand } from '../../../cluster/services/troubles.ts';
import { MAX_NAMED_SERVICES, SWARM_EVENT } from '../../../cluster/swarm-events.ts';

/** An event's text explains at most this many services, and only counts the others. */
const MAX_EXPLAINED_SERVICES = 3;

/** Creates at most two events: one for all services that have just gone down, and one for all that are back. */
export function createServiceEvents(
  { down, back }: ServicesVerdict,
  cluster: string,
  at: number,
  findings: readonly ClusterFinding[] = [],
): readonly EventRecord[] {
  const createEvent = (name: 'down' | 'back', services: readonly WatchedService[]): readonly EventRecord[] => {
    const [first, second] = services;
    if (first === undefined) return [];
    const next = name === 'down' ? chooseNextCommand(services, findings) : undefined;
    const notice = {
      type: name === 'down' ? SWARM_EVENT.serviceDown : SWARM_EVENT.serviceBack,
      id: `${SERVICE_NOTICE}${name}/${first.name}/${at}`,
      services: services.slice(0, MAX_NAMED_SERVICES).map(({ name, kind, why, since, rescue, toldAt }) => {
        const isLeftDown = rescue !== undefined && toldAt === at;
        return {
          name,
          kind,
          why: isLeftDown ? `${why}, because its last release has failed` : why,
          since: new Date(since).toISOString(),
        };
      }),
      count: services.length,
      ...(next !== undefined && { next }),
    };
    const description = second === undefined ? describeOneService(first, at) : describeSeveralServices(services);
    const reason = next ? `${description}; run \`${next}\`` : description;
    const subject = second === undefined ? first.name : cluster;
    return [{ at, kind: 'service', name, subject, reason, fence: undefined, notice }];
  };
  return [...createEvent('back', back), ...createEvent('down', down)];
}

/** Chooses the command to advise. A service's logs would mislead if the cause is known to lie outside the service. */
function chooseNextCommand(services: readonly WatchedService[], findings: readonly ClusterFinding[]): string {
  const causes = findings.filter(({ kind }) => kind !== 'service-down');
  const [cause] = services.flatMap(({ name }) => findExplainingFinding(causes, SYMPTOM.service(name)) ?? []);
  if (cause !== undefined) return cause.nextStep.command ?? 'everswarm status';
  return services.find(({ rescue }) => rescue !== undefined)?.rescue ?? chooseTroubleCommand(services);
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
