import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { sharedCluster } from './deployed-cluster.ts';
import { waitForController } from './wait-for-controller.ts';

const CHECK = "--health-cmd 'test -e /srv/index.html' --health-interval 2s --health-retries 999";
/** As process 1, the server ignores the signal to stop, so Docker must kill it after its grace period. */
const SERVER = 'busybox httpd -f -h /srv';
const DISK_LOCK = '--publish mode=host,protocol=udp,published=62000,target=62000';

/** These services become healthy only after the election. */
const LATE = {
  web: `--network app --publish 8097:80 ${DISK_LOCK} ${SERVER}`,
  importing: `--network app ${SERVER} -p 127.0.0.1:80`,
  /** This server exits with 0 when it is stopped, so Swarm would not replace its task. */
  api: `--network app --restart-condition on-failure busybox sh -c 'trap "exit 0" TERM; httpd -f -h /srv & wait'`,
  pair: `--network app --restart-condition on-failure --replicas 2 ${SERVER}`,
  proxy: `--network app --publish mode=host,published=8098,target=80 ${SERVER}`,
};
/** Docker's DNS has no name for a task that is only on the ingress network. */
const EARLY = { steady: `--network app ${SERVER}`, nameless: `--publish 8099:80 ${SERVER}` };

describe('a server that starts while the Swarm elects a leader', { skip: await unfitHost() }, () => {
  const { get, lastTests } = sharedCluster('faults');
  let workerId: string;
  let othersBefore: string;

  const onWorker = async (script: string) =>
    (await get().stage.engines.run(workerId, ['sh', '-c', script])).stdout.trim();
  const onManager = (script: string) => get().stage.engines.onAnyManager(['sh', '-c', script]);
  const until = (what: string, isMet: () => Promise<boolean>) =>
    get().progress.until(what, 240, async () => (await isMet()) || undefined);
  const untilState = (service: string, state: string) =>
    until(`${service} is ${state}`, async () =>
      (await onManager(`docker service ps --format '{{.CurrentState}}' ${service} || true`)).startsWith(state),
    );
  const listOthers = () =>
    onWorker("docker ps --filter label=election --format '{{.Names}}' | grep -Ev '^(web|api)' | sort");
  const requestByName = (host: string) =>
    onWorker(
      `printf 'GET / HTTP/1.0\\r\\n\\r\\n' | docker exec -i $(docker ps -qf name=^steady) nc -w 3 ${host} 80 | tail -n 1`,
    );

  async function create(services: Readonly<Record<string, string>>, folder: string, state: string): Promise<void> {
    const place = `--constraint node.hostname==${workerId} --mount type=bind,source=${folder},target=/srv`;
    const command = `docker service create --detach --no-resolve-image --container-label election ${place} ${CHECK}`;
    for (const [name, options] of Object.entries(services)) await onManager(`${command} --name ${name} ${options}`);
    for (const name of Object.keys(services)) await untilState(name, state);
  }

  before(async () => {
    const { stage } = get();
    workerId = (await stage.machines.running('workers'))[0]?.id ?? '';
    await onWorker('mkdir /run/early /run/late && echo page > /run/early/index.html');
    await onManager('docker network create --driver overlay app');
    await create(EARLY, '/run/early', 'Running');
    await create(LATE, '/run/late', 'Starting');
    await until('all containers run', async () => (await listOthers()).split('\n').length === 6);
    await until('api runs', async () => (await onWorker('docker ps -qf name=^api')) !== '');
    othersBefore = await listOthers();
    await stage.engines.onLeader(['systemctl', 'restart', 'docker']);
  });

  it('counts as running before it is healthy, and Docker never gives it its name', async () => {
    for (const name of Object.keys(LATE)) await untilState(name, 'Running');
    await onWorker('echo page > /run/late/index.html');
    await until('pair is healthy', async () => (await onWorker('docker ps -qf name=^pair -f health=healthy')) !== '');
    assert.deepEqual([await requestByName('steady'), await requestByName('pair')], ['page', '']);
  });

  it('is restarted by the controller, and then answers under its name and at its port', async () => {
    const { stage } = get();
    await waitForController(
      stage,
      until('web has its name', async () => (await requestByName('web')) === 'page'),
    );
    const [manager] = await stage.machines.running('managers');
    const request = `curl --silent --noproxy '*' --max-time 3 http://${manager?.address}:8097/`;
    await until("web answers at a manager's port", async () => (await onWorker(request)) === 'page');
    assert.equal((await onManager('docker service ps --quiet web')).trim().split('\n').length, 2);
  });

  it('gets one forced update if Swarm would not restart its only task', async () => {
    await waitForController(
      get().stage,
      until('api has its name', async () => (await requestByName('api')) === 'page'),
    );
    const forced = await onManager("docker service inspect --format '{{.Spec.TaskTemplate.ForceUpdate}}' api pair web");
    assert.deepEqual(forced.trim().split('\n'), ['1', '0', '0']);
  });

  it('keeps running if it imports data, has two tasks with on-failure, or gets its requests anyway', async () => {
    assert.equal(await listOthers(), othersBefore);
  });

  lastTests();
});
