import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposable, readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { MIB } from '../../../../lib/base/text/bytes.ts';
import { MEMORY_KILLS } from '../../../../lib/cluster/resources/findings.ts';
import { python, writeFiles } from './python.ts';

interface Task {
  readonly service: string;
  readonly mib: number;
  readonly image?: string;
  readonly program?: string;
  readonly hostConfig?: object;
}

const idOf = (process: number) => String(process).repeat(64);

/** A machine with 2 GiB. Its tasks have one process each, numbered from 1. The agent is process 8, and Docker is 9. */
async function machineWith(tasks: readonly Task[], version: 1 | 2) {
  const folder = await mkdtempDisposable(join(tmpdir(), 'everswarm-memory-'));
  const units = version === 1 ? 'cgroup/systemd/system.slice' : 'cgroup/system.slice';
  const used = tasks.reduce((sum, { mib }) => sum + mib, 300);
  await writeFiles(folder.path, {
    'proc/meminfo': `MemTotal: ${2048 * 1024} kB\nMemAvailable: ${(2048 - used) * 1024} kB\n`,
    'proc/vmstat': 'oom_kill 0\n',
    'proc/8/oom_score_adj': '0\n',
    'proc/9/oom_score_adj': '-999\n',
    [`${units}/amazon-ssm-agent.service/cgroup.procs`]: '8\n',
    [`${units}/docker.service/cgroup.procs`]: '9\n',
    'bin/dmesg': `#!/bin/sh\ncat ${folder.path}/log`,
    log: '',
  });
  const containers = tasks.map(({ service, image = 'app:1', hostConfig = {} }, index) => ({
    Id: idOf(index + 1),
    State: { Pid: index + 1 },
    Config: { Image: image, Labels: { 'com.docker.swarm.service.name': service } },
    HostConfig: hostConfig,
  }));
  for (const [index, { mib, program = 'app' }] of tasks.entries()) {
    const path = `/system.slice/docker-${idOf(index + 1)}.scope`;
    const cgroup = `cgroup${version === 1 ? '/memory' : ''}${path}`;
    await writeFiles(folder.path, {
      [`proc/${index + 1}/cgroup`]: version === 1 ? `4:memory:${path}\n0::/\n` : `0::${path}\n`,
      [`proc/${index + 1}/comm`]: `${program}\n`,
      [`proc/${index + 1}/oom_score_adj`]: '0\n',
      [`${cgroup}/cgroup.procs`]: `${index + 1}\n`,
      [`${cgroup}/memory.stat`]: `${version === 1 ? 'total_rss' : 'anon'} ${mib * MIB}\nfile ${999 * MIB}\n`,
    });
  }
  const engine = createServer(({ url }, response) => {
    const body = url === '/containers/json' ? containers : containers.find(({ Id }) => url?.includes(Id));
    response.writeHead(body === undefined ? 404 : 200).end(JSON.stringify(body ?? {}));
  });
  await once(engine.listen(join(folder.path, 'socket')), 'listening');
  const start = `
import time
from everswarm.resources import kill_order, kill_summary, memory_kills, running_tasks
root = sys.argv[2]
kernel = running_tasks.Kernel(root + "/proc", root + "/cgroup")
reader = running_tasks.TaskReader(kernel)
reader.refresh()
`;
  const env = { PATH: `${folder.path}/bin:${process.env['PATH']}` };
  return {
    run: (code: string, ...more: string[]) =>
      python(start + code, [join(folder.path, 'socket'), folder.path, ...more], env),
    scoreOf: async (process: number) =>
      Number(await readFile(join(folder.path, `proc/${process}/oom_score_adj`), 'utf8')),
    async [Symbol.asyncDispose]() {
      engine.close();
      await folder.remove();
    },
  };
}

for (const version of [1, 2] as const) {
  it(`the kernel kills a known database after other services, and the agent last, with cgroup v${version}`, async () => {
    const tasks: Task[] = [
      { service: 'web', mib: 5 },
      { service: 'uploads', mib: 5, hostConfig: { Mounts: [{ Type: 'volume', Source: 'shop_media' }] } },
      { service: 'own-build', mib: 1200, program: 'postgres' },
      { service: 'queue', mib: 100, image: 'registry.example.com/rabbitmq:4@sha256:00' },
      { service: 'chosen', mib: 5, hostConfig: { OomScoreAdj: 1 } },
    ];
    await using machine = await machineWith(tasks, version);
    await machine.run(
      'kill_order.rank_tasks(kernel, reader.read(), 2 << 30); kill_order.protect_system(kernel); print(0)',
    );
    const scores = await Promise.all([1, 2, 3, 4, 5, 8, 9].map(machine.scoreOf));
    assert.deepEqual(scores, [1000, 700, 0, 0, 0, -900, -999]);
  });
}

