/**
 * Completes each `everswarm` command in the output, so that it acts on what the user's own command acted on. Without
 * that, the advice after `deploy staging -f staging.yaml` would be a bare `everswarm deploy`, which means production.
 * Messages therefore needn't know the options, and those of a command about one stack needn't know the stack.
 */
import { portableShellWord } from '../base/text/shell-words.ts';
import type { TypedArguments } from './command.ts';
import { TITLES } from './commands.ts';
import { wrapAdvice } from './terminal/layout.ts';
import { widthOf } from './terminal/style.ts';
import { type Terminal, withOutput } from './terminal/terminal.ts';

/** The flags of each option that is repeated, by the option's name in `TypedArguments`. The first flag is printed. */
const FLAGS = {
  file: ['-f', '--file'],
  composeProfile: ['--compose-profile'],
  envFile: ['--env-file'],
  secretsOf: ['--secrets-of'],
  from: ['--from'],
  cluster: ['--cluster', '-c'],
  region: ['--region'],
  profile: ['--profile'],
} as const;
type RepeatedOption = keyof typeof FLAGS;

const LOCATION_OPTIONS = ['cluster', 'region', 'profile'] as const;
const FROM_OPTION = ['from'] as const;
const FILE_OPTIONS = ['file', 'composeProfile', 'envFile'] as const;

/** The commands whose first operand is only ever a stack, with their options that choose what the stack gets. */
export const STACK_COMMANDS = new Map<string, readonly RepeatedOption[]>([
  ['deploy', [...FILE_OPTIONS, 'secretsOf']],
  ...['config', 'secrets import', 'secrets set'].map((name) => [name, FILE_OPTIONS] as const),
  ['secrets edit', ['file']],
  ...['rollback', 'releases', 'remove'].map((name) => [name, []] as const),
  ...['secrets list', 'secrets export', 'secrets remove', 'secrets rollback'].map((name) => [name, []] as const),
]);

/** The commands that print no advice about a cluster. `init` chooses the options of its next steps by itself. */
const LEFT_AS_THEY_ARE = ['docs', 'completion', 'init'];
const WITHOUT_CLUSTER = [...LEFT_AS_THEY_ARE, 'config'];
/** The commands that hand all words after their first operand to another program. */
const PASSING_WORDS_ON = ['exec', 'run', 'docker', 'machine shell'];
/** The commands whose standard output is the user's own text, or that of a container. */
const QUOTING_OTHERS = ['logs', 'docker', 'config', 'cluster metadata'];

/** A word of a command that is no option. A full stop or a comma at its end belongs to the sentence. */
const WORD = String.raw`\.{0,2}[\w</](?:[\w./:=@<>,+-]*[\w/>])?`;
/**
 * A command up to its first option, and what follows it. In quotes, a command may be wrapped. Without quotes, it stands
 * at the start of a line, of a column or of a colour, or after a colon.
 */
const QUOTED_COMMAND = new RegExp(
  String.raw`(?<=[\x60"])everswarm((?:\s+${WORD})+)(?=((?:(?<=\x60everswarm[^\x60]*)[^\x60]*|[^"]*)))`,
  'g',
);
const BARE_COMMAND = new RegExp(String.raw`(?<=^|  |: |\x1b\[[\d;]*m)everswarm((?: ${WORD})+)(?=(.*))`, 'gm');
const UNFINISHED_COMMAND = /(?<=^|[\s(])(?:`everswarm(?:\s[^`]*)?|"everswarm(?:\s[^"]*)?)$/;

/**
 * The stack and the options of the running command, which each printed `everswarm` command must repeat. The running
 * command sets `stack` as soon as it has found out which stack the user means.
 */
export class CommandSubject {
  stack: string | undefined;
  readonly #command: string;
  readonly #typed: TypedArguments;

  constructor(command: string, typed: TypedArguments) {
    this.#command = command;
    this.#typed = typed;
  }

