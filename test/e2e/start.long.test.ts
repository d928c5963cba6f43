import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { SLOW_START_TIME } from '../../lib/controller/replicas/plan/readings.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { sharedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';
import { waitForController } from './wait-for-controller.ts';

/** A task wants 50 times its target. The limit is so low that it gets more than enough on a busy computer, too. */
const COMPOSE = `
services:
  web:
    image: busybox
    init: true
    command: [sh, -c, 'while :; do :; done']
    environment: [RELEASE]
    deploy:
      labels: { everswarm.replicas: 1-2, everswarm.cpu: 10% }
      resources: { reservations: { cpus: '0.01' }, limits: { cpus: '0.05' } }
      update_config: { parallelism: 0, failure_action: continue, monitor: 1s }
`;

const ONLY_THE_VARIABLE = /\n\n {2}~ web {2}variable RELEASE changed\n\n/;
const NOW = '{{.Spec.Mode.Replicated.Replicas}} {{.Spec.TaskTemplate.ContainerSpec.Env}}';

/** Under Compose, all of this works. `client` and `migrate` get no second try. */
const STARTS = `
x-base: &base { image: busybox, init: true, stop_grace_period: 1s, restart: always }
x-serve: &serve sh -c 'echo ok > /tmp/index.html; exec httpd -f -p $$(hostname -i | cut -d" " -f1):80 -h /tmp'
services:
  api:
    <<: *base
    command: *serve
    healthcheck: { test: "wget -qO- http://api/", interval: 30m }
  client:
    <<: *base
    command: sh -c 'wget -qO- api && exec sleep 86400'
    depends_on: [api]
    deploy: { restart_policy: { condition: none } }
  db:
    <<: *base
    command: sh -c 'sleep 25; echo ok > /tmp/index.html; exec httpd -f -h /tmp'
    healthcheck: { test: "true || pg_isready -U db", interval: 30m }
  migrate:
    <<: *base
    restart: "no"
    command: wget -qO- db
    depends_on: [db]
  eager:
    <<: *base
    command: sh -c 'wget -qO- $$DB_HOST && exec sleep 86400'
    environment: { DB_HOST: db }
    deploy: { restart_policy: { delay: 1s } }
  seed: { image: busybox, init: true, command: sleep 5 }
`;

describe('the start of services on real engines', { skip: await unfitHost() }, () => {
  const { get, lastTests } = sharedCluster('services');

  // A task's CPU counts only after three minutes, so the other test runs meanwhile.
  describe('at the same time', { concurrency: true }, () => {
    it('are found by name before their first regular check, and wait for a database that imports', async () => {
      await using folder = await ServiceFolder.create(get().stage);
      const everswarm = async (line: string) => {
        const { code, stdout, stderr } = await folder.everswarm(line.split(' '));
        assert.equal(code, 0, stdout + stderr);
        return stdout + stderr;
      };
      await folder.write('compose.yaml', STARTS);
      const first = await everswarm('deploy shop --yes');
      assert.match(first, /has the host name api/);
      assert.match(first, /seed .*\n +it stays ended if it exits with 0 during its first release/);
      assert.match(
        first,
        /db: 1 of 1 running; its health check passes, but it has not opened a port yet[\s\S]*migrate: done/,
      );
      assert.match(first, /eager: 0 of 1 running; it restarts, and may need db/);
      assert.match(await everswarm('deploy shop'), /nothing to change/);
      assert.match(await everswarm('run shop_api wget -qO- api'), /^ok\n/);
      assert.match(first, /seed has exited with 0 in its first release/);
      await everswarm('remove shop --yes');
    });

    it('grow under load, and keep their number through a deployment and its rollback', async (context) => {
      const { stage } = get();
      await using folder = await ServiceFolder.create(stage);
      const inspect = async (format: string) =>
        (await stage.engines.onLeader(['docker', 'service', 'inspect', '--format', format, 'busy_web'])).trim();
      const until = async (format: string, wanted: string) => {
        while ((await inspect(format)) !== wanted) await sleep(500, undefined, { signal: context.signal });
      };
      const everswarm = async (line: string, RELEASE = '1') => {
        const { code, stdout, stderr } = await folder.everswarm(line.split(' '), { env: { RELEASE } });
        assert.equal(code, 0, stdout + stderr);
        return stdout;
      };
      await folder.write('compose.yaml', COMPOSE);

      assert.match(
        await everswarm('deploy busy --yes --no-wait'),
        /autoscales by CPU with 1-2 replicas.*starts with 1/,
      );
      const began = performance.now();
      await waitForController(stage, until(NOW, '2 [RELEASE=1]'));
      assert.ok(performance.now() - began > SLOW_START_TIME - 10_000, 'it grew while it started');
      context.diagnostic(`it grew after ${Math.round((performance.now() - began) / 1000)} s`);
      // It exits with 3 until the second task runs.
      assert.match((await folder.everswarm(['services', 'busy'])).stdout, /busy_web +2 of 1-2: .*target 10%/);

      assert.match(await everswarm('deploy busy --yes --no-wait', '2'), ONLY_THE_VARIABLE);
      assert.equal(await inspect(NOW), '2 [RELEASE=2]');
      await until('{{with .UpdateStatus}}{{.State}}{{end}}', 'completed');
      // Swarm forgets the former spec, as it does when the controller scales.
      await stage.engines.onLeader(['docker', 'service', 'update', '--detach', '--replicas', '2', 'busy_web']);
      assert.match(await everswarm('rollback busy --yes --no-wait'), ONLY_THE_VARIABLE);
      assert.equal(await inspect(NOW), '2 [RELEASE=1]');
    });
  });

  lastTests();
});
