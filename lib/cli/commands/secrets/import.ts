import { resolve } from 'node:path';
import * as z from 'zod';
import { chooseFiles } from '../../../services/project/secrets/choose-files.ts';
import { losesValues } from '../../../services/project/secrets/differences.ts';
import { ignoredFiles } from '../../../services/project/secrets/ignored-files.ts';
import { filesOf } from '../../../services/project/secrets/store.ts';
import { CliError } from '../../cli-error.ts';
import { type CommandDefinition, optionsOf } from '../../command.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT } from '../../exit-codes.ts';
import { NOT_CONFIRMED } from '../../terminal/confirm.ts';
import { printWarnings } from '../../terminal/output.ts';
import { CANCELLED } from '../../terminal/terminal.ts';
import { COMPOSE_OPTIONS } from '../stacks/compose-files.ts';
import { carryOut, openStore, projectOf, STACK, withStack } from './shared.ts';

const OPTIONS = z.object({ as: z.string().min(1).optional() });

export const importCommand: CommandDefinition = {
  detail: [
    'From then on, `deploy` reads these files from Secrets Manager, and not from the computer that runs it.',
    'It asks before it replaces or removes a stored value. It changes no service, and no file of yours.',
    'It asks about each file of a mount or a config that Git ignores. With --yes, it takes only those that you name.',
    "A stack's only file of variables, such as .env.staging, becomes its .env.",
  ],
  operands: [
    STACK,
    { syntax: '[file...]', what: '- is standard input [all that the Compose files use, and Git lacks]' },
  ],
  options: [{ flags: '--as <path>', what: 'the name by which the Compose files know the file' }, ...COMPOSE_OPTIONS],
  changes: true,
  examples: [
    { line: 'secrets import shop .env db_password.txt', what: 'store two files' },
    { line: 'secrets import staging .env.staging --as .env', what: 'give staging a .env of its own' },
  ],
  async run(context, typed) {
    const { as } = optionsOf(typed, OPTIONS);
    const given = await withStack(context, typed);
    const store = await openStore(context, given);
    const [project, stored] = [await projectOf(context, given), filesOf(store.newest)];
    const names = given.operands.slice(1);
    const ignored = (project.bundle ? await ignoredFiles(project.bundle, project) : []).filter(
      (key) => !project.used.some((one) => one.key === key),
    );
    const listed = as === undefined ? names.map((name) => resolve(name)) : [resolve(project.folder, as)];
    const open = ignored.filter((key) => !stored.has(key) && !listed.includes(resolve(project.folder, key)));
    const declined = names.length === 0 ? await declinedOf(context, open) : open;
    if (declined.length > 0) {
      const remedy = `Name each one that colleagues or CI need: \`everswarm secrets import ${store.stack} FILE\``;
      printWarnings(context, [
        `services also get files that Git ignores, and the store lacks: ${declined.join(', ')}. ${remedy}`,
      ]);
    }
    const mounted = ignored.filter((key) => !declined.includes(key));
    const chosen = await chooseFiles(project, { names, as, mounted }, stored);
    const exit = await carryOut(context, store, {
      apply: (files) => new Map([...files, ...chosen]),
      question: (changes) => (losesValues(changes) ? `Replace these secrets of ${store.stack}?` : undefined),
    });
    const sources = [...stored, ...chosen].flatMap(([key, { from }]) => [key, from]);
    const left = project.untracked.filter((one) => !sources.includes(one.key)).map(({ key }) => key);
    const unused =
      project.composeFiles.length === 0
        ? []
        : [...chosen.keys()].filter((key) => !project.touched.has(resolve(project.folder, key)));
    for (const key of unused)
      context.terminal.note(
        `note: the Compose files don't use ${key}. If it stands for another file, name that with --as`,
      );
    printWarnings(
      context,
      left.map((key) => `the Compose files also use ${key}, which is still only on this computer`),
    );
    return exit;
  },
};

/** More files are the output of a build. */
const MOST_QUESTIONS = 10;

/** A stored file hides each newer one of the project, so only a person can choose. @throws CliError */
async function declinedOf({ terminal, yes }: CommandContext, keys: readonly string[]): Promise<readonly string[]> {
  if (yes || keys.length > MOST_QUESTIONS) return keys;
  const declined: string[] = [];
  for (const key of keys) {
    const answer = await terminal.ask(`A service gets ${key}, which Git ignores. Store it, too? [y/N] `);
    if (answer === CANCELLED) throw new CliError(EXIT.unconfirmed, NOT_CONFIRMED);
    if (!/^y(es)?$/i.test(answer?.trim() ?? '')) declined.push(key);
  }
  return declined;
}
