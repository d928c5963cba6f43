/** One use of a variable in a value of a Compose file, such as `${TAG}`, and whether the variable had a value. */
export interface VariableUse {
  readonly name: string;
  /**
   * What the use of the variable has put into the text.
   * - `value`: the variable's value.
   * - `unset`, `empty`: nothing, and no `${NAME:-}` says that this is intended.
   * - `part`: an incomplete value, because the variable's own line in a `.env` file refers to an unset or empty
   * variable.
   * - `default`: the variable has no value, and the reference says what happens then, as `${NAME:-word}` does.
   */
  readonly gives: 'value' | 'unset' | 'empty' | 'part' | 'default';
  /** The variable's value, which may be a secret. */
  readonly value?: string;
  /**
   * How many characters of the text follow the variable. Counted from the end, the position stays right when `NAME=` is
   * cut off.
   */
  readonly rest: number;
  /**
   * Set if the variable stands as a name alone, as in `environment: [TOKEN]`. @default it is a reference such as
   * `$TOKEN`
   */
  readonly isBare?: true;
  /** The `env_file` whose line sets the variable. */
  readonly file?: string;
  /** For a reference such as `${NAME:-word}`: a text that changes whenever its operator or its word does. */
  readonly form?: string;
  /** The `word` of `${NAME:-word}`, unless that word refers to other variables. */
  readonly fallback?: string;
  /** The name of the shell's variable that has given the value, or has hidden a file's value by being empty. */
  readonly shell?: string;
  /** Set for a reference in the variable's own line of a `.env` file, and not in the text itself. */
  readonly isInherited?: true;
}

/**
 * The maximum number of references to variables without a value that are recorded for one text. A few lines of
 * variables that refer to each other could otherwise expand to billions.
 */
export const MAX_GAPS_PER_TEXT = 100;

/**
 * Remembers which variables from a file such as `.env` have an incomplete value, as `URL=http://${HOST}` has if `HOST`
 * is unset. For each set of variables, it has a function that returns the references in a variable's line that have
 * no value, or a value from the shell.
 */
const GAPS = new WeakMap<Variables, (name: string) => readonly VariableUse[]>();

/**
 * Records which variables of a file such as `.env` refer to other variables that have no value, so that a service that
 * uses them can be warned. It returns `variables` unchanged.
 */
export function withUses<T extends Variables>(variables: T, uses: ReadonlyMap<string, readonly VariableUse[]>): T {
  const matters = ({ gives, fallback, shell }: VariableUse) =>
    gives === 'value' ? shell !== undefined : fallback !== '';
  GAPS.set(variables, (name) => (uses.get(name) ?? []).filter(matters).map((use) => ({ ...use, isInherited: true })));
  return variables;
}

/** For each set of variables, a function that says whether a variable comes from the shell. */
const SHELLS = new WeakMap<Variables, (name: string) => boolean>();

/** Records that these are the variables of the shell. It returns `variables` unchanged. */
export function markAsShell(variables: Variables): Variables {
  SHELLS.set(variables, (name) => valueIn(variables, name) !== undefined);
  return variables;
}

export function describeShellSource(variables: Variables, name: string): Pick<VariableUse, 'shell'> {
  return SHELLS.get(variables)?.(name) ? { shell: name } : {};
}

/** Merges two sets of variables, so that `over` overrides `under`. */
export function mergeVariables(under: Variables, over: Variables): Variables {
  const merged = { ...under, ...over };
  const below = GAPS.get(under);
  const above = GAPS.get(over);
  GAPS.set(merged, (name) => (Object.hasOwn(over, name) ? above : below)?.(name) ?? []);
  SHELLS.set(merged, (name) => SHELLS.get(Object.hasOwn(over, name) ? over : under)?.(name) ?? false);
  return merged;
}

export function valueIn(variables: Variables, name: string): string | undefined {
  return Object.hasOwn(variables, name) ? variables[name] : undefined;
}

/**
 * Describes a reference such as `${NAME}`: whether the variable has a value, is empty or is unset, and which references
 * in its own line of a `.env` file had no value.
 */
export function usesOf(variables: Variables, name: string): readonly VariableUse[] {
  const value = valueIn(variables, name);
  const use = { name, rest: 0, ...describeShellSource(variables, name) };
  if (!value) return [{ ...use, gives: value === undefined ? 'unset' : 'empty' }];
  return [{ ...use, gives: 'value', value }, ...(GAPS.get(variables)?.(name) ?? [])];
}

/**
 * Describes the use of a variable that a file names without `=value`, as in `environment: [TOKEN]`: whether it has a
 * value, is empty or is unset.
 */
export function describeBareVariableUse(variables: Variables, name: string): readonly VariableUse[] {
  return usesOf(variables, name).map((use) => ({ ...use, isBare: true }));
}

/**
 * Reports the `$…` references in a line of a `.env` file under the name of the variable that the line sets. A
 * reference's own name must not be printed, because it may be the end of a password with a `$`.
 */
export function attributeUsesToLine(name: string, uses: readonly VariableUse[]): readonly VariableUse[] {
  return uses.map((use) => ({ ...use, name, gives: ['unset', 'empty'].includes(use.gives) ? 'part' : use.gives }));
}

/**
 * For a line of a `.env` file that has no `$` reference: returns one entry that marks the variable as empty if the line
 * has no value, and otherwise none. An empty value may be an accident, as when a script writes `TOKEN=$TOKEN` into the
 * file while `TOKEN` is unset.
 */
export function describeLiteralLineUse(name: string, isEmpty: boolean): readonly VariableUse[] {
  return isEmpty ? [{ name, gives: 'empty', rest: 0 }] : [];
}

/** The values of variables, by name. */
export type Variables = Readonly<Record<string, string | undefined>>;
