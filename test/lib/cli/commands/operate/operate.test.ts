import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { replaceNode } from '../../../../../lib/operate/machine-orders.ts';
import { instanceOf, probeAll, terminate, wholeCluster } from '../../../../support/cluster.ts';
import { answered, probeOf } from '../../../../support/cluster-answers.ts';
import { M1, M2, M3, W1, W2 } from '../../../controller/plan/planned.ts';
import { down, relist, setState } from '../../../controller/plan/worlds.ts';
import { createCliWorld, type TestCli } from '../../world.ts';

const ordersOf = async ({ store }: TestCli) => [...((await store.load()).records.orders?.values() ?? [])];

describe('orders about one machine', () => {
  it('accept any name of the machine, are logged with person and reason, and wake the controller', async () => {
    for (const name of ['10.42.1.10', M2, 'node-0002']) {
      const it = await createCliWorld();
      const { exit, out } = await it.run('replace', name, '-y', '-r', 'noise');
      assert.equal(exit, 0);
      assert.match(out[0] ?? '', new RegExp(`^${M2} will be replaced as soon as the rollout rules allow`));
      const [order] = await ordersOf(it);
      const { at: _, ...said } = order ?? { at: 0 };
      assert.deepEqual(said, { instanceId: M2, what: 'replace', by: 'ana@laptop', reason: 'noise' });
      assert.equal(await it.lastEvent(), `action replace ${M2}: noise (by ana@laptop)`);
      assert.equal(await it.wakes(), 1);
    }
  });

  it('are shown with the machine while they are in force, and can be withdrawn', async () => {
    const it = await createCliWorld();
    await it.run('drain', W1, '-y', '-r', 'maintenance');
    assert.match((await it.run('status')).out.join('\n'), /kept drained, ordered by ana@laptop: maintenance/);
    assert.match((await it.run('describe', W1)).out.join('\n'), /order +drain, by ana@laptop 0 s ago: maintenance/);
    const wrong = await it.run('replace', W1, '--undo', '-y');
    assert.deepEqual([wrong.exit, wrong.notes[0]], [1, `error: there is no order to replace ${W1}`]);
    assert.equal((await it.run('drain', W1, '--undo', '-y')).exit, 0);
    assert.deepEqual(await ordersOf(it), []);
    const again = await it.run('drain', W1, '--undo', '-y');
    assert.match(again.notes.join(' '), /no order to drain .*docker node update --availability active/);
  });

  it('warn if the replacement has to wait for another manager', async () => {
    const cluster = wholeCluster();
    relist(cluster, (node) => (node.hostname === M3 ? down(node) : node));
    const it = await createCliWorld(cluster);
    assert.match(
      (await it.run('replace', M2, '-y')).notes[0] ?? '',
      /^warning: the replacement waits .*: 10\.42\.2\.10$/,
    );
    assert.deepEqual((await it.run('replace', M3, '-y')).notes, [], 'only the machine itself is unhealthy');
  });

  it('are refused for unknown, missing and ambiguous machines', async () => {
    const cluster = wholeCluster();
    terminate(cluster, M3);
    probeAll(cluster);
    const it = await createCliWorld(cluster);
    const refused = async (name: string) => (await it.run('replace', name, '-y')).notes.join(' ');
    assert.match(await refused('10.42.1.11'), /no machine "10\.42\.1\.11".*Did you mean 10\.42\.1\.10/);
    assert.match(await refused('10.42.1.1'), /no machine "10\.42\.1\.1".*Did you mean 10\.42\.1\.10/);
    assert.match(await refused('10.42.2.10'), /10\.42\.2\.10 has no machine at the moment/);
    assert.match(await refused('i-00000'), /matches several machines: i-.*, i-.* Type more of the name/);
    assert.match(await refused('10.42.'), /matches several machines: 10\.42\.0\.10, 10\.42\.1\.10, /);
    assert.match(await refused('i-0'), /no machine/);
    assert.deepEqual(await ordersOf(it), []);
  });

  it('ask about the outage of the only manager, and record for which configuration it was accepted', async () => {
    const cluster = wholeCluster({ managers: ['10.42.0.10'] });
    const it = await createCliWorld(cluster);
    const asked = await it.run('replace', M1);
    assert.match(asked.notes.join(' '), /this is an outage.* takes a snapshot.*Accept the outage, and replace/);
    await assert.rejects(replaceNode(it.operator, M1, 'a button'), { code: 'NoMajority' });
    assert.deepEqual(await ordersOf(it), []);
    assert.equal((await it.run('replace', M1, '-y')).exit, 0);
    const hashes = (await ordersOf(it)).map(({ outageFor }) => outageFor);
    assert.deepEqual(hashes, [instanceOf(cluster, M1).configHash ?? assert.fail()]);
  });
});

