import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { symlink } from 'node:fs/promises';
import { describe, it } from 'node:test';
import { documentScript } from '../../../lib/aws/ssm/documents/documents.ts';
import { parseProbeReport } from '../../../lib/controller/observe/reports/probe-report.ts';
import type { StubMachine } from '../../lib/aws/machine.ts';
import { idOf, manager } from '../../lib/aws/ssm/documents/manager-machine.ts';

const WISH = 'size=10,home=10.42.0.10';
const DISPOSABLE = { 'everswarm.data': 'disposable' };

const mount = (Source: string, VolumeOptions?: object) => ({ Type: 'volume', Source, Target: '/data', VolumeOptions });

function service(Name: string, Mounts: readonly object[], Labels = {}, Mode: object = { Replicated: {} }) {
  return { ID: Name, Spec: { Name, Labels, TaskTemplate: { ContainerSpec: { Mounts } }, Mode } };
}

function task(ServiceID: string, NodeID: string, State: string, Slot = 1) {
  const ContainerStatus = State === 'rejected' ? undefined : { ContainerID: 'c' };
  const DesiredState = State === 'running' ? State : 'shutdown';
  return { ServiceID, Slot, NodeID, Status: { State, ContainerStatus }, DesiredState };
}

async function managerWith(services: readonly object[], tasks: readonly object[] = [], nodes = 3) {
  const made = await manager(nodes);
  await made.put('services', JSON.stringify(services));
  await made.put('own-tasks', JSON.stringify(tasks));
  const answers = `*/services) cat services ;; *'"service":'*) cat own-tasks ;; */api/token*)`;
  await made.stub('curl', (await made.read('bin/curl')).replace('*/api/token*)', answers));
  return made;
}

async function probe(made: StubMachine) {
  const { stdout } = await made.run(documentScript('demo', 'probe', made.paths));
  assert.ok(stdout.length < 24_000, `${stdout.length} characters`);
  const parsed = parseProbeReport(stdout);
  assert.ok(parsed.ok, JSON.stringify(parsed));
  return parsed.probe;
}

async function listed(made: StubMachine) {
  const { volumes } = await probe(made);
  assert.ok(typeof volumes === 'object', String(volumes));
  return volumes;
}

async function link(made: StubMachine, volume: string, facts: string | undefined, device = 'device') {
  await made.put('state/disks/.keep', '');
  if (facts !== undefined) await made.put(`state/disk-facts/${volume}`, facts);
  await symlink(device, `${made.paths.state}/disks/${volume}`);
}

/** Stands for a machine on which only `device` is a block device, and only `shop_data` is mounted. */
async function withDevices(made: StubMachine) {
  const isDevice = '[ "$(readlink "$2")" = device ] && echo 259:1';
  await made.stub(
    'mountpoint',
    `case "$*" in -x*) ${isDevice} ;; -d*/shop_data/_data) echo 259:1 ;; *) exit 1 ;; esac`,
  );
  await made.stub('df', 'echo Title; echo 400 600 30 70 /none');
}

