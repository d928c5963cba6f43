import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { Template } from 'aws-cdk-lib/assertions';
import { z } from 'zod';
import { SWARM_EVENT } from '../../../lib/cluster/swarm-events.ts';
import { declared, stackOf } from '../../lib/infra/constructs/synth.ts';
import { createWatchedCluster, type WatchedCluster } from './watched-cluster.ts';

const Received = z.object({
  source: z.literal('everswarm'),
  'detail-type': z.enum(SWARM_EVENT),
  detail: z.strictObject({
    version: z.literal(1),
    id: z.string(),
    cluster: z.literal('demo'),
    subject: z.string(),
    group: z.string().optional(),
    instanceId: z.string().optional(),
    rule: z.string().optional(),
    text: z.string(),
    time: z.iso.datetime(),
  }),
});

/** The event pattern of a rule that the construct creates. */
function patternOfRule(): object {
  const stack = stackOf({ spec: declared() });
  stack.swarm.onEvent('Listener');
  const rules = Template.fromStack(stack).findResources('AWS::Events::Rule');
  const [, rule] = Object.entries(rules).find(([id]) => id.startsWith('SwarmListener')) ?? assert.fail();
  return rule['Properties'].EventPattern;
}

/** The tests share one deployed cluster in virtual time and run in order. */
describe('a rule of the construct', () => {
  let cluster: WatchedCluster;
  let received: () => readonly z.output<typeof Received>[];
  let seen = 0;

  before(async () => {
    cluster = await createWatchedCluster();
    const listener = await cluster.listen(patternOfRule());
    received = () => listener.received().map((event) => Received.parse(event));
  });

  /** Types and subjects of the events since the last call. */
  const news = (): readonly string[] => {
    const all = received();
    const fresh = all
      .slice(seen)
      .map(({ 'detail-type': type, detail }) => `${type}: ${detail.group ?? detail.subject}`);
    seen = all.length;
    return fresh;
  };

  it('gets nothing from an idle cluster', async () => {
    await cluster.minutes(30);
    assert.deepEqual(news(), []);
  });

  it('gets one event when a machine is lost, and one when it is back', async () => {
    await cluster.kill('managers', 1);
    await cluster.minutes(3);
    assert.deepEqual(news(), ['Machine Lost: managers', 'Machine Back: managers']);
    await cluster.kill('workers', 2);
    await cluster.minutes(3);
    const [lost, back] = ['Machine Lost: workers', 'Machine Back: workers'];
    assert.deepEqual(news(), [lost, lost, back, back]);
    const { text, subject, instanceId } = received()[0]?.detail ?? assert.fail();
    assert.match(subject, /^10\.42\.\d\.10$/);
    assert.match(text, new RegExp(`^Machine Lost: ${subject} in demo: ${instanceId} is `));
  });

  it('gets one event for a finished rollout, and none for the machines that it replaces', async () => {
    const { spec } = cluster;
    const { workers = assert.fail() } = spec.groups;
    const groups = { ...spec.groups, workers: { ...workers, instanceType: 't4g.medium' } };
    assert.equal(await cluster.deploy({ ...spec, groups }), 'SUCCESS');
    await cluster.minutes(15);
    assert.deepEqual(
      news().filter((one) => !one.startsWith('Cluster Whole')),
      ['Rollout Finished: workers'],
    );
  });

  it('gets one event for an action that is held for long, and one when the cluster is whole again', async () => {
    await cluster.store.setPause({ by: 'ada', reason: 'maintenance', at: cluster.clock.now() });
    await cluster.kill('workers', 1);
    await cluster.minutes(20);
    const [lost, ...held] = news();
    assert.equal(lost, 'Machine Lost: workers');
    assert.deepEqual(held, ['Action Held: demo']);
    await cluster.store.setPause(undefined);
    await cluster.minutes(5);
    assert.deepEqual(news(), ['Machine Back: workers', 'Cluster Whole: demo']);
  });

  it('gets the events that EventBridge refused at first, after the cluster was repaired as usual', async () => {
    const allow = cluster.refuse('PutEvents', 'ThrottlingException');
    await cluster.kill('managers', 1);
    await cluster.minutes(10);
    assert.deepEqual(news(), []);
    assert.equal((await cluster.store.status())?.whole, true);
    allow();
    await cluster.minutes(2);
    assert.deepEqual(news(), ['Machine Lost: managers', 'Machine Back: managers', 'Action Held: sending events']);
  });

  it('got each event once', () => {
    const ids = received().map(({ detail }) => detail.id);
    assert.equal(new Set(ids).size, ids.length);
  });
});
