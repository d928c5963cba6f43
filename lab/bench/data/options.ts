import { parseArgs } from 'node:util';
import { table } from '../../../lib/cli/layout.ts';
import { UsageError } from '../../cli/usage-error.ts';
import { DEFAULT_DOCKER, type DockerRelease, dockerRelease } from '../../machines/image/recipe.ts';
import type { Row } from './rows/row.ts';
import { ROWS } from './rows/rows.ts';

export interface Options {
  readonly rows: readonly Row[];
  readonly docker: DockerRelease;
  readonly verbose: boolean;
  readonly help: boolean;
}

const ROW_LINES = table(
  ['ROW', 'THE USER'],
  ROWS.map(({ name, what }) => [name, what]),
  '  ',
);

export const HELP = `Usage: npm run bench:data -- [ROW…] [options]

Tries to lose data with "everswarm deploy", with real databases in a lab. Needs root on Linux.
It also counts the correct deployments that are refused or get a warning. Without a ROW, it plays all.

${ROW_LINES.join('\n')}

  --docker WHICH  Docker on the machines: oldest (20.10), recent (26.1, the default) or newest (28.5)
  --verbose       print the output of each command
  --help          show this help

Exit codes: 0 every row is right, 1 a row is wrong, 2 wrong usage.`;

/** @throws UsageError */
export function readOptions(args: readonly string[]): Options {
  try {
    const { values, positionals } = parseArgs({
      args: [...args],
      allowPositionals: true,
      options: {
        docker: { type: 'string', default: DEFAULT_DOCKER },
        verbose: { type: 'boolean', default: false },
        help: { type: 'boolean', short: 'h', default: false },
      },
    });
    const unknown = positionals.find((name) => !ROWS.some((row) => row.name === name));
    if (unknown !== undefined) throw new UsageError(`There is no row ${JSON.stringify(unknown)}.`);
    const rows = ROWS.filter(({ name }) => positionals.length === 0 || positionals.includes(name));
    return { ...values, rows, docker: dockerRelease(values.docker) };
  } catch (error) {
    throw new UsageError(`${error instanceof Error ? error.message : String(error)}\n\n${HELP}`);
  }
}
