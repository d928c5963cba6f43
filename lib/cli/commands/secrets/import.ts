import { resolve } from 'node:path';
import { z } from 'zod';
import { chooseFiles } from '../../../services/project/secrets/choose-files.ts';
import { losesValues } from '../../../services/project/secrets/differences.ts';
import { filesOf } from '../../../services/project/secrets/store.ts';
import { type CommandDefinition, optionsOf } from '../../command.ts';
import { printWarnings } from '../../terminal/output.ts';
import { COMPOSE_OPTIONS } from '../stacks/compose-files.ts';
import { carryOut, openStore, projectOf, STACK } from './shared.ts';

const OPTIONS = z.object({ as: z.string().min(1).optional() });

export const importCommand: CommandDefinition = {
  detail: [
    'From then on, `deploy` reads these files from Secrets Manager, and not from the computer that runs it.',
    'It asks before it replaces or removes a stored value. It changes no service, and no file of yours.',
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
  async run(context, given) {
    const { as } = optionsOf(given, OPTIONS);
    const store = await openStore(context, given);
    const [project, stored] = [await projectOf(context, given), filesOf(store.newest)];
    const chosen = await chooseFiles(project, { names: given.operands.slice(1), as }, stored);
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
