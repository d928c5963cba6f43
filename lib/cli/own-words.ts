import { GROUPS } from './cluster-commands.ts';
import type { KnownCommand, OptionDefinition } from './command.ts';
import { lastWord, subcommandsOf } from './commands.ts';

/** The arguments that the user has typed, prepared for the parser, and the Everswarm command that they name. */
export interface SeparatedArguments {
  readonly definition: KnownCommand | undefined;
  /**
   * The typed arguments. If they include another program's command line, as with `exec`, `--` is inserted before it, so
   * that its options are not parsed as Everswarm's.
   */
  readonly words: readonly string[];
}

/** Expands short forms to full names: `plan` becomes `cluster plan`, and `help deploy` becomes `deploy --help`. */
export function withFullName(words: readonly string[], globalOptions: readonly OptionDefinition[]): readonly string[] {
  const first = findNextOperand(words, 0, globalOptions);
  const word = words[first];
  if (word === 'help') return withFullName([...words.toSpliced(first, 1), '--help'], globalOptions);
  const group = ['', ...GROUPS].find((name) => subcommandsOf(name).some((title) => lastWord(title) === word));
  return group ? words.toSpliced(first, 0, group) : words;
}

/**
 * Finds the command that the typed words name, including subcommands, such as `cluster rollout pause`. Returns the
 * command's name, the index of its last word, and the operand that follows it.
 */
export function findTypedCommand(words: readonly string[], globalOptions: readonly OptionDefinition[]) {
  let command = { name: '', last: -1 };
  for (;;) {
    const at = findNextOperand(words, command.last + 1, globalOptions);
    const title = subcommandsOf(command.name).find((candidate) => lastWord(candidate) === words[at]);
    if (title === undefined) return { ...command, next: words[at] };
    command = { name: title.name, last: at };
  }
}

/**
 * Inserts `--` where another program's command line begins. As with `docker compose exec`, `exec web ls -l` means `exec
 * web -- ls -l`.
 */
export function separateWords(
  words: readonly string[],
  definitions: readonly KnownCommand[],
  globalOptions: readonly OptionDefinition[],
): SeparatedArguments {
  const { name, last } = findTypedCommand(words, globalOptions);
  const definition = definitions.find((candidate) => candidate.name === name);
  const before = (definition?.operands ?? [])
    .filter(({ isLeading }) => !isLeading)
    .findIndex(({ isCommand }) => isCommand);
  if (definition === undefined || before === -1) return { definition, words };
  const options = [...globalOptions, ...(definition.options ?? [])];
  let at = last;
  for (let count = 0; count <= before; count++) at = findNextOperand(words, at + 1, options);
  const isSeparate = at >= words.length || words.slice(0, at).includes('--');
  return { definition, words: isSeparate ? words : [...words.slice(0, at), '--', ...words.slice(at)] };
}

/** The index of the next word that is neither an option nor an option's value. After `--`, every word is an operand. */
function findNextOperand(words: readonly string[], from: number, options: readonly OptionDefinition[]): number {
  let at = from;
  if (words.slice(0, from).includes('--')) return at;
  while (at < words.length && words[at]?.startsWith('-') && words[at] !== '-') {
    if (words[at] === '--') return at + 1;
    at += takesNext(words[at] ?? '', options) ? 2 : 1;
  }
  return at;
}

/** Whether the next word is this option's value. `--env=A=1` and `-eA=1` already contain their value. */
function takesNext(word: string, options: readonly OptionDefinition[]): boolean {
  const name = word.startsWith('--') ? word : `-${word.at(-1)}`;
  const isGiven = !word.startsWith('--') && [...word.slice(1, -1)].some((letter) => hasValue(`-${letter}`, options));
  return !isGiven && hasValue(name, options);
}

function hasValue(name: string, options: readonly OptionDefinition[]): boolean {
  return options.some(({ flags }) => flags.includes('<') && flags.split(/[ ,]+/).includes(name));
}
