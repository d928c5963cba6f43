import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdir, rm, utimes } from 'node:fs/promises';
import { describe, it } from 'node:test';
import { documentScript } from '../../../lib/aws/ssm/documents/documents.ts';
import type { CommandOutcome, CommandRequest, CommandRunner } from '../../../lib/aws/ssm/run-command.ts';
import type { MachineProbe } from '../../../lib/cluster/seen/observation.ts';
import { probeMachines } from '../../../lib/controller/observe/probe.ts';
import { parseProbeReport } from '../../../lib/controller/observe/reports/probe-report.ts';
import type { StubMachine } from '../../lib/aws/machine.ts';
import { idOf, ME, manager, tasks } from '../../lib/aws/ssm/documents/manager-machine.ts';

/** The number of characters that Systems Manager keeps of a command's output (GetCommandInvocation). */
const OUTPUT_LIMIT = 24_000;

/** Stands for `docker node inspect`. Of its Go template, it knows only the lengths of texts. */
const INSPECT = `
import json, re, sys
template = sys.argv[sys.argv.index("--format") + 1]
for line in open("nodes"):
    node = json.loads(line)
    for name, length in re.findall(r'"(\\w+)":{{json \\(printf "%\\.(\\d+)s"', template):
        node[name] = node[name][:int(length)]
    print(json.dumps(node, separators=(",", ":")))
`;

/** A fake Systems Manager that runs one script at a time on the machine, and records the commands. */
function runnerOf(made: StubMachine, orders: CommandRequest[] = []): CommandRunner {
  let last: Promise<unknown> = Promise.resolve();
  return {
    async run(order) {
      // Only this one of three managers is asked, so it should prove the quorum.
      if (order.document === 'prove') return new Map();
      orders.push(order);
      const script = documentScript('demo', order.document, made.paths);
      const running = last.then(() => made.run(script, { ...order.parameters }));
      last = running;
      const ended = await running;
      assert.ok(ended.stdout.length < OUTPUT_LIMIT, `${order.document} prints ${ended.stdout.length} characters`);
      const outcome: CommandOutcome = { kind: 'finished', ...ended, exitCode: ended.code };
      return new Map(order.instanceIds.map((id) => [id, outcome]));
    },
  };
}

async function probed(runner: CommandRunner): Promise<MachineProbe> {
  const outcome = (await probeMachines({ runner, instanceIds: [ME], witnesses: new Set([ME]) })).get(ME);
  assert.ok(outcome?.kind === 'answered', JSON.stringify(outcome));
  return outcome.probe;
}

