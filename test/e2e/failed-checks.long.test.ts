import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import * as z from 'zod';
import { Project } from '../../lab/bench/data/project.ts';
import { Score } from '../../lab/bench/data/score.ts';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { MINUTE } from '../../lib/base/time.ts';
import { SWARM_EVENT } from '../../lib/cluster/swarm-events.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { deployedCluster } from './deployed-cluster.ts';
import { compose, expect } from './sleeping-project.ts';

const SPEC = `
cluster: demo
network: { cidr: 10.42.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] } }
  workers: { flavor: swarm-worker, allocation: { logicalIds: [10.42.0.20] } }
`;

/** The manager can't inspect the containers of the other machine. */
const deploy = { placement: { constraints: ['node.role==worker'] } };
const command = ['sh', '-c', 'trap "exit 0" TERM; sleep 1d & wait'];
const SERVICES = {
  db: {
    command,
    deploy,
    volumes: ['data:/data'],
    healthcheck: { test: 'test ! -e /data/broken', interval: '10s', retries: 5 },
  },
  // A replica of `worker` fails its check once `faults` serves a file with that replica's number.
  faults: { command: 'httpd -f -h /tmp' },
  worker: {
    command,
    deploy: { ...deploy, replicas: 2 },
    environment: { SLOT: '{{.Task.Slot}}' },
    healthcheck: { test: '! wget -q -O /dev/null http://faults/$$SLOT' },
  },
  recycler: {
    command: ['sh', '-c', 'sleep 10; touch /tmp/ready; sleep 60'],
    deploy,
    healthcheck: { test: 'test -e /tmp/ready' },
  },
};
const SERVICE_EVENT = z.object({ text: z.string(), services: z.array(z.object({ name: z.string() })) });
const LIST_TASKS = `docker inspect $(docker stack ps --quiet shop) --format \\
  '{{.CreatedAt}} {{(index .Spec.Networks 0).Aliases}} {{.Slot}} {{.Status.State}}' | sort`;

describe('failed health checks on real engines', { skip: await unfitHost() }, () => {
  const { get } = deployedCluster('checks', DEFAULT_DOCKER, SPEC);

  it('reports a dead database and one of two workers once, but no worker with a time limit', async (context) => {
    const { stage, lab, progress } = get();
    const say = (text: string) => progress.say(`${new Date().toISOString()} ${text}`);
    const directory = await mkdtemp(join(tmpdir(), 'everswarm-checks-'));
    context.after(() => rm(directory, { recursive: true, force: true }));
    const onEnded = ({ transcript }: { transcript: string }) => say(transcript);
    const project = new Project({ stage, score: new Score('shop', 'shop'), directory, onEnded }, 'shop');
    const messages: string[] = [];
    lab.region.onEvent(({ 'detail-type': type, detail }) => {
      if (type !== SWARM_EVENT.serviceDown && type !== SWARM_EVENT.serviceBack) return;
      const { text, services } = SERVICE_EVENT.parse(detail);
      say(text);
      messages.push(...services.map(({ name }) => `${type}: ${name}`));
    });
    await project.commit(compose(SERVICES, { volumes: { data: {} } }));
    await expect(0, project, 'deploy');

    // After this first exit with 0, the next exit makes the database look like a worker with a time limit.
    await project.exec('db', '(sleep 2; kill 1) >/dev/null 2>&1 &');
    // The healthy tasks must outlive any task that never passes its check.
    await sleep(3.5 * MINUTE);
    assert.equal(messages.join(), '');
    await project.exec('db', 'touch /data/broken');
    await project.exec('faults', 'touch /tmp/1');
    say('the health checks fail from now on');
    await progress.until('two services are down', 600, async () => messages.length >= 2 || undefined);
    // A false `Service Back` would come after three minutes.
    await sleep(3.5 * MINUTE);

    say(await stage.engines.onAnyManager(['sh', '-c', LIST_TASKS]));
    await project.everswarm('status');
    assert.deepEqual(messages.sort(), ['Service Down: shop_db', 'Service Down: shop_worker']);
  });
});
