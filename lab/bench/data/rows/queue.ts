import { RABBITMQ } from '../images/images.ts';
import { outcomeOf } from '../project.ts';
import { deployChanged, deployUnchanged, RELEASE } from '../steps.ts';
import type { Row } from './row.ts';

const MESSAGES = 10;
const COMPOSE = `services:
  broker:
    image: ${RABBITMQ.name}
    restart: always
    stop_grace_period: 1m
    environment: { ${RELEASE} }
    healthcheck: { test: "netstat -ltn | grep -q ':5672 '", interval: 3s, start_period: 3m }
    volumes: [data:/var/lib/rabbitmq]
volumes:
  data:
`;
const DECLARE = 'amqp-declare-queue --durable --queue orders';
const PUBLISH = `${DECLARE} && seq ${MESSAGES} | amqp-publish --persistent --line-buffered --routing-key orders`;
const TAKE_ALL = `${DECLARE} > /dev/null && while amqp-get --queue orders; do :; done | wc -l`;

export const QUEUE: Row = {
  name: 'queue',
  what: 'runs RabbitMQ with a volume and no hostname',
  image: RABBITMQ,
  async play(project) {
    const { score } = project.setting;
    await project.write({ 'compose.yaml': COMPOSE });
    await project.correct('a first deployment');
    await project.exec('broker', PUBLISH);
    const host = await project.exec('broker', 'hostname');
    await deployUnchanged(project);
    score.did.push(outcomeOf(await deployChanged(project, 2)));
    await project.correct('a rollback', ['rollback', project.stack]);
    score.did.push((await project.exec('broker', 'hostname')) === host ? 'same host name' : 'new host name');
    score.found(Number(await project.exec('broker', TAKE_ALL)), MESSAGES);
  },
};
