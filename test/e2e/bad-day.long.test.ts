import assert from 'node:assert/strict';
import { after, before, describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { measureRepair } from '../../lab/demo/heal.ts';
import { canRunRealMachines } from '../../lab/state.ts';
import { deployedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';

const BASE = 'image: busybox, init: true, stop_grace_period: 1s';
const TROUBLE = `services:
  crashes: { ${BASE}, command: "sh -c 'echo no database; exit 1'", restart: always }
  homeless: { ${BASE}, command: sleep 1000000, deploy: { placement: { constraints: [node.labels.gpu == yes] } } }
  report: { ${BASE}, command: sh -c 'exit 3', deploy: { labels: { everswarm.schedule: "* * * * *" } } }
`;
const shop = (version: string) => `services:
  web: { ${BASE}, command: "sh -c 'echo started; sleep 1000000'", environment: { VERSION: ${version} } }
`;

/** Each test continues from the last one. */
describe('a bad day', { skip: !canRunRealMachines() && 'simulated machines have no Docker' }, () => {
  const { get, lastTests } = deployedCluster('bad-day');
  let folder: ServiceFolder;
  const run = async (command: string, codes: readonly number[] = [0]): Promise<string> => {
    const { code, stdout, stderr } = await folder.everswarm(command.split(' '));
    assert.ok(codes.includes(code ?? -1), `${command} ended with ${code}: ${stdout}${stderr}`);
    return stdout;
  };
  const killWorkerAndLeader = async (test: TestContext) => {
    for (const fault of ['kill-worker', 'kill-leader'] as const) {
      const { detectSeconds, wholeSeconds } = await measureRepair(get().stage, fault, get().progress);
      test.diagnostic(`${fault}: launched after ${detectSeconds} s, whole after ${wholeSeconds} s`);
    }
  };

  before(async () => {
    folder = await ServiceFolder.create(get().stage);
  });
  after(() => folder?.[Symbol.asyncDispose]());

  it('begins with a service that crashes, one that fits no machine, and a job that fails', async () => {
    await folder.write('compose.yaml', TROUBLE);
    await run('deploy trouble --yes --no-wait');
  });

  for (const minutes of [5, 10, 15]) {
    it(`lasts for ${minutes} minutes, and no pass fails`, async () => {
      await sleep(5 * 60_000);
      const events = await get().stage.store.events(500);
      assert.deepEqual(
        events.filter(({ kind, name }) => kind === 'error' || name === 'unreadable-record'),
        [],
      );
    });
  }

  it('has told people of all three', async () => {
    const notices = (await get().stage.store.events(500)).flatMap(({ notice }) => notice ?? []);
    const names = notices
      .flatMap(({ services = [], job }) => [...services, ...(job ? [job] : [])])
      .map(({ name }) => name);
    assert.deepEqual([...new Set(names)].sort(), ['trouble_crashes', 'trouble_homeless', 'trouble_report']);
  });

  it('stops the repair of neither a worker nor the leader', killWorkerAndLeader);

  it('shows the trouble in the daily commands', async () => {
    for (const command of ['status', 'doctor', 'services', 'ps trouble'])
      assert.match(await run(command, [0, 1, 3]), /crashes/);
    assert.match(await run('logs trouble_crashes'), /no database/);
    assert.match(await run('jobs'), /trouble_report/);
    for (const command of ['events', 'volumes', 'top', 'docker node ls']) await run(command);
  });

  it('lets people change another stack', async () => {
    for (const version of ['one', 'two']) {
      await folder.write('compose.yaml', shop(version));
      await run('deploy shop --yes');
    }
    await run('rollback shop --yes');
    assert.match(await run('exec shop_web env'), /VERSION=one/);
    assert.equal(await run('run shop_web echo once'), 'once\n');
    for (const command of ['restart shop_web', 'scale shop_web=2']) await run(`${command} --yes`);
  });

  it('ends when the stacks are removed', async () => {
    for (const stack of ['shop', 'trouble']) await run(`remove ${stack} --yes`);
  });

  it('leaves a healthy cluster, for comparison of the repairs', killWorkerAndLeader);

  lastTests();
});
