import { table } from '../../../lib/cli/terminal/layout.ts';
import { ROWS } from './rows/rows.ts';

const ROW_LINES = table(
  ['ROW', 'THE USER'],
  ROWS.map(({ name, what }) => [name, what]),
  '  ',
);

export const HELP = `Usage: npm run bench -- data [ROW…] [options]

Tries to lose data with "everswarm deploy", with real databases in a lab. Needs root on Linux.
It also counts the correct deployments that are refused or get a warning. Without a ROW, it plays all.

${ROW_LINES.join('\n')}

  --docker WHICH  Docker on the machines: oldest (20.10), recent (26.1, the default) or newest (28.5)
  --verbose       print the output of each command
  --help          show this help

Exit codes: 0 every row is right, 1 a row is wrong, 2 wrong usage.`;
