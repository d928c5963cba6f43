import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Caller } from '../../lab/bench/roll/caller.ts';
import { operatorOf } from '../../lab/bench/roll/commit.ts';
import { waitUntilWhole } from '../../lab/demo/heal.ts';
import { canRunRealMachines } from '../../lab/state.ts';
import { giveOrder, proposeDrain, proposeReplacement, withdrawOrder } from '../../lib/operate/machine-orders.ts';
import { sharedCluster } from './deployed-cluster.ts';
import { waitForController } from './wait-for-controller.ts';

const skip = canRunRealMachines() ? false : 'real engines need Linux and root';
/** The time between two calls of a client. */
const EVERY_SECONDS = 0.1;

/** Two equal web servers with one replica on a worker. Only one has opted in. */
const SERVICES = {
  kept: {
    port: 8081,
    options: [
      ...['--label', 'everswarm.drain=start-first', '--label', 'everswarm.rebalance=true'],
      ...['--update-order', 'start-first', '--update-failure-action', 'rollback'],
    ],
  },
  plain: { port: 8082, options: [] },
} as const;
type Name = keyof typeof SERVICES;

describe('a service with one replica', { skip }, () => {
  const { get, lastTests } = sharedCluster('services');
  const change = async (...command: string[]) => await get().stage.engines.onLeader(['docker', ...command]);

  async function create(name: Name): Promise<void> {
    const { port, options } = SERVICES[name];
    const placement = ['--constraint', 'node.role==worker', '--network', 'host', '--stop-grace-period', '1s'];
    const serve = `mkdir -p /www && hostname > /www/index.html && exec httpd -f -p ${port} -h /www`;
    const image = ['--no-resolve-image', 'busybox:latest', 'sh', '-c', serve];
    await change('service', 'create', '--detach', '--name', name, ...placement, ...options, ...image);
  }

  /** The instance on which the service runs. */
  async function home(name: Name): Promise<string | undefined> {
    const format = ['--filter', 'desired-state=running', '--format', '{{.Node}} {{.CurrentState}}'];
    const tasks = await get().stage.engines.onAnyManager(['docker', 'service', 'ps', ...format, name]);
    const [, node] = /^(\S+) Running/m.exec(tasks) ?? [];
    return node;
  }

  const untilRuns = (name: Name, where: (node: string) => boolean) =>
    get().progress.until(`${name} runs there`, 300, async () => {
      const node = await home(name);
      return node !== undefined && where(node) ? node : undefined;
    });

  /** Returns for how many seconds each service did not answer during the work. */
  async function outages(what: string, work: () => Promise<void>): Promise<Readonly<Record<Name, number>>> {
    const { stage, progress } = get();
    await using kept = new Caller(stage, SERVICES.kept.port);
    await using plain = new Caller(stage, SERVICES.plain.port);
    await work();
    const [one, other] = await Promise.all([kept.stop(), plain.stop()]);
    const found = { kept: one.failures.length * EVERY_SECONDS, plain: other.failures.length * EVERY_SECONDS };
    progress.say(
      `${what}: no answer for ${found.kept.toFixed(1)} s with the label, ${found.plain.toFixed(1)} s without`,
    );
    assert.ok(one.calls > 0 && other.calls > 0);
    return found;
  }

  it('answers all the time while its machine is drained, if it has the label', async () => {
    const { stage } = get();
    const [first, second] = await stage.machines.running('workers');
    assert.ok(first !== undefined && second !== undefined);
    await change('node', 'update', '--availability', 'pause', second.id);
    for (const name of ['kept', 'plain'] as const) {
      await create(name);
      await untilRuns(name, (node) => node === first.id);
    }
    await change('node', 'update', '--availability', 'active', second.id);

    const operator = operatorOf(stage);
    const found = await outages('drain', async () => {
      await giveOrder(operator, await proposeDrain(operator, first.id), 'a test');
      for (const name of ['kept', 'plain'] as const) await untilRuns(name, (node) => node === second.id);
    });
    await withdrawOrder(operator, first.id, 'drain');
    assert.equal(found.kept, 0);
    assert.ok(found.plain > 0, 'the measurement notices no outage');
  });

  it('moves to the new machine after a worker was lost, and answers all the time', async () => {
    const { stage, progress } = get();
    const crowded = await home('kept');
    assert.equal(await home('plain'), crowded);
    const lost = (await stage.machines.running('workers')).find(({ id }) => id !== crowded);
    assert.ok(lost !== undefined);
    await stage.kill(lost.id);
    await waitUntilWhole(stage, 'the worker is replaced', progress);
    const found = await outages('rebalance', async () => {
      await waitForController(
        stage,
        untilRuns('kept', (node) => node !== crowded),
      );
    });
    assert.deepEqual(found, { kept: 0, plain: 0 });
    assert.equal(await home('plain'), crowded);
  });

  it('answers all the time while its machine is replaced', async () => {
    const { stage, progress } = get();
    const operator = operatorOf(stage);
    const old = await home('kept');
    assert.ok(old !== undefined);
    const found = await outages('replacement', async () => {
      await giveOrder(operator, await proposeReplacement(operator, old), 'a test');
      await untilRuns('kept', (node) => node !== old);
      await waitUntilWhole(stage, 'the machine is replaced', progress);
    });
    assert.equal(found.kept, 0);
  });

  lastTests();
});
