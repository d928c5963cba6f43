import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { TAG } from '../../../../lib/base/names.ts';
import { widthOf } from '../../../../lib/cli/terminal/style.ts';
import { instanceId, MINUTE, NOW, nodeIdOf, planInput, type TestCluster } from '../../../support/cluster.ts';
import { createCliWorld } from '../../cli/world.ts';
import {
  changeDisk,
  DATA,
  DB,
  diskSeen,
  FREE,
  listed,
  recorded,
  report,
  serving,
  wishing,
} from '../../controller/plan/disks/with-disk.ts';
import { M1, W1, W2 } from '../../controller/plan/planned.ts';
import { figuresOf, reportOf } from '../../controller/telemetry/passes.ts';
import { drawn } from '../dashboard/drawn.ts';
import { change, findings } from '../doctor/findings.ts';

const GIB = 2 ** 30;
const HOUR = 60 * MINUTE;

const claim = (usedGiB: number) => ({
  disks: [
    { volume: DATA, diskId: 'vol-a', sizeGiB: 10, use: { usedBytes: usedGiB * GIB, freeBytes: (10 - usedGiB) * GIB } },
  ],
});

function backedUp(hoursAgo: number, cluster = serving()): TestCluster {
  const volumes = { [`volume:${DATA}`]: { since: 1, newest: NOW - hoursAgo * HOUR } };
  cluster.records.backupCheck = { at: NOW, volumes };
  return cluster;
}

/** What a person reads in each place, and the metrics for the alarms. */
async function shown(cluster: TestCluster) {
  const cli = await createCliWorld(cluster, { columns: 60 });
  const text = async (...words: readonly string[]) => {
    const { out } = await cli.run(...words);
    assert.deepEqual(
      out.filter((line) => widthOf(line) > 60),
      [],
    );
    return out.join(' ').replaceAll(/ +/g, ' ');
  };
  const { FullDisks, WaitingVolumes, OverdueBackups } = figuresOf(reportOf(cluster));
  const found = (await findings(cluster)).filter(({ check }) => check === 'disks' || check === 'backups');
  return {
    status: await text('status'),
    list: await text('volumes'),
    dashboard: (await drawn(cluster)).html,
    doctor: found.map(({ check, severity, what }) => `${check} ${severity}: ${what}`),
    metrics: JSON.parse(JSON.stringify({ FullDisks, WaitingVolumes, OverdueBackups })),
  };
}

