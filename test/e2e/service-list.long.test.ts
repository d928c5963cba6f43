import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { documentScript } from '../../lib/aws/ssm/documents/documents.ts';
import type { ListedService } from '../../lib/cluster/seen/service-list.ts';
import { KILLED } from '../../lib/cluster/services/symptoms.ts';
import { parseServiceReport } from '../../lib/controller/observe/services.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { MANAGER, sharedSwarm } from './small-swarm.ts';

const IMAGE = 'busybox:latest';

/** By name: the options, what `docker service ps` must show first, and what the list must say then. */
const SERVICES: Readonly<Record<string, readonly [string, string, Partial<ListedService>]>> = {
  'list-global': [`--mode global ${IMAGE} sleep 1d`, 'Running.*Running', { mode: 'global', wanted: 2, running: 2 }],
  'list-stopped': [`--replicas 0 --label everswarm.notify=false ${IMAGE}`, '^$', { wanted: 0, isWatched: false }],
  'list-once': [`--restart-condition none ${IMAGE} true`, 'Complete', { wanted: 0, done: 1, failures: [] }],
  'list-job': [`--mode replicated-job ${IMAGE} true`, 'Complete', { mode: 'job', wanted: 0, done: 1 }],
  'list-unplaced': [`--constraint node.id==none ${IMAGE}`, 'Pending', { running: 0, unplaced: 1, isStarting: true }],
  'list-missing': [`--restart-condition none ${IMAGE} /none`, 'Failed', { wanted: 1, running: 0, isStarting: false }],
  'list-exits': [`--restart-delay 1s ${IMAGE} true`, 'Complete.*Complete', { wanted: 1, lastEnd: 0 }],
  'list-crashes': [`--restart-delay 1s ${IMAGE} sh -c 'exit 3'`, 'Failed.*Failed.*Failed', { wanted: 1, lastEnd: 3 }],
  'list-unhealthy': [
    `--constraint node.role==manager --health-cmd false --health-interval 1s ${IMAGE} ` +
      `sh -c 'trap "exit 0" TERM; sleep 1d & wait'`,
    'Complete',
    { wanted: 1, lastEnd: 'unhealthy' },
  ],
  'list-hungry': [
    `--restart-condition none --limit-memory 32M ${IMAGE} dd if=/dev/zero of=/dev/null bs=128M count=1`,
    'Failed\\|Complete',
    { lastEnd: KILLED },
  ],
};

describe('the document `services` on real engines', { skip: await unfitHost() }, () => {
  it('tells services that work or have finished from those that fail', async (context) => {
    const swarm = await sharedSwarm('recent');
    const run = (...lines: readonly string[]) => swarm.succeed(MANAGER, ['set -e', ...lines].join('\n'));
    context.after(() => run(`docker service rm ${Object.keys(SERVICES).join(' ')}`));
    const all = Object.entries(SERVICES);
    await run(
      ...all.map(([name, [options]]) => `docker service create -d --no-resolve-image --init --name ${name} ${options}`),
      ...all.map(([name, [, shown]]) => {
        const states = `docker service ps --format '{{.CurrentState}}' ${name}`;
        return `until echo $(${states}) | grep -q '${shown}'; do sleep 0.2; done`;
      }),
    );
    const report = await swarm.succeed(MANAGER, documentScript('demo', 'services').replace('{{ sites }}', ''));
    const listed = new Map(parseServiceReport(report, 'i-0000000a')?.services.map((one) => [one.name, one]));
    for (const [name, [, , expected]] of all) {
      assert.deepEqual(listed.get(name), { ...listed.get(name), ...expected });
    }
    assert.equal(listed.get('list-crashes')?.failures.length, 3);
  });
});
