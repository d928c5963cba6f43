import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { machineOf } from '../../lab/bench/addresses/machine-of.ts';
import { makeFollower } from '../../lab/bench/faults/faults.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { deployedCluster } from './deployed-cluster.ts';

const SPEC = `
cluster: silent
network: { cidr: 10.42.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10, 10.42.1.10, 10.42.2.10] } }
`;

describe("a manager's task that ends just after the leader has died silently", { skip: await unfitHost() }, () => {
  const { get } = deployedCluster('silent-leader', undefined, SPEC);
  let [withMonitor, withoutMonitor] = ['', ''];

  const run = async (machine: string, script: string) =>
    (await get().stage.engines.run(machine, ['sh', '-c', script])).stdout.trim();
  /** Each machine has a service of its own name. */
  const listStates = (machine: string) =>
    run(machine, `timeout 5 docker service ps --format '{{.CurrentState}}' ${machine} | cut -d' ' -f1 | xargs`);
  const until = (what: string, isMet: () => Promise<boolean>) =>
    get().progress.until(what, 180, async () => (await isMet()) || undefined);
  const untilStates = (machine: string, states: string) =>
    until(`${machine} has the tasks ${states}`, async () => (await listStates(machine)) === states);

  before(async () => {
    const { stage } = get();
    // Until its first election, a new manager reports over a connection of its own, which Docker does close.
    await makeFollower(get(), await machineOf(stage, 'leader'));
    const leader = await machineOf(stage, 'leader');
    const followers = (await stage.machines.running('managers')).map(({ id }) => id).filter((id) => id !== leader);
    [withMonitor = '', withoutMonitor = ''] = followers;
    for (const id of followers) {
      const options = `--detach --no-resolve-image --name ${id} --constraint node.hostname==${id}`;
      await run(id, `docker service create ${options} busybox sleep 9999`);
      await untilStates(id, 'Running');
      await until(
        'the monitor runs',
        async () => (await run(id, 'systemctl is-active everswarm-monitor')) === 'active',
      );
    }
    await stage.switchControllerOff();
    await until('the controller is idle', () => stage.controllerIsIdle());
    await run(withoutMonitor, 'systemctl stop everswarm-monitor');
    await stage.kill(leader, 'fail-host');
    await Promise.all(followers.map((id) => run(id, `docker kill $(docker ps -qf name=^${id})`)));
  });

  it('is replaced while the leader is still dead', async () => {
    await untilStates(withMonitor, 'Running Failed');
    assert.notEqual(await run(withMonitor, `docker ps -qf name=^${withMonitor}`), '');
  });

  it('counts as running for as long as its machine has no monitor', async () => {
    assert.equal(await listStates(withoutMonitor), 'Running');
    await run(withoutMonitor, 'systemctl start everswarm-monitor');
    await untilStates(withoutMonitor, 'Running Failed');
  });
});
