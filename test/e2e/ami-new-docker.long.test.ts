import assert from 'node:assert/strict';
import { after, before, describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { ensureImage } from '../../lab/machines/image/image.ts';
import { DEFAULT_CACHE_DIRECTORY } from '../../lab/machines/real/fleet.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { deployedCluster } from './deployed-cluster.ts';
import { publishNextMonth } from './next-month.ts';
import { ServiceFolder } from './service-folder.ts';
import { waitForController } from './wait-for-controller.ts';

const GRACE_SECONDS = 180;
/** Services need a second machine to move to. That worker tries the new AMI before the manager, which has the disks. */
const SPEC = `cluster: demo
network: { cidr: 10.42.0.0/16, zones: 3, subnetMask: 24 }
volumes: { window: any }
groups:
  managers:
    flavor: swarm-manager
    allocation: { logicalIds: [10.42.0.10] }
    instanceType: t3.medium
    update: { outage: window }
  workers: { flavor: swarm-worker, allocation: { size: 1 }, instanceType: t3.medium }
`;

/** The service `store` notes on its disk each second in which it works, and each request of the job. */
const SHOP = `services:
  store:
    image: busybox
    init: true
    restart: always
    command:
      - sh
      - -c
      - |
        nc -ll -p 7000 -e sh -c 'date +%s >> /data/runs; echo stored' &
        while date +%s >> /data/seconds; do sleep 1; done
    volumes: [data:/data]
  tick:
    image: busybox
    init: true
    command: ["sh", "-c", "sleep 5 | nc store 7000 | grep stored"]
    depends_on: [store]
    deploy: { labels: { everswarm.schedule: "* * * * *" } }
  worker:
    image: busybox
    restart: always
    command: ["sh", "-c", "trap '' TERM; sleep 1d"]
    stop_grace_period: ${GRACE_SECONDS}s
    deploy: { replicas: 2 }
volumes:
  data: { labels: { everswarm.size: 1G } }
`;
const LIMITS = `services:
  web:
    image: busybox
    init: true
    restart: always
    command: ["sh", "-c", "ulimit -n; exec sleep 1d"]
    deploy: { placement: { constraints: [node.role == manager] } }
`;
const PARTS = `name: parts
services:
  files:
    image: busybox
    command: ["sh", "-c", "trap 'exit 0' TERM; date >> /srv/uploads/starts; sleep 1d & wait"]
    volumes:
      - { type: volume, source: media, target: /srv/uploads, volume: { subpath: uploads } }
volumes:
  media: { labels: { everswarm.size: 1G } }
`;

/** The longest time between two neighbours in a list of Unix times. */
function findLongestGap(times: readonly number[]): { from: number; to: number; seconds: number } {
  const gaps = times
    .slice(1)
    .map((to, index) => ({ from: times[index] ?? to, to, seconds: to - (times[index] ?? to) }));
  return gaps.toSorted((a, b) => b.seconds - a.seconds)[0] ?? assert.fail('there are fewer than two times');
}

/** Each test continues from the last one. */
describe('a refresh from Docker 26 to the newest Docker', { skip: await unfitHost() }, () => {
  before(() => ensureImage(DEFAULT_CACHE_DIRECTORY, 'newest', () => {}));
  const { get, lastTests } = deployedCluster('ami-docker', 'recent', SPEC);
  let folder: ServiceFolder;
  let earlier: { openFiles: number; starts: readonly string[] };
  let imageId: string;
  let moves: { from: number; to: number };

  const docker = (...words: string[]) => get().stage.engines.onLeader(['docker', ...words]);
  const readVersion = async () => (await docker('version', '--format', '{{.Server.Version}}')).trim();
  const hasNewerDocker = async () => Number.parseInt(await readVersion(), 10) >= 28;
  const readTimes = async (file: string) => (await folder.readInContainers('shop_store', file)).map(Number);
  const readStarts = () => folder.readInContainers('parts_files', '/srv/uploads/starts');

  async function readOpenFiles(): Promise<number> {
    const container = await docker('ps', '--quiet', '--filter', 'label=com.docker.swarm.service.name=limits_web');
    return Number(await docker('logs', container.trim()));
  }

  async function deploy(stack: string, compose: string): Promise<string> {
    await folder.write(`${stack}.yaml`, compose);
    const { code, stdout, stderr } = await folder.everswarm(['deploy', stack, '-f', `${stack}.yaml`, '--yes']);
    assert.equal(code, 0, stdout + stderr);
    return stdout;
  }

  /** The controller is left to its own schedule, because additional wake-ups would shorten the job's gap. */
  async function until(what: string, isTrue: () => Promise<boolean>): Promise<void> {
    await get().progress.until(what, 1_500, async () => (await isTrue().catch(() => false)) || sleep(3_000, undefined));
  }

  async function awaitPassedTrial(group: string): Promise<void> {
    const readTrial = async () => (await get().stage.store.load()).records.imageChecks?.get(group)?.trial;
    await until(`the trial of the ${group} is over`, async () => {
      const trial = await readTrial();
      return trial?.imageId === imageId && trial.baseline === undefined;
    });
    assert.equal((await readTrial())?.failure, undefined);
  }

  /** Reports what the controller has done meanwhile, also after a failure. @returns all events, oldest first */
  async function showingEvents(test: TestContext, work: () => Promise<void>) {
    const since = Date.now();
    const readEvents = async () => (await get().stage.store.events(200)).toReversed();
    try {
      await work();
    } finally {
      for (const { at, name, reason } of await readEvents())
        if (at >= since) test.diagnostic(`${Math.round((at - since) / 1000)} s ${name}: ${reason}`);
    }
    return await readEvents();
  }

  before(async () => {
    folder = await ServiceFolder.create(get().stage);
  });
  after(() => folder?.[Symbol.asyncDispose]());

  it('begins with a job that uses a disk, and a slow worker on both machines', async (test) => {
    await deploy('shop', SHOP);
    await deploy('limits', LIMITS);
    await deploy('parts', PARTS);
    const hasRun = async () => (await readTimes('/data/runs')).length > 0;
    await waitForController(get().stage, until('the job has run', hasRun));
    const nodes = await docker(
      'service',
      'ps',
      '--filter',
      'desired-state=running',
      '--format',
      '{{.Node}}',
      'shop_worker',
    );
    assert.equal(new Set(nodes.trim().split('\n')).size, 2);
    assert.match(await readVersion(), /^26\./);
    earlier = { openFiles: await readOpenFiles(), starts: await readStarts() };
    test.diagnostic(`Docker ${await readVersion()} allows ${earlier.openFiles} open files`);
    assert.ok(earlier.openFiles > 1024 && earlier.starts.length > 0);
  });

  // The refresh takes about 15 minutes, which is longer than the runner waits for one test.
  it('tries the AMI on the worker machine first', async (test) => {
    await showingEvents(test, async () => {
      imageId = await publishNextMonth(get(), 'managers', { docker: 'newest' });
      await awaitPassedTrial('workers');
    });
    assert.match(await readVersion(), /^26\./);
  });

  it('moves the slow worker, and then replaces the manager', async (test) => {
    const events = await showingEvents(test, async () => {
      await until('the machine has a newer Docker', hasNewerDocker);
      const replacedAt = Date.now() / 1000;
      await until('the job runs again', async () => (await readTimes('/data/runs')).some((at) => at > replacedAt));
    });
    // The manager is replaced last, so the last events of these kinds are about the manager.
    const findLast = (kind: string) => events.findLast(({ name }) => name === kind) ?? assert.fail(`no event ${kind}`);
    moves = { from: findLast('moveServices').at / 1000, to: findLast('drainNodes').at / 1000 };
  });

  it("keeps the new Docker after the manager's trial", async (test) => {
    await showingEvents(test, () => awaitPassedTrial('managers'));
    test.diagnostic(`the machine has Docker ${await readVersion()}`);
    assert.ok(await hasNewerDocker(), 'the previous AMI is back');
  });

  it('keeps the job running while the worker stops, and fails no run', async (test) => {
    const [runs, seconds] = [await readTimes('/data/runs'), await readTimes('/data/seconds')];
    const [gap, pause] = [findLongestGap(runs), findLongestGap(seconds)];
    const overlap = Math.max(0, Math.min(gap.to, pause.to) - Math.max(gap.from, pause.from));
    const duringMoves = runs.filter((at) => at > moves.from && at < moves.to);
    test.diagnostic(`the moves took ${Math.round(moves.to - moves.from)} s, and had ${duringMoves.length} runs`);
    test.diagnostic(`the job's longest gap was ${gap.seconds} s, and its service was away for ${overlap} s of them`);
    test.diagnostic(
      `seconds of the runs, from the first move: ${runs.map((at) => Math.round(at - moves.from)).join(' ')}`,
    );
    const aroundPause = findLongestGap(runs.filter((at) => at > moves.from));
    test.diagnostic(
      `since the moves, the longest gap was ${aroundPause.seconds} s, with a pause of ${pause.seconds} s`,
    );
    assert.ok(duringMoves.length >= GRACE_SECONDS / 60 - 1);
    const { jobs = [] } = (await get().stage.store.load()).records.jobs ?? {};
    assert.deepEqual(
      jobs.map(({ name, failures, misses }) => ({ name, failures, misses })),
      [{ name: 'shop_tick', failures: undefined, misses: undefined }],
    );
  });

  it('does not lower the limit of open files', async (test) => {
    const openFiles = await readOpenFiles();
    test.diagnostic(`the new engine allows ${openFiles} open files`);
    assert.ok(openFiles >= earlier.openFiles);
  });

  it('leaves a service with a subpath its files, and its Compose file unchanged', async () => {
    const starts = await readStarts();
    assert.deepEqual(starts.slice(0, earlier.starts.length), earlier.starts);
    assert.ok(starts.length > earlier.starts.length, 'the service has not restarted');
    assert.match(await deploy('parts', PARTS), /nothing to change/);
    assert.deepEqual(await readStarts(), starts);
  });

  it('still answers a client with API version 1.24', async () => {
    const curl = ['curl', '--silent', '--fail-with-body', '--unix-socket', '/var/run/docker.sock'];
    const answer = await get().stage.engines.onLeader([...curl, 'http://localhost/v1.24/version']);
    assert.equal(JSON.parse(answer).Version, await readVersion());
  });

  lastTests();
});
