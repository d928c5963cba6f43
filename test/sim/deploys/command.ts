import type { CliWorld } from '../../../lib/cli/command-context.ts';
import type { ServiceSpec } from '../../../lib/services/docker/service-spec.ts';
import type { Checkout } from './people/laptop.ts';

/** A version of the command line. */
export type Product = (world: CliWorld, words: readonly string[]) => Promise<number>;

/** `stalled`: no task makes progress until the command's time is over. */
export const FAULTS = ['killed', 'stalled', 'interrupted'] as const;

/** The calls to AWS that can fail for a whole command. */
export const AWS_FAULTS = ['event log', 'list of snapshots', 'wake-up', 'load balancer'] as const;
export type AwsFault = (typeof AWS_FAULTS)[number];

export interface Fault {
  /** `delayed`: no task makes progress for longer than the lock lasts, and the command has the time to wait. */
  readonly kind: (typeof FAULTS)[number] | 'delayed';
  /** After this write of the command; the first is 1. */
  readonly after: number;
}

/** A command that a person has typed, and what it has done so far. */
export interface Command {
  /** Without `everswarm` and `--yes`. */
  readonly words: readonly string[];
  /** Empty if it is about a volume. */
  readonly stack: string;
  /** Only `deploy` reads files. */
  readonly checkout?: Checkout | undefined;
  readonly fault?: Fault | undefined;
  readonly awsFault?: AwsFault | undefined;
  /** An older release of Everswarm runs it, which lacks today's guards. @default false */
  readonly isOld?: boolean;
  readonly lines: string[];
  /** Its releases, each with the specs that ran when it began. The second one is that of its undo. */
  readonly releases: { readonly number: number; readonly before: readonly ServiceSpec[] }[];
  readonly typedAt: number;
  /** When a manager has recorded the end of a release of it. */
  unlockedAt?: number;
  writes: number;
  exit?: number | 'killed';
}

export interface Refusal {
  /** Empty if it is about none. */
  readonly service: string;
  readonly text: string;
}

export const outputOf = ({ lines }: Command): string => lines.join(' ').replaceAll(/\s+/g, ' ');

export const hasMetFault = ({ fault, writes }: Command): boolean => fault !== undefined && writes >= fault.after;

/** Whether the command is a deployment that undoes its release if that fails. */
export const mayUndo = ({ words, isOld }: Command): boolean =>
  words[0] === 'deploy' &&
  (isOld ? words.includes('--rollback') : !words.includes('--no-rollback') && !words.includes('--no-wait'));

export const isRollingBack = ({ words, releases }: Command): boolean => words[0] === 'rollback' || releases.length > 1;

export function skipsIn(text: string): readonly string[] {
  return [...text.matchAll(/--skip ([^\s`]+)/g)].map(([, volume = '']) => volume);
}

export function warningsOf({ lines }: Command): readonly string[] {
  return lines.flatMap((line) => /^warning: (.*)/.exec(line)?.[1] ?? []);
}

/** A problem of the files has three lines: its place, what is wrong, and the remedy. */
const PROBLEM = /^(\S.*)\n {2}(.*)\n {2}(Use .*)/gm;

/** Why a command has ended before its first write. */
export function refusalsOf({ lines, writes }: Command): readonly Refusal[] {
  const [, error, rest = ''] = /^error: (.*)([\s\S]*)/m.exec(lines.join('\n')) ?? [];
  if (error === undefined || writes > 0) return [];
  const problems = [...rest.matchAll(PROBLEM)].map(([, place = '', found = '', remedy]) => ({
    service: / services\.([\w-]+)/.exec(place)?.[1] ?? '',
    text: `${found.replace(/^"(.*?)"/, '$1')} ${remedy}`,
  }));
  return problems.length > 0 ? problems : [{ service: '', text: error }];
}
