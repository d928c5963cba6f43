import { SpecError, type SpecProblem } from '../../spec/error.ts';
import { formatPath } from '../../spec/read/problems.ts';
import type { FilePlace, TreePath } from './values/tree.ts';

/** Collects the mistakes of all Compose files, so that one error reports them together. */
export interface ComposeProblems {
  /**
   * Adds a mistake.
   * @param value is shown to the user. Pass `undefined` if the path says enough, or if the value may be a secret.
   */
  add(place: FilePlace, path: TreePath, value: string | undefined, found: string, remedy: string): void;
  /** Adds the problems of a `SpecError` from a file that can't be read. Any other error is thrown again. */
  addAll(error: unknown, file: string): void;
  readonly all: readonly SpecProblem[];
}

export function createComposeProblems(): ComposeProblems {
  const all: SpecProblem[] = [];
  const reported = new Set<string>();
  return {
    all,
    add(place, path, value, found, remedy) {
      const problem = problemAt(place, path, value, found, remedy);
      // Reports each mistake only once, although several services can share the wrong value through a YAML anchor.
      const key = JSON.stringify([place, value, found]);
      if (!reported.has(key)) all.push(problem);
      reported.add(key);
    },
    addAll(error, file) {
      if (!(error instanceof SpecError)) throw error;
      all.push(...error.problems.map((problem) => ({ source: file, ...problem })));
    },
  };
}

export function problemAt(
  { file, line, column }: FilePlace,
  path: TreePath,
  value: string | undefined,
  found: string,
  remedy: string,
): SpecProblem {
  return { path: formatPath(path), value, found, remedy, position: { line, column }, source: file };
}

/**
 * Stops the command if any mistake was found in the Compose files.
 * @throws SpecError with all problems, in the order of the files
 */
export function assertNoProblems({ all }: Pick<ComposeProblems, 'all'>): void {
  if (all.length > 0) throwProblems(all);
}

export function throwProblems(all: readonly SpecProblem[]): never {
  const files = [...new Set(all.map(({ source }) => source ?? ''))];
  const sortKeyOf = ({ source, position }: SpecProblem) => [
    files.indexOf(source ?? ''),
    position?.line ?? 0,
    position?.column ?? 0,
  ];
  const sorted = all
    .map((problem) => ({ problem, order: sortKeyOf(problem) }))
    .sort(({ order: a }, { order: b }) => a.map((one, at) => one - (b[at] ?? 0)).find((one) => one !== 0) ?? 0);
  throw new SpecError(
    sorted.map(({ problem }) => problem),
    files.join(' and '),
  );
}

/**
 * A mistake in the Compose files for which `deploy` refuses them: where it is, what is wrong, and what to write
 * instead.
 */
export interface ComposeProblem {
  readonly place: FilePlace;
  readonly path: TreePath;
  /** The value to show. Leave it out if the path says enough, or if the value may be a secret. */
  readonly value?: string | undefined;
  /** What is wrong, as the words that follow the path and the value, such as `is not a port`. */
  readonly found: string;
  /** What to write instead, as the words that complete "Use …". */
  readonly remedy: string;
}
