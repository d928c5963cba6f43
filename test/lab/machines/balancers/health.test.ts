import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../../../lab/machines/real/wait.ts';
import { unfitHost } from '../unfit-host.ts';
import { EchoedRequest, send, targetOf } from './client.ts';
import { ARN, balancer, forward, group, TARGETS, VpcWithTargets } from './vpc-with-targets.ts';

const [FIRST, SECOND] = TARGETS;

describe("the load balancer's health checks", { skip: await unfitHost() }, () => {
  let vpc: VpcWithTargets;
  let address = '';

  /** By example `healthy unhealthy unknown`. */
  async function health(): Promise<string> {
    const found = await vpc.traffic.health();
    return [FIRST, SECOND].map((name) => found.get(`${group([]).arn} ${name}`) ?? 'unknown').join(' ');
  }
  const becomes = (expected: string) => until(expected, 10_000, async () => (await health()) === expected);
  const use = (...targets: string[]) => vpc.traffic.apply(balancer([forward(group(targets))]));
  const askFourTimes = async () => {
    const found: string[] = [];
    for (let count = 0; count < 4; count += 1) found.push(targetOf(await send(address, 'shop.example.com')));
    return found.sort();
  };

  before(async () => {
    vpc = await VpcWithTargets.create(`balancer-health-${process.pid}`);
    address = vpc.traffic.addressOf(ARN);
  });
  beforeEach(async () => {
    for (const name of [FIRST, SECOND]) await vpc.setStatus(name, 200);
    await vpc.traffic.apply([]);
  });
  after(() => vpc[Symbol.asyncDispose]());

  it('want a passed check of a new target, and send it no request before', async () => {
    await use(FIRST);
    await becomes('healthy unknown');
    await use(FIRST, SECOND);
    for (;;) {
      const before = await health();
      const answers = await askFourTimes();
      if (before === 'healthy healthy') {
        assert.deepEqual(answers, [FIRST, FIRST, SECOND, SECOND]);
        return;
      }
      if ((await health()) !== 'healthy healthy') assert.deepEqual(answers, [FIRST, FIRST, FIRST, FIRST]);
    }
  });

  it('take an unhealthy target out, and back after two passed checks', async () => {
    await use(FIRST, SECOND);
    await becomes('healthy healthy');
    await vpc.setStatus(FIRST, 500);
    await becomes('wrong-status healthy');
    assert.deepEqual(await askFourTimes(), [SECOND, SECOND, SECOND, SECOND]);
    await vpc.setStatus(FIRST, 404);
    await sleep(100);
    const since = performance.now();
    await becomes('healthy healthy');
    assert.ok(performance.now() - since > 900, 'one passed check was enough');
  });

  it('send requests to all targets while all are unhealthy', async () => {
    await vpc.setStatus(FIRST, 503);
    await vpc.setStatus(SECOND, 503);
    await use(FIRST, SECOND);
    await becomes('wrong-status wrong-status');
    const answers = await Promise.all([FIRST, SECOND].map(() => send(address, 'shop.example.com')));
    assert.deepEqual(
      answers.map(({ status, body }) => `${status} from ${EchoedRequest.parse(JSON.parse(body)).name}`).sort(),
      [`503 from ${FIRST}`, `503 from ${SECOND}`],
    );
  });

  it('remember their results through a change', async () => {
    await vpc.setStatus(SECOND, 500);
    await use(FIRST, SECOND);
    await becomes('healthy wrong-status');
    await use(SECOND, FIRST);
    assert.equal(await health(), 'healthy wrong-status');
    assert.deepEqual(await askFourTimes(), [FIRST, FIRST, FIRST, FIRST]);
  });
});
