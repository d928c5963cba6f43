import { readFile } from 'node:fs/promises';
import { errorMessage } from '../../../lib/aws/errors.ts';
import { StepError } from '../findings.ts';
import { TooSlowError, untilTrue } from '../until.ts';
import { type Asking, ask, type Running, runningMachines, runScript } from './machines.ts';
import { MESH_PORT } from './script.ts';

/** The tasks run already, so only Docker's gossip about them has to spread. */
const ANSWER_SECONDS = 90;
const LISTEN_SECONDS = 12;

interface Pair<Machine = Running> {
  readonly from: Machine;
  readonly to: Machine;
}

/** A machine with the output of `ports.py`. */
interface Listener extends Running {
  readonly beganSeconds: number;
  readonly lines: readonly string[];
}

const IS_OPEN: Readonly<Record<string, (pair: Pair<Listener>) => boolean>> = {
  'UDP 4789 (VXLAN)': ({ from, to }) => to.lines.includes(`UDP 4789 from ${from.privateIp}`),
  'UDP 7946 (gossip)': ({ from, to }) => to.lines.includes(`UDP 7946 from ${from.privateIp}`),
  'TCP 7946 (gossip)': ({ from, to }) => from.lines.includes(`TCP 7946 to ${to.privateIp}`),
};

/**
 * Checks that each machine's published port reaches the task on every other machine.
 * @throws StepError that names the machines that don't reach each other, and the closed ports between them
 */
export async function checkOverlay(asking: Asking): Promise<string> {
  const machines = await runningMachines(asking.operator);
  const answered = new Set<string>();
  const isReached = ({ from, to }: Pair) => answered.has(`${from.id} ${to.id}`);
  const askFrom = async ({ id, privateIp }: Running) => {
    for (const task of await ask(asking, id, `http://${privateIp}:${MESH_PORT}`)) answered.add(`${id} ${task}`);
  };
  try {
    await untilTrue(asking.clock, { what: 'all tasks answer', seconds: ANSWER_SECONDS }, async () => {
      await Promise.all(machines.map(askFrom));
      return machines.length > 1 && pairsOf(machines).every(isReached);
    });
    return `each of ${machines.length} machines reaches the tasks on all others`;
  } catch (error) {
    if (!(error instanceof TooSlowError)) throw error;
  }
  const own = machines.filter((machine) => isReached({ from: machine, to: machine })).length;
  const sentences = [
    `within ${ANSWER_SECONDS} s, no request was answered ${describeFailures(machines, isReached)}`,
    `${own} of ${machines.length} machines reach their own task`,
    await describePorts(asking, machines).catch((error) => `The test of the ports failed: ${errorMessage(error)}`),
  ];
  throw new StepError(sentences.join('. '));
}

/** Tests the ports between the machines' own addresses, which tells a firewall from a fault of Docker or the kernel. */
async function describePorts(asking: Asking, machines: readonly Running[]): Promise<string> {
  const program = (await readFile(new URL('ports.py', import.meta.url), 'utf8')).split('\n');
  const listen = async (machine: Running): Promise<Listener> => {
    const peers = machines.filter((other) => other !== machine).map(({ privateIp }) => privateIp);
    const script = [`python3 - ${LISTEN_SECONDS} ${peers.join(' ')} <<'END'`, ...program, 'END'];
    const { output, refusal } = await runScript(asking, machine.id, script);
    if (refusal !== undefined) throw new StepError(`${machine.privateIp}: ${refusal}`);
    const [began, ...lines] = output.split('\n');
    return { ...machine, beganSeconds: Number(began), lines };
  };
  const listeners = await Promise.all(machines.map(listen));
  const starts = listeners.map(({ beganSeconds }) => beganSeconds);
  const isSimultaneous = Math.max(...starts) - Math.min(...starts) < LISTEN_SECONDS - 2;
  if (!isSimultaneous) throw new StepError("the machines didn't run it at the same time");
  const ports = Object.entries(IS_OPEN).map(([port, isOpen]) =>
    pairsOf(listeners).every(isOpen) ? `${port} is open` : `${port} is closed ${describeFailures(listeners, isOpen)}`,
  );
  return `Between the machines' own addresses, ${ports.join('; ')}`;
}

function pairsOf<Machine>(machines: readonly Machine[]): readonly Pair<Machine>[] {
  return machines.flatMap((from) => machines.filter((to) => to !== from).map((to) => ({ from, to })));
}

/** For example `from 10.42.0.10 and 10.42.1.10 to 10.42.2.10`. */
function describeFailures<Machine extends Running>(
  machines: readonly Machine[],
  works: (pair: Pair<Machine>) => boolean,
): string {
  const pairs = pairsOf(machines);
  if (!pairs.some(works)) return `between any two of the ${machines.length} machines`;
  const failed = pairs.filter((pair) => !works(pair));
  return [...Map.groupBy(failed, ({ to }) => to.privateIp)]
    .map(([to, some]) => `from ${some.map(({ from }) => from.privateIp).join(' and ')} to ${to}`)
    .join(', ');
}
