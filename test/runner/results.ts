import { dirname } from 'node:path';
import { table } from '../../lab/cli/output.ts';
import type { Batch } from './batches.ts';
import type { Spending } from './budget.ts';
import type { Cost, Failure, Message } from './messages.ts';

const SLOWEST = 15;

type Times = Omit<Cost, 'kind' | 'file'>;
type Row = Times & { readonly name: string };

/** What all batches of a run have reported. */
export class Results {
  readonly failures: Failure[] = [];
  readonly counts = { pass: 0, skipped: 0 };
  readonly #costs: Cost[] = [];
  readonly #skipped: Extract<Message, { kind: 'skipped' }>[] = [];

  add(message: Message): void {
    if (message.kind === 'ended') this.counts[message.outcome] += 1;
    if (message.kind === 'skipped') this.#skipped.push(message);
    if (message.kind === 'failed') this.failures.push(message);
    if (message.kind === 'cost') this.#costs.push(message);
  }

  get tests(): number {
    return this.counts.pass + this.counts.skipped + this.failures.length;
  }

  /** What has not run, under each reason. */
  skipped(): readonly string[] {
    return [...Map.groupBy(this.#skipped, ({ reason }) => reason)].flatMap(([reason, tests]) => [
      `Skipped (${reason}):`,
      ...tests.map(({ name }) => `  ${name}`),
    ]);
  }

  /** The files that took the most seconds, and those that took the most CPU seconds. */
  slowest(): readonly string[] {
    const files = [...Map.groupBy(this.#costs, ({ file }) => file)].map(([name, costs]) => ({ name, ...sum(costs) }));
    const most = (key: 'seconds' | 'cpuSeconds') => files.toSorted((a, b) => b[key] - a[key]).slice(0, SLOWEST);
    return costTable('slowest files', [...new Set([...most('cpuSeconds'), ...most('seconds')])]);
  }

  /** The cost of each batch, the highest first. */
  costs(batches: readonly Batch[]): readonly string[] {
    return costTable(
      'batch',
      this.#rows(batches).toSorted((a, b) => b.cpuSeconds - a.cpuSeconds),
    );
  }

  spending(batches: readonly Batch[], seconds: number): Spending {
    const rows = this.#rows(batches).toSorted((a, b) => a.name.localeCompare(b.name, 'en'));
    return {
      seconds: Math.round(seconds),
      cpuSeconds: Math.round(sum(rows).cpuSeconds),
      batches: Object.fromEntries(rows.map(({ name, cpuSeconds }) => [name, Math.round(cpuSeconds)])),
    };
  }

  #rows(batches: readonly Batch[]): readonly Row[] {
    return batches
      .map(({ name, files }) => ({ name, ...sum(this.#costs.filter(({ file }) => files.includes(file))) }))
      .filter(({ seconds }) => seconds > 0);
  }

  totals(seconds: number): readonly string[] {
    const { pass, skipped } = this.counts;
    const cpu = sum(this.#costs).cpuSeconds.toFixed(0);
    const counts = Object.entries({ tests: this.tests, pass, fail: this.failures.length, skipped });
    return [...counts.map(([what, count]) => `ℹ ${what} ${count}`), `ℹ ${seconds.toFixed(0)} s, ${cpu} CPU s`];
  }
}

function sum(costs: readonly Times[]): Times {
  const total = (key: keyof Times) => costs.reduce((soFar, cost) => soFar + cost[key], 0);
  return { seconds: total('seconds'), cpuSeconds: total('cpuSeconds'), machineSeconds: total('machineSeconds') };
}

function costTable(title: string, rows: readonly Row[]): readonly string[] {
  return table(
    ['seconds', 'CPU seconds', 'on machines', title],
    rows.map(({ name, seconds, cpuSeconds, machineSeconds }) => [
      seconds.toFixed(1),
      cpuSeconds.toFixed(1),
      machineSeconds > 0 ? machineSeconds.toFixed(1) : '',
      name,
    ]),
  );
}

export function describeFailure({ file, name, error }: Failure): string {
  return `✖ ${file}${name === undefined ? '' : `: ${name}`}\n${error.replaceAll(/^/gm, '  ')}\n`;
}

/** The command that runs a failed test alone. */
export function rerunCommand({ file, name }: Failure): string {
  const path = file.replace(/^test\//, '');
  // A file that only defines tests can't run by itself. A file in the same folder uses it.
  const where = path.endsWith('.test.ts') ? path : dirname(path);
  return `npm test -- ${where}${name === undefined ? '' : ` '${name.replaceAll("'", String.raw`'\''`)}'`}`;
}
