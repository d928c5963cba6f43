import { CliError } from '../cli-error.ts';
import { EXIT } from '../exit-codes.ts';
import type { Terminal } from './terminal.ts';

export const NOT_CONFIRMED = 'Not confirmed; nothing changed';
export const NO_TERMINAL = "Can't ask, because standard input is not a terminal";

/** Asks before a change. @throws CliError if the answer is no, or standard input is not a terminal */
export async function confirm(
  { terminal, yes }: { readonly terminal: Terminal; readonly yes: boolean },
  question: string,
): Promise<void> {
  if (yes) return;
  const answer = await terminal.ask(`${question} [y/N] `);
  if (answer === undefined) {
    const remedy = 'Add --yes to confirm without a question.';
    throw new CliError(EXIT.unconfirmed, `${NO_TERMINAL}. ${NOT_CONFIRMED}`, remedy);
  }
  if (!/^y(es)?$/i.test(answer.trim())) throw new CliError(EXIT.unconfirmed, NOT_CONFIRMED);
}
