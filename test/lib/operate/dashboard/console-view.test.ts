import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EventRecord } from '../../../../lib/aws/store/events.ts';
import { Cluster } from '../../../../lib/cluster/cluster.ts';
import type { MachineOrder } from '../../../../lib/cluster/records.ts';
import { buildConsoleView } from '../../../../lib/operate/dashboard/console-view.ts';
import { buildClusterOverview } from '../../../../lib/operate/overview/overview.ts';
import { addressed } from '../../../support/balancer.ts';
import {
  addWorker,
  answered,
  changeGroup,
  instanceId,
  instanceOf,
  MANAGER_IPS,
  MINUTE,
  NOW,
  nodesOf,
  probeAll,
  probeOf,
  terminate,
  wholeCluster,
  ZONES,
} from '../../../support/cluster.ts';
import { withIngress } from '../../../support/ingress.ts';
import { report } from '../../../support/services.ts';
import { strangeManager } from '../../../support/strange-nodes.ts';
import { down, relist } from '../../controller/plan/worlds.ts';
import { reportOf } from '../../controller/telemetry/passes.ts';
import { drawn, ENDPOINT, elementsOf } from './drawn.ts';

const LIMIT = 200_000;

function event(kind: EventRecord['kind'], name: string, secondsAgo: number): EventRecord {
  return { at: NOW - secondsAgo * 1000, kind, name, subject: '10.42.0.10', reason: 'it is gone', fence: 1 };
}

describe('the widget of a whole cluster', () => {
  test('shows the managers by zone and address, and labels the leader', async () => {
    const { view } = await drawn(wholeCluster());
    assert.deepEqual([view.headline.text, view.headline.tone], ['Healthy', 'good']);
    assert.deepEqual(
      view.zones.map(({ zone }) => zone),
      ZONES,
    );
    const managers = view.zones.flatMap(({ blocks }) => blocks.filter(({ group }) => group === 'managers'));
    assert.deepEqual(
      managers.flatMap(({ tiles }) => tiles.map(({ name, role, tone }) => [name, role, tone])),
      MANAGER_IPS.map((ip, index) => [ip, index === 0 ? 'leader' : 'manager', 'good']),
    );
    const facts = managers[0]?.tiles[0]?.facts;
    assert.deepEqual(facts, [instanceId(1), 'vol-10.42.0.10', '30 min old']);
    assert.deepEqual([view.steps, view.held, view.rollouts], [[], [], []]);
  });

  test('shows how many managers may fail, and the time in the viewer’s time zone', async () => {
    const { view } = await drawn(wholeCluster());
    assert.equal(view.facts.find(({ label }) => label === 'quorum')?.text, '3 of 3 managers, one may fail');
    assert.match(view.footer, /^The machines answered at 05:04:05 \(Local timezone\)$/);
  });
});

test('the widget mentions the controller above the map only if it has stopped reporting', async () => {
  const toneAfter = async (minutes: number) => {
    const status = { ...reportOf(wholeCluster()).status, at: NOW - minutes * MINUTE };
    return (await drawn(wholeCluster(), { status })).view.facts.find(({ label }) => label === 'controller')?.tone;
  };
  assert.deepEqual([await toneAfter(5), await toneAfter(8)], [undefined, 'unsure']);
});

test('the widget names strangers in the Swarm, if there are any', async () => {
  const cluster = wholeCluster();
  assert.doesNotMatch((await drawn(cluster)).html, /Strangers in the Swarm/);
  probeAll(cluster, [...nodesOf(cluster), strangeManager]);
  const { view, html } = await drawn(cluster);
  assert.deepEqual(
    view.strangers.map(({ tone, what, subject }) => [tone, what, subject]),
    [['bad', 'manager "desktop" at 10.42.9.8', 'node-stranger-still']],
  );
  assert.match(html, /Strangers in the Swarm/);
});

