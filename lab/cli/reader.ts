import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { stripVTControlCharacters } from 'node:util';
import { shellQuote } from '../../lib/base/text/shell-words.ts';
import { type LabAccess, labVariables, programIn } from './environment.ts';

/** A question that waits for its answer: `Name [shop]: `, `… [y/N] ` or `… (y/n) `. */
const QUESTION = /^(?:(?<label>[^[\n]+) \[[^\]\n]*\]:|.*(?:\[y\/n\]|\(y\/n\)\??)) $/i;
/** How many characters a failure shows. Progress bars write many more. */
const LAST = 8_000;
// biome-ignore lint/suspicious/noControlCharactersInRegex: they erase the live line
const ERASED = /(?<![^\n])[^\n]*\r\u001b\[K/g;
const CTRL_C = '\u0003';

export interface Typing {
  readonly cwd: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The answers by the labels of their questions. The reader says yes to all that ask for yes or no. */
  readonly answers: ReadonlyMap<string, string>;
  /** Gets all output so far. If it returns true, the reader presses Ctrl-C. */
  readonly hasSeenEnough?: ((said: string) => boolean) | undefined;
  /** Gets all output so far, as the screen shows it. */
  readonly onOutput?: (said: string) => void;
  /** The terminal's width. @default 120 */
  readonly columns?: number;
  readonly signal: AbortSignal;
}

/** Types a command into a terminal that points to the lab, and answers its questions. @returns what it has printed */
export async function type(command: string, lab: LabAccess, typing: Typing): Promise<string> {
  const { cwd, env, answers, hasSeenEnough, onOutput, columns = 120, signal } = typing;
  const line = `stty cols ${columns} rows 50; exec sh -c ${shellQuote(`exec ${command}`)}`;
  const [program, ...args] = programIn(lab, ['script', '--quiet', '--return', '--command', line, '/dev/null']);
  const child = spawn(program, args, { cwd, signal, env: { ...env, ...labVariables(lab), SHELL: '/bin/sh' } });
  let [raw, answered, isInterrupted] = ['', 0, false];
  const said = (from = 0) => stripVTControlCharacters(raw.slice(from).replace(ERASED, '')).replaceAll('\r', '');
  const read = (part: string): void => {
    raw += part;
    onOutput?.(said());
    if (!isInterrupted && hasSeenEnough?.(said())) {
      isInterrupted = true;
      child.stdin.write(CTRL_C);
    }
    const start = raw.lastIndexOf('\n') + 1;
    const question = QUESTION.exec(said(start));
    if (question === null || start < answered) return;
    answered = start + 1;
    const label = question.groups?.['label'];
    const answer = label === undefined ? 'y' : answers.get(label);
    // A question that the page doesn't show ends the command.
    child.stdin.write(answer === undefined ? CTRL_C : `${answer}\r`);
  };
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', read);
  const [code] = await once(child, 'close').catch((error) => assert.fail(`${command}: ${error}\n${said(-LAST)}`));
  assert.ok(code === 0 || isInterrupted, `${command} ended with ${code}:\n${said(-LAST)}`);
  return said();
}
