import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parseProbeReport } from '../../../lib/controller/observe/reports/probe-report.ts';
import { runScenario } from '../planted/scenario.ts';
import { FORGERIES } from './forgeries.ts';
import { invented } from './inventions.ts';

it('the reader of probes accepts some invented answers, refuses others, and throws for none', async () => {
  const verdicts = new Set<boolean>();
  await runScenario(1, {}, async (world) => {
    const dice = world.dice(91);
    for (const machine of world.fleet.machines.values()) {
      for (const forge of Object.values(FORGERIES)) {
        const answer = forge({ world: world.fleet.world, machine, dice });
        for (let round = 0; round < 30; round++) verdicts.add(parseProbeReport(invented(answer, dice)).ok);
      }
    }
  });
  assert.equal(verdicts.size, 2);
});
