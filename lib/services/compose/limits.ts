import { problemAt, throwProblems } from './problems.ts';
import type { FilePlace, Tree, TreePath } from './values/tree.ts';

/** A Swarm stores no service of more than 1.5 MB. Source: github.com/moby/swarmkit, `MaxTransactionBytes` */
export const MOST_IN_VALUE = 2_000_000;
/** Of a file of variables or labels, also after its variables are replaced. */
export const MOST_IN_FILE = 4_000_000;
/** A few lines of aliases or variables can stand for billions. */
const MOST_IN_STACK = { values: 500_000, characters: 30_000_000 } as const;

/** Never with the value: it may be a secret. */
export const TOO_LONG = {
  found: 'is too long after its variables are replaced',
  remedy: `at most ${MOST_IN_VALUE} characters in a value`,
} as const;

export interface TreeSize {
  readonly values: number;
  /** With those of the names. */
  readonly characters: number;
}

/** Adds to a sum. @throws SpecError at the place where the sum passes a limit */
export type CountSize = (size: Partial<TreeSize>, place: FilePlace, path: TreePath) => void;

/** @param found what the error says about the place */
export function createScale(found: string): CountSize {
  const sums = { values: 0, characters: 0 };
  return (size, place, path) => {
    for (const unit of ['values', 'characters'] as const) {
      sums[unit] += size[unit] ?? 0;
      if (sums[unit] <= MOST_IN_STACK[unit]) continue;
      throwProblems([problemAt(place, path, undefined, found, `at most ${MOST_IN_STACK[unit]} ${unit} in all`)]);
    }
  };
}

export function sizeOf(tree: Tree): TreeSize {
  const size = { values: 0, characters: 0 };
  const visit = (one: Tree, name: string | number): void => {
    size.values += 1;
    size.characters += typeof name === 'string' ? name.length : 0;
    if (one.kind === 'text') size.characters += one.text.length;
    else (one.kind === 'list' ? one.items : one.fields).forEach(visit);
  };
  visit(tree, '');
  return size;
}
