import assert from 'node:assert/strict';
import { after, before, describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { openBrowser } from '../../lab/console/browser.ts';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { METRIC, type MetricName } from '../../lib/base/metrics.ts';
import { LIMITS } from '../../lib/cluster/limits.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { type DeployedCluster, deployedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';
import { waitForController } from './wait-for-controller.ts';

const specOf = (managers: string) => `cluster: demo
network: { cidr: 10.42.0.0/16, zones: 3, subnetMask: 24 }
notify: { email: [ops@example.com] }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [${managers}] }, instanceType: t4g.small }
`;
const COMPOSE = `services:
  web:
    image: busybox
    init: true
    command: [sh, -c, "echo hello > /data/index.html; exec httpd -f -h /data"]
    ports: [{ target: 80, published: 8080, mode: host }]
    volumes: ["data:/data"]
volumes:
  data: { labels: { everswarm.size: 1G } }
`;
/** The probe ends in time, but without the answers of `docker`. */
const SLOW_DOCKER = `real=$(command -v docker) && mv "$real" "$real.real" &&
  printf '#!/bin/sh\\nsleep 7\\nexec %s.real "$@"\\n' "$real" > "$real" && chmod +x "$real"`;
/** The agent and its scripts get so little CPU time that no probe ends in time. */
const STARVED_AGENT = `real=$(command -v docker) && mv "$real.real" "$real" &&
  systemctl set-property --runtime amazon-ssm-agent CPUQuota=1%`;
const VISITOR = `systemd-run --unit visitor sh -c \\
  'while sleep 2; do curl -sf --max-time 10 http://10.42.0.10:8080/ || echo failed; done > /run/visits'`;
const ADVICE = /may\s+only\s+be\s+slow,\s+so\s+replace\s+none/;

async function onManagers({ stage }: DeployedCluster, script: string): Promise<string> {
  const managers = await stage.machines.running('managers');
  const ended = await Promise.all(managers.map(({ id }) => stage.engines.run(id, ['bash', '-c', script])));
  for (const { code, stderr } of ended) assert.equal(code, 0, stderr);
  return ended.map(({ stdout }) => stdout).join('');
}

const mailsOf = ({ lab }: DeployedCluster) => lab.services.sns.topics.subscriptions.mails.map(({ text }) => text);

async function untilMail(test: TestContext, cluster: DeployedCluster, words: RegExp, began: number): Promise<string> {
  const mail = await cluster.progress.until(`the mail ${words}`, 300, async () => {
    await sleep(1_000);
    return mailsOf(cluster).find((text) => words.test(text));
  });
  test.diagnostic(`after ${Math.round((Date.now() - began) / 1000)} s: ${mail}`);
  return mail;
}

describe('an only manager that is slow', { skip: await unfitHost() }, () => {
  const { get } = deployedCluster('slow', DEFAULT_DOCKER, specOf('10.42.0.10'));
  let folder: ServiceFolder;
  let began = 0;

  async function shown(test: TestContext, command: string): Promise<string> {
    const { stdout, stderr } = await folder.everswarm([command]);
    test.diagnostic(stdout + stderr);
    assert.doesNotMatch(stdout + stderr, /no\s+quorum|everswarm\s+(machine\s+)?replace|waiting|unhealthy/);
    return stdout;
  }

  function least(metric: MetricName): number | undefined {
    const { metrics } = get().lab.services.cloudwatch;
    const id = metrics.list().find(({ name }) => name === metric);
    const periodMs = Math.floor((Date.now() - began) / 60_000) * 60_000;
    return id && metrics.statistics(id, 'Minimum', { periodMs, periods: 1, end: Date.now() })[0];
  }

  before(async () => {
    const { stage, lab, progress } = get();
    folder = await ServiceFolder.create(stage);
    await folder.write('compose.yaml', COMPOSE);
    const { code, stdout, stderr } = await folder.everswarm(['deploy', 'shop', '--yes']);
    assert.equal(code, 0, stdout + stderr);
    const isKnown = async () => {
      await sleep(2_000);
      const { watch } = (await stage.store.load()).records;
      return watch?.known?.services.find(({ name, running }) => name === 'shop_web' && running > 0);
    };
    await waitForController(stage, progress.until('the controller has seen the app', 180, isKnown));
    // Docker normally answers late right after a boot, so a slow manager counts as starting during that time.
    await progress.until('the boot of the manager is over', 180, async () => {
      await sleep(2_000);
      return Number.parseFloat(await onManagers(get(), 'cat /proc/uptime')) * 1000 > LIMITS.engine || undefined;
    });
    lab.services.sns.topics.subscriptions.confirmAll();
    await onManagers(get(), VISITOR);
    began = Date.now();
  });
  after(() => folder?.[Symbol.asyncDispose]());

  it('is called silent while Docker answers late, with the same advice everywhere', async (test) => {
    await onManagers(get(), SLOW_DOCKER);
    const status = await shown(test, 'status');
    assert.match(await untilMail(test, get(), /managers-silent/, began), ADVICE);
    assert.match(status, ADVICE);
    assert.match((await get().stage.store.events(50)).find(({ name }) => name === 'silent')?.reason ?? '', ADVICE);
  });

  it('keeps its app and its disk in the commands while no probe ends in time', async (test) => {
    await onManagers(get(), STARVED_AGENT);
    const [status, volumes] = [await shown(test, 'status'), await shown(test, 'volumes')];
    assert.match(status, /shop +release 1.*services +unknown; 2 of 2 ran .*volumes +unknown; 1 of 1 ready/s);
    assert.match(volumes, /shop_data +unknown.*the disk was ready.* ago/s);
  });

  it('keeps its app on the dashboard', async () => {
    const { lab } = get();
    await using browser = await openBrowser();
    const page = await browser.newPage({ viewport: { width: 1280, height: 1100 } });
    page.setDefaultTimeout(120_000);
    await page.goto(`${lab.endpoint}/_lab/console/${lab.services.cloudwatch.dashboards.list()[0]?.name}`);
    const text = (await page.locator('.es').textContent()) ?? '';
    assert.match(text, /No answer.*shop_web\s+unknown; 1 of 1 ran .* ago/s);
    assert.equal(await page.locator('.es-replace').count(), 0);
  });

  it('has served each request, and caused no other alarm', async (test) => {
    const visits = (await onManagers(get(), 'cat /run/visits')).trim().split('\n');
    test.diagnostic(`${visits.length} requests in ${Math.round((Date.now() - began) / 1000)} s`);
    assert.deepEqual([...new Set(visits)], ['hello']);
    assert.deepEqual(
      mailsOf(get()).filter((text) => !/managers-silent|subscri/i.test(text)),
      [],
    );
    const figures = [METRIC.silentManagers, METRIC.quorumMargin, METRIC.waitingVolumes].map((one) => least(one) ?? 0);
    assert.deepEqual(figures, [1, 0, 0]);
  });
});

describe('three managers that run, but are cut off from each other', { skip: await unfitHost() }, () => {
  const { get } = deployedCluster('cut', DEFAULT_DOCKER, specOf('10.42.0.10, 10.42.1.10, 10.42.2.10'));

  it('have lost the quorum', async (test) => {
    get().lab.services.sns.topics.subscriptions.confirmAll();
    await onManagers(get(), 'iptables -I INPUT ! -i lo -p tcp --dport 2377 -j DROP');
    await untilMail(test, get(), /quorum-lost/, Date.now());
  });
});
