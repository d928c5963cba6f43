import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { deployedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';
import { waitForController } from './wait-for-controller.ts';

const SPEC = `
cluster: demo
network: { cidr: 10.42.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] } }
`;

const COMPOSE = `
services:
  store: { image: busybox, init: true, restart: always, command: sleep 86400, volumes: ["data:/data"] }
  seed: { image: busybox, init: true, command: sleep 8, depends_on: [store] }
volumes:
  data: { labels: { everswarm.size: 1G } }
`;

const MARKS = '/var/lib/docker/seed-marks';
/** The seed works until it is stopped, unless the file `resume` exists. */
const SEEDER = `
services:
  seed:
    image: busybox
    command:
      - sh
      - -c
      - trap "exit 0" TERM; if [ -e /marks/resume ]; then sleep 3; echo ran >> /marks/runs; else sleep 9999 & wait; fi
    volumes: ['${MARKS}:/marks']
    healthcheck: { test: 'true', interval: 1s }
    deploy: { restart_policy: { condition: on-failure }, update_config: { failure_action: rollback, monitor: 15s } }
`;
/** A busy computer stops Docker too slowly for the tasks to count as complete, so signals imitate a quick shutdown. */
const SHUT_DOWN = `engine=$(systemctl show -P MainPID docker) tasks=$(docker inspect -f '{{.State.Pid}}' $(docker ps -q))
  kill -STOP $engine; kill -TERM $tasks; sleep 1.5; kill -KILL $engine $tasks; sleep 1
  touch ${MARKS}/resume; systemctl start docker`;

describe('work that must happen only once', { skip: await unfitHost() }, () => {
  const { get } = deployedCluster('once', DEFAULT_DOCKER, SPEC);

  it('is repeated neither for a seed without `restart`, nor for a killed restore', async () => {
    const { stage, progress } = get();
    await using folder = await ServiceFolder.create(stage);
    const everswarm = async (line: string) => {
      const { code, stdout, stderr } = await folder.everswarm(line.split(' '));
      assert.equal(code, 0, stdout + stderr);
      return stdout + stderr;
    };
    await folder.write('compose.yaml', COMPOSE);
    assert.match(await everswarm('deploy shop --yes'), /seed has exited with 0 in its first release/);
    assert.match(await everswarm('deploy shop'), /nothing to change/);
    // Swarm would repeat the seed after five seconds.
    await sleep(7000);
    const starts = `docker events --since 0 --until 0s --filter event=start \
      --filter label=com.docker.swarm.service.name=shop_seed | wc -l`;
    assert.equal(Number(await stage.engines.onLeader(['sh', '-c', starts])), 1);
    progress.say('The seed has run once');

    const [backup] = /snap-\w+/.exec(await everswarm('volumes backup shop_data --yes')) ?? [];
    const restore = `volumes restore shop_data --backup ${backup} --yes`;
    const killer = new AbortController();
    const killIfOrdered = (text: string) => /making a disk|out of use/.test(text) && killer.abort();
    const options = { signal: killer.signal, onOutput: killIfOrdered, onNotes: killIfOrdered };
    await Promise.allSettled([folder.everswarm(restore.split(' '), options)]);
    assert.ok(killer.signal.aborted);
    assert.match(await everswarm(restore), /that order continues|No change/);
    await progress.until('the service runs again', 120, async () => {
      return (
        (await folder.everswarm(['exec', 'shop_store', 'sh', '-c', 'echo new > /data/row'])).code === 0 || undefined
      );
    });
    assert.match(await everswarm(restore), /No change/);
    assert.deepEqual(await folder.readInContainers('shop_store', '/data/row'), ['new']);
  });

  it('is repeated neither by a forced update, nor by a new leader, nor by a deployment', async () => {
    const { stage, progress } = get();
    await using folder = await ServiceFolder.create(stage);
    const [{ id } = assert.fail()] = await stage.machines.running('managers');
    const onMachine = async (script: string) => (await stage.engines.run(id, ['sh', '-c', script])).stdout.trim();
    const untilSeedHas = (field: string, value: string) =>
      progress.until(`the seed has ${field} ${value}`, 240, async () => {
        const found = await onMachine(`docker service inspect -f '{{${field}}}' seeder_seed`);
        return found === value || undefined;
      });
    const deploy = async () => {
      const { code, stdout, stderr } = await folder.everswarm(['deploy', 'seeder', '--yes']);
      assert.equal(code, 0, stdout + stderr);
      return stdout + stderr;
    };
    await onMachine(`mkdir ${MARKS}`);
    await folder.write('compose.yaml', SEEDER);
    await deploy();

    await onMachine(SHUT_DOWN);
    await waitForController(stage, untilSeedHas('.Spec.TaskTemplate.ForceUpdate', '1'));
    await waitForController(stage, untilSeedHas('.Spec.Mode.Replicated.Replicas', '0'));
    // The only manager elects itself again when Docker starts.
    await onMachine('systemctl restart docker');
    await untilSeedHas('.Spec.Mode.Replicated.Replicas', '0');
    await deploy();
    assert.match(await deploy(), /nothing to change/);
    assert.equal(await onMachine('docker service ps --quiet --filter desired-state=running seeder_seed'), '');
    assert.equal(await onMachine(`cat ${MARKS}/runs`), 'ran');

    await folder.write('compose.yaml', SEEDER.replace('echo ran', 'echo changed'));
    await deploy();
    await progress.until('the changed seed has run', 60, async () => {
      return (await onMachine(`cat ${MARKS}/runs`)) === 'ran\nchanged' || undefined;
    });
  });

  it("doesn't take a task's data away with a machine without naming that data", async () => {
    const { stage, progress } = get();
    await using folder = await ServiceFolder.create(stage);
    const write = `mkdir /srv; printf 'SQLite format 3\\0' > /srv/shop.db; cp /srv/shop.db /data`;
    await progress.until('the store has a database', 120, async () => {
      return (await folder.everswarm(['exec', 'shop_store', 'sh', '-c', write])).code === 0 || undefined;
    });
    const { stdout, stderr } = await folder.everswarm(['machine', 'replace', '10.42.0.10']);
    const text = (stdout + stderr).replaceAll(/\s+/g, ' ');
    assert.deepEqual(text.match(/shop_store keeps in \S+/g), ['shop_store keeps in /srv'], text);
  });
});
