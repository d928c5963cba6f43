import { resolve } from 'node:path';
import { errorMessage } from '../../../aws/errors.ts';
import { OperateError } from '../../../operate/errors.ts';
import type { StoredFile } from '../../../services/compose/secret-source.ts';
import { STACK_NAME } from '../../../services/project/read-stack.ts';
import { readSecretsProject, type SecretsProject } from '../../../services/project/secrets/choose-files.ts';
import {
  changesBetween,
  type SecretFileChange,
  variablesInWords,
} from '../../../services/project/secrets/differences.ts';
import { folderOf } from '../../../services/project/secrets/local-secrets.ts';
import { overlay } from '../../../services/project/secrets/overlay.ts';
import {
  filesOf,
  readRecord,
  readStored,
  type SecretsChange,
  type StackStore,
  type StoredSecrets,
  writeChange,
} from '../../../services/project/secrets/store.ts';
import { keyOf, pack, type StoredFiles } from '../../../services/project/secrets/stored-files.ts';
import { recordUse } from '../../../services/project/secrets/swarm-record.ts';
import { SessionError, withSession } from '../../../services/swarm/session.ts';
import { CliError } from '../../cli-error.ts';
import type { TypedArguments } from '../../command.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT } from '../../exit-codes.ts';
import { confirm } from '../../terminal/confirm.ts';
import { wrapAfterLead } from '../../terminal/layout.ts';
import { print, printWarnings } from '../../terminal/output.ts';
import { stackToChange } from '../services/project.ts';
import { composeFiles, localDisk } from '../stacks/compose-files.ts';
import { NoComposeFileError } from '../stacks/find-compose-files.ts';

export const STACK = { syntax: '[stack]', what: 'e.g. shop [that of your project]' } as const;

/**
 * Puts the project's stack before the operands, unless they begin with a stack. A first word that can be a stack is one,
 * except where the command would then lack a name. Even there, a plain word such as `staging` is not taken for a name.
 * @param needsName whether the command needs a word after the stack
 * @throws CliError `usage`
 */
export async function withStack(
  context: CommandContext,
  given: TypedArguments,
  needsName = false,
): Promise<TypedArguments> {
  const [first, ...others] = given.operands;
  const isName = needsName ? others.length === 0 && /[^a-z\d-]/.test(first ?? '') : /^-$|[./\\]/.test(first ?? '');
  if (first !== undefined && !isName) return given;
  const isChosen = ['file', 'envFile'].some((option) => [given.options[option] ?? []].flat().length > 0);
  const files = isChosen ? await composeFiles(context.world, { ...given, operands: [] }) : undefined;
  const stack = await stackToChange(context, { files, mayBeNew: true });
  if (first === stack) throw new CliError(EXIT.usage, `${stack} is the stack`, 'Add the name of a variable or a file.');
  return { ...given, operands: [stack, ...given.operands] };
}

export type OpenStore = StackStore & StoredSecrets;

/** @throws CliError, OperateError, AWS's errors */
export async function openStore(
  context: CommandContext,
  { operands: [stack = ''] }: TypedArguments,
): Promise<OpenStore> {
  // It may be a value in the wrong place, so the error doesn't quote it.
  if (!STACK_NAME.test(stack))
    throw new CliError(EXIT.usage, 'the first word is not the name of a stack', 'Begin with the stack, e.g. shop.');
  const { operator, secrets } = await context.connect();
  if (secrets === undefined) throw new Error('the connection has no store for secrets');
  const store = { stack, operator, secrets };
  return { ...store, ...(await readStored(store, await readRecord(store))) };
}

/** @param stored they count instead of the files of this computer @default none */
export async function projectOf(
  { world }: CommandContext,
  given: TypedArguments,
  stored?: StoredFiles,
): Promise<SecretsProject> {
  const disk = localDisk(world);
  try {
    const files = await composeFiles(world, given);
    if (stored === undefined) return await readSecretsProject(files, disk);
    const { read, inspect, paths } = await overlay(disk, folderOf(files), stored);
    return await readSecretsProject({ ...files, read, inspect, stored: { paths, disk } }, disk);
  } catch (error) {
    if (error instanceof NoComposeFileError)
      return { ...disk, folder: resolve(), composeFiles: [], touched: new Set(), used: [], untracked: [] };
    throw error;
  }
}