describe('a pause', () => {
  it('lasts until resume, and every command says who paused the controller and why', async () => {
    const it = await createCliWorld();
    await it.run('pause', '-y', '-r', 'disk exchange');
    assert.equal((await it.store.load()).records.pause?.reason, 'disk exchange');
    assert.equal(await it.lastEvent(), 'action pause demo: disk exchange (by ana@laptop)');
    const second = await it.run('pause', '-y');
    assert.equal(second.exit, 0);
    assert.match(second.out.join(' '), /already paused by ana@laptop, and keeps that reason: disk exchange/);
    const replaced = await it.run('replace', M2, '-y');
    assert.match(replaced.notes[0] ?? '', /^warning: ana@laptop paused the controller: disk exchange\. /);
    const scaled = await it.run('cluster', 'scale', 'workers=3', '-y');
    assert.deepEqual([scaled.exit, scaled.notes.length], [0, 2], 'the command does not wait');
    assert.match((await it.run('resume', '-y')).out[0] ?? '', /^Resumed .*\. ana@laptop had paused it: disk exchange/);
    const again = await it.run('resume', '-y');
    assert.deepEqual([again.exit, again.notes[0]], [1, 'error: the controller of demo is not paused']);
  });
});

describe('cluster resume', () => {
  it('terminates a stopped machine only with --force', async () => {
    const it = await createCliWorld();
    await it.run('pause', '-y');
    setState(it.cluster, M1, 'stopped');
    const refused = await it.run('resume', '-y');
    assert.equal(refused.exit, 1);
    assert.match(refused.notes.join(' '), /would terminate these stopped machines: 10\.42\.0\.10/);
    assert.equal((await it.run('resume', '-y', '--force')).exit, 0);
  });
});

describe('a recovery', () => {
  it('is refused while there is a quorum', async () => {
    const it = await createCliWorld();
    const { exit, notes } = await it.run('recover');
    assert.equal(exit, 1);
    assert.match(notes[0] ?? '', /3 of 3 managers work and agree on a leader/);
  });

  it('shows which managers lose their state, and asks for the id of the Swarm', async () => {
    const cluster = wholeCluster();
    const survivor = probeOf(instanceOf(cluster, M1), { nodes: [] });
    const silent = { kind: 'silent', why: 'timeout', reason: 'no answer' } as const;
    cluster.probes = new Map([
      [M1, answered({ ...survivor, raftState: 'present', raftAge: { index: 1_234, writtenAt: cluster.now } })],
      [M2, silent],
      [M3, silent],
    ]);
    const it = await createCliWorld(cluster, { columns: 80 });
    it.answers.push('demo');
    const wrong = await it.run('recover');
    assert.equal(wrong.exit, 1);
    assert.match(wrong.out.join('\n'), /starts from the state of 10\.42\.0\.10/);
    assert.match(wrong.out.join('\n'), /lose their state .*: 10\.42\.1\.10, 10\.42\.2\.10/);
    assert.match(wrong.out.join('\n'), /lose their local volumes too/);
    assert.match(wrong.notes.join('\n'), /not the id of the Swarm; nothing changed/);
    assert.equal((await it.run('recover')).exit, 5, 'there is no terminal to ask on');
    assert.equal((await it.store.load()).records.recovery, undefined);
    assert.equal((await it.run('recover', '--confirm', 'cl1')).exit, 0);
    assert.equal((await it.store.load()).records.recovery?.survivor, '10.42.0.10');
  });
});

describe('a shell', () => {
  it('starts the AWS CLI with correctly quoted parameters', async () => {
    const it = await createCliWorld();
    assert.equal((await it.run('shell', W2)).exit, 0);
    await it.run('shell', '10.42.0.10', '--profile', 'ops', '--', 'echo', "it's", 'a, b');
    const session = ['aws', 'ssm', 'start-session', '--region', 'eu-west-1'];
    assert.deepEqual(it.executed[0], [...session, '--target', W2]);
    const document = ['--document-name', 'AWS-StartInteractiveCommand', '--parameters'];
    assert.deepEqual(it.executed[1], [
      ...session,
      '--profile',
      'ops',
      '--target',
      M1,
      ...document,
      JSON.stringify({ command: ["echo 'it'\\''s' 'a, b'"] }),
    ]);
    assert.match((await it.run('shell', '--print')).out[0] ?? '', new RegExp(`^aws ssm start-session .*${M1}$`));
    assert.equal(it.executed.length, 2);
  });
});

describe('everswarm restore-table', () => {
  it('restores the deleted table, logs it and wakes the controller', async () => {
    const it = await createCliWorld();
    it.table.lostAt = it.clock.now() - 600_000;
    const { exit, out, notes } = await it.run('restore-table');
    assert.deepEqual(
      [exit, out],
      [0, ['The table is back, as it was 10 min ago. The controller works again. See `everswarm status`.']],
    );
    assert.match(notes.join('\n'), /DynamoDB restores the table\. This takes some minutes/);
    assert.match(await it.lastEvent(), /^action restore-table demo: deleted 10 min ago/);
    assert.equal(await it.wakes(), 1);
    assert.match((await it.run('restore-table')).out.join('\n'), /^The table exists, and its settings are right now/);
  });
});
