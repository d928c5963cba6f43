import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { TargetHealthDescription } from '@aws-sdk/client-elastic-load-balancing-v2';
import { checkTargets } from '../../../scripts/verify-aws/balancer/targets.ts';
import { Findings } from '../../../scripts/verify-aws/findings.ts';
import { runningMachines } from '../../../scripts/verify-aws/service/machines.ts';
import { createOperateWorld } from '../../lib/operate/world.ts';
import { fakeBalancer } from '../../support/fake-aws.ts';
import { INGRESS } from '../../support/ingress.ts';

const GROUP = 'arn:aws:elasticloadbalancing:eu-west-1:1:targetgroup/everswarm-trial/a';

const THROTTLED = Object.assign(new Error('Rate exceeded'), { name: 'ThrottlingException', $metadata: {} });

/** How AWS behaves, in seconds after the registration or deregistration of a target. */
interface Aws {
  readonly firstRequest: number;
  readonly lastRequest: number;
  readonly listed: number;
  /** Whether it throttles this call, counted from 1. */
  throttles?(call: number, seconds: number): boolean;
}

/** Measures an AWS that behaves like this. @returns what each check says, and whether it holds */
async function measure({ firstRequest, lastRequest, listed, throttles }: Aws): Promise<ReadonlyMap<string, unknown>> {
  const { operator, clock } = await createOperateWorld();
  const [first, second, third] = await runningMachines(operator);
  assert.ok(first && second && third);
  const targets = new Map<string, { readonly from: number; until: number }>();
  const change = (input: object, apply: (address: string) => void) => {
    if ('Targets' in input && Array.isArray(input.Targets)) for (const { Id } of input.Targets) apply(Id);
  };
  let calls = 0;
  const began = clock.monotonic();
  const balancer = fakeBalancer((command, input) => {
    const now = clock.monotonic();
    calls += 1;
    if (command.startsWith('Describe') && throttles?.(calls, (now - began) / 1000)) throw THROTTLED;
    const $metadata = {};
    switch (command) {
      case 'RegisterTargetsCommand':
        change(input, (address) => targets.set(address, { from: now, until: Number.POSITIVE_INFINITY }));
        return { $metadata };
      case 'DeregisterTargetsCommand':
        change(input, (address) => targets.set(address, { from: 0, until: now }));
        return { $metadata };
      case 'DescribeTargetHealthCommand': {
        const present = [...targets].filter(([, { until }]) => now < until + listed * 1000);
        const TargetHealthDescriptions = present.map(
          ([Id, { until }]): TargetHealthDescription => ({
            Target: { Id, Port: 8081 },
            TargetHealth: { State: now < until ? 'healthy' : 'draining' },
          }),
        );
        return { TargetHealthDescriptions, $metadata };
      }
      default:
        return { TargetGroups: [{ TargetGroupArn: GROUP }], $metadata };
    }
  });
  const visit = async () => {
    const now = clock.monotonic();
    const answering = [first, second, third].filter(({ privateIp }) => {
      const { from, until } = targets.get(privateIp) ?? { from: Number.POSITIVE_INFINITY, until: 0 };
      return now >= from + firstRequest * 1000 && now < until + lastRequest * 1000;
    });
    return answering.map(({ id }) => id);
  };
  const findings = new Findings();
  let ended = false;
  const clients = { ssm: operator.aws.ssm, balancer };
  const checked = checkTargets(
    { operator, clock, clients, ingress: INGRESS, visit, managers: [first, second, third] },
    findings,
  ).finally(() => {
    ended = true;
  });
  await clock.run(() => ended, 900_000);
  await checked;
  return new Map([...findings.checks].map(([name, { holds, found }]) => [name, `${holds}: ${found}`]));
}

describe('npm run verify:aws, at the load balancer', () => {
  it('measures when a target gets requests, and for how long AWS lists it', async () => {
    const found = await measure({ firstRequest: 12, lastRequest: 9, listed: 70 });
    assert.match(String(found.get('registered-target')), /^true: after 1[23] s$/);
    assert.match(String(found.get('deregistered-target')), /^true: the last one after [89] s$/);
    assert.match(String(found.get('draining-target')), /^true: draining for (69|70) s$/);
  });

  it('needs few calls a second, and takes no throttled one for an answer', async () => {
    let most = 0;
    const throttles = (call: number, seconds: number) => {
      most = Math.max(most, call / Math.max(seconds, 10));
      return call % 3 === 0;
    };
    const found = await measure({ firstRequest: 12, lastRequest: 9, listed: 70, throttles });
    assert.match(String(found.get('draining-target')), /^true: draining for (69|70) s$/);
    assert.ok(most <= 3, `${most} calls a second`);
  });

  it('reports requests that come too late for the replacement of a manager', async () => {
    const found = await measure({ firstRequest: 130, lastRequest: 85, listed: 70 });
    assert.match(String(found.get('registered-target')), /^false: after 13\d s\. .* Please open an issue/);
    assert.match(
      String(found.get('deregistered-target')),
      /^false: the last one after 8\d s\. .* Please open an issue/,
    );
  });

  it('reports an AWS that forgets a deregistered target at once, or keeps it', async () => {
    const forgets = await measure({ firstRequest: 5, lastRequest: 0, listed: 10 });
    assert.match(String(forgets.get('deregistered-target')), /^true: none at all$/);
    assert.match(String(forgets.get('draining-target')), /^false: draining for \d+ s\. .* Please open an issue/);
    const keeps = await measure({ firstRequest: 5, lastRequest: 0, listed: 150 });
    assert.match(String(keeps.get('draining-target')), /^false: draining for 1[45]\d s/);
  });
});
