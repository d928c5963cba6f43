import { CliError } from '../../cli-error.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT } from '../../exit-codes.ts';
import { NOT_CONFIRMED } from '../../terminal/confirm.ts';
import { wrapAfterLead, wrapList } from '../../terminal/layout.ts';
import { painter } from '../../terminal/style.ts';
import { CANCELLED } from '../../terminal/terminal.ts';

export const NONE = 'none';

/** An answer that can't be used. `remedy` continues the sentence "Use …". */
export class RefusedAnswer {
  readonly remedy: string;
  constructor(remedy: string) {
    this.remedy = remedy;
  }
}

export interface InitQuestion<T> {
  /** The option that answers it, and its value. */
  readonly flag: string;
  readonly given: string | undefined;
  readonly label: string;
  readonly text: string;
  readonly hint?: string | undefined;
  readonly choices?: readonly { readonly lead: string; readonly text: string }[];
  readonly fallback: string;
  read(answer: string): T | RefusedAnswer;
}

/** @throws CliError for a wrong option, or if the person pressed Ctrl-C */
export type AskQuestion = <T>(question: InitQuestion<T>) => Promise<T>;

/** Asks what no option has answered. Takes the defaults with `--yes`, or without a terminal. */
export function interview({ terminal, yes }: Pick<CommandContext, 'terminal' | 'yes'>): AskQuestion {
  const paint = painter(terminal.noteColor);
  const columns = terminal.noteColumns;
  let mayAsk = !yes && terminal.mayAsk !== false;
  return async ({ flag, given, label, text, hint, choices = [], fallback, read }) => {
    if (mayAsk && given === undefined) {
      const title = wrapAfterLead('', text, columns).map((line) => paint('strong', line));
      const help = hint === undefined ? [] : wrapAfterLead('', hint, columns).map((line) => paint('faint', line));
      for (const line of ['', ...title, ...help, ...wrapList(choices, columns)]) terminal.note(line);
    }
    while (mayAsk && given === undefined) {
      const typed = await terminal.ask(`${label} [${fallback}]: `);
      if (typed === CANCELLED) throw new CliError(EXIT.unconfirmed, NOT_CONFIRMED);
      mayAsk = typed !== undefined;
      const answer = read(typed?.trim() || fallback);
      if (!(answer instanceof RefusedAnswer)) return answer;
      for (const line of wrapAfterLead('  ', `Use ${answer.remedy}.`, columns)) terminal.note(paint('bad', line));
    }
    const answer = read(given?.trim() ?? fallback);
    if (!(answer instanceof RefusedAnswer)) return answer;
    throw new CliError(EXIT.usage, `${flag} is "${given ?? fallback}"`, `Use ${answer.remedy}.`);
  };
}
