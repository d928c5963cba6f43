import { CliError } from '../../cli-error.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT } from '../../exit-codes.ts';
import { NOT_CONFIRMED } from '../../terminal/confirm.ts';
import { wrapAfterLead, wrapList } from '../../terminal/layout.ts';
import { painter } from '../../terminal/style.ts';
import { CANCELLED } from '../../terminal/terminal.ts';

export const NONE = 'none';

/**
 * The result for an invalid answer to a question of `init`. `remedy` describes a valid answer, such as `a port from 1
 * to 65535`, and is printed after the word "Use".
 */
export class RefusedAnswer {
  readonly remedy: string;
  constructor(remedy: string) {
    this.remedy = remedy;
  }
}

export interface InitQuestion<T> {
  /**
   * The option that answers this question on the command line, such as `--domain`. If the user has typed that option,
   * its value is in `flagValue`.
   */
  readonly flag: string;
  readonly flagValue: string | undefined;
  readonly label: string;
  readonly text: string;
  readonly hint?: string | undefined;
  readonly choices?: readonly { readonly lead: string; readonly text: string }[];
  readonly fallback: string;
  read(answer: string): T | RefusedAnswer;
}

/** Asks one question of `init`. @throws CliError for a wrong option, or if the user pressed Ctrl-C */
export type AskQuestion = <T>(question: InitQuestion<T>) => Promise<T>;

/**
 * Creates the function through which `init` asks its questions. A question is skipped if the user has answered it with
 * an option. With `--yes` or without a terminal, the other questions get their default answers.
 */
export function createInterviewer({ terminal, yes }: Pick<CommandContext, 'terminal' | 'yes'>): AskQuestion {
  const paint = painter(terminal.noteColor);
  const columns = terminal.noteColumns;
  let mayAsk = !yes && terminal.mayAsk !== false;

  function printQuestion({ text, hint, choices = [] }: InitQuestion<unknown>): void {
    const title = wrapAfterLead('', text, columns).map((line) => paint('strong', line));
    const help = hint === undefined ? [] : wrapAfterLead('', hint, columns).map((line) => paint('faint', line));
    for (const line of ['', ...title, ...help, ...wrapList(choices, columns)]) terminal.note(line);
  }

  async function askUntilAccepted<T>(question: InitQuestion<T>): Promise<T> {
    while (mayAsk) {
      const typed = await terminal.ask(`${question.label} [${question.fallback}]: `);
      if (typed === CANCELLED) throw new CliError(EXIT.unconfirmed, NOT_CONFIRMED);
      mayAsk = typed !== undefined;
      const answer = question.read(typed?.trim() || question.fallback);
      if (!(answer instanceof RefusedAnswer)) return answer;
      for (const line of wrapAfterLead('  ', `Use ${answer.remedy}.`, columns)) terminal.note(paint('bad', line));
    }
    return readOptionOrDefault(question);
  }

  return async (question) => {
    if (!mayAsk || question.flagValue !== undefined) return readOptionOrDefault(question);
    printQuestion(question);
    return await askUntilAccepted(question);
  };
}

function readOptionOrDefault<T>({ flag, flagValue, fallback, read }: InitQuestion<T>): T {
  const answer = read(flagValue?.trim() ?? fallback);
  if (!(answer instanceof RefusedAnswer)) return answer;
  throw new CliError(EXIT.usage, `${flag} is "${flagValue ?? fallback}"`, `Use ${answer.remedy}.`);
}

/** Asks a question that only a person may answer. With `--yes` or without a terminal, the answer is no. */
export type AskPerson = (explanation: string, question: string, usual?: 'yes' | 'no') => Promise<boolean>;

export function createPersonAsker({ terminal, yes }: Pick<CommandContext, 'terminal' | 'yes'>): AskPerson {
  return async (explanation, question, usual = 'no') => {
    if (yes || terminal.mayAsk === false) return false;
    for (const line of ['', ...wrapAfterLead('', explanation, terminal.noteColumns)]) terminal.note(line);
    const answer = await terminal.ask(`${question} ${usual === 'yes' ? '[Y/n]' : '[y/N]'} `);
    if (answer === CANCELLED) throw new CliError(EXIT.unconfirmed, NOT_CONFIRMED);
    return answer !== undefined && /^y(es)?$/i.test(answer.trim() || usual);
  };
}
