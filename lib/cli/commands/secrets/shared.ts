import { type OpenStore, openStackSecrets, type SecretsTools } from '../../../services/commands/secrets/open-store.ts';
import type { SecretsOutcome } from '../../../services/commands/secrets/store-change.ts';
import { findLocalProject } from '../../../services/commands/start-from.ts';
import { describeChangedVariables } from '../../../services/project/secrets/differences.ts';
import { CliError } from '../../cli-error.ts';
import type { TypedArguments } from '../../command.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT } from '../../exit-codes.ts';
import { wrapAfterLead } from '../../terminal/layout.ts';
import { print, printWarnings } from '../../terminal/output.ts';
import { padToWidth, widthOf } from '../../terminal/style.ts';
import { chooseStackToChange } from '../services/project.ts';
import { createLocalFileReader, resolveComposeFiles } from '../stacks/compose-files.ts';
import { createCommandTools } from '../stacks/dialogue.ts';
import { NoComposeFileError } from '../stacks/find-compose-files.ts';

export const STACK = { syntax: '[stack]', what: 'e.g. guestbook [that of your project]' } as const;

/**
 * Makes sure that the first operand of a `secrets` command is a stack. If the user has typed no stack, the stack of
 * this directory's project is inserted before the operands.
 * A first operand that looks like a path is not taken for a stack. With `needsName`, a single operand is taken for a
 * stack only if it is a plain word such as `staging`, and `DB_PASSWORD` is not.
 * @param needsName whether the command needs the name of a variable or file after the stack
 * @throws CliError `usage`
 */
export async function withStack(
  context: CommandContext,
  args: TypedArguments,
  { needsName = false, onlyReads = false } = {},
): Promise<TypedArguments> {
  const [first, ...others] = args.operands;
  const isSecretName = needsName
    ? others.length === 0 && /[^a-z\d-]/.test(first ?? '')
    : /^-$|[./\\]/.test(first ?? '');
  if (first !== undefined && !isSecretName) return args;
  const hasChosenFiles = ['file', 'envFile'].some((option) => [args.options[option] ?? []].flat().length > 0);
  const files = hasChosenFiles ? await resolveComposeFiles(context.world, { ...args, operands: [] }) : undefined;
  const stack = await chooseStackToChange(context, { files, mayBeNew: true, onlyReads });
  if (first === stack)
    throw new CliError(
      EXIT.usage,
      `${stack} is the name of the stack, so the name of the secret is missing`,
      'Add the name of a variable or a file.',
    );
  return { ...args, operands: [stack, ...args.operands] };
}

/**
 * Opens a stack's secrets in Secrets Manager for an `everswarm secrets` command. The first operand must be the stack's
 * name, which `withStack` ensures.
 * @throws OperateError, AWS's errors
 */
export function openSecretStore(context: CommandContext, args: TypedArguments): Promise<OpenStore> {
  const tools: SecretsTools = {
    ...createCommandTools(context),
    showChanges: createChangePrinter(context),
    findLocalProject: () =>
      findLocalProject({ ...createLocalFileReader(context.world), marksOf: context.world.marksOf }),
    async findProject() {
      const disk = createLocalFileReader(context.world);
      try {
        return { disk, files: await resolveComposeFiles(context.world, args) };
      } catch (error) {
        if (error instanceof NoComposeFileError) return { disk };
        throw error;
      }
    },
  };
  context.subject.stack = args.operands[0];
  return openStackSecrets(tools, args.operands[0] ?? '');
}

const SIGNS = { added: ['good', '+'], changed: ['busy', '~'], removed: ['bad', '-'] } as const;

function createChangePrinter({ terminal, paint, format }: CommandContext): SecretsTools['showChanges'] {
  return (planned, files) => {
    const width = Math.max(0, ...planned.map(({ file }) => widthOf(file)));
    const show = format === 'table' ? terminal.out : terminal.note;
    for (const change of planned) {
      const [tone, sign] = SIGNS[change.verb];
      const from = files.get(change.file)?.from;
      const origin = from === undefined || change.verb !== 'added' ? '' : `, from ${from}`;
      const text = `${describeChangedVariables(change) || change.verb}${origin}`;
      for (const line of wrapAfterLead(
        `  ${paint(tone, sign)} ${padToWidth(change.file, width)}  `,
        text,
        terminal.columns,
      ))
        show(line);
    }
  };
}

export function printChange(context: CommandContext, { said, notes, warnings, ...data }: SecretsOutcome): number {
  const { terminal } = context;
  print(context, { data, lines: () => said.flatMap((line) => wrapAfterLead('', line, terminal.columns)) });
  for (const text of notes) terminal.note(`note: ${text}`);
  printWarnings(context, warnings);
  return EXIT.done;
}
