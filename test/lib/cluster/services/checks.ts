import type { ListedService } from '../../../../lib/cluster/seen/service-list.ts';
import { judgeServices } from '../../../../lib/cluster/services/judge.ts';
import type { ServicesCheck } from '../../../../lib/cluster/services/judgement.ts';
import type { WatchedService } from '../../../../lib/cluster/services/records.ts';
import { createServiceEvents } from '../../../../lib/controller/loop/events/service-events.ts';

export const MINUTE = 60_000;
export const WORKS: ListedService = {
  ...{ name: 'web', mode: 'replicated', wanted: 2, running: 2, done: 0, unplaced: 0, failures: [], lastEnd: undefined },
  ...{ changedFor: 1e9, isUpdating: false, isStarting: false, isWatched: true },
};

/** What a check finds of the service `web`. `undefined`: no manager answers. */
export type Found = (Partial<ListedService> & Partial<Omit<ServicesCheck, 'now'>>) | undefined;

/** Checks once a minute. @returns the events, with their minute */
export function heard(minutes: number, found: (minute: number) => Found): readonly string[] {
  let services: readonly WatchedService[] = [];
  return Array.from({ length: minutes }, (_, minute) => {
    const seen = found(minute);
    if (seen === undefined) return [];
    const list = { services: [{ ...WORKS, ...seen }], total: 1, hasAllSuspects: true };
    const check = { list, hasDeadAddress: () => false, isRollingOut: false, ...seen, now: minute * MINUTE };
    const verdict = judgeServices(services, check);
    services = verdict.services;
    return createServiceEvents(verdict, 'demo', check.now).map(({ name, reason }) => `${minute} ${name}: ${reason}`);
  }).flat();
}

export const when = (minutes: number, found: (minute: number) => Found) =>
  heard(minutes, found).map((line) => line.split(':')[0]);

/** A service that fails at these seconds, and runs whenever it is checked. */
export const failing = (seconds: readonly number[]) => (minute: number) => {
  const ages = seconds.map((at) => minute * MINUTE - at * 1000).filter((age) => age >= 0);
  return { failures: ages.reverse().slice(0, 3), lastEnd: 1 };
};
export const every = (pace: number, from = 1) => Array.from({ length: 3600 / pace }, (_, index) => from + index * pace);
