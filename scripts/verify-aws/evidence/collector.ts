import { errorMessage } from '../../../lib/aws/errors.ts';
import { stoppable } from '../until.ts';
import { type EvidenceSource, type MachineEvidence, readMachines } from './machines.ts';

/** What the machines showed at one point of the run. */
export interface Collection {
  /** For example `the deployment`, or the name of a check. */
  readonly after: string;
  readonly hasFailed: boolean;
  readonly machines: readonly MachineEvidence[];
  /** Why the machines could not be listed. */
  readonly error: string | undefined;
}

const POLL_MS = 15_000;

/** Collects the machines' evidence. Its own failures only go into the report, because they must not end a run. */
export class EvidenceCollector {
  readonly collections: Collection[] = [];
  readonly #source: EvidenceSource;

  constructor(source: EvidenceSource) {
    this.#source = source;
  }

  async afterFailure(what: string): Promise<void> {
    const machines = new Map<string, MachineEvidence>();
    const error = await readInto(machines, this.#source);
    this.collections.push({ after: what, hasFailed: true, machines: [...machines.values()], error });
  }

  /** Collects while a step runs and at its end, because the controller replaces a machine whose boot has failed. */
  async during<T>(what: string, perform: () => Promise<T>): Promise<T> {
    const machines = new Map<string, MachineEvidence>();
    const ended = new AbortController();
    const polling = poll(machines, { ...this.#source, clock: stoppable(this.#source.clock, ended.signal) });
    let hasFailed = true;
    try {
      const result = await perform();
      hasFailed = false;
      return result;
    } finally {
      ended.abort();
      await polling;
      const error = await readInto(machines, this.#source);
      this.collections.push({ after: what, hasFailed, machines: [...machines.values()], error });
    }
  }
}

/** Reads the machines again and again, until the source's clock is stopped. */
async function poll(machines: Map<string, MachineEvidence>, source: EvidenceSource): Promise<void> {
  for (;;) {
    const [pause] = await Promise.allSettled([source.clock.sleep(POLL_MS)]);
    if (pause.status === 'rejected') return;
    await readInto(machines, source);
  }
}

/** Keeps the last answer of a machine that no longer answers. @returns why the machines could not be listed */
async function readInto(machines: Map<string, MachineEvidence>, source: EvidenceSource): Promise<string | undefined> {
  try {
    for (const machine of await readMachines(source)) {
      const earlier = machines.get(machine.id)?.topics ?? [];
      machines.set(machine.id, { ...machine, topics: new Map([...earlier, ...machine.topics]) });
    }
    return undefined;
  } catch (error) {
    return errorMessage(error);
  }
}
