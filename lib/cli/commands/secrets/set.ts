import { isUtf8 } from 'node:buffer';
import { z } from 'zod';
import { STACK_LABEL } from '../../../base/names.ts';
import { hasVariables, refused } from '../../../services/project/secrets/choose-files.ts';
import { variablesOf } from '../../../services/project/secrets/differences.ts';
import { filesOf } from '../../../services/project/secrets/store.ts';
import { fileOfVariables, type StoredFiles } from '../../../services/project/secrets/stored-files.ts';
import { VARIABLE_NAME, withVariable } from '../../../services/project/secrets/variables.ts';
import { readKnown } from '../../../services/swarm/manager.ts';
import { withSession } from '../../../services/swarm/session.ts';
import { CliError } from '../../cli-error.ts';
import { type CommandDefinition, optionsOf, type TypedArguments } from '../../command.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT } from '../../exit-codes.ts';
import { NOT_CONFIRMED } from '../../terminal/confirm.ts';
import { CANCELLED } from '../../terminal/terminal.ts';
import { COMPOSE_OPTIONS } from '../stacks/compose-files.ts';
import { carryOut, keyIn, type OpenStore, openStore, projectOf, STACK, usualKey, withFile } from './shared.ts';

export const IN_OPTION = {
  flags: '--in <file>',
  what: 'the stored file of the variable [the one that has it, or .env]',
};
export const IN = z.object({ in: z.string().min(1).optional() });

export const set: CommandDefinition = {
  detail: [
    'It asks for the value without showing it, or reads standard input without its last line end.',
    'Services get exactly this value, also with spaces, quotes, $ or several lines.',
  ],
  // Further words reach `run`, because the parser's error could quote a value.
  operands: [STACK, { syntax: '<name...>', what: 'one variable, e.g. STRIPE_KEY' }],
  options: [IN_OPTION, COMPOSE_OPTIONS[0]],
  changes: true,
  examples: [{ line: 'secrets set shop STRIPE_KEY', what: 'type or paste a new key' }],
  async run(context, given) {
    const [, name = '', ...more] = given.operands;
    if (more.length > 0 || !VARIABLE_NAME.test(name)) {
      const remedy =
        'Name only the variable: letters, digits and _. Then type the value, or pipe it in. ' +
        'If you typed a secret here, the history of your shell has it.';
      throw new CliError(EXIT.usage, 'this command takes one name, and no value', remedy);
    }
    const store = await openStore(context, given);
    const stored = filesOf(store.newest);
    const key = fileWith(stored, name, optionsOf(given, IN).in);
    if (stored.get(key)?.hasVariables === false) throw notForVariables(key, store);
    if (!stored.has(key)) await checkNewFile(context, given, { ...store, key });
    const value = await readValue(context, name);
    return await carryOut(context, store, {
      apply(files) {
        const file = files.get(key) ?? fileOfVariables('');
        return withFile(files, key, { ...file, content: withVariable(file.content, name, value) });
      },
    });
  },
};

/** @throws CliError if several files have the variable */
export function fileWith(files: StoredFiles, name: string, chosen: string | undefined): string {
  if (chosen !== undefined) return keyIn(files, chosen);
  const keys = [...files].filter(([, file]) => variablesOf(file).has(name)).map(([key]) => key);
  if (keys.length > 1) throw new CliError(EXIT.usage, `${name} is in ${keys.join(' and ')}`, 'Choose one with --in.');
  return keys[0] ?? usualKey(files);
}

function notForVariables(key: string, { stack }: OpenStore): Error {
  return refused(`${key} is no file of variables`, `Replace it with \`everswarm secrets import ${stack} ${key}\`.`);
}

/** A stored file takes the place of the local one, with all its other variables. */
async function checkNewFile(
  context: CommandContext,
  given: TypedArguments,
  store: OpenStore & { readonly key: string },
): Promise<void> {
  const { stack, key, operator } = store;
  const project = await projectOf(context, given);
  const local = project.used.find((one) => one.key === key);
  if (local !== undefined && !hasVariables(project, key)) throw notForVariables(key, store);
  const hasValues = variablesOf(local?.file).size > 0;
  if (!hasValues && !local?.uses.has('env_file') && project.composeFiles.length > 0) return;
  const { services } = await withSession(operator, readKnown);
  if (services.some(({ labels }) => labels[STACK_LABEL] === stack)) {
    const found = `${stack} runs, and the store has no ${key}. With only this variable in it, ${stack} could lose the others`;
    throw refused(
      found,
      `First run \`everswarm secrets import ${stack} ${key}\`, or write it with \`everswarm secrets edit ${stack} ${key}\`.`,
    );
  }
  if (hasValues)
    context.terminal.note(`note: ${stack} gets a new ${key}, without the variables of the one on this computer`);
}

async function readValue({ terminal, world }: CommandContext, name: string): Promise<string> {
  const typed = await terminal.ask(`${name} (not shown): `, true);
  if (typed === CANCELLED) throw new CliError(EXIT.unconfirmed, NOT_CONFIRMED);
  const bytes = typed === undefined ? await world.readInput() : Buffer.from(typed);
  if (!isUtf8(bytes) || bytes.includes(0)) {
    throw new CliError(
      EXIT.usage,
      `the value of ${name} is no text in UTF-8`,
      'Use Base64, or import it as a file of `secrets`.',
    );
  }
  // PowerShell may begin a pipe with a byte order mark.
  const value = Buffer.from(bytes)
    .toString()
    .replace(/^\uFEFF|\r?\n$/g, '');
  if (value !== '') return value;
  throw new CliError(
    EXIT.usage,
    `the value of ${name} is empty`,
    'Nothing has changed. For an empty value, use `everswarm secrets edit`.',
  );
}
