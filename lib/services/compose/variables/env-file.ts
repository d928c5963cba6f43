import { MOST_IN_VALUE, TOO_LONG } from '../limits.ts';
import { MOST_TOLD, parseDotEnv } from './dotenv.ts';
import { bareUses, usesOfText, type Variables, type VariableUse } from './use.ts';

interface Mistake {
  readonly line: number;
  readonly found: string;
  readonly remedy?: string;
}

export interface EnvFile {
  /** The last line of a name counts. */
  readonly values: ReadonlyMap<string, string>;
  /** By the name that a line sets, also if that stays unset. */
  readonly uses: ReadonlyMap<string, readonly VariableUse[]>;
  /** The first lines that don't count, with the reason. */
  readonly mistakes: readonly Mistake[];
}

/** No quotes give both readings the same value. With this comment, the literal reading takes them as Compose does. */
const QUOTED = ' # quoted by everswarm';
const ESCAPES: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r' };

/** A line that has this value in both readings. */
export function lineFor(name: string, value: string): string {
  if (!/[\s$]|^["']/.test(value)) return `${name}=${value}`;
  return `${name}="${value.replace(/[\\"$\n\r]/g, (one) => ESCAPES[one] ?? `\\${one}`)}"${QUOTED}`;
}

function unquoted(typed: string): string {
  const quoted = typed.endsWith(QUOTED) && typed.length <= MOST_IN_VALUE ? typed.slice(0, -QUOTED.length) : '';
  return /^"[^"$\\]*"$/.test(quoted.replace(/\\./g, ''))
    ? (parseDotEnv(`A=${quoted}`, {}).variables['A'] ?? '')
    : typed;
}

/**
 * Reads an `env_file` as `docker stack deploy` does: everything behind the first `=` is the value, with its quotes, spaces
 * and `#`. A name alone takes its value from the environment, and is left out without one.
 */
export function parseEnvFile(text: string, environment: Variables): EnvFile {
  const values = new Map<string, string>();
  const uses = new Map<string, readonly VariableUse[]>();
  const mistakes: Mistake[] = [];
  const lines = text.replace(/^\uFEFF/, '').split(/\r?\n/);
  for (const [index, whole] of lines.entries()) {
    const line = whole.trimStart();
    if (line === '' || line.startsWith('#')) continue;
    const [name = ''] = line.split('=', 1);
    if (name === '' || /[ \t]/.test(name)) {
      const found = name === '' ? 'has no name before the =' : 'has a space in the name before the =';
      mistakes.push({ line: index + 1, found });
      continue;
    }
    const value = name === line ? environment[name] : unquoted(line.slice(name.length + 1));
    if (name !== line) uses.set(name, usesOfText(name, /^(""|'')?$/.test(value ?? '')));
    else if (value !== undefined || !values.has(name)) uses.set(name, bareUses(environment, name));
    if (value === undefined) continue;
    if (value.length <= MOST_IN_VALUE) values.set(name, value);
    else mistakes.push({ line: index + 1, found: 'has a value that is too long', remedy: TOO_LONG.remedy });
  }
  return { values, uses, mistakes: mistakes.slice(0, MOST_TOLD) };
}
