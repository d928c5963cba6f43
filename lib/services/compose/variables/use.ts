/** What one variable has given to a text. */
export interface VariableUse {
  readonly name: string;
  /**
   * - `value`: its value.
   * - `unset`, `empty`: nothing, and no `${NAME:-}` says that this is meant.
   * - `part`: a value with a gap, because its own line refers to such a variable.
   * - `default`: it has no value, and the reference says what happens then.
   */
  readonly gives: 'value' | 'unset' | 'empty' | 'part' | 'default';
  /** It may be a secret. */
  readonly value?: string;
  /** How many characters follow it. Counted from the end, this stays right when `NAME=` is cut off. */
  readonly rest: number;
  /** It is a name alone, as in `environment: [TOKEN]`. @default a reference */
  readonly isBare?: true;
  /** The `env_file` whose line sets it. */
  readonly file?: string;
}

/** The most gaps that one text remembers. A few lines of variables can stand for billions. */
export const MOST_USES = 100;

/** What is missing in the values of variables that files have set. */
const GAPS = new WeakMap<Variables, (name: string) => readonly VariableUse[]>();

/** Remembers which uses the lines of these variables have. */
export function withUses<T extends Variables>(variables: T, uses: ReadonlyMap<string, readonly VariableUse[]>): T {
  GAPS.set(variables, (name) => (uses.get(name) ?? []).filter(({ gives }) => gives !== 'value'));
  return variables;
}

/** Both sets as one. The second counts more. */
export function overlay(under: Variables, over: Variables): Variables {
  const both = { ...under, ...over };
  const below = GAPS.get(under);
  const above = GAPS.get(over);
  GAPS.set(both, (name) => (Object.hasOwn(over, name) ? above : below)?.(name) ?? []);
  return both;
}

export function valueIn(variables: Variables, name: string): string | undefined {
  return Object.hasOwn(variables, name) ? variables[name] : undefined;
}

/** The uses of a text that is the value of this variable. */
export function usesOf(variables: Variables, name: string): readonly VariableUse[] {
  const value = valueIn(variables, name);
  if (!value) return [{ name, gives: value === undefined ? 'unset' : 'empty', rest: 0 }];
  return [{ name, gives: 'value', value, rest: 0 }, ...(GAPS.get(variables)?.(name) ?? [])];
}

/** The uses of a variable that a file names without a value. */
export function bareUses(variables: Variables, name: string): readonly VariableUse[] {
  return usesOf(variables, name).map((use) => ({ ...use, isBare: true }));
}

/** Gives the uses in a line of a file the name that it sets. That of a reference may be the end of a password. */
export function usesOfLine(name: string, uses: readonly VariableUse[]): readonly VariableUse[] {
  return uses.map((use) => ({ ...use, name, gives: ['unset', 'empty'].includes(use.gives) ? 'part' : use.gives }));
}

/** The uses of a line without a reference. A script that writes `TOKEN=$TOKEN` into a file can leave it empty. */
export function usesOfText(name: string, isEmpty: boolean): readonly VariableUse[] {
  return isEmpty ? [{ name, gives: 'empty', rest: 0 }] : [];
}

/** Values by name. */
export type Variables = Readonly<Record<string, string | undefined>>;
