import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { addressed } from '../../../support/balancer.ts';
import { MINUTE, NOW, wholeCluster } from '../../../support/cluster.ts';
import { answered } from '../../../support/cluster-answers.ts';
import { withIngress } from '../../../support/ingress.ts';
import { report } from '../../../support/services.ts';
import { DATA, recorded, serving, wishing } from '../../controller/plan/disks/with-disk.ts';
import { LISTED, reported } from '../listed-services.ts';
import { drawn, elementsOf } from './drawn.ts';

const textsOf = (html: string, element: string) =>
  elementsOf(html).flatMap(({ name, text }) => (name === element ? [text] : []));

describe("the widget's app", () => {
  it('links to each address that a browser can open', async () => {
    const cluster = wholeCluster();
    const sites = ['https://shop.example.com/api', 'https://*.example.com/', 'javascript:alert(1)//https://a.b/'];
    const services = [{ name: 'shop_web', running: 1, wanted: 1, volumes: [], sites }];
    cluster.records.watch = { services: [], known: { at: NOW, services } };
    const { html } = await drawn(cluster, { ask: false });
    assert.deepEqual(
      elementsOf(html).flatMap(({ attributes }) => attributes['href'] ?? []),
      [sites[0], sites[0]],
    );
    assert.ok(sites.every((site) => textsOf(html, 'div').includes(site)));
  });

  it('says whom a private host admits, and never has its key, also if that is refused', async () => {
    const key = '9f2c41d07be85a36c1d94e70ab52f368';
    const cluster = withIngress(wholeCluster(), {}, { domain: 'example.com', zone: 'Z0123456789ABC' });
    const good = addressed('web', { host: '', privateHost: 'a.example.com', key, allow: '203.0.113.0/24' });
    const refused = addressed('old', { host: '', privateHost: 'b.example.com', key: `${key}*` });
    report(cluster, [], { addressed: [good, refused] });
    const { html } = await drawn(cluster, { services: [LISTED.healthy('web')] });
    assert.match(html, /private: key or 203\.0\.113\.0\/24.*everswarm\.key/s);
    assert.ok(!html.includes(key));
  });

  it('has the locks and copies of its backups, and a lock that fails', async () => {
    const cluster = serving();
    const volumes = { backup: { every: '24h', keep: 7, lock: '5d', copyTo: 'eu-west-1' } } as const;
    cluster.committed = { ...cluster.committed, spec: { ...cluster.committed.spec, volumes } };
    const copy = { region: 'eu-west-1', takenAt: NOW - 30 * MINUTE };
    const unlocked = { since: 1, region: 'eu-west-1', why: 'denied' };
    const watched = { schedules: '24h eu-west-1', since: NOW, until: NOW };
    const backups = { since: 1, newest: NOW, lockedUntil: NOW + MINUTE, copy, watched, unlocked };
    cluster.records.backupCheck = { at: NOW, volumes: { [`volume:${DATA}`]: backups } };
    const { view, html } = await drawn(cluster);
    assert.match(html, /a backup is locked until 2026-01-02; copy in eu-west-1 from 30 min ago, not locked/);
    assert.match(view.volumes.find(({ tone }) => tone === 'bad')?.why ?? '', /fails to lock \(denied\)/);
  });

  it('lets the worst finding set the headline, although all services run', async () => {
    const cluster = serving();
    cluster.records.backupCheck = { at: NOW, volumes: { [`volume:${DATA}`]: { since: 1 } } };
    const { view } = await drawn(cluster, { services: [LISTED.healthy('shop_db')] });
    assert.deepEqual([view.verdict?.text, view.verdict?.tone], ['A backup is overdue', 'bad']);
  });

  it('gets no advice of its own while its database waits for its disk, but another stack does', async () => {
    const cluster = wishing();
    recorded(cluster, {});
    const services = ['shop_db', 'shop_web', 'blog_web'].map((name) => LISTED.crashing(name));
    const { view } = await drawn(cluster, { services });
    const advice = JSON.stringify(view.findings);
    assert.match(advice, /everswarm logs blog_web/);
    assert.doesNotMatch(advice, /everswarm logs shop_web/);
  });

  it('warns of a backup that is missing or overdue', async () => {
    const warningWith = async (backups: { since: number; newest?: number }) => {
      const cluster = serving();
      cluster.records.backupCheck = { at: NOW, volumes: { [`volume:${DATA}`]: backups } };
      const { html } = await drawn(cluster, { services: [LISTED.healthy('shop_db')] });
      return /class="es-warning (\w+)">([^<]+)/.exec(html)?.slice(1).join(' ');
    };
    assert.equal(await warningWith({ since: NOW }), 'unsure ! last backup: none');
    assert.equal(await warningWith({ since: 1 }), 'bad ✕ last backup: none, overdue');
    assert.equal(await warningWith({ since: 1, newest: NOW - MINUTE }), undefined);
  });
});

