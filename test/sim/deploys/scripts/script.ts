import { createDice, type Dice } from '../../dice.ts';
import { AWS_FAULTS, type AwsFault, FAULTS, type Fault } from '../command.ts';
import type { Version } from './shop.ts';

export interface Step {
  /** A command without `everswarm` and `--yes`. `SNAPSHOT` stands for one of `shop_data`. */
  readonly line: string;
  /** The commit that the person checks out first. @default the same as before */
  readonly version?: Version;
  /** @default none */
  readonly fault?: Fault | undefined;
  /** @default AWS works */
  readonly awsFault?: AwsFault | undefined;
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
  /** After the first step, other teams nearly fill the ingress network. @default false */
  readonly isCrowded?: boolean;
  /** How long a snapshot stays pending. @default 0 */
  readonly snapshotDuration?: number;
  readonly steps: readonly Step[];
}

export const RESTORE = 'rollback shop --restore shop_data';
/** Stands for the `rollback --restore` that the previous command has printed. */
export const ADVISED_RESTORE = 'rollback shop AS-ADVISED';
export const FROM_BACKUP = 'volumes restore shop_data --backup SNAPSHOT';
export const COPY = 'volumes restore staging_data --from shop_data';

const FLAWS = [
  'crashes',
  'slow',
  'migration-fails',
  'migration-is-long',
  'answers-500',
  'answers-503',
  'stops-slowly',
  'drops-column-and-worker-fails',
] as const;
const FLAGS = ['--no-rollback', '', '', '--timeout 60s', '--no-rollback --timeout 90s', '--no-wait', '--prune'];
const OTHERS: readonly (readonly string[])[] = [
  ['rollback shop'],
  ['rollback shop'],
  ['rollback shop --earlier'],
  [`${RESTORE} --earlier`],
  ['rollback shop --to 1'],
  ['rollback shop --to 2'],
  ['rollback shop --no-wait'],
  [RESTORE],
  [RESTORE, 'restart shop_web'],
  [RESTORE, RESTORE],
  [FROM_BACKUP, 'deploy shop'],
  ['volumes backup shop_data'],
  ['deploy staging', COPY, 'deploy staging'],
  ['deploy shop'],
  ['scale shop_web=0'],
  ['scale shop_web=0', 'scale shop_web=1'],
  ['scale shop_web=2'],
  ['restart shop'],
  ['docker service update shop_web'],
  ['docker service update shop_search'],
];
const STEPS = 8;

function circumstances({ chance, pick }: Dice, line: string): Omit<Step, 'line'> {
  const fault = {
    kind: pick(['killed', 'delayed', ...FAULTS] as const) ?? 'killed',
    after: pick([1, 2, 3, 4, 5, 6]) ?? 1,
  };
  // `volumes` takes no lock, and the controller continues without it.
  const isOrder = line.startsWith('volumes');
  return {
    fault: chance(0.4) ? fault : undefined,
    awsFault: !isOrder && chance(0.2) ? pick(AWS_FAULTS) : undefined,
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

function versionOf({ chance, pick }: Dice, number: number, hasSearch: boolean): Version {
  return { number, hasSearch, flaw: chance(0.55) ? pick(FLAWS) : undefined, hasMailer: chance(0.3) };
}

/** After a fault, most people type the same command again. */
function withRepetition(dice: Dice, step: Step): readonly Step[] {
  const repeats = step.fault !== undefined && !step.line.startsWith('volumes') && dice.chance(0.5);
  return repeats ? [step, { line: step.line, ...circumstances(dice, step.line) }] : [step];
}

export function scriptOf(seed: number): Script {
  const dice = createDice(seed, 1);
  const steps: Step[] = [{ line: 'deploy shop', version: { number: 1 } }];
  const add = (line: string, version?: Version) =>
    steps.push(...withRepetition(dice, { line, version, ...circumstances(dice, line) }));
  let hasSearch = false;
  while (steps.length < STEPS) {
    hasSearch ||= dice.chance(0.05);
    if (dice.chance(0.6)) add(`deploy shop ${dice.pick(FLAGS)}`.trim(), versionOf(dice, steps.length + 1, hasSearch));
    else for (const line of dice.pick(OTHERS) ?? []) add(line);
  }
  // Only a rollback shows what the history has made of it all.
  add(dice.pick(['rollback shop', 'rollback shop', 'rollback shop --earlier', RESTORE]) ?? '');
  const traits = { hasStep: seed % 2 === 0, isCrowded: seed % 5 === 0 };
  const script = { ...traits, steps: seed % 3 === 0 ? withNotes(createDice(seed, 2), steps) : steps };
  return seed % 7 === 4 ? withMigrationsAtStart(script) : script;
}

/** The releases of such an app get routine snapshots, which also meet the limits of EBS. */
function withMigrationsAtStart(script: Script): Script {
  const steps = script.steps.map((step) => ({
    ...step,
    version: step.version && { ...step.version, migratesAtStart: true },
  }));
  return { ...script, steps, snapshotDuration: 20_000 };
}
