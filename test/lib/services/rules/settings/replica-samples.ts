import type { Json } from '../../../../../lib/base/json-value.ts';
import type { ServiceSpec } from '../../../../../lib/services/docker/service-spec.ts';
import { web } from '../updates/planning.ts';

/** The spec of `web` with the labels for replicas. @param values as for `web` */
export function scaled(replicas: number, values: Readonly<Record<string, Json>> = {}, range = '2-10'): ServiceSpec {
  return web({
    Labels: { 'com.docker.stack.namespace': 'shop', 'everswarm.replicas': range, 'everswarm.cpu': '60%' },
    'TaskTemplate.Resources.Reservations.NanoCPUs': 5e8,
    'Mode.Replicated.Replicas': replicas,
    ...values,
  });
}

export const NEW_IMAGE = { 'Container.Image': 'nginx:2' };
