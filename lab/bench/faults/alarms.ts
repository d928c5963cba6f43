import { z } from 'zod';
import type { Lab } from '../../lab.ts';
import type { Evidence } from './evidence.ts';
import { shortName } from './shop.ts';

const ServiceEvent = z.object({ services: z.array(z.object({ name: z.string() })) });

/**
 * Returns a list that grows with each service that a message calls down. It listens to the events from which the mails
 * are made, because the lab's history keeps only a thousand events, and a long round has more.
 */
export function recordAlarms(region: Pick<Lab['region'], 'onEvent'>): Evidence['alarms'] {
  const alarms: Evidence['alarms'][number][] = [];
  region.onEvent((event) => {
    if (!['Service Down', 'Service Still Down'].includes(event['detail-type'])) return;
    const { services } = ServiceEvent.parse(event.detail);
    alarms.push(...services.map(({ name }) => ({ service: shortName(name), at: Date.now() })));
  });
  return alarms;
}
