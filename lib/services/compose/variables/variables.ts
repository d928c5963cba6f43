import { MAX_COMPOSE_VALUE_LENGTH } from '../limits.ts';
import { describeShellSource, MAX_GAPS_PER_TEXT, usesOf, type Variables, type VariableUse, valueIn } from './use.ts';

export interface Substitution {
  readonly text: string;
  /** Variables that the text needs, but that have no value. */
  readonly missing: readonly MissingVariable[];
  readonly uses: readonly VariableUse[];
  /** A reference that can't be read, e.g. `${TAG`. */
  readonly invalid: string | undefined;
  /** Set if the variables make the text longer than a value may be. `text` is then empty. */
  readonly isTooLong?: true;
}

export interface MissingVariable {
  readonly name: string;
  /** What the author of the file wants to say: `${NAME:?message}`. */
  readonly message: string | undefined;
  /** Whether the reference has a `?`, which makes a missing value an error. */
  readonly isRequired: boolean;
}

/**
 * A reference such as `${NAME:-word}`. Its operator is `-` for a default, `+` for a replacement, or `?` for an error
 * message. With a colon before the operator, an empty text counts as unset.
 */
interface Reference {
  readonly name: string;
  readonly operator: string;
  readonly word: readonly Part[];
}
type Part = string | Reference;

const VARIABLE_NAME = /[A-Za-z_]\w*/y;
const OPERATOR = /:?[-?+]/y;
/** The maximum depth of references inside references. The parser is recursive, so more could overflow the stack. */
const MAX_DEPTH = 50;

/**
 * Replaces the references in a text as Compose does: `$NAME`, `${NAME}`, `${NAME:-default}`, `${NAME:?message}`,
 * `${NAME:+replacement}`, each also without the colon, and inside each other. `$$` is a dollar sign, and so is a `$` before
 * anything else. Source: https://docs.docker.com/reference/compose-file/interpolation/
 * @param sources sets of variables. The first set with a value for a name counts.
 */
export function substitute(text: string, ...sources: readonly Variables[]): Substitution {
  if (!text.includes('$')) return { text, missing: [], uses: [], invalid: undefined };
  const parsed = parseTemplate(text);
  if (typeof parsed === 'string') return { text, missing: [], uses: [], invalid: parsed };
  const missing: MissingVariable[] = [];
  const recordedUses = new Map<string, { readonly use: VariableUse; readonly at: number }>();
  let output = '';
  let added = 0;
  let gaps = 0;
  const recordUses = (uses: readonly VariableUse[]): void => {
    for (const use of uses) {
      const isOwnValue = use.gives === 'value' && !use.isInherited;
      if (!isOwnValue && ++gaps > MAX_GAPS_PER_TEXT) return;
      const at = output.length - use.rest;
      recordedUses.set(isOwnValue ? use.name : `${use.name} ${use.gives} ${at}`, { use, at });
    }
  };
  const lookUp = ({ name, operator, word }: Reference): void => {
    const source = sources.find((variables) => valueIn(variables, name) !== undefined) ?? {};
    const value = valueIn(source, name);
    const isSet = value !== undefined && !(operator.startsWith(':') && value === '');
    if (/[-+]$/.test(operator)) {
      writeOptional({ name, operator, word }, source, isSet);
      return;
    }
    writeValue(source, name);
    if (!isSet) missing.push({ name, message: expandMessage(word), isRequired: operator !== '' });
  };
  /**
   * Appends to the output what a reference with a default (`${NAME:-word}`) or a replacement (`${NAME:+word}`) stands
   * for.
   */
  const writeOptional = ({ name, operator, word }: Reference, source: Variables, isSet: boolean): void => {
    const value = valueIn(source, name);
    const hasDefault = operator.endsWith('-');
    const reference = describeReference({ name, operator, word });
    const use = { name, rest: 0, ...reference, ...describeShellSource(source, name) };
    if (!isSet || (word.length === 0 && !value)) {
      recordUses([{ ...use, gives: 'default' }]);
      if (hasDefault) write(word);
      return;
    }
    if (hasDefault) {
      writeValue(source, name, reference);
      return;
    }
    // With `${NAME:+word}`, the variable is recorded as used but without its value, because the text gets the word
    // instead.
    if (value && !recordedUses.has(name)) recordUses([{ ...use, gives: 'value' }]);
    write(word);
  };
  const writeValue = (source: Variables, name: string, reference: Partial<VariableUse> = {}): void => {
    const value = valueIn(source, name) ?? '';
    added += value.length;
    if (added > MAX_COMPOSE_VALUE_LENGTH) return;
    output += value;
    recordUses(usesOf(source, name).map((use) => (use.isInherited ? use : { ...use, ...reference })));
  };
  const write = (parts: readonly Part[]): void => {
    for (const part of parts) {
      if (typeof part === 'string') output += part;
      else lookUp(part);
    }
  };
  const expandMessage = (word: readonly Part[]): string | undefined => {
    const before = output;
    output = '';
    write(word);
    const message = output;
    output = before;
    return message || undefined;
  };
  write(parsed);
  if (added > MAX_COMPOSE_VALUE_LENGTH || output.length > MAX_COMPOSE_VALUE_LENGTH)
    return { text: '', missing, uses: [], invalid: undefined, isTooLong: true };
  const uses = [...recordedUses.values()].map(({ use, at }) => ({ ...use, rest: output.length - at }));
  return { text: output, missing, uses, invalid: undefined };
}

