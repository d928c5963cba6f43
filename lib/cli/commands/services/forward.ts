import { once } from 'node:events';
import type { Socket } from 'node:net';
import * as z from 'zod';
import { errorMessage } from '../../../aws/errors.ts';
import { openTunnel, type Tunnel } from '../../../services/swarm/terminal/tunnel.ts';
import { type CommandDefinition, parseOptions } from '../../command.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT } from '../../exit-codes.ts';
import { type ListeningPort, listenOnLoopback, type PortPair, readPortPair } from '../../system/loopback.ts';
import { print } from '../../terminal/output.ts';
import { SERVICE_OPERAND, TASK_OPTION } from './in-container.ts';
import { LEADING_STACK, NEEDS_STACK_NAME, nameInStack, resolveServiceName } from './short-names.ts';

const OPTIONS = z.object({ task: z.string().default('') });

export const forward: CommandDefinition = {
  detail: [
    'It listens on 127.0.0.1 and ::1, and passes each TCP connection to a running task. The service needs no ' +
      'published port, and you need no SSH key or plugin.',
    'When the task ends, its connections end. New ones reach the next task.',
  ],
  operands: [LEADING_STACK, SERVICE_OPERAND, { syntax: '<port...>', what: "the container's port, or LOCAL:CONTAINER" }],
  options: [TASK_OPTION],
  examples: [
    { line: 'forward guestbook_db 5432', what: 'then: psql -h localhost' },
    { line: 'forward guestbook_db 15432:5432', what: 'use another port on this computer' },
    { line: 'forward guestbook_mail :8025 :1025', what: 'use any free ports' },
  ],
  async run(context, args) {
    const { task } = parseOptions(args, OPTIONS);
    const [first = '', second = '', ...others] = args.operands;
    const hasStack = others.length > 0 && /^[a-z]/i.test(second);
    const ports = (hasStack ? others : [second, ...others]).map(readPortPair);
    const service = hasStack ? nameInStack(first, second) : await resolveServiceName(context, first, NEEDS_STACK_NAME);
    const { operator } = await context.connect();
    await forwardPorts(context, { service, ports, open: () => openTunnel(operator, { service, task }) });
    return EXIT.done;
  },
};

interface Forwarding {
  readonly service: string;
  readonly ports: readonly PortPair[];
  /** Opens a tunnel to a container of the service that is running now. */
  open(): Promise<Tunnel>;
}

/**
 * Forwards ports of this computer to a service's container until Ctrl-C. If the container ends, the next connection
 * goes to its replacement.
 * @throws CliError for a port that is not free, and the errors of the first `open`
 */
export async function forwardPorts(
  context: Pick<CommandContext, 'world' | 'terminal' | 'mask' | 'format' | 'live'>,
  { service, ports, open }: Forwarding,
): Promise<void> {
  const signal = context.world.interruption();
  const stopped = once(signal, 'abort');
  let lastNote: string | undefined;
  const printOnce = (note: string): void => {
    // A connection pool meets the same problem many times, so a repeated note is printed only once.
    if (note !== lastNote && !signal.aborted) context.terminal.note(note);
    lastNote = note;
  };
  let current: Promise<Tunnel> | undefined;
  const connect = async (): Promise<Tunnel> => {
    try {
      const tunnel = await open();
      if (lastNote !== undefined) printOnce(`${service}: connected again`);
      void tunnel.ended.catch(errorMessage).then((reason) => {
        current = undefined;
        printOnce(`${service}: ${reason}. The next connection looks for a task again.`);
      });
      return tunnel;
    } catch (error) {
      current = undefined;
      throw error;
    }
  };
  const getTunnel = (): Promise<Tunnel> => {
    current ??= connect();
    return current;
  };
  const accept = (port: number) => (socket: Socket) => {
    // Socket errors are ignored, because a client may drop its connection at any time, and a `close` event follows
    // anyway.
    socket.on('error', () => {});
    const refused = (reason: string): void => printOnce(`can't reach port ${port} of ${service}: ${reason}`);
    getTunnel().then(
      (tunnel) => tunnel.pass(socket, port, refused),
      (error: unknown) => {
        refused(errorMessage(error));
        socket.destroy();
      },
    );
  };
  const listening: ListeningPort[] = [];
  try {
    for (const pair of ports) listening.push(await listenOnLoopback(pair, accept(pair.remote)));
    await getTunnel();
    print(context, {
      data: { service, ports: listening.map(({ local, remote }) => ({ address: '127.0.0.1', local, remote })) },
      lines: () => listening.map(({ local, remote }) => `127.0.0.1:${local} → ${service}:${remote}`),
    });
    context.terminal.note('Only this computer can connect. Ctrl-C ends it.');
    context.live.end();
    await stopped;
  } finally {
    for (const listener of listening) listener[Symbol.dispose]();
    const [last] = await Promise.allSettled([current]);
    if (last.status === 'fulfilled') last.value?.close();
  }
}
