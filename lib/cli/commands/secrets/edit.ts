import { isUtf8 } from 'node:buffer';
import { basename } from 'node:path';
import { hasVariables, refused } from '../../../services/project/secrets/choose-files.ts';
import { filesOf } from '../../../services/project/secrets/store.ts';
import { fileOfVariables } from '../../../services/project/secrets/stored-files.ts';
import { mistakeIn, textIn } from '../../../services/project/secrets/variables.ts';
import type { CommandDefinition } from '../../command.ts';
import { EXIT } from '../../exit-codes.ts';
import { editPrivately } from '../../system/edit-privately.ts';
import { confirm } from '../../terminal/confirm.ts';
import { print } from '../../terminal/output.ts';
import { COMPOSE_OPTIONS } from '../stacks/compose-files.ts';
import { carryOut, keyIn, openStore, projectOf, STACK, usualKey, withFile, withStack } from './shared.ts';

export const edit: CommandDefinition = {
  detail: [
    'It starts VISUAL or EDITOR with a copy that only you can read, and deletes the copy when the editor ends.',
    'The editor must wait until you close the file, e.g. `code --wait`.',
  ],
  operands: [STACK, { syntax: '[file]', what: 'a stored file, or a new one [.env]' }],
  options: [COMPOSE_OPTIONS[0]],
  changes: true,
  examples: [{ line: 'secrets edit shop', what: 'change several variables at once' }],
  async run(context, typed) {
    const given = await withStack(context, typed);
    const store = await openStore(context, given);
    const [stored, name] = [filesOf(store.newest), given.operands[1]];
    const key = name === undefined ? usualKey(stored) : keyIn(stored, name);
    const file = stored.get(key) ?? {
      ...fileOfVariables(''),
      hasVariables: hasVariables(await projectOf(context, given), key),
    };
    if (!isUtf8(file.content) && textIn(file.content) === undefined) {
      throw refused(`${key} is no text`, `Replace it with \`everswarm secrets import ${store.stack} ${key}\`.`);
    }
    let { content } = file;
    for (;;) {
      const copy = { name: basename(key), content };
      content = await context.live.aside(() => editPrivately(copy, context.world.variables));
      const mistake = content.length === 0 ? 'it is empty' : file.hasVariables ? mistakeIn(content) : undefined;
      if (mistake === undefined || Buffer.compare(content, file.content) === 0) break;
      if (!context.terminal.mayAsk) throw refused(`${key}: ${mistake}`, 'Nothing has changed.');
      await confirm({ ...context, yes: false }, `${key}: ${mistake}. Edit it again?`);
    }
    if (Buffer.compare(content, file.content) !== 0) {
      return await carryOut(context, store, { apply: (files) => withFile(files, key, { ...file, content }) });
    }
    const data = {
      stack: store.stack,
      version: store.newest?.version,
      isUsed: store.record?.isUsed ?? false,
      changes: [],
    };
    print(context, { data, lines: () => [`Nothing to change: ${key} is as it was.`] });
    return EXIT.done;
  },
};
