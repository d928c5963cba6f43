import { shellQuote } from '../../base/text/shell-words.ts';

/** How the command of a release step is passed through the entrypoint of its service. */
export interface EntrypointPassage {
  /** The entrypoint to use instead of the service's. @default the service's entrypoint */
  readonly entrypoint?: readonly string[];
  readonly args: readonly string[];
  /**
   * The words in which the plan shows how the command is run, such as `through the entrypoint sh -c`. They name only
   * the program, because an argument may be a secret.
   */
  readonly way?: string;
}

const SHELL = /(^|\/)(a|ba|da|k|z)?sh$/;
const TAKES_SCRIPT = /^-[a-z]*c[a-z]*$/;

/** Returns the words after `sh -c` in an entrypoint, or `undefined` if the entrypoint is no such shell. */
export function findShellScript(entrypoint: readonly string[]): readonly string[] | undefined {
  const shell = entrypoint.findIndex((word) => SHELL.test(word));
  const rest = shell === -1 ? [] : entrypoint.slice(shell + 1);
  // The shell's options end at the first word that doesn't begin with `-` or `+`. The word after `-o` doesn't count,
  // because it is that option's value, as in `bash -eo pipefail -c`.
  const end = rest.findIndex((word, at) => !/^[-+]/.test(word) && !/^[-+][a-z]*o$/i.test(rest[at - 1] ?? ''));
  const options = end === -1 ? rest : rest.slice(0, end);
  return options.some((word) => TAKES_SCRIPT.test(word)) ? rest.slice(options.length) : undefined;
}

/**
 * Decides how a command must be passed so that an entrypoint runs it. Docker appends the command to the entrypoint, but
 * `sh -c` runs only the first word that it gets, and treats the next word as `$0`.
 */
export function planEntrypointPassage(entrypoint: readonly string[], command: readonly string[]): EntrypointPassage {
  if (!entrypoint[0]) return { args: command };
  const after = findShellScript(entrypoint);
  const name = `the entrypoint ${entrypoint[0]}${after && SHELL.test(entrypoint[0]) ? ' -c' : ''}`;
  const way = `through ${name}`;
  if (after === undefined) return { args: command, way };
  const [script, zero] = after;
  if (script === undefined) return { args: command.length === 1 ? command : [command.map(shellQuote).join(' ')], way };
  if (!/\$\{?[@*\d]/.test(script))
    return { entrypoint: command, args: [], way: `without ${name}, which would ignore it` };
  const losesWord = zero === undefined && !/\$\{?0/.test(script) && !/^(--?|_)$/.test(command[0] ?? '');
  return { args: losesWord ? ['sh', ...command] : command, way };
}
