import { compareText } from '../../../base/text/text-order.ts';
import type { StoredFile } from '../../compose/secret-source.ts';
import type { StoredFiles } from './stored-files.ts';
import { readTypedVariables } from './variables.ts';

export type ChangeVerb = 'added' | 'changed' | 'removed';

/** How two versions of a file of secrets differ. It contains only names, and no values. */
export interface SecretFileChange {
  readonly file: string;
  readonly verb: ChangeVerb;
  /** The changed variables. The list is empty if the file has no variables, or differs only in other lines. */
  readonly variables: readonly { readonly name: string; readonly verb: ChangeVerb }[];
}

export function changesBetween(before: StoredFiles, after: StoredFiles): readonly SecretFileChange[] {
  return diffMaps(before, after, isSame).map(({ name: file, verb }) => {
    const variables = diffMaps(
      variablesOfStoredFile(before.get(file)),
      variablesOfStoredFile(after.get(file)),
      (a, b) => a === b,
    );
    return { file, verb, variables };
  });
}

export function variablesOfStoredFile(file: StoredFile | undefined): ReadonlyMap<string, string> {
  return file?.hasVariables ? readTypedVariables(file.content) : new Map();
}

const isSame = (a: StoredFile, b: StoredFile): boolean => Buffer.compare(a.content, b.content) === 0;

function diffMaps<T>(before: ReadonlyMap<string, T>, after: ReadonlyMap<string, T>, same: (a: T, b: T) => boolean) {
  const names = [...new Set([...before.keys(), ...after.keys()])].toSorted(compareText);
  return names.flatMap((name): SecretFileChange['variables'] => {
    const old = before.get(name);
    const fresh = after.get(name);
    if (old === undefined) return [{ name, verb: 'added' }];
    if (fresh === undefined) return [{ name, verb: 'removed' }];
    return same(old, fresh) ? [] : [{ name, verb: 'changed' }];
  });
}

/**
 * Whether two sets of changes conflict: both change the same variable, or one changes a whole file that the other
 * touches.
 */
export function secretChangesOverlap(ours: readonly SecretFileChange[], theirs: readonly SecretFileChange[]): boolean {
  const affectsWholeFile = ({ verb, variables }: SecretFileChange): boolean =>
    verb === 'removed' || variables.length === 0;
  const conflict = (a: SecretFileChange, b: SecretFileChange): boolean =>
    affectsWholeFile(a) ||
    affectsWholeFile(b) ||
    a.variables.some(({ name }) => b.variables.some((other) => other.name === name));
  return ours.some((one) => theirs.some((other) => other.file === one.file && conflict(one, other)));
}

/** Whether these changes to stored secrets replace or remove an existing value, and don't only add new ones. */
export function losesValues(changes: readonly SecretFileChange[]): boolean {
  const onlyAdds = ({ variables }: SecretFileChange) =>
    variables.length > 0 && variables.every(({ verb }) => verb === 'added');
  return changes.some((one) => one.verb !== 'added' && !onlyAdds(one));
}

/** Describes the changed variables of a file, e.g. `A, B added; C changed`. */
export function describeChangedVariables(
  { variables }: SecretFileChange,
  words: Readonly<Record<ChangeVerb, string>> = { changed: 'changed', added: 'added', removed: 'removed' },
): string {
  return Object.entries(words)
    .map(([verb, word]) => ({ word, names: variables.filter((one) => one.verb === verb).map(({ name }) => name) }))
    .flatMap(({ word, names }) => (names.length === 0 ? [] : [`${names.join(', ')} ${word}`]))
    .join('; ');
}

/** Describes changed files, e.g. `.env: A changed, key.pem added`. */
export function describeSecretChanges(changes: readonly SecretFileChange[]): string {
  const inWords = (one: SecretFileChange): string =>
    one.verb === 'changed' && one.variables.length > 0
      ? `${one.file}: ${describeChangedVariables(one)}`
      : `${one.file} ${one.verb}`;
  return changes.map(inWords).join(', ');
}
