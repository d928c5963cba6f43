import * as z from 'zod';
import { leaveStore, removeSecrets, returnToVersion } from '../../../services/commands/secrets/take-back.ts';
import { CliError } from '../../cli-error.ts';
import { type CommandDefinition, parseOptions } from '../../command.ts';
import { EXIT } from '../../exit-codes.ts';
import { IN, IN_OPTION } from './set.ts';
import { openSecretStore, printChange, STACK, withStack } from './shared.ts';

const OPTIONS = IN.extend({ all: z.boolean().default(false) });

export const remove: CommandDefinition = {
  detail: ['Earlier versions keep the values, so revoke a leaked secret at its source.'],
  operands: [STACK, { syntax: '[name...]', what: 'variables, or stored files' }],
  options: [
    IN_OPTION,
    { flags: '--all', what: 'leave the store: `deploy` reads the local files again', destroys: true },
  ],
  changes: true,
  examples: [
    { line: 'secrets remove guestbook OLD_KEY', what: 'remove one variable' },
    { line: 'secrets remove guestbook --all', what: 'return to the files of your computer' },
  ],
  async run(context, typed) {
    const { all, in: chosen } = parseOptions(typed, OPTIONS);
    const args = all || typed.operands.length > 0 ? await withStack(context, typed, { needsName: !all }) : typed;
    const names = [...new Set(args.operands.slice(1))];
    if (all === names.length > 0)
      throw new CliError(
        EXIT.usage,
        'the command needs either names or --all, to know what to remove',
        'Name variables or files, as in `everswarm secrets remove guestbook password`, or add only --all.',
      );
    const store = await openSecretStore(context, args);
    return printChange(context, await (all ? leaveStore(store) : removeSecrets(store, names, chosen)));
  },
};

const TO = z.object({
  to: z
    .string()
    .regex(/^[1-9]\d{0,8}$/, 'not the number of a version')
    .transform(Number)
    .optional(),
});

export const rollback: CommandDefinition = {
  detail: ['It stores the files of that version as a new one. It changes no service.'],
  operands: [STACK],
  options: [{ flags: '--to <version>', what: 'a number from `everswarm secrets list` [the one before the newest]' }],
  changes: true,
  examples: [{ line: 'secrets rollback guestbook', what: 'undo the last change' }],
  async run(context, args) {
    const { to } = parseOptions(args, TO);
    const store = await openSecretStore(context, await withStack(context, args));
    return printChange(context, await returnToVersion(store, to));
  },
};
