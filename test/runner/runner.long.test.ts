import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { describe, it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { readLayout, removeCgroups } from '../../lab/machines/real/cgroups.ts';
import { defaultStateDirectory } from '../../lab/state.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { type Batch, batches } from './batches.ts';
import { PassedFiles } from './passed-files.ts';
import { Progress } from './progress.ts';
import { runInQueues } from './queues.ts';
import { Results } from './results.ts';
import { runBatch } from './run-batch.ts';

const UNFIT = await unfitHost();

interface Options {
  readonly name?: string;
  readonly patience?: number;
  readonly verbose?: boolean;
  readonly kind?: Batch['kind'];
}

/** Runs the sources as one batch of the files 0.mjs, 1.mjs and so on. */
async function run(sources: readonly string[], options: Options = {}) {
  const directory = await mkdtemp(join(tmpdir(), 'everswarm-runner-'));
  const files = sources.map((_, index) => join(directory, `${index}.mjs`));
  const results = new Results();
  const record = join(directory, 'passed');
  const notePassed = new PassedFiles(record, 'this tree').follow(files);
  const passedAt = (state: string) => files.map((file) => new PassedFiles(record, state).has(file));
  let passed: readonly boolean[];
  let output = '';
  const { verbose = false } = options;
  const report = new Progress({ batchCount: 1, verbose, write: (text) => (output += text) }).begin('any');
  try {
    for (const [index, file] of files.entries()) {
      await writeFile(file, `import { after, before, describe, it } from 'node:test';\n${sources[index]}`);
    }
    await runBatch(
      { name: 'any', files, kind: options.kind ?? 'waits' },
      {
        name: options.name,
        patience: options.patience ?? 60,
        niced: false,
        verbose,
        signal: new AbortController().signal,
        onMessage: (message) => {
          results.add(message);
          notePassed(message);
          report.onMessage(message);
        },
        onOutput: report.onOutput,
      },
    );
    report.end({ isInterrupted: false });
    passed = passedAt('this tree');
    assert.ok(!passedAt('another tree').includes(true));
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
  const failed = results.failures.map(({ file, name, error }) => `${basename(file)} ${name}: ${error.split('\n')[0]}`);
  return { results, failed, passed, output };
}

describe('the test runner', { concurrency: true }, () => {
  it('counts tests, names the cause of each failure once, and times each file', async () => {
    const { results, failed } = await run([
      `describe('suite', () => { it('good', () => {}); it.skip('later'); it('bad', () => { throw new Error('no'); }); });`,
      `throw new Error('broken');`,
      `describe('hooked', () => { before(() => { throw new Error('early'); }); it('never', () => {}); });`,
    ]);
    assert.deepEqual(failed, ['1.mjs undefined: Error: broken', '0.mjs bad: Error: no', '2.mjs hooked: Error: early']);
    assert.deepEqual(results.counts, { pass: 1, skipped: 1 });
    assert.equal(results.slowest().filter((line) => /^[\d.]+ +[\d.]+ .*\.mjs$/.test(line)).length, 3);
  });

  it('prints one line for a batch that passes, and every test with its output only if asked', async () => {
    const sources = [`it('good', () => console.log('chatter')); it.skip('later');`];
    assert.match((await run(sources)).output, /^✔ 1\/1 any: 1 passed, 1 skipped, \d+ s\n$/);
    assert.match((await run(sources, { verbose: true })).output, /chatter.*✔ good/s);
  });

  it('prints the errors and the output of a batch that fails, but not the tests that pass', async () => {
    const { output } = await run([
      `it('good', () => {});
       it('bad', () => { console.error('a clue'); throw new Error('at once'); });
       it('careless', () => { setTimeout(() => { throw new Error('afterwards'); }, 50); });`,
    ]);
    for (const expected of [/Error: at once/, /a clue/, /Error: afterwards/, /✖ 1\/1 any: 2 passed, 1 failed/]) {
      assert.match(output, expected);
    }
    assert.doesNotMatch(output, /good/);
  });

  it('names each skipped test and suite under its reason', async () => {
    const { results } = await run([
      `describe('disks', { skip: 'needs root' }, () => it('a')); it('ports', { skip: 'needs root' }, () => {});`,
    ]);
    assert.deepEqual(results.skipped(), ['Skipped (needs root):', '  disks', '  ports']);
  });

  it('runs only the tests with a name, and a hook `after` only after the last file', async () => {
    const { results, failed } = await run(
      [
        `after(() => { globalThis.over = true; }); it('a/b (1)', () => {});`,
        `await new Promise((resolve) => setTimeout(resolve, 200));
         it('a/b (1) again', () => { if (globalThis.over) throw new Error('too late'); }); it('a/b 1', () => {});`,
      ],
      { name: 'a/b (1)' },
    );
    assert.deepEqual([failed, results.tests], [[], 2]);
  });

  for (const [what, source] of [
    ['exits early', `it('leaves', () => process.exit(0));`],
    ['fails in a hook outside of a suite', `it('good', () => {}); after(() => { throw new Error('late'); });`],
    ['throws after a test', `it('good', () => { setTimeout(() => { throw new Error('late'); }, 50); });`],
  ] as const) {
    it(`fails a file that ${what}`, async () => {
      const { failed, passed } = await run([source]);
      assert.deepEqual([failed.length, passed], [1, [false]]);
    });
  }

  it('notes for the next run only the files that have ended without a failure', async () => {
    const good = `describe('suite', () => it('good', () => {}));`;
    const bad = `describe('suite', () => it('bad', () => { throw new Error('no'); }));`;
    const dies = `it('dies', () => new Promise(() => setTimeout(() => process.exit(1), 500)));`;
    const { passed } = await run([good, bad, `throw new Error('broken');`, good, dies, good]);
    assert.deepEqual(passed, [true, false, false, true, false, false]);
  });

  it("charges a file once with the CPU time in its machines' cgroups", { skip: UNFIT }, async () => {
    const burn = 'while (process.cpuUsage().user + process.cpuUsage().system < 1e6);';
    const enter = 'for one; do echo 0 > $one/cgroup.procs; done; exec "$0" -e "$BURN"';
    const source = `import { execFileSync } from 'node:child_process';
      import * as cgroups from '${import.meta.resolve('../../lab/machines/real/cgroups.ts')}';
      const [layout, lab] = [await cgroups.readLayout(), 'metered-' + process.pid];
      const paths = await cgroups.createCgroups(layout, lab, 'i-0');
      execFileSync('sh', ['-c', '${enter}', process.execPath, ...paths], { env: { BURN: '${burn}' } });
      process.on('exit', () => console.log(lab, (process.cpuUsage().user + process.cpuUsage().system) / 1e6));`;
    const { results, failed, output } = await run([source], { kind: 'lab', verbose: true });
    const [, lab = '', own] = /(metered-\d+) ([\d.]+)/.exec(output) ?? assert.fail(failed.join());
    await removeCgroups(await readLayout(), lab);
    const [, all = 0, machines = 0] = results.slowest()[1]?.split(/ +/).map(Number) ?? [];
    assert.ok(machines > 0.5 && Math.abs(all - machines - Number(own)) < machines / 2, results.slowest().join('\n'));
  });

  it('ends a test that never yields, says its name, and removes its lab', async () => {
    const { failed, output } = await run(
      [
        `it('good', () => {});`,
        `import { mkdirSync } from 'node:fs';
         const lab = '${defaultStateDirectory('hanging-')}' + process.pid;
         mkdirSync(lab, { recursive: true });
         console.log(lab);
         it('spins', () => { for (;;); });`,
      ],
      { patience: 3 },
    );
    assert.match(failed.join('\n'), /^1\.mjs undefined: "spins" hangs[^\n]*$/);
    const [lab] = /^\/.*hanging-\d+$/m.exec(output) ?? [];
    assert.ok(lab !== undefined && !existsSync(lab), output);
  });

  it('gives the files of a folder or of a shared cluster one process, and begins with the longest', () => {
    const shared = ['test/e2e/exec.long.test.ts', 'test/e2e/network.long.test.ts'];
    const folder = ['test/lib/cli/a.test.ts', 'test/lib/cli/deeper/b.test.ts'];
    const found = batches([...folder, 'test/lib/cli/c.long.test.ts', ...shared], (file) =>
      shared.includes(file) ? `sharedCluster('services')` : '',
    );
    assert.deepEqual(
      found.map(({ files }) => files),
      [shared, ['test/lib/cli/c.long.test.ts'], folder],
    );
  });

  it('gives a large folder a process apart from the small folders beside it', () => {
    const small = ['test/sim/jobs/a.test.ts', 'test/sim/b.test.ts'];
    const large = ['test/sim/deploys/a.test.ts', 'test/sim/deploys/edits/b.test.ts'];
    assert.deepEqual(
      batches([...small, ...large], () => '').map(({ name, files }) => [name, files]),
      [
        ['test/sim', small],
        ['test/sim/deploys', large],
      ],
    );
  });

  for (const { waiting, ...computer } of [
    { cores: 1, memoryGiB: 4, waiting: 3 },
    { cores: 2, memoryGiB: 64, waiting: 3 },
    { cores: 8, memoryGiB: 64, waiting: 9 },
    { cores: 8, memoryGiB: 12, waiting: 5 },
  ]) {
    const size = `${computer.cores} cores and ${computer.memoryGiB} GiB`;
    it(`runs each batch once, and on ${size} ${waiting} that wait at a time, of which two are labs`, async () => {
      const kinds = ['computes', 'waits', 'waits long', 'lab'] as const;
      const all = Array.from({ length: 10 }, () =>
        kinds.map((kind): Batch => ({ name: kind, files: [], kind })),
      ).flat();
      const [ran, running] = [[] as Batch[], new Set<Batch>()];
      const most = { labs: 0, waiting: 0 };
      await runInQueues(all, computer, async (batch, niced) => {
        assert.equal(niced, batch.kind === 'computes');
        if (!niced) running.add(batch);
        most.labs = Math.max(most.labs, [...running].filter(({ kind }) => kind === 'lab').length);
        most.waiting = Math.max(most.waiting, running.size);
        await setImmediate();
        running.delete(batch);
        ran.push(batch);
      });
      assert.deepEqual([ran.length, new Set(ran).size, most], [40, 40, { labs: 2, waiting }]);
    });
  }

  it('runs the largest lab beside no other', async () => {
    const steps: string[] = [];
    await runInQueues(
      batches(['test/e2e/heal.test.ts', 'test/e2e/addresses.long.test.ts'], () => 'await unfitHost()'),
      { cores: 8, memoryGiB: 64 },
      async ({ files }) => {
        steps.push(`${files} begins`);
        await setImmediate();
        steps.push(`${files} ends`);
      },
    );
    assert.deepEqual(steps.slice(0, 2), [
      'test/e2e/addresses.long.test.ts begins',
      'test/e2e/addresses.long.test.ts ends',
    ]);
  });
});
