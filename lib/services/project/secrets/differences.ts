import { compareText } from '../../../base/text/text-order.ts';
import type { StoredFile } from '../../compose/secret-source.ts';
import type { StoredFiles } from './stored-files.ts';
import { entriesIn } from './variables.ts';

export type Verb = 'added' | 'changed' | 'removed';

/** How a file differs from another one of its name. It has no value. */
export interface FileChange {
  readonly file: string;
  readonly verb: Verb;
  /** None if the file has no variables, or differs only in other lines. */
  readonly variables: readonly { readonly name: string; readonly verb: Verb }[];
}

export function changesBetween(before: StoredFiles, after: StoredFiles): readonly FileChange[] {
  return verbsOf(before, after, isSame).map(({ name: file, verb }) => {
    const variables = verbsOf(variablesOf(before.get(file)), variablesOf(after.get(file)), (a, b) => a === b);
    return { file, verb, variables };
  });
}

export function variablesOf(file: StoredFile | undefined): ReadonlyMap<string, string> {
  return file?.hasVariables ? entriesIn(file.content) : new Map();
}

const isSame = (a: StoredFile, b: StoredFile): boolean => Buffer.compare(a.content, b.content) === 0;

function verbsOf<T>(before: ReadonlyMap<string, T>, after: ReadonlyMap<string, T>, same: (a: T, b: T) => boolean) {
  const names = [...new Set([...before.keys(), ...after.keys()])].toSorted(compareText);
  return names.flatMap((name): FileChange['variables'] => {
    const [old, fresh] = [before.get(name), after.get(name)];
    if (old === undefined) return [{ name, verb: 'added' }];
    if (fresh === undefined) return [{ name, verb: 'removed' }];
    return same(old, fresh) ? [] : [{ name, verb: 'changed' }];
  });
}

/** Whether both touch the same variable, or one of them a whole file of the other. */
export function overlap(ours: readonly FileChange[], theirs: readonly FileChange[]): boolean {
  const isWhole = ({ verb, variables }: FileChange): boolean => verb === 'removed' || variables.length === 0;
  const meet = (a: FileChange, b: FileChange): boolean =>
    isWhole(a) || isWhole(b) || a.variables.some(({ name }) => b.variables.some((other) => other.name === name));
  return ours.some((one) => theirs.some((other) => other.file === one.file && meet(one, other)));
}

/** Whether a value is replaced or removed. */
export function losesValues(changes: readonly FileChange[]): boolean {
  const onlyAdds = ({ variables }: FileChange) =>
    variables.length > 0 && variables.every(({ verb }) => verb === 'added');
  return changes.some((one) => one.verb !== 'added' && !onlyAdds(one));
}

/** E.g. `A, B added; C changed`. */
export function variablesInWords(
  { variables }: FileChange,
  words: Readonly<Record<Verb, string>> = { changed: 'changed', added: 'added', removed: 'removed' },
): string {
  return Object.entries(words)
    .map(([verb, word]) => ({ word, names: variables.filter((one) => one.verb === verb).map(({ name }) => name) }))
    .flatMap(({ word, names }) => (names.length === 0 ? [] : [`${names.join(', ')} ${word}`]))
    .join('; ');
}

/** E.g. `.env: A changed. key.pem added`. */
export function changesInWords(changes: readonly FileChange[]): string {
  const inWords = (one: FileChange): string =>
    one.verb === 'changed' && one.variables.length > 0
      ? `${one.file}: ${variablesInWords(one)}`
      : `${one.file} ${one.verb}`;
  return changes.map(inWords).join(', ');
}
