/**
 * The record of what one command has written. A plan only says what a command meant to do. So the undo of
 * `deploy`, and all that a failed command says about its changes, come from this record instead.
 */
import { OperateError, RequestNotSentError } from '../../operate/errors.ts';
import type { ServiceSpec } from '../docker/service-spec.ts';

/** A request that creates, updates or removes a service. */
export interface ServiceWrite {
  readonly kind: 'service';
  /** The full name, e.g. `shop_web`. */
  readonly name: string;
  /** The spec that the service had just before the write; `undefined` if the write creates the service. */
  readonly replaced: ServiceSpec | undefined;
  /** The spec that the write gives the service; `undefined` if the write removes the service. */
  readonly written: ServiceSpec | undefined;
}

/**
 * One thing that a command has changed. Besides a change of a service, that can be running the named service's release
 * step, such as a migration (`step`), or asking the controller to restore the named volume (`restore`).
 */
export type CommandWrite = ServiceWrite | { readonly kind: 'step' | 'restore'; readonly name: string };

/** A write is `unconfirmed` until its answer arrives. If the answer is lost, the write may still have happened. */
export interface LoggedWrite<Write extends CommandWrite = CommandWrite> {
  readonly write: Write;
  state: 'unconfirmed' | 'done' | 'refused';
}

/** All writes to one service, taken together. */
export interface ServiceChange extends ServiceWrite {
  /**
   * False if no request to change the service has got an answer, so that it is unknown whether the service has changed.
   */
  readonly isConfirmed: boolean;
}

export class WriteLog {
  readonly #entries: LoggedWrite[] = [];

  /**
   * Records a change of a service or volume as unconfirmed. Call this before the request is sent, so that a lost answer
   * can't hide the change.
   */
  begin(write: CommandWrite): LoggedWrite {
    const entry: LoggedWrite = { write, state: 'unconfirmed' };
    this.#entries.push(entry);
    return entry;
  }

  /** The writes that have happened or may have happened, the oldest first. */
  get entries(): readonly LoggedWrite[] {
    return this.#entries.filter(({ state }) => state !== 'refused');
  }
}

/**
 * Sends a request that changes services, and records the result in the given entries of the command's log of changes:
 * `done` after a success, or `refused` if the request was refused or never sent. After any other error, the entries stay
 * `unconfirmed`, because the request may have taken effect.
 */
export async function sendLogged<T>(entries: readonly LoggedWrite[], send: () => Promise<T>): Promise<T> {
  try {
    const answer = await send();
    for (const entry of entries) entry.state = 'done';
    return answer;
  } catch (error) {
    const isRefused = error instanceof OperateError && ['EngineRefused', 'StackChanged'].includes(error.code);
    if (isRefused || error instanceof RequestNotSentError) for (const entry of entries) entry.state = 'refused';
    throw error;
  }
}

/** For each service: the spec before its first write, and the spec of its last write. */
export function listServiceChanges(entries: readonly LoggedWrite[]): readonly ServiceChange[] {
  const writes = entries.filter((entry): entry is LoggedWrite<ServiceWrite> => entry.write.kind === 'service');
  return [...Map.groupBy(writes, ({ write }) => write.name)].map(([name, all]) => {
    // If any request to change the service is confirmed, the unconfirmed requests are ignored. A request is only
    // repeated if it has not taken effect.
    const done = all.filter(({ state }) => state === 'done');
    const relevantWrites = done.length > 0 ? done : all;
    const [replaced, written] = [relevantWrites[0]?.write.replaced, relevantWrites.at(-1)?.write.written];
    return { kind: 'service', name, replaced, written, isConfirmed: done.length > 0 };
  });
}
