import { isUtf8 } from 'node:buffer';
import * as z from 'zod';
import { STACK_LABEL } from '../../../base/names.ts';
import { hasVariables, refused } from '../../../services/project/secrets/choose-files.ts';
import { changesBetween, variablesOf } from '../../../services/project/secrets/differences.ts';
import {
  findNamed,
  type NamedSecret,
  refuseTemplate,
  whyUnread,
} from '../../../services/project/secrets/named-secret.ts';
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
import { carryOut, keyIn, type OpenStore, openStore, projectOf, STACK, usualKey, withStack } from './shared.ts';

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
  // Further words reach `run`, because the parser's error could quote a value.
  operands: [STACK, { syntax: '[name...]', what: 'one variable, secret of the Compose file, or stored file' }],
  options: [IN_OPTION, ...COMPOSE_OPTIONS],
  changes: true,
  examples: [
    { line: 'secrets set STRIPE_KEY', what: "type or paste a new key for your project's stack" },
    { line: 'secrets set shop db_password', what: 'change /run/secrets/db_password' },
  ],
  async run(context, typed) {
    const { operands } = typed;
    if (operands.length === 0 || operands.length > 2 || operands.at(-1)?.includes('=')) throw oneName();
    const given = await withStack(context, typed, true);
    const [stack, name] = given.operands;
    if (name === undefined) {
      const remedy = 'Name both, as in `everswarm secrets set shop password`.';
      throw new CliError(EXIT.usage, `${stack} can be a stack or a variable`, remedy);
    }
    const store = await openStore(context, given);
    const [stored, chosen] = [filesOf(store.newest), optionsOf(given, IN).in];
    const { file, variables }: NamedSecret =
      chosen === undefined
        ? await findNamed(name, await projectOf(context, given, stored), { ...store, files: stored })
        : { variables: [name] };
    if (!variables.every((one) => VARIABLE_NAME.test(one))) throw oneName();
    const lines = variables.map((variable) => ({ variable, key: fileWith(stored, variable, chosen) }));
    for (const { key } of lines) {
      if (stored.get(key)?.hasVariables === false) throw notForVariables(key, store);
      if (!stored.has(key)) await checkNewFile(context, given, { ...store, key });
    }
    if (file !== undefined && (stored.get(file)?.hasVariables ?? hasVariables(await projectOf(context, given), file)))
      throw refused(`${file} is a file of variables`, 'Name one of them, or use `everswarm secrets edit`.');
    const bytes = await readValue(context, name);
    const value = lines.length === 0 ? '' : textOf(bytes, name);
    const apply = (files: StoredFiles): StoredFiles => {
      const changed = new Map(files);
      const fileAt = (key: string) => changed.get(key) ?? fileOfVariables('');
      if (file !== undefined) changed.set(file, { ...fileAt(file), hasVariables: false, content: contentOf(bytes) });
      for (const { key, variable } of lines)
        changed.set(key, { ...fileAt(key), content: withVariable(fileAt(key).content, variable, value) });
      return changed;
    };
    const next = apply(stored);
    const project = await projectOf(context, given, next);
    if (changesBetween(stored, next).length > 0) refuseTemplate(name, value, project);
    const reasons = [
      ...(file === undefined ? [] : [whyUnread(project, file)]),
      ...lines.map(({ key, variable }) => whyUnread(project, key, variable)),
    ];
    return await carryOut(context, store, { apply, unread: reasons.every((one) => one !== undefined) ? reasons : [] });
  },
};

function oneName(): CliError {
  const remedy =
    'Name only the secret or the variable: letters, digits and _. Then type the value, or pipe it in. ' +
    'If you typed a secret here, the history of your shell has it.';
  return new CliError(EXIT.usage, 'this command takes one name, and no value', remedy);
}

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

async function readValue({ terminal, world }: CommandContext, name: string): Promise<Uint8Array> {
  const typed = await terminal.ask(`${name} (not shown): `, true);
  if (typed === CANCELLED) throw new CliError(EXIT.unconfirmed, NOT_CONFIRMED);
  const bytes = typed === undefined ? await world.readInput() : Buffer.from(typed);
  if (trimmed(bytes) !== '') return bytes;
  const remedy = 'Nothing has changed. For an empty value, use `everswarm secrets edit`.';
  throw new CliError(EXIT.usage, `the value of ${name} is empty`, remedy);
}

const isText = (bytes: Uint8Array): boolean => isUtf8(bytes) && !bytes.includes(0);

/** PowerShell may begin a pipe with a byte order mark. */
const trimmed = (bytes: Uint8Array): string => `${Buffer.from(bytes)}`.replace(/^\uFEFF|\r?\n$/g, '');

function textOf(bytes: Uint8Array, name: string): string {
  if (isText(bytes)) return trimmed(bytes);
  const remedy = 'Use Base64, or import it as a file of `secrets`.';
  throw new CliError(EXIT.usage, `the value of ${name} is no text in UTF-8`, remedy);
}

/** OpenSSH refuses a key without its last line end. */
function contentOf(bytes: Uint8Array): Uint8Array {
  return isText(bytes) && !trimmed(bytes).includes('\n') ? Buffer.from(trimmed(bytes)) : bytes;
}
