import { parseArgs } from 'node:util';
import { UsageError } from '../cli/usage-error.ts';
import { DEFAULT_DOCKER, type DockerRelease, dockerRelease } from '../machines/image/recipe.ts';

export interface Options<Row> {
  readonly rows: readonly Row[];
  readonly docker: DockerRelease;
  readonly verbose: boolean;
  readonly help: boolean;
}

/** Reads the command line of a benchmark with rows. Without a row's name, it chooses all. @throws UsageError */
export function readOptions<Row extends { readonly name: string }>(
  args: readonly string[],
  all: readonly Row[],
  help: string,
): Options<Row> {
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
    const unknown = positionals.find((name) => !all.some((row) => row.name === name));
    if (unknown !== undefined) throw new UsageError(`There is no row ${JSON.stringify(unknown)}.`);
    const rows = all.filter(({ name }) => positionals.length === 0 || positionals.includes(name));
    return { ...values, rows, docker: dockerRelease(values.docker) };
  } catch (error) {
    throw new UsageError(`${error instanceof Error ? error.message : String(error)}\n\n${help}`);
  }
}
