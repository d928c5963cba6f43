import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { loadAllCommands } from '../../../lib/cli/commands.ts';
import { CommandSubject, STACK_COMMANDS, withCompleteCommands } from '../../../lib/cli/printed-commands.ts';
import { wrapAfterLead } from '../../../lib/cli/terminal/layout.ts';
import { createCliWorld } from './world.ts';

const LIB = join(import.meta.dirname, '../../../lib');
const FILES = '-f a.yaml -f "my b.yaml" --env-file s.env';

function createSubject(command = 'deploy', more: object = {}) {
  const options = { file: ['a.yaml', 'my b.yaml'], envFile: ['s.env'], cluster: 'eu', ...more };
  return Object.assign(new CommandSubject(command, { operands: ['staging'], options }), { stack: 'staging' });
}

describe('a command in the output of `deploy staging` with options', () => {
  for (const [printed, completed = printed] of [
    ['run `everswarm deploy` again.', `run \`everswarm deploy staging ${FILES} --cluster eu\` again.`],
    ['`everswarm rollback --restore v`', '`everswarm rollback staging --cluster eu --restore v`'],
    ['  everswarm rollback staging --to 3', '  everswarm rollback staging --cluster eu --to 3'],
    ['`everswarm secrets import staging .env`', `\`everswarm secrets import staging .env ${FILES} --cluster eu\``],
    ['`everswarm exec staging_db ls -c | wc`', '`everswarm exec --cluster eu staging_db ls -c | wc`'],
    ['See "everswarm ps staging_web".', 'See "everswarm ps staging_web --cluster eu".'],
    ['`everswarm deploy shop`', '`everswarm deploy shop --cluster eu`'],
    ['`everswarm deploy staging -f c.yaml -c us`'],
    ['`everswarm docs ci`, `everswarm deploy --help`, `everswarm.host` and `npx everswarm deploy`'],
  ] as const) {
    it(printed, () => {
      assert.equal(createSubject().complete(printed), completed);
      assert.equal(createSubject().complete(completed), completed);
    });
  }

  it('repeats --secrets-of only for `deploy`', () => {
    const text = createSubject('deploy', { secretsOf: 'x' }).complete('`everswarm deploy`, `everswarm config`');
    assert.match(text, /^`everswarm deploy staging .* --secrets-of x .*`, `everswarm config staging [^`]*s\.env`$/);
  });

  it("repeats --from only in the user's own command, and gives the promoted stack none of the files", () => {
    const options = { file: ['prod.yaml'], from: 'staging' };
    const subject = Object.assign(new CommandSubject('deploy', { operands: [], options }), { stack: 'shop' });
    assert.equal(
      subject.complete('`everswarm deploy`, `everswarm deploy shop`, `everswarm deploy staging`'),
      '`everswarm deploy shop -f prod.yaml --from staging`, `everswarm deploy shop -f prod.yaml`, `everswarm deploy staging`',
    );
  });

  it('takes no -f from a command in which it means something else', () => {
    assert.equal(
      createSubject('cluster plan').complete('`everswarm deploy`'),
      '`everswarm deploy staging --cluster eu`',
    );
  });

  it('is the same wherever the terminal wraps it, and still fits', async () => {
    const { terminal } = (await createCliWorld()).world;
    const text = 'Fix the cause, and run `everswarm secrets import` or `everswarm rollback staging --to 3` again.';
    await fc.assert(
      fc.asyncProperty(fc.integer({ min: 30, max: 120 }), async (columns) => {
        const lines: string[] = [];
        const recorder = { ...terminal, noteColumns: columns, note: (line: string) => void lines.push(line) };
        const completing = withCompleteCommands(recorder, createSubject());
        for (const line of wrapAfterLead('  ', text, columns)) completing.note(line);
        assert.equal(lines.join(' ').replace(/\s+/g, ' ').trim(), createSubject().complete(text));
        assert.ok(
          lines.every((line) => line.length <= columns),
          lines.join('\n'),
        );
      }),
    );
  });

  it("stays as it is in a container's logs and in JSON", async () => {
    const { terminal } = (await createCliWorld()).world;
    for (const subject of [createSubject('logs'), createSubject('deploy', { output: 'json' })]) {
      const lines: string[] = [];
      withCompleteCommands({ ...terminal, out: (line) => void lines.push(line) }, subject).out('`everswarm deploy`');
      assert.deepEqual(lines, ['`everswarm deploy`']);
    }
  });
});

describe('the commands in all messages', () => {
  /** The code that runs within a command about one stack, which has told its `CommandSubject` that stack. */
  const KNOWS_STACK =
    /^(services\/(?!disks|commands\/images)|cli\/commands\/(stacks|secrets)\/|cli\/views\/services\/failure)/;
  /** Texts that explain what a command is for, while no particular stack is meant. */
  const ABOUT_NO_STACK = [
    /^cli\/(init\/|commands\/init\/|typos\.ts)/,
    /^services\/commands\/init\//,
    /^cli\/commands\/(change\/rollback|services\/services)\.ts/,
    /^cli\/views\/services\/volumes-view\.ts/,
    /^(infra\/constructs\/service-roles|spec\/groups\/layout-risks|services\/commands\/images\/unused-images)\.ts/,
  ];
  const names = [...STACK_COMMANDS.keys()].join('|');
  const WITHOUT_STACK = new RegExp(`(.)everswarm (${names})(?=\\\\?[\`'"]| -)`, 'g');
  const found = globSync('**/*.ts', { cwd: LIB }).flatMap((file) => {
    const code = readFileSync(join(LIB, file), 'utf8').replace(/^\s*(\/\/|\/?\*).*/gm, '');
    // A list of words, such as `['everswarm rollback', stack]`, gets its stack from the next element.
    const matches = [...code.replace(/'everswarm \w+', stack\b/g, '').matchAll(WITHOUT_STACK)];
    return matches.map(([, before, name]) => ({ file: file.replaceAll('\\', '/'), isQuoted: before === '`', name }));
  });

  it('name a stack, or get one when they are printed, because a bare command means production', () => {
    assert.ok(found.length > 10, 'the search finds the messages');
    const bare = found.filter(
      ({ file, isQuoted }) => !(isQuoted && KNOWS_STACK.test(file)) && !ABOUT_NO_STACK.some((one) => one.test(file)),
    );
    assert.deepEqual(bare, []);
    for (const { name } of found)
      assert.match(createSubject().complete(`\`everswarm ${name}\``), new RegExp(`${name} staging\\b`));
  });

  it('get exactly those options about files that they take', async () => {
    const repeated = {
      file: '-f, --file <path>',
      composeProfile: '--compose-profile <name>',
      envFile: '--env-file <path>',
      secretsOf: '--secrets-of <stack>',
    };
    for (const { name, operands = [], options = [] } of await loadAllCommands()) {
      if (operands[0]?.syntax !== '[stack]' || operands[0].isLeading) continue;
      const taken = Object.entries(repeated).filter(([, flags]) => options.some((option) => option.flags === flags));
      assert.deepEqual(
        STACK_COMMANDS.get(name),
        taken.map(([option]) => option),
        name,
      );
    }
  });
});
