import { describeFailure, Results } from './results.ts';
import type { BatchOptions } from './run-batch.ts';

interface ProgressOptions {
  readonly batchCount: number;
  /** Whether to print the output of batches that pass, too. */
  readonly verbose: boolean;
  write(text: string): void;
}

interface BatchProgress extends Pick<BatchOptions, 'onMessage' | 'onOutput'> {
  end(how: { readonly isInterrupted: boolean }): void;
}

/** Prints a run as it goes: each failure at once, and a line for each batch that ends. */
export class Progress {
  readonly #options: ProgressOptions;
  readonly #running = new Map<string, Results>();
  #ended = 0;

  constructor(options: ProgressOptions) {
    this.#options = options;
  }

  begin(batchName: string): BatchProgress {
    const { batchCount, verbose, write } = this.#options;
    // The output of several batches would mix, so each batch's output waits for its end.
    const isLive = verbose && batchCount === 1;
    const output: string[] = [];
    const results = new Results();
    const beganAt = performance.now();
    this.#running.set(batchName, results);
    return {
      onOutput: (text) => (isLive ? write(text) : output.push(text)),
      onMessage(message) {
        results.add(message);
        if (message.kind !== 'failed') return;
        const isInLiveReport = isLive && message.name !== undefined;
        if (!isInLiveReport) write(`${describeFailure(message)}\n`);
      },
      end: ({ isInterrupted }) => {
        this.#running.delete(batchName);
        this.#ended += 1;
        const hasPassed = results.failures.length === 0 && !isInterrupted;
        if (output.length > 0 && (verbose || !hasPassed)) {
          write(`Output of ${batchName}:\n${output.join('').trimEnd()}\n`);
        }
        const seconds = Math.round((performance.now() - beganAt) / 1000);
        const time = `${isInterrupted ? 'interrupted after ' : ''}${seconds} s`;
        write(
          `${hasPassed ? '✔' : '✖'} ${this.#ended}/${batchCount} ${batchName}: ${describeCounts(results)}, ${time}\n`,
        );
      },
    };
  }

  /** A batch with real machines can take a quarter of an hour, and the run would look stuck without this line. */
  showRunning(): void {
    const running = [...this.#running].map(([name, results]) => `${name} (${describeCounts(results)})`);
    this.#options.write(`… running: ${running.join(', ')}\n`);
  }
}

function describeCounts({ counts, failures }: Results): string {
  const parts = [`${counts.pass} passed`];
  if (failures.length > 0) parts.push(`${failures.length} failed`);
  if (counts.skipped > 0) parts.push(`${counts.skipped} skipped`);
  return parts.join(', ');
}
