import { INTERRUPTED_EXIT_CODE } from '../../swarm/task-exit.ts';
import type { OperatorStreams } from '../../swarm/terminal/streams.ts';

/** The reasons to wait that prove that a task has no process yet. A task is `preparing` while its image is pulled. */
const BEFORE_START = /no suitable node|^the task is (new|pending|assigned|accepted|preparing)$/;
/** Docker's error for a container whose program it could not start, for example because of a typo. */
const START_ERROR = 'OCI runtime create failed';

/** Collects the evidence on whether a release step has started, because only then can it have changed the data. */
export class StepStartWatcher {
  hasContainer = false;
  #isWaiting = false;
  #firstOutput: Buffer | undefined;

  noteWait(reason: string): void {
    this.#isWaiting = BEFORE_START.test(reason);
  }

  /** @returns the streams with which the step must run */
  watch(streams: OperatorStreams): OperatorStreams {
    return {
      ...streams,
      noteContainer: () => {
        this.hasContainer = true;
      },
      write: (to, bytes) => {
        this.#firstOutput ??= bytes;
        return streams.write(to, bytes);
      },
    };
  }

  hasNeverStarted(exitCode: number): boolean {
    if (exitCode === INTERRUPTED_EXIT_CODE) return this.#isWaiting && !this.hasContainer;
    return exitCode !== 0 && this.#firstOutput?.includes(START_ERROR) === true;
  }
}
