import type { DialogueMessage, ProgressMessage } from '../../../services/model/dialogue.ts';
import type { BuildCall, BuildOutcome } from '../../../services/model/local-docker.ts';
import type { CommandContext } from '../../command-context.ts';

/** A step of a Dockerfile, or the export, as `--progress plain` begins it: `#7 [2/5] RUN npm ci`. */
const BUILD_STEP = /^#\d+ (\[[^\]]*\d+\/\d+\] .*|(?:exporting|pushing) (?:to image|layers))$/;

/** In a terminal, the progress of a release passes through the live line. Only results and trouble stay. */
export class BriefProgress {
  readonly #context: CommandContext;
  /** What has not ended, by its subject. The newest is last. */
  readonly #open = new Map<string | undefined, ProgressMessage>();
  #building = '';
  /** What the running release step has written. */
  #output: string[] = [];

  constructor(context: CommandContext) {
    this.#context = context;
  }

  /** @returns whether the message needs no lines of its own */
  takes(message: string | DialogueMessage): boolean {
    const { live } = this.#context;
    if (typeof message === 'string') {
      // During a step, such a line says that it takes long or must end. Its output tells why.
      this.#printOutput();
      return false;
    }
    if (message.kind === 'output') {
      this.#output.push(message.line);
      if (message.line.trim() !== '') live.step(message.line);
      return true;
    }
    if (message.kind === 'outputEnd') {
      if (message.hasSucceeded) this.#output = [];
      else this.#printOutput();
      live.step('checking the services');
    }
    if (message.kind === 'progress') this.#follow(message);
    if (message.kind === 'plan') live.step('checking the services');
    if (message.kind === 'failures') live.step('checking what runs');
    if (message.kind === 'build') {
      this.#building = `building ${message.services}`;
      live.step(message.isDone ? 'planning' : this.#building);
      return !message.isDone;
    }
    return message.kind === 'progress' || message.kind === 'builds';
  }

  /** Holds Docker's output back, and prints it if the build fails. */
  async build(call: BuildCall, run: (call: BuildCall) => Promise<BuildOutcome>): Promise<BuildOutcome> {
    const { live, terminal } = this.#context;
    const lines: string[] = [];
    const show = (line: string): void => {
      lines.push(line);
      const [, step] = BUILD_STEP.exec(line) ?? [];
      if (step !== undefined) live.step(`${this.#building}: ${step}`);
    };
    const outcome = await run({ ...call, show, variables: { ...call.variables, BUILDKIT_PROGRESS: 'plain' } });
    if (outcome.kind === 'failed') terminal.together(() => lines.map((line) => terminal.note(line)));
    return outcome;
  }

  #printOutput(): void {
    const { terminal } = this.#context;
    terminal.together(() => this.#output.splice(0).map((line) => terminal.note(`  ${line}`)));
  }

  /** A service that works says more than one that waits for it. */
  #follow(progress: ProgressMessage): void {
    const { subject, state } = progress;
    this.#open.delete(undefined);
    this.#open.delete(subject);
    if (state !== 'over') this.#open.set(subject, progress);
    const open = [...this.#open.values()];
    const shown = open.findLast((one) => one.state !== 'queued') ?? open.at(-1);
    this.#context.live.step(shown?.text ?? 'checking the services');
  }
}