test('the widget names addresses that do not answer, and labels that can not work', async () => {
  const cluster = withIngress(wholeCluster());
  report(cluster, [], { addressed: [addressed('web'), addressed('old', { host: 'shop' })] });
  const { view, html } = await drawn(cluster);
  assert.equal(view.facts.find(({ label }) => label === 'ingress')?.text, '0 of 1 address answers');
  assert.deepEqual(
    view.addresses.map(({ when, what, subject, why }) => [when, what, subject, why]),
    [
      ['silent', 'http://shop.example.com/', 'web', 'the controller has not changed the load balancer yet'],
      ['refused', 'old', '', 'everswarm.host "shop" is not a host name'],
    ],
  );
  assert.match(html, /<h3>Addresses<\/h3>/);
  assert.doesNotMatch((await drawn(wholeCluster())).html, /Addresses|ingress/);
});

test('the widget does not show addresses as good while they are unknown', async () => {
  const cluster = withIngress(wholeCluster());
  cluster.probes = new Map();
  const { view } = await drawn(cluster);
  const { text, tone } = view.facts.find(({ label }) => label === 'ingress') ?? {};
  assert.deepEqual([text, tone], ['unknown, because no manager has listed the services', 'unsure']);
});

test('the widget names addresses over HTTPS, and hosts that the certificate does not cover', async () => {
  const cluster = withIngress(wholeCluster(), {}, { domain: 'example.com', zone: 'Z0123456789ABC' });
  report(cluster, [], { addressed: [addressed('web', { host: '*' }), addressed('old', { host: 'a.example.org' })] });
  const { view } = await drawn(cluster);
  assert.deepEqual(
    view.addresses.map(({ when, what, why }) => [when, what, why]),
    [
      ['silent', 'https://*.example.com/', 'the controller has not changed the load balancer yet'],
      ['refused', 'old', 'everswarm.host "a.example.org" is not covered by the load balancer\'s certificate'],
    ],
  );
});