  /** Adds the stack and the options to each command in a text that lacks them. */
  complete(text: string): string {
    if (!text.includes('everswarm') || LEFT_AS_THEY_ARE.includes(this.#command)) return text;
    return text
      .replace(BARE_COMMAND, (_, head: string, rest: string) => `everswarm${this.#completeHead(head, rest, false)}`)
      .replace(QUOTED_COMMAND, (_, head: string, rest: string) => `everswarm${this.#completeHead(head, rest, true)}`);
  }

  /** Whether the command's standard output is meant for people, and is Everswarm's own text. */
  get hasOwnOutput(): boolean {
    return (this.#typed.options['output'] ?? 'table') === 'table' && !QUOTING_OTHERS.includes(this.#command);
  }

  /** @param head the words after `everswarm`, each with the space or the line break before it */
  #completeHead(head: string, after: string, isQuoted: boolean): string {
    const words = head.trim().split(/\s+/);
    const name = [3, 2, 1].map((count) => words.slice(0, count).join(' ')).find(isCommandName);
    if (name === undefined) return head;
    const passesWordsOn = PASSING_WORDS_ON.includes(name);
    // The -c of `exec web sh -c` belongs to the other program.
    const rest = passesWordsOn ? after.replaceAll(' -c ', ' ') : after;
    if (/^\s+--help\b/.test(rest)) return head;
    const nameLength = name.split(' ').length;
    // Only quotes show where a command ends. Without them, its operand may stand on the next line.
    const lacksStack = isQuoted && STACK_COMMANDS.has(name) && words.length === nameLength && /^(\s+-|$)/.test(rest);
    const addedStack = lacksStack ? this.stack : undefined;
    const options = [
      ...this.#listStackOptions(name, addedStack ?? words[nameLength], rest),
      // A `deploy` without its stack means the user's own command, which would ship the working tree without `--from`.
      ...(lacksStack && name === 'deploy' && name === this.#command && !hasOption(rest, 'from') ? FROM_OPTION : []),
      ...(WITHOUT_CLUSTER.includes(name) ? [] : LOCATION_OPTIONS.filter((option) => !hasOption(rest, option))),
    ];
    const added = [...(addedStack ? [addedStack] : []), ...options.flatMap((option) => this.#repeat(option))];
    const parts = head.match(/\s+\S+/g) ?? [];
    const at = passesWordsOn ? nameLength : parts.length;
    return parts.toSpliced(at, 0, ...added.map((word) => ` ${word}`)).join('');
  }

  #listStackOptions(name: string, stack: string | undefined, rest: string): readonly RepeatedOption[] {
    // The files of the stack that the user has named must not reach another stack. But if the user has named none, the
    // advice is to give these very files a name.
    const getsSameFiles = stack === this.stack || stack === 'NAME' || this.#typed.operands.length === 0;
    const isPromotedStack = this.#command === 'deploy' && stack === this.#typed.options['from'];
    if (stack === undefined || !getsSameFiles || isPromotedStack) return [];
    // With `--from` and its own name, a stack takes its stored release, and reads no files.
    if (/\s--from\s+(\S+)/.exec(rest)?.[1] === stack) return [];
    const choosesFiles = FILE_OPTIONS.some((option) => hasOption(rest, option));
    return (STACK_COMMANDS.get(name) ?? []).filter(
      (option) =>
        STACK_COMMANDS.get(this.#command)?.includes(option) &&
        !(option === 'secretsOf' ? hasOption(rest, option) : choosesFiles),
    );
  }

  #repeat(option: RepeatedOption): readonly string[] {
    const values = [this.#typed.options[option] ?? []].flat();
    return values.flatMap((value) => [FLAGS[option][0], portableShellWord(String(value))]);
  }
}

function isCommandName(name: string): boolean {
  return TITLES.some((title) => title.name === name);
}

function hasOption(text: string, option: RepeatedOption): boolean {
  return text.split(/[\s=]+/).some((word) => FLAGS[option].some((flag) => flag === word));
}

/** Wraps a terminal so that it completes the commands in each line, in whichever message they appear. */
export function withCompleteCommands(terminal: Terminal, subject: CommandSubject): Terminal {
  let held: { readonly to: 'out' | 'note'; readonly lines: string[] } | undefined;
  const flush = (): void => {
    if (held === undefined) return;
    const { to, lines } = held;
    held = undefined;
    const text = lines.join('\n');
    const completed = subject.complete(text);
    const columns = to === 'out' ? terminal.columns : terminal.noteColumns;
    const rewrap = (line: string) => (lines.includes(line) ? [line] : wrapLongerSentence(line, columns));
    for (const line of completed === text ? lines : completed.split('\n').flatMap(rewrap)) terminal[to](line);
  };
  const writer = (to: 'out' | 'note') => (line: string) => {
    if (held?.to !== to) flush();
    if (to === 'out' && !subject.hasOwnOutput) return terminal.out(line);
    held ??= { to, lines: [] };
    held.lines.push(line);
    // The rest of a wrapped command arrives at once. The microtask only serves a quote that is never closed.
    if (UNFINISHED_COMMAND.test(held.lines.join('\n'))) queueMicrotask(flush);
    else flush();
  };
  const ask: Terminal['ask'] = (question, isSecret) => {
    flush();
    return terminal.ask(subject.complete(question), isSecret);
  };
  return withOutput(terminal, { out: writer('out'), note: writer('note'), ask });
}

/** A command without quotes stays on one line, because people copy that line as a whole. */
function wrapLongerSentence(line: string, columns: number | undefined): readonly string[] {
  if (columns === undefined || widthOf(line) <= columns || !/[`"]/.test(line) || /^\s*everswarm .*[^`.]$/.test(line))
    return [line];
  const words = line.trimStart();
  return wrapAdvice(line.slice(0, line.length - words.length), words, columns);
}