describe('status, volumes, doctor, the dashboard and the metrics', () => {
  it('report nothing about a volume that works', async () => {
    const cluster = backedUp(26);
    report(cluster, M1, claim(8.9));
    const { status, doctor, metrics } = await shown(cluster);
    assert.match(status, /volumes 1 of 1 ready$/);
    assert.deepEqual([doctor, metrics], [[], {}]);
  });

  it("call no disk ready that is not mounted while its service can't start", async () => {
    const cluster = backedUp(1);
    const home = { instanceId: M1, services: [DB.name], vxlans: [], finding: 'none', since: NOW } as const;
    cluster.records.watch = { services: [], machines: [home] };
    const { status, doctor } = await shown(cluster);
    assert.match(status, /volumes 0 of 1 ready/);
    assert.match(JSON.stringify(doctor), new RegExp(`is not mounted, and ${DB.name} can't start`));
    assert.doesNotMatch(JSON.stringify(doctor), /waiting for the controller/);
    report(cluster, M1, claim(1));
    assert.match((await shown(cluster)).status, /volumes 1 of 1 ready/);
  });

  it('report a disk that is almost full', async () => {
    const cluster = backedUp(1);
    report(cluster, M1, claim(9.5));
    const { status, list, dashboard, doctor, metrics } = await shown(cluster);
    for (const text of [status, list, dashboard]) assert.match(text, /95 % full, 512 MiB left/);
    assert.match(doctor.join('\n'), /^disks error: The disk of the volume shop_data is 95 % full, 512 MiB left.*$/);
    assert.deepEqual(metrics, { FullDisks: 1 });
  });

  it("count a manager's volume and root disk", async () => {
    const cluster = backedUp(1);
    const full = { usedBytes: 18 * GIB, freeBytes: 2 * GIB, rootFreeBytes: GIB / 2 };
    report(cluster, M1, { ...claim(1), ...full });
    report(cluster, instanceId(2), { usedBytes: 17.5 * GIB, freeBytes: 2.5 * GIB, rootFreeBytes: GIB });
    assert.deepEqual((await shown(cluster)).metrics, { FullDisks: 2 });
    assert.deepEqual(
      (await findings(cluster))
        .filter(({ check, severity }) => check === 'engines' && severity === 'error')
        .map(({ what }) => what.split('. ')[0]),
      [
        "The disk with Docker's data on the manager 10.42.0.10 is almost full: 2.0 GiB left",
        'The root disk on the manager 10.42.0.10 is almost full: 512 MiB left',
      ],
    );
  });

  it('count full workers apart, so that none can hide the alarm about a manager', async () => {
    const cluster = backedUp(1);
    const space = { usedBytes: 27 * GIB, freeBytes: 3 * GIB, rootFreeBytes: 3 * GIB };
    const figuresWith = (...spaces: readonly (readonly [string, typeof space])[]) => {
      const input = planInput(cluster);
      const fine = { lostEntries: 0, hopelessEntries: 0, wrongNames: undefined };
      const network = new Map(spaces.map(([id, one]) => [id, { ...fine, space: one }]));
      const pass = reportOf(cluster, {}, { ...input, observation: { ...input.observation, network } });
      const { FullWorkers, FullDisks } = figuresOf(pass);
      return [FullWorkers, FullDisks, pass.plan.actions, pass.plan.held];
    };
    assert.deepEqual(figuresWith([W1, space], [W2, { ...space, freeBytes: 4 * GIB }]), [1, undefined, [], []]);
    assert.deepEqual(figuresWith([M1, space]), [undefined, undefined, [], []]);
    change(cluster, W1, space);
    assert.ok((await findings(cluster)).some(({ what }) => what === `a disk is almost full on ${W1}`));
  });

  it('believe no other machine about the disk', async () => {
    const cluster = backedUp(1);
    report(cluster, instanceId(2), claim(10));
    assert.deepEqual((await shown(cluster)).metrics, {});
    report(cluster, M1, { disks: [] });
    assert.match((await shown(cluster)).status, /volumes 0 of 1 ready/);
  });

  it('say what a volume waits for', async () => {
    const cluster = backedUp(1);
    changeDisk(cluster, 'vol-a', { ...FREE, state: 'in-use', attachedTo: 'i-foreign', attachment: 'attached' });
    report(cluster, M1, { disks: [] });
    const { status, list, dashboard, doctor, metrics } = await shown(cluster);
    for (const text of [status, list, dashboard, doctor.join()])
      assert.match(text, /vol-a of volume shop_data to be detached from i-foreign/);
    assert.deepEqual(metrics, { WaitingVolumes: 1 });
  });

  it('say why a volume is held', async () => {
    const cluster = wishing();
    recorded(cluster, {});
    cluster.volumes.push(diskSeen('vol-old'));
    const { status, list, doctor, metrics } = await shown(cluster);
    for (const text of [status, list]) assert.match(text, /postponed: disk: the disk vol-old has its name/);
    assert.match(doctor[0] ?? '', /^disks error: .* disk of shop_data .* vol-old has its name/);
    assert.deepEqual(metrics, { WaitingVolumes: 1 });
  });

  it('count no volume as waiting whose disk only has to grow', async () => {
    const cluster = backedUp(1);
    recorded(cluster, { sizeGiB: 20 });
    const { status, metrics } = await shown(cluster);
    assert.match(status, /grow the disk of volume shop_data to 20 GiB/);
    assert.deepEqual(metrics, {});
  });

  it('agree on the age of a backup that the controller has not seen yet', async () => {
    const cli = await createCliWorld(backedUp(28));
    const Tags = [
      { Key: TAG.cluster, Value: 'demo' },
      { Key: TAG.volume, Value: DATA },
    ];
    const StartTime = new Date(NOW - 2 * MINUTE);
    cli.snapshots.push({
      SnapshotId: 'snap-1',
      VolumeId: 'vol-a',
      VolumeSize: 10,
      State: 'completed',
      StartTime,
      Tags,
    });
    const { volumes, findings: diagnosis } = JSON.parse((await cli.run('status', '-o', 'json')).out.join('\n'));
    assert.deepEqual([new Date(volumes[0].backedUpAt), diagnosis], [StartTime, []]);
    assert.doesNotMatch((await cli.run('doctor')).out.join('\n'), /no backup yet|28 h old/);
  });

  it('report an old backup', async () => {
    const { status, dashboard, doctor, metrics } = await shown(backedUp(28));
    for (const text of [status, dashboard, doctor.join()]) assert.match(text, /its newest backup is 28 h old/);
    assert.deepEqual(metrics, { OverdueBackups: 1 });
  });

  it('name the disks that no service uses', async () => {
    const cluster = backedUp(1);
    listed(cluster, { services: [], labelled: [{ nodeId: nodeIdOf(M1), volumes: [DATA] }] });
    cluster.volumes.push(diskSeen('vol-b', { mark: 'stale' }));
    const { status, dashboard, doctor } = await shown(cluster);
    const unused = /2 unused disks with 20 GiB: shop_data, vol-b of shop_data/;
    for (const text of [status, dashboard, doctor.join()]) assert.match(text, unused);
    assert.match(dashboard, /about \$[\d.]+ a month.*everswarm volumes/);
    assert.equal(doctor.length, 1);
  });

  it('call neither disks nor backups ok while a volume is local', async () => {
    const cluster = wishing();
    listed(cluster, { services: [{ ...DB, wishes: [], local: [DATA], nodeIds: [nodeIdOf(M1)] }] });
    const { list, doctor } = await shown(cluster);
    assert.match(list, new RegExp(`Local volumes.* shop_data ${M1} shop_db .*everswarm volumes keep shop_data`));
    assert.deepEqual(
      doctor.map((line) => line.split(':')[0]),
      ['disks warning', 'backups warning'],
    );
  });
});
