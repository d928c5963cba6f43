/** Side work fails alone: no event, offer or price fails a change of a stack, or holds it up for long. */
import { errorMessage } from '../../aws/errors.ts';
import { awaitAtMost, type Clock } from '../../base/clock.ts';
import { age } from '../../base/text/words.ts';
import type { Dialogue } from './dialogue.ts';

export const SIDE_WORK_MS = 10_000;

/**
 * @param patience milliseconds. @default as long as the work takes
 * @returns the result of work, or why there is none
 */
export async function attempt<T>(clock: Clock, work: () => T | Promise<T>, patience?: number): Promise<T | Error> {
  const run = async () => ({ value: await work() });
  try {
    if (patience === undefined) return await work();
    const done = await awaitAtMost(run(), { clock, patience });
    if (done !== undefined) return done.value;
    return Object.assign(new Error(`no answer within ${age(patience)}`), { name: 'TimeoutError' });
  } catch (error) {
    return error instanceof Error ? error : new Error(String(error));
  }
}

/**
 * @param loss what the person lacks without this work, as a clause
 * @returns `undefined` after a note, if the work fails or takes too long
 */
export async function sideWork<T>(
  { clock, person }: { readonly clock: Clock; readonly person: Pick<Dialogue, 'tell'> },
  loss: string,
  work: () => T | Promise<T>,
): Promise<T | undefined> {
  const result = await attempt(clock, work, SIDE_WORK_MS);
  if (!(result instanceof Error)) return result;
  person.tell({ kind: 'text', lead: 'note: ', text: `${loss}: ${errorMessage(result)}` });
  return undefined;
}
