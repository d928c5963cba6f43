import * as z from 'zod';
import { createOneNameError, setSecret } from '../../../services/commands/secrets/set-secret.ts';
import { CliError } from '../../cli-error.ts';
import { type CommandDefinition, parseOptions } from '../../command.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT } from '../../exit-codes.ts';
import { NOT_CONFIRMED } from '../../terminal/confirm.ts';
import { CANCELLED } from '../../terminal/terminal.ts';
import { COMPOSE_OPTIONS } from '../stacks/compose-files.ts';
import { openSecretStore, printChange, STACK, withStack } from './shared.ts';

export const IN_OPTION = {
  flags: '--in <file>',
  what: 'the stored file of the variable [the one that has it, or .env]',
};
export const IN = z.object({ in: z.string().min(1).optional() });

export const set: CommandDefinition = {
  detail: [
    'It asks for the value without showing it, or reads standard input without its last line end.',
    'Services get exactly this value, also with spaces, quotes, $ or several lines. It refuses a template of Swarm.',
    'For a secret with `file`, it replaces the content. Such a file with several lines keeps its last line end.',
  ],
  // The command takes one name, but the parser is told to accept several, and `run` then refuses the extra words. The
  // parser's own error would quote those words, which may be a secret that the user has typed by mistake.
  operands: [STACK, { syntax: '[name...]', what: 'one variable, secret of the Compose file, or stored file' }],
  options: [IN_OPTION, ...COMPOSE_OPTIONS],
  changes: true,
  examples: [
    { line: 'secrets set STRIPE_KEY', what: "type or paste a new key for your project's stack" },
    { line: 'secrets set guestbook db_password', what: 'change /run/secrets/db_password' },
  ],
  async run(context, typed) {
    const { operands } = typed;
    if (operands.length === 0 || operands.length > 2 || operands.at(-1)?.includes('=')) throw createOneNameError();
    const args = await withStack(context, typed, { needsName: true });
    const [stack, name] = args.operands;
    if (name === undefined) {
      const remedy = 'Name both, as in `everswarm secrets set guestbook password`.';
      throw new CliError(EXIT.usage, `it is unclear whether ${stack} is the name of a stack or of a variable`, remedy);
    }
    const store = await openSecretStore(context, args);
    const secret = {
      name,
      chosen: parseOptions(args, IN).in,
      readValue: () => readValue(context, `${name} of ${stack}`),
    };
    return printChange(context, await setSecret(store, secret));
  },
};

async function readValue({ terminal, world }: CommandContext, subject: string): Promise<Uint8Array> {
  const typed = await terminal.ask(`${subject} (not shown): `, true);
  if (typed === CANCELLED) throw new CliError(EXIT.unconfirmed, NOT_CONFIRMED);
  return typed === undefined ? await world.readInput() : Buffer.from(typed);
}
