import assert from 'node:assert/strict';
import { it } from 'node:test';
import * as fc from 'fast-check';
import { parseStartTrial } from '../../../../lib/controller/observe/start-trial.ts';

const REPORT = 'everswarm-start-trial 1\ninstance i-1\ntasks 2\nleftovers 4097,7\ncontainer failed\nend\n';

it('a trial counts only for its own machine', () => {
  assert.deepEqual(parseStartTrial(REPORT, 'i-1'), { container: 'failed', leftovers: [4097, 7], runningTasks: 2 });
  assert.equal(parseStartTrial(REPORT, 'i-2'), undefined);
});

it('a garbled trial passes on only numbers that the table can store', async () => {
  const isPlain = (at: number, text: string) => {
    const trial = parseStartTrial(REPORT.slice(0, at) + text + REPORT.slice(at), 'i-1');
    return (
      trial === undefined ||
      [trial.runningTasks ?? 0, ...trial.leftovers].every((one) => Number.isSafeInteger(one) && one >= 0)
    );
  };
  const noise = fc.oneof(fc.string(), fc.bigInt().map(String));
  await fc.assert(fc.property(fc.nat(REPORT.length), noise, isPlain), { seed: 1, numRuns: 500 });
});