/** The key for a name as `secrets list` shows it, or as a shell of Windows completes it. */
export function keyIn(files: StoredFiles, name: string): string {
  const key = keyOf(resolve(), name.replaceAll('\\', '/'));
  return files.has(key) ? key : ([...files].find(([, { from }]) => from === key)?.[0] ?? key);
}

/** The file of variables that a command means without a name: the only one, or `.env`. */
export function usualKey(files: StoredFiles): string {
  const [only, ...others] = [...files].filter(([, file]) => file.hasVariables).map(([key]) => key);
  return only !== undefined && others.length === 0 ? only : '.env';
}

export const withFile = (files: StoredFiles, key: string, file: StoredFile): StoredFiles =>
  new Map(files).set(key, file);

export function noSecrets(stack: string): CliError {
  return new CliError(
    EXIT.failed,
    `${stack} has no stored secrets`,
    `Store them with \`everswarm secrets import ${stack}\`.`,
  );
}

export interface AskedChange extends SecretsChange {
  /** @returns the question, if this change needs one. @default none does */
  question?(changes: readonly SecretFileChange[]): string | undefined;
  /** Why no service gets the change. @default `deploy` tells */
  readonly unread?: readonly string[];
}

const SIGNS = { added: ['good', '+'], changed: ['busy', '~'], removed: ['bad', '-'] } as const;

/** Shows a change by its names, asks, stores it, and prints the result. */
export async function carryOut(context: CommandContext, store: OpenStore, change: AskedChange): Promise<number> {
  const { terminal, paint } = context;
  const { stack, operator, record, newest } = store;
  const files = change.apply(filesOf(newest));
  // Too many bytes are refused before the question.
  pack({ version: 1, by: operator.by, at: 0, files });
  const planned = changesBetween(filesOf(newest), files);
  const width = Math.max(0, ...planned.map(({ file }) => file.length));
  const show = context.format === 'table' ? terminal.out : terminal.note;
  for (const one of planned) {
    const [[tone, sign], from] = [SIGNS[one.verb], files.get(one.file)?.from];
    const text = `${variablesInWords(one) || one.verb}${from === undefined || one.verb !== 'added' ? '' : `, from ${from}`}`;
    for (const line of wrapAfterLead(`  ${paint(tone, sign)} ${one.file.padEnd(width)}  `, text, terminal.columns))
      show(line);
  }
  const question = change.question?.(planned);
  if (question !== undefined) await confirm(context, question);
  // With its record left, the Swarm would stop each deployment.
  if (change.leaves) await withSession(operator, (session) => recordUse(session, stack, undefined));
  const { version, changes } = await writeChange(store, store, change);
  const begins = !change.leaves && !record?.isUsed;
  if (begins) await recordInSwarm(context, store);
  const { unread = [] } = change;
  const stored =
    changes.length === 0
      ? `Nothing to change: ${stack} has version ${version}.`
      : `Stored version ${version}.${unread.length > 0 ? '' : ` No service changes before \`everswarm deploy ${stack}\`.`}`;
  const lines = change.leaves ? [`${stack} uses the files of the computer that deploys it again.`] : [stored];
  if (begins)
    lines.push(
      `From now on, ${stack} gets these files from Secrets Manager, on every computer. That costs $0.40 a month.`,
    );
  print(context, {
    data: { stack, version, isUsed: !change.leaves, changes },
    lines: () => lines.flatMap((line) => wrapAfterLead('', line, terminal.columns)),
  });
  printWarnings(context, unread);
  return EXIT.done;
}

async function recordInSwarm(context: CommandContext, { operator, stack }: StackStore): Promise<void> {
  try {
    await withSession(operator, (session) => recordUse(session, stack, 'own'));
  } catch (error) {
    if (!(error instanceof OperateError || error instanceof SessionError)) throw error;
    printWarnings(context, [
      `until the next deployment, only the table knows that ${stack} uses the store: ${errorMessage(error)}`,
    ]);
  }
}
