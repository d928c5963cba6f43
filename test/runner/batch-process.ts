// The process of one batch. Its arguments are the test files.
import '../fuzz/examples.ts';
import { existsSync, readFileSync } from 'node:fs';
import { beforeEach, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { describeError, OWN_TEST, tell } from './messages.ts';

/** The CPU time of this process. On Linux, it includes programs that have ended (proc_pid_stat(5)). */
function cpuSeconds(): number {
  if (!existsSync('/proc/self/stat')) return (process.cpuUsage().user + process.cpuUsage().system) / 1e6;
  const fromThird = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)?.split(' ') ?? [];
  return fromThird.slice(11, 15).reduce((sum, ticks) => sum + Number(ticks), 0) / 100;
}

let last = { seconds: 0, cpuSeconds: 0 };

/** Charges a file with the time since the last call. */
function charge(file: string): void {
  const now = { seconds: performance.now() / 1000, cpuSeconds: cpuSeconds() };
  const spent = { seconds: now.seconds - last.seconds, cpuSeconds: now.cpuSeconds - last.cpuSeconds };
  tell({ kind: 'cost', file, ...spent, machineSeconds: 0 });
  last = now;
}

const files = process.argv.splice(2);
beforeEach(({ name }) => {
  if (name !== OWN_TEST) tell({ kind: 'began', name });
});
// Tests wait for the last file. Otherwise Node.js would run the hooks `after` as soon as it knows no further test.
const loaded = Promise.withResolvers<void>();
test(OWN_TEST, () => loaded.promise);
for (const file of files) {
  tell({ kind: 'began', name: `the import of ${file}` });
  try {
    await import(pathToFileURL(file).href);
  } catch (error) {
    tell({ kind: 'failed', file, name: undefined, error: describeError(error) });
  }
  charge(file);
  test(OWN_TEST, () => charge(file));
}
loaded.resolve();
process.on('exit', () => charge(files.at(-1) ?? ''));
