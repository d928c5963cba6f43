import {
  type ServiceNews,
  SWARM_EVENT,
  type SwarmEventDetail,
  type SwarmEventType,
} from '../../../../lib/cluster/swarm-events.ts';
import type { NotifyMessage } from '../../../../lib/controller/notify/message.ts';
import { createMessageForEvent } from '../../../../lib/controller/notify/message-of-event.ts';

export const PLACE = { cluster: 'demo', region: 'eu-west-1' };

export const WEB: ServiceNews = {
  name: 'shop_web',
  kind: 'tasks',
  why: '0 of 2 tasks run',
  since: '2026-12-22T21:26:10.000Z',
};

/** What EventBridge passes to the function. */
export function serviceEvent(given: Partial<SwarmEventDetail> = {}, type: SwarmEventType = SWARM_EVENT.serviceDown) {
  const { services = [WEB] } = given;
  const detail: SwarmEventDetail = {
    version: 1,
    id: 'demo/service-down/1',
    cluster: 'demo',
    subject: 'shop_web',
    services,
    count: services.length,
    next: 'everswarm ps --all',
    text: 'Service Down',
    time: '2026-12-22T21:38:10.000Z',
    ...given,
  };
  return { source: 'everswarm', 'detail-type': type, detail };
}

export function messageFor(event: unknown = serviceEvent()): NotifyMessage {
  const message = createMessageForEvent(event, PLACE);
  if (message === undefined) throw new Error('the event gives no message');
  return message;
}
