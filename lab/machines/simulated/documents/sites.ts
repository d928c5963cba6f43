import type { AmiFlaw } from '../../fleet.ts';
import { getsRequests, type ServiceRecord, type SwarmState } from '../swarm/log.ts';
import type { Script } from './document.ts';

/** What a visit gets on a machine with a bad AMI. A port that drops its packets gives no answer at all. */
const ANSWERS: Partial<Record<AmiFlaw, number | 'unknown'>> = { 'breaks-sites': 502, 'closes-ports': 'unknown' };
const MAX_SERVING_NODES = 5;

/**
 * The visits to a service's hosts, as words for its line in the document `services`. The simulation has no proxy, so the
 * AMI of the manager that visits decides the answer.
 */
export function visitSites({ machine, parameter }: Script, state: SwarmState, service: ServiceRecord): string[] {
  const hosts = service.labels['everswarm.host']?.split(',').filter((host) => host.includes('.')) ?? [];
  if (parameter('sites') === '') return [];
  const tasks = [...state.tasks.values()].filter((task) => task.serviceId === service.id);
  const runs = tasks.some((task) => task.state === 'running');
  if (!runs && parameter('sites').startsWith('http')) return [];
  const { flaw } = machine.launchRequest;
  const answer = tasks.some(getsRequests) ? ((flaw && ANSWERS[flaw]) ?? 200) : 'unknown';
  const visits = hosts.map((host) =>
    JSON.stringify({ url: `https://${host.trim()}/`, host: host.trim(), path: '/', answer }),
  );
  if (answer === 200 || hosts.length === 0) return visits;
  const nodes = new Set(tasks.flatMap(({ state, nodeId }) => (state === 'running' ? `@${nodeId}` : [])));
  return [...visits, ...[...nodes].sort().slice(0, MAX_SERVING_NODES)];
}
