import * as z from 'zod';
import { SECOND } from '../../../base/time.ts';
import { MEMORY_KILLS } from '../../../cluster/resources/findings.ts';
import type { Operator } from '../../../operate/operator.ts';
import { HEALTHCHECK } from '../../docker/service-spec.ts';
import { openTerminal } from './open-terminal.ts';
import { parseTerminalRefusal } from './streams.ts';

/** A time in RFC 3339, by the clock of the container's machine. */
const TIME = z.string().optional();

const FACTS = z.object({
  /** True if the kernel killed a process of the container for lack of memory. */
  isOutOfMemory: z.boolean(),
  /**
   * The recent out-of-memory kills with the same cause as this container's last kill. Empty if the machine's monitor
   * has recorded none.
   */
  memoryKills: z.array(MEMORY_KILLS).readonly().optional(),
  /** The container's memory limit, in bytes. */
  memoryLimit: z.number().nullable(),
  /** The command of the container's health check, which may contain a password. */
  healthCommand: z.array(z.string()),
  /** The results of the last five health checks, oldest first. */
  healthChecks: z.array(z.object({ exitCode: z.number(), output: z.string(), startedAt: TIME, endedAt: TIME })),
  /** The times and retries of the container's health check, including those that only its image sets. */
  healthSettings: HEALTHCHECK.optional(),
  /** When the container started. */
  startedAt: TIME,
  /** True if so many checks have failed in a row that Docker stops the container. */
  wasUnhealthy: z.boolean(),
  /** The processor of the image as Docker names it, such as `amd64`. */
  imageProcessor: z.string().nullable(),
  /** The processor of the machine as Linux names it, such as `aarch64`. */
  machineProcessor: z.string(),
  /** The container's TCP sockets that accept connections; `null` if the container doesn't run. */
  listens: z.array(z.object({ address: z.string(), port: z.number() })).nullable(),
});

/** What only a container's own machine knows about it. Don't trust these values, because a worker can send anything. */
export type ContainerFacts = z.output<typeof FACTS>;

export interface ContainerPlace {
  readonly machine: string;
  readonly container: string;
}

/** The timeout for a machine's answer, which normally takes less than a second once the session is open. */
const ANSWER_MS = 10 * SECOND;

/**
 * Asks a machine about one of its containers, which may have ended. The answer is encrypted, as that of `exec` is.
 * @throws OperateError, AWS's errors
 */
export async function examineContainer(
  operator: Pick<Operator, 'aws' | 'cluster'>,
  { machine, container }: ContainerPlace,
): Promise<ContainerFacts> {
  const terminal = await openTerminal(operator, machine);
  const tooLong = setTimeout(terminal.close, ANSWER_MS);
  try {
    await terminal.send('R', { action: 'examine', container });
    const { kind, content } = await terminal.receive();
    if (kind === 'F') throw parseTerminalRefusal(content);
    return FACTS.parse(JSON.parse(content.toString()));
  } finally {
    clearTimeout(tooLong);
    terminal.close();
  }
}

const LOOPBACK = /^(127\.|::1$|::ffff:127\.)/;

/** Whether another container can connect to this one; `undefined` if its machine has not told. */
export function hasOpenPort(facts: Pick<ContainerFacts, 'listens'> | undefined): boolean | undefined {
  return facts?.listens?.some(({ address }) => !LOOPBACK.test(address));
}
