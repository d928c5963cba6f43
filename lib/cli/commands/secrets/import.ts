import * as z from 'zod';
import { importSecretFiles } from '../../../services/commands/secrets/import-files.ts';
import { CliError } from '../../cli-error.ts';
import { type CommandDefinition, parseOptions } from '../../command.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT } from '../../exit-codes.ts';
import { NOT_CONFIRMED } from '../../terminal/confirm.ts';
import { CANCELLED } from '../../terminal/terminal.ts';
import { COMPOSE_OPTIONS } from '../stacks/compose-files.ts';
import { openSecretStore, printChange, STACK, withStack } from './shared.ts';

const OPTIONS = z.object({ as: z.string().min(1).optional() });

export const importCommand: CommandDefinition = {
  detail: [
    'From then on, `deploy` reads these files from Secrets Manager, and not from the computer that runs it.',
    'It asks before it replaces or removes a stored value. It changes no service, and no file of yours.',
    'It asks about each file of a mount or a config that Git ignores. With --yes, it takes only those that you name.',
    'It stops if a build copies a file such as .env.production that Git lacks, because no COPY reads the store.',
    "A stack's only file of variables, such as .env.staging, becomes its .env.",
  ],
  operands: [
    STACK,
    { syntax: '[file...]', what: '- is standard input [all that the Compose files use, and Git lacks]' },
  ],
  options: [{ flags: '--as <path>', what: 'the name by which the Compose files know the file' }, ...COMPOSE_OPTIONS],
  changes: true,
  examples: [
    { line: 'secrets import guestbook .env db_password.txt', what: 'store two files' },
    { line: 'secrets import staging .env.staging --as .env', what: 'give staging a .env of its own' },
  ],
  async run(context, typed) {
    const { as } = parseOptions(typed, OPTIONS);
    const args = await withStack(context, typed);
    const store = await openSecretStore(context, args);
    const names = args.operands.slice(1);
    const outcome = await importSecretFiles(store, {
      names,
      as,
      declinedOf: (keys) => askWhichToSkip(context, store.stack, keys),
    });
    return printChange(context, outcome);
  },
};

/** The most Git-ignored files that `secrets import` asks about. A longer list is probably the output of a build. */
const MAX_QUESTIONS = 10;

/**
 * Asks which Git-ignored files to store in Secrets Manager, and returns the declined files. Only the user can choose,
 * because `deploy` then uses the stored file instead of every later version in the project.
 * @throws CliError
 */
async function askWhichToSkip(
  { terminal, yes }: CommandContext,
  stack: string,
  keys: readonly string[],
): Promise<readonly string[]> {
  if (yes || keys.length > MAX_QUESTIONS) return keys;
  const declined: string[] = [];
  for (const key of keys) {
    const answer = await terminal.ask(`A service of ${stack} gets ${key}, which Git ignores. Store it, too? [y/N] `);
    if (answer === CANCELLED) throw new CliError(EXIT.unconfirmed, NOT_CONFIRMED);
    if (!/^y(es)?$/i.test(answer?.trim() ?? '')) declined.push(key);
  }
  return declined;
}
