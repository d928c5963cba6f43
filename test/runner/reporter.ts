import { relative } from 'node:path';
import { Readable } from 'node:stream';
import { spec, type TestEvent } from 'node:test/reporters';
import { describeError, OWN_TEST, tell, VERBOSE_VARIABLE } from './messages.ts';

/** Node's totals of one process. The runner prints those of all processes. */
const TOTAL = /^(tests|suites|pass|fail|cancelled|skipped|todo|duration_ms) [\d.]+$/;

/** Tells the runner about each test as it ends. Prints Node's usual report, or only the diagnostics in it. */
export default async function* report(source: AsyncIterable<TestEvent>): AsyncGenerator<unknown> {
  if (process.env[VERBOSE_VARIABLE] === 'true') {
    yield* Readable.from(shown(source)).compose(new spec());
    return;
  }
  for await (const { type, data } of shown(source)) {
    // A diagnostic is also Node's only report of an error that is thrown after its test has ended.
    if (type === 'test:diagnostic') yield `ℹ ${data.message}\n`;
  }
}

async function* shown(source: AsyncIterable<TestEvent>): AsyncGenerator<TestEvent> {
  let steps = 0;
  for await (const event of source) {
    if (event.data !== undefined && 'name' in event.data && event.data.name === OWN_TEST) {
      // A hook outside of a suite also runs for these tests, and can fail them.
      if (event.type === 'test:fail') tellAbout(event);
      if (event.type !== 'test:fail' && event.type !== 'test:pass') continue;
      // The first step waits for the imports. Each later one follows the tests of a file.
      if (steps > 0) tell({ kind: 'file ended' });
      steps += 1;
    } else if (event.type !== 'test:diagnostic' || !TOTAL.test(event.data.message)) {
      tellAbout(event);
      yield event;
    }
  }
}

function tellAbout({ type, data }: TestEvent): void {
  if (type === 'test:dequeue' && data.type === 'suite') tell({ kind: 'began', name: data.name });
  if (type === 'test:pass' && data.skip) {
    tell({ kind: 'skipped', name: data.name, reason: data.skip === true ? "they can't run here" : data.skip });
  }
  // A skipped suite counts as one skipped test, because its own tests are never defined.
  if (type === 'test:pass' && (data.details.type !== 'suite' || data.skip)) {
    tell({ kind: 'ended', outcome: data.skip || data.todo ? 'skipped' : 'pass' });
  }
  if (type !== 'test:fail') return;
  const { error } = data.details;
  // Reports only the cause: a suite fails with its tests, and tests fail with a hook of their suite.
  const { failureType } = error as Error & { readonly failureType?: string };
  if (failureType === 'subtestsFailed' || failureType === 'cancelledByParent') return;
  if (data.todo) tell({ kind: 'ended', outcome: 'skipped' });
  else
    tell({
      kind: 'failed',
      file: relative('.', data.file ?? '.'),
      name: data.name,
      error: describeError(error.cause ?? error),
    });
}