describe('probe', () => {
  for (const [nodes, form] of [
    [3, 'node'],
    [100, 'gzip'],
    [300, 'gzip'],
  ] as const) {
    it(`lists ${nodes} nodes in one report (${form})`, async () => {
      await using made = await manager(nodes);
      const orders: CommandRequest[] = [];
      const probe = await probed(runnerOf(made, orders));
      assert.equal(probe.nodes?.length, nodes);
      assert.equal(probe.nodesComplete, true);
      assert.deepEqual(probe.nodes?.[0]?.raft?.leader, true);
      assert.equal(orders.length, 1);
      const drained = probe.nodes?.filter(({ drainedByUs }) => drainedByUs).map(({ id }) => id);
      assert.deepEqual(drained, [idOf(0)]);
      assert.ok(probe.nodes?.every(({ settings, labelled }) => settings === labelled && labelled === '0123456789ab'));
    });
  }

  it('has room for all nodes even if root on a worker chooses endless texts', async () => {
    await using made = await manager(3);
    const [first = '', ...others] = (await made.read('nodes')).split('\n');
    const endless = randomBytes(20_000).toString('hex');
    const chosen = { ...JSON.parse(first), hostname: endless, logicalId: endless, settings: endless };
    await made.put('nodes', `${[JSON.stringify(chosen), ...others].join('\n')}\n`);
    await made.put('inspect.py', INSPECT);
    await made.stub(
      'docker',
      'case "$*" in info*) cat info ;; *inspect*) python3 inspect.py "$@" ;; *) echo id ;; esac',
    );
    assert.equal((await probed(runnerOf(made))).nodes?.length, 3);
  });

  it('reports why containers get no credentials, also if the file is broken', async () => {
    await using made = await manager(3);
    const roles = async () => (await probed(runnerOf(made))).roles;
    assert.equal(await roles(), undefined);
    await made.put('units/everswarm-roles.socket', '');
    assert.deepEqual(await roles(), { state: 'down' });
    await made.put('run/roles/failures', '[["demo-Shop1", "AccessDenied"]]');
    assert.deepEqual(await roles(), { state: 'up', failures: [{ role: 'demo-Shop1', reason: 'AccessDenied' }] });
    await made.put('run/roles/failures', '[["demo-Shop1", "Acce');
    assert.deepEqual(await roles(), { state: 'down' });
  });

  it("reports why the containers' logs can't be sent", async () => {
    await using made = await manager(3);
    assert.equal((await probed(runnerOf(made))).unsentLogs, undefined);
    await made.put('run/logs', 'AccessDeniedException: no');
    assert.equal((await probed(runnerOf(made))).unsentLogs, 'AccessDeniedException: no');
  });

  it("reports the boot's step, also of a script that never started, and reads the state of older scripts", async () => {
    await using made = await manager(3);
    const readStep = async () => (await probed(runnerOf(made))).bootStep;
    await made.run(`rm -f ${made.paths.run}/boot`);
    assert.equal(await readStep(), 'none');
    await made.put('run/boot', 'running\n');
    assert.equal(await readStep(), undefined);
    await made.put('run/boot-step', 'mounting the volume\n');
    assert.equal(await readStep(), 'mounting the volume');
  });

  it('reports why tasks get no TCP keepalive, in one line', async () => {
    await using made = await manager(3);
    assert.equal((await probed(runnerOf(made))).keepaliveFailure, undefined);
    await made.put('run/keepalive-failure', 'the kernel refuses\nboot failed');
    assert.equal((await probed(runnerOf(made))).keepaliveFailure, 'the kernel refuses');
  });

  it('counts the tasks that have not ended on drained nodes, with their longest grace period', async () => {
    for (const nodes of [10, 101]) {
      await using made = await manager(nodes);
      const drained = (await made.read('nodes')).split('\n').map((line, index) => {
        return index < 2 ? line.replace('"active"', '"drain"') : line;
      });
      await made.put('nodes', `${drained.join('\n')}\n`);
      const states = ['running', 'shutdown', 'starting', 'failed', 'complete', 'running'];
      const all = states.map((state, index) => ({ node: idOf(0), state, seconds: index * 10 }));
      await made.put('drained-tasks', tasks(all));
      const probe = await probed(runnerOf(made));
      const [first, second, third] = [0, 1, 2].map((index) => probe.nodes?.find(({ id }) => id === idOf(index)));
      assert.deepEqual([first?.tasks, first?.stopGrace], [3, 50_000]);
      assert.deepEqual([second?.tasks, second?.stopGrace], [0, undefined]);
      assert.equal(third?.tasks, nodes === 10 ? 0 : undefined);
      const [asked] = (await made.calls()).filter((call) => call.includes('"node":['));
      assert.ok(asked?.includes(`"node":["${idOf(0)}","${idOf(1)}"]`), asked);
    }
  });

  it('has the Swarm commit a write before it lists the nodes, only if asked', async () => {
    await using made = await manager(3);
    const report = async (document: 'probe' | 'prove') => {
      const { stdout } = await made.run(documentScript('demo', document, made.paths));
      return parseProbeReport(stdout);
    };
    const silent = await report('probe');
    assert.equal(silent.ok && silent.probe.hasCommitted, false);
    assert.ok(!(await made.calls()).some((call) => call.startsWith('docker node update')));
    const proof = await report('prove');
    assert.equal(proof.ok && proof.probe.hasCommitted, true);
    const calls = (await made.calls()).filter((call) => /^docker node (update|inspect)/.test(call));
    assert.deepEqual(
      calls.slice(1).map((call) => call.split(' ')[2]),
      ['update', 'inspect'],
    );
    await made.stub(
      'docker',
      (await made.read('bin/docker')).replace('case "$*" in', 'case "$*" in *update*) exit 1 ;;'),
    );
    const refused = await report('prove');
    assert.equal(refused.ok && refused.probe.hasCommitted, false);
    assert.equal(refused.ok && refused.probe.nodes?.length, 3);
  });

  for (const [unit, engine] of [
    ['inactive', { state: 'down', stopped: true }],
    ['failed', { state: 'down', failed: true }],
    ['deactivating', { state: 'down' }],
  ] as const) {
    it(`reports an engine whose service is ${unit}`, async () => {
      await using made = await manager(3);
      await made.put('unit', unit);
      assert.deepEqual((await probed(runnerOf(made))).engine, engine);
      assert.ok(!(await made.calls()).some((call) => call.startsWith('docker')), 'that would start the engine');
    });
  }

  it('prints no error on a worker, which has no list of nodes', async () => {
    await using made = await manager(3);
    await made.stub('docker', 'case "$*" in info*) cat info ;; *) echo not a swarm manager >&2; exit 1 ;; esac');
    const { stdout, stderr } = await made.run(documentScript('demo', 'probe', made.paths));
    assert.match(stdout, /^nodes not-a-manager$/m);
    assert.equal(stderr, '');
  });

  it('counts the tasks of each node, only on the leader and for up to 100 nodes', async () => {
    await using made = await manager(10);
    const tasks = new Map((await probed(runnerOf(made))).nodes?.map((node) => [node.id, node.tasks]));
    assert.deepEqual([tasks.get(idOf(7)), tasks.get(idOf(0)), tasks.get(idOf(1))], [2, 1, 0]);
    await made.put('tasks', '[]');
    assert.ok((await probed(runnerOf(made))).nodes?.every((node) => node.tasks === 0));
    await made.stub('curl', (await made.read('bin/curl')).replace('cat tasks', 'exit 28'));
    assert.ok((await probed(runnerOf(made))).nodes?.every((node) => node.tasks === undefined));
    for (const other of [await manager(10, 'i-0000000b'), await manager(101)]) {
      await using _ = other;
      assert.ok((await probed(runnerOf(other))).nodes?.every((node) => node.tasks === undefined));
    }
  });

  it('lists the nodes even if their tasks take too long to count', async () => {
    await using made = await manager(3);
    await made.put('slow', await made.read('bin/curl'));
    await made.stub('curl', 'case "$*" in */tasks*) sleep 30 ;; *) . ./slow ;; esac');
    const { nodes } = await probed(runnerOf(made));
    assert.deepEqual(
      nodes?.map(({ tasks }) => tasks),
      [undefined, undefined, undefined],
    );
  });

  it('lists 1,000 nodes in pages, with the managers on the first', async () => {
    await using made = await manager(1000);
    const orders: CommandRequest[] = [];
    const probe = await probed(runnerOf(made, orders));
    assert.equal(probe.nodes?.length, 1000);
    assert.equal(new Set(probe.nodes?.map(({ id }) => id)).size, 1000);
    assert.equal(probe.nodesComplete, true);
    assert.deepEqual(
      probe.nodes?.slice(0, 3).map(({ role }) => role),
      ['manager', 'manager', 'manager'],
    );
    assert.deepEqual([...new Set(orders.map(({ document }) => document))], ['probe', 'node-list']);
    assert.ok(orders.length <= 5, `${orders.length} commands`);
  });

  it('reports an incomplete list if the other pages are missing or the machine is not the leader', async () => {
    await using made = await manager(1000);
    const whole = runnerOf(made);
    const forgetful: CommandRunner = {
      async run(order) {
        const outcomes = await whole.run(order);
        if (order.document === 'probe') await rm(`${made.paths.run}/nodes`, { recursive: true, force: true });
        return outcomes;
      },
    };
    const probe = await probed(forgetful);
    assert.equal(probe.nodesComplete, false);
    assert.equal(probe.nodes?.filter(({ role }) => role === 'manager').length, 3);
    await using follower = await manager(1000, 'i-0000000b');
    const orders: CommandRequest[] = [];
    assert.equal((await probed(runnerOf(follower, orders))).nodesComplete, false);
    assert.deepEqual(
      orders.map(({ document }) => document),
      ['probe'],
    );
  });

  it('keeps the last five lists', async () => {
    await using made = await manager(600);
    for (let time = 0; time < 7; time++) await made.run(documentScript('demo', 'probe', made.paths));
    assert.equal((await readdir(`${made.paths.run}/nodes`)).length, 5);
  });

  it('reads the age of the Raft state from the names and dates of its files', async () => {
    await using made = await manager(3);
    const age = async () => {
      const parsed = parseProbeReport((await made.run(documentScript('demo', 'probe', made.paths))).stdout);
      assert.ok(parsed.ok, JSON.stringify(parsed));
      return parsed.probe.raftAge;
    };
    assert.equal(await age(), undefined);
    const raft = 'docker/swarm/raft';
    for (const [name, changed] of [
      ['snap-v3-encrypted/0000000000000002-0000000000002711.snap', 1_700_000_100],
      ['wal-v3-encrypted/0000000000000001-0000000000001388.wal', 1_700_000_200],
      ['wal-v3-encrypted/0.tmp', 1_800_000_000],
    ] as const) {
      await made.put(`${raft}/${name}`, '');
      await utimes(`${made.directory}/${raft}/${name}`, changed, changed);
    }
    assert.deepEqual(await age(), { index: 0x2711, writtenAt: 1_700_000_200_000 });
  });
});

describe('node-list', () => {
  it('fails if the list is no longer stored', async () => {
    await using made = await manager(3);
    const ended = await made.run(documentScript('demo', 'node-list', made.paths), { snapshot: '1-1', page: '2' });
    assert.equal(ended.code, 14);
    assert.match(ended.stderr, /^everswarm: 14 page 2 of the node list 1-1 no longer exists/);
  });
});
