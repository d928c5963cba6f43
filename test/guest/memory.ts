// The lab's machines share their host's kernel, so only a guest can run out of memory as a machine does.
import assert from 'node:assert/strict';
import { before, beforeEach, describe, it } from 'node:test';
import type { Guest } from './guest.ts';
import { awaitServices, createService, psql, readWarnings, runDocument } from './manager.ts';

/** A stall takes time only if the disks are as slow as gp3. */
const SLOW_DISKS = `for disk in /dev/vd?; do
  systemctl set-property --runtime system.slice "IOReadBandwidthMax=$disk 125M" "IOReadIOPSMax=$disk 3000"
done`;

const FORGET_KILLS = `dmesg --clear; systemctl stop everswarm-monitor; rm -f /run/everswarm/memory-kills.json
  systemctl start everswarm-monitor; sleep 3`;

/** Takes all memory within a second or two. Huge pages make that fast, and the advice 23 fills them. */
const GREEDY = `python3 -IS -c "
import mmap
for block in [mmap.mmap(-1, 64 << 20, mmap.MAP_PRIVATE) for _ in range(40)]:
    block.madvise(mmap.MADV_HUGEPAGE); block.madvise(23)"`;

export function describeMemory(guest: Guest): void {
  const readNumber = async (file: string, pattern: RegExp) => Number(pattern.exec(await guest.run(`cat ${file}`))?.[1]);
  const availableMiB = async () => Math.floor((await readNumber('/proc/meminfo', /MemAvailable: +(\d+)/)) / 1024);
  const uptime = () => readNumber('/proc/uptime', /([\d.]+)/);
  const stalledSeconds = async () => (await readNumber('/proc/pressure/memory', /total=(\d+)/)) / 1e6;
  const database = () => guest.run('pgrep -o postgres');

  /** The monitor's requests and the kernel's victims, in their order. */
  async function readKills(): Promise<string[]> {
    const entries = (await guest.run('dmesg')).matchAll(/sysrq: Manual OOM|Killed process \d+ \((.+?)\)/g);
    return [...entries].map(([, victim]) => victim ?? 'request');
  }

  /** Probes the machine as the controller does, until a process is killed. Returns the probes' reports. */
  async function probeUntilKill(): Promise<string[]> {
    const reports: string[] = [];
    while ((await readKills()).length === 0) {
      assert.ok(reports.length < 30, 'nothing was killed');
      reports.push(await runDocument(guest, 'probe'));
      await guest.run('sleep 10');
    }
    return reports;
  }

  async function awaitWarnings() {
    await guest.until('[ -e /run/everswarm/memory-kills.json ]');
    return await readWarnings(guest);
  }

  describe('when its memory runs short', () => {
    before(() => guest.run(SLOW_DISKS));
    beforeEach(async () => {
      await awaitServices(guest);
      await guest.run(FORGET_KILLS);
    });

    it("loses only a person's greedy command, and keeps its agent", async () => {
      const agent = () => guest.run('systemctl show --property MainPID,ActiveState amazon-ssm-agent');
      const previous = await agent();
      await guest.throughAgent(GREEDY);
      assert.deepEqual(await readKills(), ['python3']);
      assert.deepEqual(await readWarnings(guest), []);
      assert.equal(await agent(), previous);
      assert.equal(await guest.run(`cat /proc/${/\d+/.exec(previous)}/oom_score_adj`), '-900');
    });

    it('blames no service for a greedy program outside the services', async (test) => {
      const previous = await database();
      await guest.run(`systemd-run --quiet --wait ${GREEDY} || sleep 5`);
      const warnings = await awaitWarnings();
      test.diagnostic(`${warnings[0]?.why}`);
      assert.deepEqual(
        warnings.map(({ kind }) => kind),
        ['outside-memory'],
      );
      assert.equal(await database(), previous);
    });

    it('kills nothing for a busy database with a full cache, or for a service at its own limit', async (test) => {
      await guest.run(
        psql(`create unlogged table large (line text); alter table large alter line set storage plain;
        insert into large select repeat('x', 8000) from generate_series(1, 32000);`),
      );
      await guest.request(`8080/leak/${(await availableMiB()) - 170}/0`);
      // web answers again when it has taken that memory.
      await guest.request('8080');
      const reread = 'head -c 24M /dev/zero > /tmp/a; sync; while :; do cat /tmp/a /tmp/a > /dev/null; done';
      await createService(guest, 'limited --limit-memory 8M --stop-signal KILL', `sh -c '${reread}'`);
      await guest.until('pgrep -x cat');
      const [began, stalled] = [await uptime(), await stalledSeconds()];
      await guest.run(`while ((SECONDS < 13)); do ${psql('select count(*) from large')}\ndone`);
      const share = ((await stalledSeconds()) - stalled) / ((await uptime()) - began);
      test.diagnostic(`processes waited for memory during ${Math.round(100 * share)}% of the time`);
      await guest.run('docker service rm limited');
      assert.deepEqual(await readKills(), []);
      assert.ok(share > 0.1, 'the pressure alone would have been enough for a kill');
    });

    it('kills a service that leaks slowly once, answers every probe, and names the service', async (test) => {
      const previous = await database();
      await guest.request(`8080/leak/${(await availableMiB()) - 60}/512`);
      const began = await uptime();
      for (const report of await probeUntilKill()) assert.match(report, /^nodes ok/m);
      test.diagnostic(`the leak began at second ${began}: ${await guest.run('dmesg | grep "Killed process"')}`);
      await guest.run('sleep 15');
      assert.deepEqual(await readKills(), ['request', 'node']);
      assert.partialDeepStrictEqual(await awaitWarnings(), [{ kind: 'machine-memory', service: 'web' }]);
      assert.equal(await database(), previous);
    });

    it('keeps the order of kills when the database leaks, and names the database', async (test) => {
      // Takes 4 MB at a time until little is left, and then 500 KB a second.
      const leak = `do $$ declare is_short bool := false; part text := repeat('x', 5000); kept text[] := '{}'; begin
        for step in 1..1000 loop
          kept[step] := repeat(part, case when is_short then 100 else 800 end);
          is_short := is_short or substring(pg_read_file('/proc/meminfo') from 'MemAvailable: +(\\d+)')::int < 65000;
          perform pg_sleep(is_short::int);
        end loop; end $$`;
      await guest.run(`{ ${psql(leak)}\n} &> /run/leak.log &`);
      await probeUntilKill();
      const warnings = await awaitWarnings();
      const kills = await readKills();
      await guest.run(psql("select pg_terminate_backend(pid) from pg_stat_activity where query like 'do %'"));
      test.diagnostic(`${kills.join(', ')}: ${warnings[0]?.why}`);
      assert.deepEqual(kills.slice(0, 2), ['request', 'node']);
      assert.partialDeepStrictEqual(warnings, [{ kind: 'machine-memory', service: 'db' }]);
    });
  });
}
