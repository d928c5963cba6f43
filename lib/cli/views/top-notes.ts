import { shortList } from '../../base/text/few.ts';
import type { MachineUsage, ServiceUsage, UsageOverview } from '../../services/commands/usage/usage-overview.ts';
import { formatDollars } from '../../spec/cost/dollars.ts';
import { PRICE_LIST } from '../../spec/cost/prices.ts';
import type { TextTone } from '../terminal/style.ts';
import { formatComposeSize, NEAR_LIMIT } from './services/usage-table.ts';

export interface TopNote {
  readonly tone: TextTone;
  readonly text: string;
}

/**
 * The warnings below the tables of `everswarm top`, the most urgent first. Services or machines with the same warning
 * share one sentence.
 */
export function topNotes({ services = [], machines }: UsageOverview): readonly TopNote[] {
  return [...limitNotes(services), ...silenceNotes(machines), ...creditNotes(machines)];
}

function limitNotes(services: readonly ServiceUsage[]): readonly TopNote[] {
  const findNearLimit = (key: 'cpus' | 'memoryBytes') =>
    services.flatMap(({ name, tasks }) => {
      const task = tasks.find(({ used, limit }) => (used?.[key] ?? 0) >= NEAR_LIMIT * (limit[key] ?? Number.NaN));
      return task === undefined ? [] : [{ name, task }];
    });
  const full = findNearLimit('memoryBytes').map(
    ({ name, task: { used, limit } }) =>
      `${name} (${formatComposeSize(used?.memoryBytes ?? 0)} of ${formatComposeSize(limit.memoryBytes ?? 0)})`,
  );
  const slowed = findNearLimit('cpus').map(({ name }) => name);
  const notes: TopNote[] = [];
  if (full.length > 0) {
    notes.push({ tone: 'bad', text: `Near the memory limit, where a task is killed: ${shortList(full)}.` });
  }
  if (slowed.length > 0) {
    notes.push({ tone: 'busy', text: `Near the CPU limit, where a task is slowed down: ${shortList(slowed)}.` });
  }
  return notes;
}

/** The most reasons to give for machines that don't answer. Each machine can have a different reason. */
const MAX_REASONS = 3;

function silenceNotes(machines: readonly MachineUsage[]): readonly TopNote[] {
  const silent = machines.filter(({ noAnswer }) => noAnswer !== undefined);
  return [...Map.groupBy(silent, ({ noAnswer }) => noAnswer)]
    .slice(0, MAX_REASONS)
    .map(([reason, affected]) => ({ tone: 'busy', text: `No answer from ${listMachineNames(affected)}: ${reason}` }));
}

function creditNotes(machines: readonly MachineUsage[]): readonly TopNote[] {
  const busy = machines.filter(({ surcharge }) => surcharge !== undefined);
  return [...Map.groupBy(busy, ({ instanceType }) => instanceType)].flatMap(([type, affected]): TopNote[] => {
    const { baseline, price, instead } = affected[0]?.surcharge ?? {};
    if (price === undefined || instead === undefined) return [];
    const credits = affected.reduce((sum, { surcharge }) => sum + (surcharge?.credits ?? 0), 0) / affected.length;
    const [verb, who] = affected.length === 1 ? ['uses', 'it'] : ['use', 'each'];
    const other = `${instead.instanceType} needs no credits and costs ${formatDollars(instead.price)}`;
    const advice =
      instead.price < price + credits ? `Choose ${other.replace(' ', ': it ')}.` : `That is still cheaper: ${other}.`;
    const text =
      `${listMachineNames(affected)} ${verb} more than the ${baseline} % of CPU that the price of a ${type} includes. ` +
      `If that lasts, ${who} costs ${formatDollars(price + credits)} a month instead of ${formatDollars(price)} ` +
      `(prices of ${PRICE_LIST.region}). ${advice}`;
    return [{ tone: 'busy', text }];
  });
}

function listMachineNames(machines: readonly MachineUsage[]): string {
  return shortList(machines.map(({ address, instanceId }) => address ?? instanceId));
}
