import * as z from 'zod';
import { stackSecretName } from '../../../base/names.ts';
import { variablesOf } from '../../../services/project/secrets/differences.ts';
import { filesOf, readVersion } from '../../../services/project/secrets/store.ts';
import type { StoredFiles } from '../../../services/project/secrets/stored-files.ts';
import { VARIABLE_NAME, withVariable } from '../../../services/project/secrets/variables.ts';
import { CliError } from '../../cli-error.ts';
import { type CommandDefinition, optionsOf } from '../../command.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT } from '../../exit-codes.ts';
import { fileWith, IN, IN_OPTION } from './set.ts';
import { carryOut, keyIn, noSecrets, type OpenStore, openStore, STACK, withFile, withStack } from './shared.ts';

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
    { line: 'secrets remove shop OLD_KEY', what: 'remove one variable' },
    { line: 'secrets remove shop --all', what: 'return to the files of your computer' },
  ],
  async run(context, typed) {
    const { all, in: chosen } = optionsOf(typed, OPTIONS);
    const given = all || typed.operands.length > 0 ? await withStack(context, typed, !all) : typed;
    const names = [...new Set(given.operands.slice(1))];
    if (all === names.length > 0)
      throw new CliError(
        EXIT.usage,
        'say what to remove',
        'Name variables or files, as in `everswarm secrets remove shop password`, or add only --all.',
      );
    const store = await openStore(context, given);
    if (all) return await leave(context, store);
    const stored = filesOf(store.newest);
    if (stored.size === 0) throw noSecrets(store.stack);
    const without = (files: StoredFiles, name: string): StoredFiles => {
      const path = keyIn(stored, name);
      if (chosen === undefined && stored.has(path)) return new Map([...files].filter(([key]) => key !== path));
      const key = fileWith(stored, name, chosen);
      if (!variablesOf(stored.get(key)).has(name)) {
        const what = name.includes('=') && !VARIABLE_NAME.test(name) ? 'such name' : name;
        throw new CliError(
          EXIT.failed,
          `the secrets of ${store.stack} have no ${what}`,
          `See \`everswarm secrets list ${store.stack}\`.`,
        );
      }
      const file = files.get(key);
      return file === undefined
        ? files
        : withFile(files, key, { ...file, content: withVariable(file.content, name, undefined) });
    };
    return await carryOut(context, store, {
      apply: (files) => names.reduce(without, files),
      question: () => `Remove this from the secrets of ${store.stack}?`,
    });
  },
};

async function leave(context: CommandContext, store: OpenStore): Promise<number> {
  const { stack, operator, newest } = store;
  const question = `Let ${stack} use the files of the computer that deploys it?`;
  const exit = await carryOut(context, store, { apply: () => new Map(), leaves: true, question: () => question });
  if (newest !== undefined) {
    const command = `aws secretsmanager delete-secret --secret-id ${stackSecretName(operator.cluster, stack)}`;
    context.terminal.note(`note: the earlier versions stay for $0.40 a month, until you run \`${command}\``);
  }
  return exit;
}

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
  examples: [{ line: 'secrets rollback shop', what: 'undo the last change' }],
  async run(context, given) {
    const { to } = optionsOf(given, TO);
    const store = await openStore(context, await withStack(context, given));
    const { stack, newest } = store;
    if (newest === undefined) throw noSecrets(stack);
    const number = to ?? newest.version - 1;
    const former = number === 0 ? undefined : await readVersion(store, number);
    if (former === undefined || former.hasLeft) {
      throw new CliError(
        EXIT.failed,
        `the store has no files of ${stack} in version ${number}`,
        `See \`everswarm secrets list ${stack}\`.`,
      );
    }
    return await carryOut(context, store, {
      apply: () => former.files,
      question: () => `Return the secrets of ${stack} to version ${number}?`,
    });
  },
};
