import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { shellQuote } from '../../lib/base/text/shell-words.ts';
import { parseProbeReport } from '../../lib/controller/observe/reports/probe-report.ts';
import { parseUsageReport } from '../../lib/controller/observe/reports/usage-report.ts';
import { describeConnections } from './connections.ts';
import { Guest, unfitForGuests } from './guest.ts';
import { awaitServices, createServices, psql, readWarnings, renderUserData, runDocument } from './manager.ts';
import { describeMemory } from './memory.ts';
import { GUEST } from './names.ts';

describe("an ARM machine with Debian's own kernel", { skip: await unfitForGuests() }, () => {
  const guest = new Guest();
  before(() => guest.start('arm64'));
  after(() => guest[Symbol.asyncDispose]());

  const bootState = () => guest.until('grep -sE "^(done|failed)" /run/everswarm/boot');
  const databaseDevice = () => guest.run('realpath "$(findmnt --task "$(pgrep -o postgres)" -no SOURCE /data)"');

  it('runs the boot script, and keeps the data of Docker on its state volume', async () => {
    assert.equal(await guest.run('uname -m; stat -fc %T /sys/fs/cgroup'), 'aarch64\ncgroup2fs');
    // cloud-init removes the first line of a boothook.
    await guest.run(`sed 1d <<< ${shellQuote(renderUserData())} > /opt/guest/user-data; bash /opt/guest/user-data`);
    assert.equal(await bootState(), 'done');
    assert.equal(await guest.run('findmnt -no SOURCE /var/lib/docker'), '/dev/vdb');
  });

  it('gives a service its disk', async () => {
    await runDocument(guest, 'swarm-init', { pool: '10.128.0.0/9', mask: '24' });
    await guest.run('echo 900:900 > /run/everswarm/owner-data');
    await runDocument(guest, 'disks', { step: 'link', items: `data:${GUEST.dataVolume}:blank` });
    await createServices(guest);
    await awaitServices(guest);
    assert.equal(await databaseDevice(), '/dev/vdc');
  });

  it('answers on a published port through IPVS', async () => {
    const table = 'nsenter --net=/run/docker/netns/ingress_sbox cat /proc/net/ip_vs_conn';
    assert.match(await guest.request('8080'), /kept/);
    assert.match(await guest.run(table), /^TCP 0A2A0001 \w+ \w+ 1F90 /m, 'from 10.42.0.1 to port 8080');
  });

  it('prints reports that our parsers read', async () => {
    assert.partialDeepStrictEqual(parseProbeReport(await runDocument(guest, 'probe')), {
      probe: {
        volumeMounted: true,
        engine: { state: 'up', controlAvailable: true },
        nodes: [{ state: 'ready', logicalId: GUEST.address, tasks: 3 }],
        disks: [{ volume: 'data', diskId: GUEST.dataVolume, sizeGiB: 6 }],
      },
    });
    const usage = parseUsageReport(await runDocument(guest, 'usage'), GUEST.instanceId);
    const large = usage?.tasks.filter(({ used }) => used.memoryBytes > 5e6).map(({ service }) => service);
    assert.deepEqual(large?.sort(), ['db', 'web']);
    assert.deepEqual(await readWarnings(guest), []);
  });

  describeConnections(guest);
  describeMemory(guest);

  it('keeps its node, disk, ports and monitor through a reboot', async () => {
    const node = () => guest.run("docker node ls --format '{{.ID}} {{.Status}} {{.ManagerStatus}}'");
    await awaitServices(guest);
    const previous = await node();
    await guest.run(psql('create table orders as select 42'));
    await guest.reboot();
    assert.equal(await bootState(), 'done');
    await awaitServices(guest);
    assert.equal(await node(), previous);
    assert.equal(await databaseDevice(), '/dev/vdc');
    assert.equal(await guest.run(psql('table orders')), '42');
    assert.match(await guest.request('8080'), /kept/);
    assert.equal(await guest.run('cat /proc/$(pgrep -x node)/oom_score_adj'), '1000');
  });
});
