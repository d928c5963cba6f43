import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from '../../../../lib/cluster/cluster.ts';
import type { Observation } from '../../../../lib/cluster/seen/observation.ts';
import { plan } from '../../../../lib/controller/plan/plan.ts';
import { instanceId, terminate } from '../../../support/cluster.ts';
import { INGRESS } from '../../../support/ingress.ts';
import { DONE, stage } from '../stage.ts';

test('a repair waits five seconds at most for the load balancer', async () => {
  const launches: number[] = [];
  const seen: Observation['balancer'][] = [];
  const on = await stage({
    observeBalancer: () => new Promise(() => {}),
    perform: async (action) => {
      if (action.kind === 'launch') launches.push(on.clock.monotonic() - began);
      return DONE;
    },
    plan(cluster) {
      seen.push(cluster.observation.balancer);
      return plan(cluster);
    },
  });
  const { version, ...before } = on.cluster.committed;
  await on.store.commit(version, { ...before, deployment: { ...before.deployment, ingress: INGRESS } });
  terminate(on.cluster, instanceId(1));
  const began = on.clock.monotonic();
  await on.settle(on.start(30_000));
  assert.deepEqual(seen[0], { seen: false, reason: 'AWS did not answer within 5 s' });
  assert.ok(launches[0] !== undefined && launches[0] < 6_000, `launched after ${launches[0]} ms`);
});

test('a repair waits only once for a slow list of addresses', async () => {
  const asked: string[] = [];
  const repair = { kind: 'terminate', instanceIds: [instanceId(4)], reason: 'a test' } as const;
  const on = await stage({
    plan: ({ observation, trustedManagers }: Cluster) => ({
      actions: observation.probes === undefined ? [] : [repair],
      held: [],
      waiting: [],
      ask: [...trustedManagers],
      askCanWait: false,
    }),
    async listAddresses() {
      asked.push('addresses');
      await on.clock.sleep(8_000);
      return new Map();
    },
    async perform() {
      asked.push('repair');
      return DONE;
    },
  });
  const { version, ...before } = on.cluster.committed;
  await on.store.commit(version, { ...before, deployment: { ...before.deployment, ingress: INGRESS } });
  const lease = await on.store.acquire('test');
  assert.ok(lease.acquired);
  const [launch] = on.cluster.records.launches.values();
  const { confirmedAt: _, ...unconfirmed } = launch ?? assert.fail();
  await on.store.put(lease.lease, 'launches', unconfirmed);
  await on.store.release(lease.lease, lease.wanted);
  await on.settle(on.start(40_000));
  assert.deepEqual(asked.slice(0, 4), ['addresses', 'repair', 'repair', 'repair']);
});