describe('the widget of a cluster that is not whole', () => {
  test('shows the missing manager, the next step, and the steps so far', async () => {
    const cluster = wholeCluster();
    terminate(cluster, instanceId(1));
    const events = [
      event('action', 'launch', 5),
      event('action-failed', 'launch', 20),
      event('whole', 'whole', 600),
      event('action', 'join', 700),
    ];
    const { view } = await drawn(cluster, { events });

    const tile = view.zones[0]?.blocks[0]?.tiles[0];
    assert.deepEqual([tile?.name, tile?.condition, tile?.tone], ['10.42.0.10', 'missing', 'bad']);
    assert.match(tile?.notes.join() ?? '', /launch a machine/);
    assert.deepEqual(
      view.steps.slice(0, 1).map(({ when, what, subject }) => [when, what, subject]),
      [
        // Its reason starts with the address.
        ['next', 'launch a machine', ''],
      ],
    );
    assert.deepEqual(
      view.history.repairs.newest.map(({ sign, when, what }) => `${sign} ${when} ${what}`),
      [
        '… 05:04:00 starting a new machine for 10.42.0.10',
        '✕ 05:03:45 failed to launch a machine (10.42.0.10)',
        '✓ 04:52:25 join the Swarm (10.42.0.10)',
      ],
    );
    assert.notEqual(view.headline.tone, 'good');
  });

  test('gives a dead worker a red tile in its zone, also while the controller is paused', async () => {
    const cluster = wholeCluster();
    const { status } = reportOf(cluster);
    const machines = { inService: [instanceId(101)], lost: [] };
    terminate(cluster, instanceId(101));
    const { view } = await drawn(cluster, {
      status: { ...status, machines },
      pause: { by: 'ana', reason: 'audit', at: NOW },
    });
    const tiles = view.zones[0]?.blocks.find(({ group }) => group === 'workers')?.tiles ?? [];
    assert.deepEqual(
      tiles.map(({ name, tone, condition, replace }) => [name, tone, condition, replace]),
      [[instanceId(101), 'bad', 'missing', undefined]],
    );
  });

  test('names the dead leader while the others wait for a new one, and calls them unknown', async () => {
    const cluster = wholeCluster();
    terminate(cluster, instanceId(1));
    for (const id of [instanceId(2), instanceId(3)]) {
      cluster.probes?.set(id, answered({ ...probeOf(instanceOf(cluster, id)), nodes: undefined, isEngineLate: true }));
    }
    const { view } = await drawn(cluster);
    assert.equal(view.verdict?.text, 'The machine 10.42.0.10 is down');
    assert.equal(view.facts.find(({ label }) => label === 'managers')?.text, '10.42.0.10 missing, 2 unknown');
    assert.doesNotMatch(JSON.stringify(view.findings), /may only be slow/);

    assert.doesNotMatch(JSON.stringify(view.zones), /starting/);

    const status = { ...reportOf(wholeCluster()).status, silentSince: NOW - 2 * MINUTE };
    const later = await drawn(cluster, { status });
    assert.match(later.view.findings[0]?.cause ?? '', /^The managers 10\.42\.1\.10.* haven't answered for 2 min/);
  });

  test('names the cause of a lost quorum, and gives no second advice for the holds that follow from it', async () => {
    const cluster = wholeCluster();
    for (const id of [1, 2]) terminate(cluster, instanceId(id));
    const { view } = await drawn(cluster);
    assert.deepEqual([view.headline.text, view.headline.tone], ['No quorum', 'bad']);
    assert.match(view.findings[0]?.cause ?? '', /lost its quorum: no machine runs at 10\.42\.0\.10/);
    assert.deepEqual(view.held, []);
  });

  test('shows how many machines a rollout has left to replace', async () => {
    const cluster = wholeCluster();
    changeGroup(cluster, 'workers', { instanceType: 't4g.large' });
    const { view } = await drawn(cluster);
    assert.deepEqual(
      view.rollouts.map(({ when, subject, why }) => [when, subject, why]),
      [['replacing', 'workers', '2 of 2 machines must still be replaced to get version 1 of swarm.yaml']],
    );
  });
});

describe('a machine that was not asked', () => {
  test('is unknown, neither healthy nor unhealthy', async () => {
    const { view } = await drawn(wholeCluster(), { ask: false });
    const tiles = view.zones.flatMap(({ blocks }) => blocks.flatMap((block) => block.tiles));
    assert.deepEqual([...new Set(tiles.map(({ condition }) => condition))], ['unknown']);
    assert.match(view.footer, /Only EC2 was read/);
  });
});

test('the widget reports an election, not a lost quorum, while the managers elect a leader', () => {
  const cluster = wholeCluster();
  const { cluster: seen, plan } = reportOf(cluster);
  const status = { whole: true, at: NOW, notWholeSince: undefined, fence: 1, specVersion: 1, held: [], waiting: [] };
  const viewer = { theme: 'light', utcOffset: 0, timeZone: 'UTC' } as const;
  const headline = (probes: typeof cluster.probes) => {
    const input = new Cluster({ ...seen, observation: { ...seen.observation, probes } });
    const overview = buildClusterOverview({ cluster: input, plan, asked: true, status });
    return buildConsoleView(overview, [], { viewer, endpoint: ENDPOINT, notice: undefined }).headline;
  };
  assert.equal(headline(cluster.probes).text, 'Healthy');
  relist(cluster, (node) => (node.raft === undefined ? node : down(node)));
  assert.deepEqual(headline(cluster.probes), { tone: 'busy', text: 'Electing a leader', sign: '…' });
});

describe('the buttons', () => {
  const orders = (html: string) =>
    elementsOf(html)
      .filter(({ name }) => name === 'cwdb-action')
      .map(({ attributes, text }) => ({ attributes, order: JSON.parse(text) }));

  test('ask for confirmation, and call the function for orders', async () => {
    const { html } = await drawn(wholeCluster());
    const found = orders(html);
    assert.deepEqual(
      found.slice(0, 2).map(({ order }) => order),
      [{ order: 'reconcile' }, { order: 'pause' }],
    );
    for (const { attributes } of found) {
      assert.match(attributes['confirmation'] ?? '', /(cluster demo|^Replace .*i-0000).*\?/);
      const { action, endpoint, display, event: trigger } = attributes;
      assert.deepEqual([action, endpoint, display, trigger], ['call', ENDPOINT, 'widget', 'click']);
    }
  });

  test('include Resume instead of Pause while the controller is paused', async () => {
    const pause = { by: 'ana', reason: 'the audit', at: NOW - 5 * MINUTE };
    const { view, html } = await drawn(wholeCluster(), { pause });
    assert.deepEqual(
      orders(html)
        .slice(0, 2)
        .map(({ order }) => order),
      [{ order: 'reconcile' }, { order: 'resume' }],
    );
    assert.equal(view.reasonField, undefined);
    assert.equal(view.headline.text, 'Paused by ana, 5 min ago: the audit');
  });

  test('include Replace for each machine, unless it is missing, leaving or already ordered to be replaced', async () => {
    const cluster = wholeCluster();
    terminate(cluster, instanceId(1));
    const order: MachineOrder = { instanceId: instanceId(101), what: 'replace', by: 'bo', reason: 'slow', at: NOW };
    const { view, html } = await drawn(cluster, { order });
    const replaced = orders(html).filter((one) => one.order.order === 'replace');
    assert.deepEqual(
      replaced.map((one) => one.order.instanceId),
      [instanceId(2), instanceId(102), instanceId(3)],
    );
    assert.match(replaced[0]?.attributes['confirmation'] ?? '', /^Replace the machine of 10\.42\.1\.10, /);
    const tiles = view.zones.flatMap(({ blocks }) => blocks.flatMap((block) => block.tiles));
    const ordered = tiles.find(({ name }) => name === instanceId(101));
    assert.match(ordered?.notes.join() ?? '', /replaced, ordered by bo: slow/);
  });

  test('are absent while the cluster is being deleted', async () => {
    const cluster = wholeCluster();
    cluster.records.mode = 'removing';
    const { html } = await drawn(cluster);
    assert.deepEqual(orders(html), []);
  });
});

describe('the widget of a thousand workers', () => {
  function large() {
    const cluster = wholeCluster({ managers: [...MANAGER_IPS, '10.42.0.11', '10.42.1.11'], workers: 1_000 });
    const { spec } = cluster.committed;
    cluster.committed = { ...cluster.committed, spec: { ...spec, network: { ...spec.network, subnetMask: 23 } } };
    return cluster;
  }

  test('shows healthy workers as small squares, and details only for unhealthy ones', async () => {
    const cluster = large();
    cluster.instances = cluster.instances.map((one) =>
      one.id === instanceId(101) ? { ...one, state: 'pending' as const } : one,
    );
    for (let extra = 0; extra < 10; extra += 1) addWorker(cluster, instanceId(9_000 + extra), ZONES[1], NOW);
    const { view, html } = await drawn(cluster);
    const blocks = view.zones.flatMap((zone) => zone.blocks.filter(({ group }) => group === 'workers'));
    assert.equal(
      blocks.reduce((sum, { cells, tiles }) => sum + cells.length + tiles.length, 0),
      1_010,
    );
    assert.deepEqual(
      blocks.map(({ tiles, more }) => [tiles.length, more]),
      [
        [1, 0],
        [6, 4],
        [0, 0],
      ],
    );
    // Unhealthy machines without details are the first squares, each with a sign.
    assert.deepEqual(
      blocks[1]?.cells.slice(0, 5).map(({ sign }) => sign !== ''),
      [true, true, true, true, false],
    );
    assert.ok(html.length < LIMIT, `${html.length} characters`);
  });

  test('has less than 100,000 characters', async () => {
    const { html } = await drawn(large());
    assert.ok(html.length < LIMIT / 2, `${html.length} characters`);
  });
});
