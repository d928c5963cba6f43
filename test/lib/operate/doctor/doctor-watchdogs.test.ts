import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { WatchdogReport } from '../../../../lib/cluster/seen/watchdog.ts';
import { Findings } from '../../../../scripts/verify-aws/findings.ts';
import { checkWatchdog } from '../../../../scripts/verify-aws/service/watchdog.ts';
import { answered, instanceId, instanceOf, nodesOf, probeOf, wholeCluster } from '../../../support/cluster.ts';
import { createOperateWorld } from '../world.ts';
import { runDoctor } from './findings.ts';

const WORKING: WatchdogReport = { state: 'connected', restarts: 0 };

/** A cluster whose second manager has this watchdog, while the other managers' watchdogs work. */
function clusterWith(second: WatchdogReport) {
  const cluster = wholeCluster();
  for (const id of [1, 2, 3].map(instanceId)) {
    const probe = probeOf(instanceOf(cluster, id), { nodes: nodesOf(cluster) });
    cluster.probes?.set(id, answered({ ...probe, watchdog: id === instanceId(2) ? second : WORKING }));
  }
  return cluster;
}

async function doctorOn(second: WatchdogReport) {
  return (await runDoctor(clusterWith(second))).find(({ check }) => check === 'watchdog') ?? assert.fail('no check');
}

async function verify(second: WatchdogReport) {
  const findings = new Findings();
  await checkWatchdog(await createOperateWorld(clusterWith(second)), findings);
  return findings.checks.get('agent-watchdog');
}

describe('the watchdogs of the SSM agents', () => {
  it('get no warning from doctor if they work or have just started', async () => {
    const { said, findings } = await doctorOn({ state: 'starting', restarts: 0 });
    assert.match(said, /runs on 3 machines, has seen a connected SSM agent on 2, .*has restarted no agent/);
    assert.deepEqual(findings, []);
    assert.equal((await verify(WORKING))?.holds, true);
  });

  it('have their restarts shown by doctor, and a restart fails the check of verify:aws', async () => {
    const { details, findings } = await doctorOn({ state: 'connected', restarts: 4 });
    assert.deepEqual(
      [details, findings],
      [[`has restarted the agent since the boot: 4 times on ${instanceId(2)}`], []],
    );
    assert.equal((await verify({ state: 'connected', restarts: 4 }))?.holds, false);
  });

  for (const state of ['unconnected', 'no-agent', 'stopped', 'missing'] as const) {
    it(`are reported with their machine in the state ${state}`, async () => {
      const { findings } = await doctorOn({ state, restarts: 0 });
      assert.deepEqual(
        findings.map(({ severity, what }) => [severity, what.includes(instanceId(2))]),
        [['warning', true]],
      );
      assert.equal((await verify({ state, restarts: 0 }))?.holds, false);
    });
  }
});
