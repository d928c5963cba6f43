// `npm run test:budget -- [CLONE]`: makes the last runs that passed, here or in another clone, the budget of their tiers.
import { resolve } from 'node:path';
import { BUDGET, LAST_RUNS, readTable, updateTable } from './budget.ts';

const clone = resolve(process.argv[2] ?? '.');
const runs = readTable(resolve(clone, LAST_RUNS));
if (Object.keys(runs).length === 0) {
  console.error(`No tier has passed in ${clone}. Run "npm test" or "bash .ci/run" there, on an idle computer.`);
  process.exit(1);
}
updateTable(BUDGET, runs);
for (const [tier, { seconds, cpuSeconds }] of Object.entries(runs)) {
  console.log(`${BUDGET}: ${tier} takes ${seconds} s and ${cpuSeconds} CPU s`);
}
