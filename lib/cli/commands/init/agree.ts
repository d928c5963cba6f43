import { CliError } from '../../cli-error.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT } from '../../exit-codes.ts';
import { addedLines, removedLines } from '../../init/lines.ts';
import type { ProjectFileChange } from '../../init/project-files.ts';
import { NO_TERMINAL, NOT_CONFIRMED } from '../../terminal/confirm.ts';
import { painter, truncateLine } from '../../terminal/style.ts';
import { CANCELLED } from '../../terminal/terminal.ts';

/**
 * Shows the lines that `init` would change in each existing file, and asks for confirmation. New files need no question.
 * @returns the changes to make @throws CliError without a terminal, or if the person pressed Ctrl-C
 */
export async function confirmFileChanges(
  { terminal, yes }: Pick<CommandContext, 'terminal' | 'yes'>,
  changes: readonly ProjectFileChange[],
): Promise<readonly ProjectFileChange[]> {
  const paint = painter(terminal.noteColor);
  const agreed: ProjectFileChange[] = [];
  for (const change of changes) {
    const { path, before, after } = change;
    if (before !== undefined) {
      terminal.note('');
      terminal.note(paint('strong', `${path} gets:`));
      const width = terminal.noteColumns ?? 200;
      for (const line of removedLines(before, after)) terminal.note(paint('faint', truncateLine(`  - ${line}`, width)));
      for (const line of addedLines(before, after)) terminal.note(paint('good', truncateLine(`  + ${line}`, width)));
    }
    if (before === undefined || yes || (await agrees(terminal, `Add this to ${path}? [Y/n] `))) agreed.push(change);
  }
  return agreed;
}

async function agrees(terminal: CommandContext['terminal'], question: string): Promise<boolean> {
  const isAgreed = await askToAgree(terminal, question);
  if (isAgreed !== undefined) return isAgreed;
  throw new CliError(EXIT.unconfirmed, `${NO_TERMINAL}. ${NOT_CONFIRMED}`, 'Add --yes to confirm without a question.');
}

/** Asks a question whose default is yes. @returns `undefined` without a terminal @throws CliError after Ctrl-C */
export async function askToAgree(terminal: CommandContext['terminal'], question: string): Promise<boolean | undefined> {
  const answer = await terminal.ask(question);
  if (answer === undefined) return undefined;
  if (answer === CANCELLED) throw new CliError(EXIT.unconfirmed, NOT_CONFIRMED);
  if (/^(y|yes|n|no|)$/i.test(answer.trim())) return !/^n/i.test(answer.trim());
  return await askToAgree(terminal, question);
}
