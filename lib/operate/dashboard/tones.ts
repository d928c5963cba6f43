import type { MachineOverview } from '../overview/machine-overview.ts';

/** How a machine, service or other item on the dashboard is doing, which decides its colour and its sign. */
export type DashboardTone = 'good' | 'busy' | 'bad' | 'unsure';

/** Signs next to the colours, for people who can't tell the colours apart. */
export const SIGNS: Readonly<Record<DashboardTone | 'off', string>> = {
  good: '✓',
  busy: '…',
  bad: '✕',
  unsure: '?',
  off: '–',
};

type Condition = MachineOverview['condition'];

/** The order in which machines are drawn: the worst first. */
export const CONDITIONS: readonly Condition[] = ['unhealthy', 'missing', 'unknown', 'starting', 'leaving', 'healthy'];

export const CONDITION_TONES: Readonly<Record<Condition, DashboardTone>> = {
  unhealthy: 'bad',
  missing: 'bad',
  unknown: 'unsure',
  starting: 'busy',
  leaving: 'busy',
  healthy: 'good',
};