describe("the widget's services", () => {
  it('are no trouble if they are scaled to 0, and neither are their addresses', async () => {
    const cluster = withIngress(wholeCluster());
    report(cluster, [], { addressed: [addressed('shop_web', { host: 'shop.example.com' })] });
    const { view, html } = await drawn(cluster, { services: [LISTED.stopped('shop_web')] });
    assert.deepEqual([view.requested, view.addresses, view.findings], [['shop_web is scaled to 0.'], [], []]);
    assert.doesNotMatch(html, /class="bad"/);
  });

  it('have their tasks, addresses and volumes', async () => {
    const cluster = withIngress(wholeCluster());
    report(cluster, [], { addressed: [addressed('shop_web', { host: 'shop.example.com' })] });
    const user = { name: 'shop_db', isGlobal: false, wishes: [], local: ['shop_data'], nodeIds: [] };
    const volumes = { services: [user], labelled: [], isCut: false };
    for (const [id, outcome] of cluster.probes ?? []) {
      if (outcome.kind === 'answered') cluster.probes?.set(id, answered({ ...outcome.probe, volumes }));
    }
    const services = [LISTED.done('shop_migrate'), LISTED.healthy('shop_web'), LISTED.healthy('shop_db')];
    const { view, html } = await drawn(cluster, { services });
    assert.equal(view.verdict?.text, '1 service in trouble', 'the load balancer lacks the address');
    const cells = [
      ['✕', 'shop_web', '2 of 2', 'http://shop.example.com/', ''],
      ['✓', 'shop_db', '2 of 2', '', 'shop_datano disk'],
      ['–', 'shop_migrate', 'done', '', ''],
    ];
    assert.deepEqual(textsOf(html, 'td').slice(0, 15), cells.flat());
  });

  it('come before "Healthy" in the headline, and before 200 others in the table, if they are in trouble', async () => {
    const cluster = wholeCluster();
    cluster.records.watch = { services: [reported('web')] };
    const others = Array.from({ length: 200 }, (_, number) => LISTED.healthy(`preview-${number}_web`));
    const { view, html } = await drawn(cluster, { services: [...others, LISTED.crashing('web')] });
    assert.match(textsOf(html, 'h2')[0] ?? '', /^✕ 1 service in trouble.*Healthy$/);
    const [first] = view.services?.rows ?? [];
    assert.deepEqual([first?.name, first?.next, view.services?.rows.length], ['web', 'everswarm logs web', 201]);
    assert.equal(html.match(/fail again and again/g)?.length, 1, 'only the card describes the trouble');
    assert.ok(html.length < 60_000, String(html.length));
  });

  it("are the controller's last troubles if the machines did not answer in time", async () => {
    const cluster = wholeCluster();
    cluster.records.watch = { services: [reported('web')] };
    const { view } = await drawn(cluster, { ask: false });
    assert.deepEqual([view.verdict?.text, view.services?.rows[0]?.tasks], ['1 service in trouble', 'unknown']);
  });
});