describe("a manager's list of volumes", () => {
  it('has the further constraints of the services beside a disk', async () => {
    const [onDisk, onWorker] = ['node.labels.everswarm.disk.shop_data==here', 'node.role==worker'];
    const placed = (Name: string, Constraints: readonly string[], Labels = {}) => ({
      ID: Name,
      Spec: { Name, Labels, TaskTemplate: { Placement: { Constraints } } },
    });
    const db = placed('db', [onDisk, onWorker], { 'everswarm.disk.shop_data': WISH });
    await using made = await managerWith([db, placed('beside', [onDisk]), placed('web', [onWorker])]);
    const found = (await listed(made)).services.map(({ name, constraints }) => `${name} ${constraints}`);
    assert.deepEqual(found, [`db ${onWorker}`, `beside ${onDisk}`]);
  });

  it('has the named volumes that only a machine keeps', async () => {
    const mounts = [
      mount('plain', { Labels: { 'com.docker.stack.namespace': 'shop' } }),
      mount('external'),
      mount('slot-{{.Task.Slot}}', { DriverConfig: { Name: 'local' } }),
      mount('task-{{.Task.ID}}'),
      mount(''),
      mount('cache', { Labels: DISPOSABLE }),
      mount('nfs', { DriverConfig: { Name: 'local', Options: { type: 'nfs' } } }),
      mount('plugin', { DriverConfig: { Name: 'rexray' } }),
      { Type: 'bind', Source: '/srv', Target: '/srv' },
    ];
    await using made = await managerWith([
      service('db', mounts),
      service('agent', [mount('state')], {}, { Global: {} }),
      service('db-once-1', mounts, { 'everswarm.once': '', 'everswarm.disk.shop_data': WISH }),
      service('preview', mounts, DISPOSABLE),
      service('web', [], { note: '"everswarm.disk.no":"x"' }),
    ]);
    const { services, isCut } = await listed(made);
    assert.equal(isCut, false);
    assert.deepEqual(
      services.map(({ name, isGlobal, wishes, local }) => [name, isGlobal, wishes.map(({ volume }) => volume), local]),
      [
        ['db-once-1', false, ['shop_data'], []],
        ['db', false, [], ['external', 'plain', 'slot-{{.Task.Slot}}']],
        ['agent', true, [], ['state']],
      ],
    );
  });

  it("counts a run's volume only while its job has it as a local one", async () => {
    const old = [mount('data'), mount('cache'), mount('dropped')];
    await using made = await managerWith([
      service('job', [mount('data'), mount('cache', { Labels: DISPOSABLE })]),
      service('job-202612260230', old, { 'everswarm.job': 'job' }),
      service('gone-202612260230', old, { 'everswarm.job': 'gone' }),
    ]);
    const local = Object.fromEntries((await listed(made)).services.map(({ name, local }) => [name, local]));
    assert.deepEqual(local, { job: ['data'], 'job-202612260230': ['data'] });
  });

  it('names the node of each running task, and else all on which the slot had a container', async () => {
    const tasks = [
      ...[task('db', 'n1', 'shutdown'), task('db', 'n2', 'running'), task('db', 'n3', 'running', 2)],
      ...[task('failing', 'n1', 'shutdown'), task('failing', 'n2', 'failed'), task('failing', 'n3', 'rejected')],
    ];
    const services = ['db', 'failing', 'stopped'].map((name) => service(name, [mount('data')]));
    await using made = await managerWith(services, tasks);
    const nodeIds = (await listed(made)).services.map((one) => one.nodeIds);
    assert.deepEqual(nodeIds, [['n2', 'n3'], ['n1', 'n2'], []]);
  });

  it('is cut without the tasks, and unknown without the services', async () => {
    await using made = await managerWith([service('db', [mount('data')], { 'everswarm.disk.shop_data': WISH })]);
    await made.stub('curl', (await made.read('bin/curl')).replace('cat own-tasks', 'exit 28'));
    const { services, isCut } = await listed(made);
    assert.deepEqual([services[0]?.wishes.length, isCut], [1, true]);
    await made.stub('curl', (await made.read('bin/curl')).replace('cat services', 'exit 28'));
    assert.equal((await probe(made)).volumes, 'unknown');
  });

  it('has the names that it reserves for disks, also without a service', async () => {
    await using made = await managerWith([]);
    const options = (MountDevice: string) => JSON.stringify({ MountType: 'ext4', MountOpts: '', MountDevice });
    await made.put('docker/volumes/shop_data/opts.json', options(`${made.paths.state}/disks/shop_data`));
    await made.put('docker/volumes/nfs/opts.json', options(':/export'));
    await made.put('docker/volumes/local/_data/file', '');
    assert.deepEqual((await listed(made)).reserved, ['shop_data']);
  });

  it('costs a cluster without volumes no program and no request', async () => {
    await using made = await managerWith([service('web', [])]);
    await made.stub('python3', 'exit 1');
    const { volumes, disks } = await probe(made);
    assert.deepEqual([volumes, disks], [undefined, undefined]);
    assert.doesNotMatch((await made.calls()).join('\n'), /^python3|"service":/m);
  });

  it('has room for 100 disks beside 300 nodes, 20 links and too many local volumes', async () => {
    const random = (seed: string, length: number) =>
      createHash('sha512').update(seed).digest('base64url').slice(0, length);
    const names = Array.from({ length: 100 }, (_, index) => `v${random(`volume${index}`, 63)}`);
    const users = names.flatMap((name) =>
      ['a', 'b', 'c'].map((one) => service(random(name + one, 63), [], { [`everswarm.disk.${name}`]: WISH })),
    );
    const others = names.map((name) => service(random(name, 20), [mount(random(`local${name}`, 60))]));
    await using made = await managerWith([...others, ...users], [], 300);
    const labels = names.map((name, index) => `label ${idOf(index % 5)} "everswarm.disk.${name}"\n`);
    await made.put('nodes', `${await made.read('nodes')}\n${labels.join('')}`);
    for (const name of names) {
      await made.put(`docker/volumes/${name}/opts.json`, `{"MountDevice":"${made.paths.state}/disks/${name}"}`);
    }
    await withDevices(made);
    for (const name of names.slice(0, 20)) await link(made, name, 'vol-0123456789abcdef0 16384\n');
    const { volumes, disks, nodes, nodesComplete } = await probe(made);
    assert.ok(typeof volumes === 'object' && volumes.isCut);
    assert.equal(new Set(volumes.services.flatMap(({ wishes }) => wishes.map(({ volume }) => volume))).size, 100);
    assert.deepEqual(volumes.labelled.flatMap((node) => node.volumes).sort(), names.toSorted());
    assert.deepEqual(volumes.reserved?.toSorted(), names.toSorted());
    assert.deepEqual([disks?.length, nodesComplete, nodes?.filter(({ raft }) => raft).length], [20, false, 3]);
  });
});

describe("a machine's list of disks", () => {
  it('has the links that lead to a device and have their facts, with the use of those that are mounted', async () => {
    await using made = await managerWith([]);
    await withDevices(made);
    await link(made, 'shop_data', 'vol-0000000a 10\n');
    await link(made, 'shop_idle', 'vol-0000000b 20\n');
    await link(made, 'shop_no-facts', undefined);
    await link(made, 'shop_garbled', 'vol-0000000c ten\n');
    await link(made, 'shop_detached', 'vol-0000000d 10\n', 'nothing');
    await made.put('unit', 'inactive');
    assert.deepEqual((await probe(made)).disks, [
      {
        volume: 'shop_data',
        diskId: 'vol-0000000a',
        sizeGiB: 10,
        use: { usedBytes: 400, freeBytes: 600 },
        fileSystem: { usedInodes: 30, freeInodes: 70 },
      },
      { volume: 'shop_idle', diskId: 'vol-0000000b', sizeGiB: 20 },
    ]);
  });
});