function describeReference({ operator, word }: Reference): Pick<VariableUse, 'form' | 'fallback'> {
  const isLiteralDefault = operator.endsWith('-') && word.every((part) => typeof part === 'string');
  return { form: JSON.stringify([operator, word]), ...(isLiteralDefault && { fallback: word.join('') }) };
}

/**
 * Splits a text into literal parts and references. If a reference can't be read, it returns the text near it instead.
 */
function parseTemplate(text: string): readonly Part[] | string {
  let at = 0;
  const match = (pattern: RegExp): string | undefined => {
    pattern.lastIndex = at;
    const found = pattern.exec(text)?.[0];
    at += found?.length ?? 0;
    return found;
  };

  /**
   * Parses literal text and references from the current position to the end of the text. Inside a reference (`level`
   * above 0), it stops at that reference's closing brace.
   */
  function read(level: number): readonly Part[] | undefined {
    const parts: Part[] = [];
    let braces = 0;
    let from = at;
    const flush = (): void => {
      if (at > from) parts.push(text.slice(from, at));
    };
    while (at < text.length) {
      if (startsWithDollarSyntax(text, at)) {
        flush();
        const part = readDollar(level);
        if (part === undefined) return undefined;
        parts.push(part);
        from = at;
        continue;
      }
      braces += BRACE_DEPTH.get(text[at]) ?? 0;
      // Inside `${…}`, the first `}` that matches no `{` ends the reference. Outside a reference, braces are plain
      // text.
      if (level > 0 && braces < 0) break;
      at += 1;
    }
    flush();
    return parts;
  }

  /** Reads `$$` or a reference. After a mistake, it returns `undefined` and leaves the position at the mistake. */
  function readDollar(level: number): Part | undefined {
    const start = at;
    const fail = (): undefined => {
      at = start;
      return undefined;
    };
    at += 2;
    if (text[start + 1] === '$') return '$';
    if (text[start + 1] !== '{') {
      at = start + 1;
      return { name: match(VARIABLE_NAME) ?? '', operator: '', word: [] };
    }
    const name = match(VARIABLE_NAME);
    if (name === undefined || level >= MAX_DEPTH) return fail();
    const operator = match(OPERATOR) ?? '';
    const word = operator === '' ? [] : read(level + 1);
    if (word === undefined) return undefined;
    if (text[at] !== '}') return fail();
    at += 1;
    return { name, operator, word };
  }

  return read(0) ?? text.slice(at, at + 20);
}

const BRACE_DEPTH: ReadonlyMap<string | undefined, number> = new Map([
  ['{', 1],
  ['}', -1],
]);

/** Whether `$$`, `${` or `$NAME` stands at this position. Any other dollar sign is plain text. */
function startsWithDollarSyntax(text: string, at: number): boolean {
  return text[at] === '$' && /[${A-Za-z_]/.test(text[at + 1] ?? '');
}