/** What Linux 6.1 logs about a kill. */
function logged(uptime: number, process: number, cause: 'limit' | 'machine', mib = 60): string {
  const cgroup = `/system.slice/docker-${idOf(process)}.scope`;
  const context = cause === 'limit' ? `oom_memcg=${cgroup}` : 'global_oom';
  const constraint = cause === 'limit' ? 'CONSTRAINT_MEMCG' : 'CONSTRAINT_NONE';
  return (
    `[  ${uptime}.000100] oom-kill:constraint=${constraint},nodemask=(null),cpuset=/,mems_allowed=0,${context},` +
    `task_memcg=${cgroup},task=dd,pid=77,uid=0\n` +
    `[  ${uptime}.000200] Out of memory: Killed process 77 (dd) total-vm:1kB, anon-rss:${mib * 1024}kB, file-rss:4kB, ` +
    'shmem-rss:0kB, UID:0 pgtables:1kB oom_score_adj:0\n'
  );
}

describe("the record of the kernel's kills", { concurrency: true }, () => {
  const WEB = { service: 'web', mib: 1300 };
  const DB = { service: 'db', mib: 60, hostConfig: { Memory: 64 * MIB } };

  /** The kills happen 30 s ago. `later` changes the tasks that the monitor sees after them. */
  async function killsAfter(log: string, later = 'tasks') {
    await using machine = await machineWith([WEB, DB], 2);
    const code = `
recorder, tasks = memory_kills.KillRecorder(kernel, root), reader.read()
def update(ago, tasks): recorder.update(memory_kills.take_sample(kernel, tasks, time.monotonic() - ago))
update(32, tasks)
with open(root + "/log", "w") as log, open(root + "/proc/vmstat", "w") as counters:
    log.write(sys.argv[3]), counters.write("oom_kill 9")
for ago in (30, 28, 20): update(ago, tasks if ago == 30 else ${later})
print(json.dumps(kill_summary.summarize_kills(kill_summary.recent_kills(root))))`;
    return MEMORY_KILLS.array().parse(await machine.run(code, log));
  }

  it("tells a service's own limit from a full machine, counts each kill once, and skips other programs", async () => {
    const kills = await killsAfter(
      logged(1, 2, 'limit') + logged(2, 2, 'limit') + logged(3, 2, 'machine') + logged(4, 7, 'machine'),
    );
    assert.deepEqual(
      kills.map(({ service, isAtOwnLimit, count, survived }) => [service, isAtOwnLimit, count, survived]),
      [
        ['db', false, 1, 1],
        ['db', true, 2, 2],
      ],
    );
    const { services, rest } = kills[0]?.memory ?? {};
    assert.deepEqual([services?.[0]?.service, services?.[0]?.bytes, rest], ['web', 1300 * MIB, 300 * MIB]);
  });

  it('knows that the task has ended, and how large it grew after the last sample', async () => {
    const [kill] = await killsAfter(logged(1, 1, 'machine', 1600), 'tasks[1:]');
    assert.deepEqual([kill?.survived, kill?.memory.services[0]?.bytes], [0, 1600 * MIB]);
  });

  it('counts a killed program outside the services, as far as the services left room for it', async () => {
    const outsideAfter = async (mib: number) => {
      const command = logged(2, 7, 'machine', mib).replace(/docker-\d+\.scope/, 'amazon-ssm-agent.service');
      const kills = await killsAfter(logged(1, 2, 'machine') + command);
      return kills.map(({ memory }) => (memory.outside ?? 0) / MIB);
    };
    assert.deepEqual([await outsideAfter(200), await outsideAfter(1000)], [[500], [688]]);
  });

  it('forgets a kill once the limit has been changed', async () => {
    assert.deepEqual(await killsAfter(logged(1, 2, 'machine'), '[tasks[0]._replace(limit=1 << 29), tasks[1]]'), []);
  });
});
