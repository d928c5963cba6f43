import { type OpenStore, openStackSecrets, type SecretsTools } from '../../../services/commands/secrets/open-store.ts';
import type { SecretsOutcome } from '../../../services/commands/secrets/store-change.ts';
import { describeChangedVariables } from '../../../services/project/secrets/differences.ts';
import { CliError } from '../../cli-error.ts';
import type { TypedArguments } from '../../command.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT } from '../../exit-codes.ts';
import { wrapAfterLead } from '../../terminal/layout.ts';
import { print, printWarnings } from '../../terminal/output.ts';
import { chooseStackToChange } from '../services/project.ts';
import { createLocalFileReader, resolveComposeFiles } from '../stacks/compose-files.ts';
import { createCommandTools } from '../stacks/dialogue.ts';
import { NoComposeFileError } from '../stacks/find-compose-files.ts';

export const STACK = { syntax: '[stack]', what: 'e.g. guestbook [that of your project]' } as const;

/**
 * Prepends the project's stack to the operands, unless the user has typed a stack. The first operand counts as a stack
 * unless it looks like a path. If the command needs a name and has only one operand, that operand counts as a stack
 * only if it is a plain word such as `staging`.
 * @param needsName whether the command needs a word after the stack
 * @throws CliError `usage`
 */
export async function withStack(
  context: CommandContext,
  args: TypedArguments,
  { needsName = false, onlyReads = false } = {},
): Promise<TypedArguments> {
  const [first, ...others] = args.operands;
  const isName = needsName ? others.length === 0 && /[^a-z\d-]/.test(first ?? '') : /^-$|[./\\]/.test(first ?? '');
  if (first !== undefined && !isName) return args;
  const isChosen = ['file', 'envFile'].some((option) => [args.options[option] ?? []].flat().length > 0);
  const files = isChosen ? await resolveComposeFiles(context.world, { ...args, operands: [] }) : undefined;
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
  return openStackSecrets(tools, args.operands[0] ?? '');
}

const SIGNS = { added: ['good', '+'], changed: ['busy', '~'], removed: ['bad', '-'] } as const;

function createChangePrinter({ terminal, paint, format }: CommandContext): SecretsTools['showChanges'] {
  return (planned, files) => {
    const width = Math.max(0, ...planned.map(({ file }) => file.length));
    const show = format === 'table' ? terminal.out : terminal.note;
    for (const change of planned) {
      const [tone, sign] = SIGNS[change.verb];
      const from = files.get(change.file)?.from;
      const origin = from === undefined || change.verb !== 'added' ? '' : `, from ${from}`;
      const text = `${describeChangedVariables(change) || change.verb}${origin}`;
      for (const line of wrapAfterLead(`  ${paint(tone, sign)} ${change.file.padEnd(width)}  `, text, terminal.columns))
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
