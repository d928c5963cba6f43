import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { createCgroups, readLayout } from '../../lab/machines/real/cgroups.ts';
import { setMemoryLimit } from '../../lab/machines/real/memory.ts';
import { renderBoot } from '../../lib/aws/boot/boot.ts';
import { MACHINE_PATHS } from '../../lib/aws/boot/machine-paths.ts';
import { documentScript } from '../../lib/aws/ssm/documents/documents.ts';
import type { MemoryKills } from '../../lib/cluster/resources/findings.ts';
import { adviseOnFullMachine } from '../../lib/cluster/resources/memory-advice.ts';
import { parseMonitorReport } from '../../lib/controller/observe/monitor.ts';
import { FakeRegion } from '../lab/machines/fake-region.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { committed } from '../support/cluster.ts';
import { variants } from '../support/variants.ts';
import { createSmallSwarm, MANAGER, type SmallSwarm, WORKER } from './small-swarm.ts';

const WORKER_ID = 'i-0000000b';
/** The worker's cgroup enforces this, so the test can't exhaust the computer. */
const WORKER_MIB = 640;
const CREATE = 'docker service create --detach --no-resolve-image --init --constraint node.role==worker';

/** Holds memory until it is killed, because nothing reads what it writes. */
const holding = (mib: number) => `dd if=/dev/zero bs=${mib}M count=1 | sleep 1d`;
const whenTold = (script: string) => `sh -c 'until [ -e /go ]; do sleep 0.2; done; ${script}; sleep 1d'`;
/** The database has the largest process, so the kernel would choose it without the monitor. */
const DATABASE = `postgres:17 sh -c '${holding(200)}'`;
const POOL = `busybox ${whenTold(`for i in $(seq 14); do ${holding(40)} & sleep 0.5; done`)}`;
const PARENT = `--limit-memory 32M busybox ${whenTold('dd if=/dev/zero of=/dev/null bs=64M count=1')}`;

for (const docker of ['recent', ...variants('oldest', 'newest')] as const) {
  describe(`the monitor with the ${docker} Docker release`, { skip: await unfitHost(), timeout: 900_000 }, () => {
    let swarm: SmallSwarm;
    // The monitor stays on its machine, so no other suite can use this Swarm.
    before(async () => {
      const boot = renderBoot({ committed: committed(), group: 'workers' });
      swarm = await createSmallSwarm(`${docker}-monitor-${process.pid}`, new FakeRegion(), boot, docker);
      await swarm.succeed(WORKER, documentScript('demo', 'monitor'));
    });
    after(() => swarm?.[Symbol.asyncDispose]());

    const containerOf = (service: string) => `$(docker ps -qf name=^${service})`;
    const awaitRanking = (service: string) =>
      `until [ "$(docker exec ${containerOf(service)} cat /proc/1/oom_score_adj)" = 1000 ]; do sleep 0.5; done`;
    const release = (service: string) =>
      swarm.succeed(WORKER, `${awaitRanking(service)}; docker exec ${containerOf(service)} touch /go`);

    async function awaitKills(isAwaited: (kills: MemoryKills) => boolean): Promise<readonly MemoryKills[]> {
      for (let tries = 0; tries < 40; tries++) {
        const findings = parseMonitorReport(await swarm.succeed(WORKER, documentScript('demo', 'monitor')), WORKER_ID);
        const kills = findings?.flatMap((one) => (one.kind === 'kills' && isAwaited(one) ? [one] : [])) ?? [];
        if (kills.length > 0) return kills;
        await sleep(3_000);
      }
      assert.fail('the monitor reports no such kill');
    }

    it("reports a killed child process, and that its service's own limit is the cause", async () => {
      await swarm.succeed(MANAGER, `${CREATE} --name parent ${PARENT}`);
      await release('parent');
      const kills = await awaitKills(({ survived }) => survived > 0);
      assert.partialDeepStrictEqual(kills, [{ service: 'parent', isAtOwnLimit: true, count: 1 }]);
    });

    it('lets the kernel kill a growing pool instead of the database, and blames the pool', async () => {
      setMemoryLimit(await createCgroups(await readLayout(), swarm.name, WORKER_ID), WORKER_MIB);
      await swarm.succeed(WORKER, 'docker tag busybox postgres:17');
      await swarm.succeed(MANAGER, `${CREATE} --name db ${DATABASE} && ${CREATE} --name pool ${POOL}`);
      const findDatabase = `docker exec ${containerOf('db')} pidof dd`;
      const process = await swarm.succeed(WORKER, `until ${findDatabase} 2> /dev/null; do sleep 0.5; done`);
      await release('pool');
      const kills = await awaitKills(({ isAtOwnLimit, count }) => !isAtOwnLimit && count >= 2);
      assert.equal(adviseOnFullMachine(kills, WORKER)?.service, 'pool');
      assert.equal(await swarm.succeed(WORKER, findDatabase), process);
    });

    it('removes the containers of ended tasks, except the newest one and one with data', async () => {
      const label = 'com.docker.swarm.service.name=old';
      const ended = (name: string, script: string) =>
        `docker run --name ${name} --network none -l ${label} busybox sh -c '${script}'`;
      const tasks = [ended('litter', 'date > /tmp/a'), ended('data', 'date > /orders'), ended('newest', 'true')];
      await swarm.succeed(WORKER, tasks.join(' && '));
      // The cleanup leaves a task alone in the first 30 s after its end.
      await sleep(31_000);
      const { state, run, dockerSocket } = MACHINE_PATHS;
      await swarm.succeed(WORKER, `python3 -IS ${state}/monitor.py resources.cleanup ${dockerSocket} ${run} ${state}`);
      const left = await swarm.succeed(WORKER, `docker ps -a --filter label=${label} --format '{{.Names}}'`);
      // The image store of containerd hides the files of ended containers, so the cleanup keeps them all.
      const canSeeFiles = (await swarm.succeed(WORKER, "docker info --format '{{.Driver}}'")) === 'overlay2';
      assert.deepEqual(left.split('\n').sort(), canSeeFiles ? ['data', 'newest'] : ['data', 'litter', 'newest']);
    });
  });
}
