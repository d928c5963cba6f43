import { counted } from '../../../base/text/words.ts';
import { changesBetween, changesInWords, variablesOf } from '../../../services/project/secrets/differences.ts';
import { filesOf, readHistory } from '../../../services/project/secrets/store.ts';
import { CliError } from '../../cli-error.ts';
import type { CommandDefinition } from '../../command.ts';
import { EXIT } from '../../exit-codes.ts';
import { table, wrapAfterLead } from '../../terminal/layout.ts';
import { print } from '../../terminal/output.ts';
import { clockTime } from '../../terminal/times.ts';
import { keyIn, noSecrets, openStore, STACK, usualKey, withStack } from './shared.ts';

const MOST_VERSIONS = 10;

export const list: CommandDefinition = {
  detail: ['It shows the names of files and variables, and never a value.'],
  operands: [STACK],
  examples: [{ line: 'secrets list shop', what: 'see what is stored, and who changed it' }],
  async run(context, given) {
    const store = await openStore(context, await withStack(context, given));
    const { stack, record, newest } = store;
    const history = newest === undefined ? [] : await readHistory(store, newest, MOST_VERSIONS + 1);
    const versions = history.slice(0, MOST_VERSIONS).map(({ version, by, at, files }, index) => ({
      version,
      by,
      at,
      changes: changesBetween(filesOf(history[index + 1]), files),
    }));
    const files = [...filesOf(newest)].map(([path, file]) => ({
      path,
      from: file.from,
      variables: file.hasVariables ? [...variablesOf(file).keys()] : undefined,
    }));
    const isUsed = record?.isUsed ?? false;
    const width = Math.max(0, ...files.map(({ path }) => path.length));
    const now = context.world.clock.now();
    const rows = versions.map(({ version, at, by, changes }) => [
      `${version}`,
      clockTime(at, now),
      by,
      changesInWords(changes),
    ]);
    const none = isUsed
      ? `Secrets Manager has lost the secrets of ${stack}, so \`deploy\` stops.`
      : `${stack} has no stored secrets.`;
    const state = isUsed ? '' : newest?.hasLeft ? ': it has left the store' : ': the table has no record of them';
    const lines = () =>
      newest === undefined
        ? [`${none} Store them with \`everswarm secrets import ${stack}\`.`]
        : [
            `${context.paint('strong', stack)} has ${counted(files.length, 'stored file')}${state}`,
            '',
            ...files.flatMap(({ path, variables }) =>
              wrapAfterLead(
                `  ${path.padEnd(width)}  `,
                variables?.join(', ') ?? 'one value',
                context.terminal.columns,
              ),
            ),
            ...(files.length === 0 ? [] : ['']),
            ...table(['VERSION', 'WHEN', 'BY', 'CHANGES'], rows, '  '),
          ];
    print(context, { data: { stack, isUsed, version: newest?.version, files, versions }, lines });
    return EXIT.done;
  },
};

export const exportCommand: CommandDefinition = {
  detail: ['It writes to a file or a pipe, and never to a terminal.'],
  operands: [STACK, { syntax: '[file]', what: 'a stored file [.env]' }],
  examples: [{ line: 'secrets export shop .env', what: 'with `> .env`: get the file back before you leave the store' }],
  async run(context, typed) {
    if (context.terminal.columns !== undefined) {
      throw new CliError(EXIT.usage, 'this would show secrets on your screen', 'Add `> FILE`, or a pipe.');
    }
    const given = await withStack(context, typed);
    const { stack, newest } = await openStore(context, given);
    const [files, name] = [filesOf(newest), given.operands[1]];
    if (files.size === 0) throw noSecrets(stack);
    const key = name === undefined ? usualKey(files) : keyIn(files, name);
    const file = files.get(key);
    if (file === undefined)
      throw new CliError(EXIT.failed, `${stack} has no stored ${key}`, `It has ${[...files.keys()].join(', ')}.`);
    using streams = context.world.ownStreams(false);
    await streams.write('output', Buffer.from(file.content));
    return EXIT.done;
  },
};
