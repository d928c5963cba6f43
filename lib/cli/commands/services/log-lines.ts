import { once } from 'node:events';
import { sleepUntilAborted } from '../../../base/clock.ts';
import type { LogLine } from '../../../services/swarm/service-logs.ts';
import { type ManagerSession, SessionError } from '../../../services/swarm/session.ts';
import type { CommandContext } from '../../command-context.ts';

const POLL_MS = 2_000;

export function formatted({ at, task, text }: LogLine, { paint }: Pick<CommandContext, 'paint'>): string {
  return `${paint('faint', at.slice(0, 19).replace('T', ' '))} ${paint('strong', task)} ${text}`;
}

export function keyOf({ at, task, text }: LogLine): string {
  return `${at} ${task} ${text}`;
}

/** Calls `printNew` again and again until Ctrl-C. After a lost manager, it connects to another one. */
export async function keepPrinting(
  { world, terminal, live }: CommandContext,
  session: ManagerSession,
  printNew: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const signal = world.interruption();
  const interrupted = once(signal, 'abort');
  const reconnect = async (error: unknown): Promise<void> => {
    if (!(error instanceof SessionError)) throw error;
    terminal.note(`Waiting for the Swarm: ${error.message}`);
    await session.reconnect();
  };
  while (!signal.aborted) {
    await Promise.race([printNew(signal).catch(reconnect), interrupted]);
    live.end('No lines yet. Ctrl-C ends the wait.');
    await sleepUntilAborted(world.clock, POLL_MS, signal);
  }
}
