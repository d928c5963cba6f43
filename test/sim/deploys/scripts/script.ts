import { createDice, type Dice } from '../../dice.ts';
import { FAULTS, type Fault } from '../command.ts';
import type { Version } from './shop.ts';

export interface Step {
  /** A command without `everswarm` and `--yes`. `SNAPSHOT` stands for one of `shop_data`. */
  readonly line: string;
  /** The commit that the person checks out first. @default the same as before */
  readonly version?: Version;
  /** @default none */
  readonly fault?: Fault | undefined;
  /** A second person types the next command after these seconds. @default it comes after this one's end */
  readonly overlap?: number | undefined;
  /** The seconds between its end and the next command. @default 0 */
  readonly pause?: number;
  /** Which snapshot, counted from the oldest. @default 0 */
  readonly snapshot?: number;
}

export interface Script {
  /** A release step migrates, instead of a service. */
  readonly hasStep: boolean;
  readonly steps: readonly Step[];
}

export const RESTORE = 'rollback shop --restore shop_data';
export const FROM_BACKUP = 'volumes restore shop_data --backup SNAPSHOT';
export const COPY = 'volumes restore staging_data --from shop_data';

const FLAWS = [undefined, undefined, undefined, 'crashes', 'slow', 'migration-fails', 'migration-is-long'] as const;
const DEPLOYS = ['deploy shop', 'deploy shop', 'deploy shop --rollback', 'deploy shop --rollback --timeout 60s'];
const OTHERS: readonly (readonly string[])[] = [
  ['rollback shop'],
  ['rollback shop'],
  ['rollback shop --earlier'],
  ['rollback shop --to 1'],
  [RESTORE],
  [RESTORE, 'restart shop_web'],
  [RESTORE, RESTORE],
  [FROM_BACKUP, 'deploy shop'],
  ['volumes backup shop_data'],
  ['deploy staging', COPY, 'deploy staging'],
  ['deploy shop'],
  ['scale shop_web=0'],
  ['scale shop_web=2'],
  ['restart shop'],
  ['docker service update shop_web'],
  ['docker service update shop_search'],
];
const STEPS = 8;

function circumstances({ chance, pick }: Dice, line: string): Omit<Step, 'line'> {
  const fault = { kind: pick(['killed', ...FAULTS] as const) ?? 'killed', after: pick([1, 2, 3, 4, 5, 6]) ?? 1 };
  // `volumes` takes no lock, and the controller continues without it.
  const isOrder = line.startsWith('volumes');
  return {
    fault: chance(0.4) ? fault : undefined,
    overlap: !isOrder && chance(0.2) ? pick([1, 4, 8, 15, 30]) : undefined,
    pause: pick(isOrder ? [20] : [0, 10, 60, 200]) ?? 0,
    snapshot: pick([0, 1, 2, 3]) ?? 0,
  };
}

export const NOTES = { source: 'notes', target: '/srv/data' };
const NOTES_MOUNTS = [[NOTES], [{ ...NOTES, source: 'papers' }], [{ ...NOTES, target: '/srv' }], []];

/** Versions also rename, move and drop a mount. Most people give its data up, and the others must be refused. */
function withNotes({ chance, pick }: Dice, steps: readonly Step[]): readonly Step[] {
  let notes: Version['notes'] = [NOTES];
  return steps.map((step, index) => {
    if (index > 0 && step.version && chance(0.5)) notes = pick(NOTES_MOUNTS);
    const consents = /^(deploy|rollback) shop/.test(step.line) && chance(0.7);
    const line = consents ? `${step.line} --skip shop_notes --skip shop_papers` : step.line;
    return { ...step, line, version: step.version && { ...step.version, notes } };
  });
}

export function scriptOf(seed: number): Script {
  const dice = createDice(seed, 1);
  const steps: Step[] = [{ line: 'deploy shop', version: { number: 1 } }];
  let hasSearch = false;
  while (steps.length < STEPS) {
    hasSearch ||= dice.chance(0.08);
    const version = dice.chance(0.5) ? { number: steps.length + 1, flaw: dice.pick(FLAWS), hasSearch } : undefined;
    const lines = version ? [dice.pick(DEPLOYS) ?? ''] : (dice.pick(OTHERS) ?? []);
    steps.push(...lines.map((line) => ({ line, version, ...circumstances(dice, line) })));
  }
  return { hasStep: seed % 2 === 0, steps: seed % 3 === 0 ? withNotes(createDice(seed, 2), steps) : steps };
}
