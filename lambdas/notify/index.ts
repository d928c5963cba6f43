import { randomUUID } from 'node:crypto';
import { Logger } from '@aws-lambda-powertools/logger';
import { injectLambdaContext } from '@aws-lambda-powertools/logger/middleware';
import middy from '@middy/core';
import { createEventBridgeClient } from '../../lib/aws/event-bus.ts';
import { readSecretText } from '../../lib/aws/secret-text.ts';
import { mailTopicName } from '../../lib/base/notify-names.ts';
import { systemClock as clock } from '../../lib/base/system-clock.ts';
import { createChatChannel } from '../../lib/controller/notify/chat-channel.ts';
import { createDeliveries, createDeliveriesClient } from '../../lib/controller/notify/deliveries.ts';
import { handleNotifyEvent, type NotifyTools } from '../../lib/controller/notify/handle.ts';
import { createMailChannel } from '../../lib/controller/notify/mail-channel.ts';
import { createMailTopics } from '../../lib/controller/notify/mail-topics.ts';
import { readStoredFindings } from '../../lib/controller/notify/stored-findings.ts';
import { putTestEvent } from '../../lib/controller/notify/test-event.ts';
import { notifyEnvironment } from '../environment.ts';

const logger = new Logger({ serviceName: 'everswarm-notify' });
const { cluster, table, region, email, chat, topicPrefix, alarmTopic, isLab } = notifyEnvironment();
const topics = createMailTopics();
const place = { client: createDeliveriesClient(), table, cluster, clock };
const bus = createEventBridgeClient();

const tools: NotifyTools = {
  place: { cluster, region },
  channels: [
    ...email.map((to) =>
      createMailChannel(to, { topics, topic: topicPrefix + mailTopicName(cluster, to), alarmTopic }),
    ),
    ...(chat === undefined ? [] : [createChatChannel(chat, { readSecret: readSecretText, clock, isLab })]),
  ],
  deliveries: createDeliveries(place),
  readFindings: () => readStoredFindings(place),
  sendTest: (detail) => putTestEvent(bus, detail),
  clock,
  newId: randomUUID,
  log: (what, fields) => logger.info(what, fields),
};

/**
 * Notifies people about services that are down and about alarms. This function is separate from the controller, because
 * it must also report that the controller is silent.
 */
export const handler = middy()
  .use(injectLambdaContext(logger))
  .handler((event: unknown) => handleNotifyEvent(event, tools));
