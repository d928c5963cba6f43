import assert from 'node:assert/strict';
import { it } from 'node:test';
import { describeBootConsole } from '../../../../lib/aws/boot/boot-console.ts';
import { systemClock } from '../../../../lib/base/system-clock.ts';
import { pollUntil } from '../../../../lib/base/waiting.ts';
import { RealCluster } from './real-cluster.ts';

it('real machines say on their console and in their probe how far the boot has come', async () => {
  await using cluster = await RealCluster.create(`fb${process.pid}`);
  const stories = [
    [undefined, /has finished/, undefined],
    ['breaks-docker', /does not start: unable to configure .* log-opts: \(\.\.\.\)$/, undefined],
    ['hangs-boot', /closing the Swarm's ports/, "closing the Swarm's ports"],
    ['ignores-user-data', /is empty|has no line/, 'none'],
  ] as const;
  for (const [index, [flaw, expected, step]] of stories.entries()) {
    const machine = { instanceId: `i-0000000${index}`, privateIp: `10.42.0.1${index}`, ...(flaw && { flaw }) };
    await cluster.launch(machine);
    await cluster.shell(machine, 'cloud-init status --wait');
    const read = () => describeBootConsole(cluster.fleet.readConsole(machine.instanceId));
    const pacing = { clock: systemClock, interval: 200, deadline: systemClock.monotonic() + 60_000 };
    await pollUntil(async () => expected.test(read()) || undefined, pacing);
    assert.match(read(), expected);
    assert.equal((await cluster.probe(machine)).bootStep, step);
    await cluster.fleet.stop(machine.instanceId, 'kill');
  }
});
