/** The ingress network, and a load balancer that has each address at once. */
import type { BalancerSeen } from '../../../../lib/cluster/seen/balancer-seen.ts';
import type { NetworkUse } from '../../../../lib/cluster/services/network-use.ts';
import type { PageAnswer } from '../../../../lib/services/model/page.ts';
import { route, targets } from '../../../support/balancer.ts';
import { networkUse } from '../../../support/network-use.ts';
import type { Service, Swarm } from './swarm.ts';

export const hostOf = ({ spec }: Pick<Service, 'spec'>): string | undefined =>
  spec.Labels?.['everswarm.host'] ?? spec.Labels?.['everswarm.private-host'];

/** The port on which every program of the model listens. */
export const APP_PORT = 80;

export const targetPortOf = ({ spec }: Pick<Service, 'spec'>): number =>
  spec.EndpointSpec?.Ports?.[0]?.TargetPort ?? APP_PORT;

export function endpointOf(service: Pick<Service, 'spec'>) {
  const TargetPort = targetPortOf(service);
  return { Ports: [{ Protocol: 'tcp', TargetPort, PublishedPort: 30_000, PublishMode: 'ingress' }] };
}

const addressedIn = (swarm: Swarm): readonly Service[] => swarm.servicesOf(null).filter(hostOf);

/** AWS's health checks lag, so only a request shows an outage. */
export function balancerOf(swarm: Swarm): BalancerSeen {
  const all = addressedIn(swarm).map((one, index) => rulesOf(swarm, one, index + 1));
  return { routes: all.map((one) => one.route), guards: all.flatMap((one) => one.guards), foreignPriorities: [] };
}

/** The rules of a private host have its key and ranges. Its targets tell the truth, because no request may reach them. */
function rulesOf(swarm: Swarm, service: Service, priority: number) {
  const { id: serviceId, name, spec } = service;
  const host = hostOf(service) ?? '';
  const open = { ...route(name, { hosts: [host], priority, targets: targets() }), serviceId };
  const { 'everswarm.host': publicHost, 'everswarm.key': key, 'everswarm.allow': allow } = spec.Labels ?? {};
  if (publicHost !== undefined) return { route: open, guards: [] };

  const place = { arn: '', priority, hosts: [host], paths: [], targetGroupArn: undefined };
  const ranges = allow?.split(',').map((range) => range.trim().replace(/^[^/]+$/, '$&/32')) ?? [];
  const rule = { ...place, ...(key === undefined ? { ranges } : { cookies: [`*everswarm-key=${key}*`] }) };
  const state = answerTo(swarm, host).status === 200 ? 'healthy' : 'unhealthy';
  const guards = [
    { ...place, id: `${serviceId}/wall` },
    { ...place, id: 'keys/page', hosts: [], paths: ['/.everswarm/key'] },
    ...(key && allow ? [{ ...place, id: `${serviceId}/ranges`, ranges, targetGroupArn: open.targetGroupArn }] : []),
  ];
  return { route: { ...open, rule, targets: open.targets.map((one) => ({ ...one, state }) as const) }, guards };
}

export function answerTo(swarm: Swarm, host: string): PageAnswer {
  const service = addressedIn(swarm).find((one) => hostOf(one) === host);
  const [image] = swarm.serving(service?.name ?? '');
  if (image === undefined) return { status: 502, server: 'awselb/2.0' };
  // No version works on the data that a damaging migration has left.
  const work = swarm.engines.disks.get(`${service?.stack}_data`)?.store.database.work ?? [];
  const isDamaged = work.some((migration) => migration.endsWith('-migration-damages'));
  if (isDamaged) return { status: 503, server: undefined };
  const lacksColumn = work.some((one) => one.endsWith('-worker-fails') && versionOf(one) > versionOf(image));
  return { status: lacksColumn ? 500 : statusOfService(swarm, service?.name ?? ''), server: undefined };
}

const versionOf = (image: string): number => Number(/:(\d+)/.exec(image)?.[1]);

/** The status with which the newest running task of a service answers. */
export function statusOfService(swarm: Swarm, name: string): number {
  const task = swarm.services.get(name)?.tasks.find(({ phase }) => phase === 'running');
  const [image = ''] = swarm.serving(name);
  return (task && swarm.statusOf?.(task)) ?? Number(/-(50[03])$/.exec(image)?.[1] ?? 200);
}

export function ingressUse(swarm: Swarm): NetworkUse {
  const own = addressedIn(swarm).map(({ spec }) => spec.Mode?.Replicated?.Replicas ?? 1);
  return networkUse({ services: own.length, tasks: own.reduce((sum, count) => sum + count, swarm.foreignTasks) });
}
