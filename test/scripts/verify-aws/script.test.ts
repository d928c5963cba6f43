import assert from 'node:assert/strict';
import { it } from 'node:test';
import { runScript } from '../../../lab/machines/simulated/shell/script.ts';
import { OWN_PORT, PORT, SERVICE } from '../../../scripts/verify-aws/service/script.ts';
import { address, createBench } from '../../lab/machines/simulated/bench.ts';

it('simulated machines run the services of npm run verify:aws', async () => {
  const bench = createBench();
  await bench.swarm(3, 1);
  const { world, machines } = bench.fleet;
  const chosen = { address: address(3), port: OWN_PORT };
  const host = { poweredOff: () => {}, targetsOf: async () => [chosen] };
  /** Runs a script on the first manager. */
  async function run(lines: readonly string[]): Promise<readonly string[]> {
    const machine = machines.get('i-m1');
    assert.ok(machine);
    const { exitCode, stdout, stderr } = await bench.finish(runScript({ world, host, machine }, lines.join('\n')));
    assert.equal(exitCode, 0, stderr);
    return stdout.split('\n').filter(Boolean);
  }

  await run(SERVICE.create);
  await bench.clock.advance(30_000);
  assert.equal((await run(SERVICE.ask(`http://${address(1)}:${PORT}`))).length, 2);

  await run(SERVICE.createTargets(4));
  await bench.clock.advance(30_000);
  assert.deepEqual(await run(SERVICE.ask(`http://${address(2)}:${OWN_PORT}`)), ['i-m2']);
  assert.deepEqual(await run(SERVICE.ask('http://balancer.invalid/index.html')), ['i-m3']);

  await run(SERVICE.removeTargets);
  await run(SERVICE.open);
  const services = [...(bench.fleet.swarm.state()?.services.values() ?? [])];
  assert.deepEqual(
    services.map(({ name, labels }) => [name, labels]),
    [['verify', { 'everswarm.host': '*' }]],
  );

  const { id } = bench.node('i-m3');
  await run(SERVICE.setAvailability(id, 'drain'));
  assert.equal(bench.node('i-m3').availability, 'drain');
});
