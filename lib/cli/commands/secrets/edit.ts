import { basename } from 'node:path';
import { editSecretFile } from '../../../services/commands/secrets/edit-file.ts';
import type { CommandDefinition } from '../../command.ts';
import { editPrivately } from '../../system/edit-privately.ts';
import { confirm } from '../../terminal/confirm.ts';
import { COMPOSE_OPTIONS } from '../stacks/compose-files.ts';
import { openSecretStore, printChange, STACK, withStack } from './shared.ts';

export const edit: CommandDefinition = {
  detail: [
    'It starts VISUAL or EDITOR with a copy that only you can read, and deletes the copy when the editor ends.',
    'The editor must wait until you close the file, e.g. `code --wait`.',
  ],
  operands: [STACK, { syntax: '[file]', what: 'a stored file, or a new one [.env]' }],
  options: [COMPOSE_OPTIONS[0]],
  changes: true,
  examples: [{ line: 'secrets edit guestbook', what: 'change several variables at once' }],
  async run(context, typed) {
    const args = await withStack(context, typed);
    const { live, world, terminal } = context;
    const outcome = await editSecretFile(await openSecretStore(context, args), args.operands[1], {
      edit: (key, content) => live.aside(() => editPrivately({ name: basename(key), content }, world.variables)),
      confirm: terminal.mayAsk
        ? (question) => confirm({ terminal, yes: false }, `${args.operands[0]}: ${question}`)
        : undefined,
    });
    return printChange(context, outcome);
  },
};
