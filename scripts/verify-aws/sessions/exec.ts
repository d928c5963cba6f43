import { createHash, randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { errorMessage } from '../../../lib/aws/errors.ts';
import { terminalDocument } from '../../../lib/aws/ssm/documents/terminal-document.ts';
import type { Clock } from '../../../lib/base/clock.ts';
import type { ContainerRunner } from '../../../lib/services/swarm/terminal/in-container.ts';
import type { OperatorStreams } from '../../../lib/services/swarm/terminal/streams.ts';
import type { CheckName, Findings } from '../findings.ts';
import { PLAIN_SERVICE } from '../service/script.ts';

export interface Executing {
  readonly containers: Pick<ContainerRunner, 'execute'>;
  readonly cluster: string;
  readonly clock: Clock;
}

/** Far more than all buffers on the way can hold. */
const BYTES = 20_000_000;
/** Users measure 0.6 to 0.8 MB a second, so a transfer needs about a minute. */
const SECONDS = 240;

/** What a command that succeeded has written. */
interface Ended {
  readonly output: Buffer;
  readonly errors: string;
  readonly seconds: number;
}

/** Runs commands in a task of a plain service, as `everswarm exec` does, and compares the hashes at both ends. */
export async function checkExec(executing: Executing, findings: Findings, bytes = BYTES): Promise<void> {
  const first = await execute(executing, 'true');
  const size = `a document of ${Math.round(terminalDocument(executing.cluster).content.length / 1000)} KB`;
  if (typeof first === 'string') {
    findings.check('session-document', false, `${size}: ${first}`);
    return;
  }
  findings.check('session-document', true, `${size}; \`true\` took ${first.seconds.toFixed(1)} s`);

  const compare = (name: CheckName, ended: Ended | string, areSame: (ended: Ended) => boolean): void => {
    if (typeof ended === 'string') {
      findings.check(name, false, ended);
      return;
    }
    const [holds, megabytes] = [areSame(ended), bytes / 1e6];
    const speed = `${megabytes} MB in ${ended.seconds.toFixed(0)} s, ${(megabytes / ended.seconds).toFixed(2)} MB/s`;
    findings.check(name, holds, `${holds ? 'the same hash' : 'another hash'}; ${speed}`);
  };
  const input = randomBytes(bytes);
  const sent = await execute(executing, 'sha256sum', { input });
  compare('exec-input', sent, ({ output }) => output.toString().startsWith(hashOf(input)));
  const print = `f=$(mktemp) && head -c ${bytes} /dev/urandom > "$f" && sha256sum < "$f" >&2 && cat "$f" && rm "$f"`;
  compare('exec-output', await execute(executing, print), ({ output, errors }) => errors.startsWith(hashOf(output)));
}

/** @returns why it failed, if it did @throws the clock's error after Ctrl-C */
export async function execute(
  { containers, clock }: Executing,
  script: string,
  { input, service = PLAIN_SERVICE }: { readonly input?: Buffer; readonly service?: string } = {},
): Promise<Ended | string> {
  const written = { output: [] as Buffer[], errors: [] as Buffer[] };
  const over = new AbortController();
  const streams: OperatorStreams = {
    input: input === undefined ? undefined : Readable.from([input]),
    isTerminal: false,
    size: () => ({ rows: 24, columns: 80 }),
    onResize: () => () => {},
    onInterrupt(listener) {
      const hangUp = () => listener('HUP');
      if (over.signal.aborted) hangUp();
      over.signal.addEventListener('abort', hangUp);
      return () => over.signal.removeEventListener('abort', hangUp);
    },
    write: async (to, bytes) => void written[to].push(bytes),
  };
  const began = clock.monotonic();
  const command = { service, task: '', command: ['sh', '-c', script], env: [], user: '', directory: '' };
  const ended = await Promise.race([
    containers.execute(command, streams).catch(errorMessage),
    clock.sleep(SECONDS * 1000, over.signal).then(() => `no end within ${SECONDS} s`),
  ]).finally(() => over.abort());
  const [output, errors] = [Buffer.concat(written.output), Buffer.concat(written.errors).toString()];
  const seconds = (clock.monotonic() - began) / 1000;
  if (ended === 0) return { output, errors, seconds };
  const reason = typeof ended === 'string' ? ended : `exit code ${ended}: ${errors.trim()}`;
  return `${reason} (after ${seconds.toFixed(0)} s and ${output.length} bytes of output)`;
}

function hashOf(bytes: Buffer): string {
  return createHash('sha256').update(bytes).digest('hex');
}
