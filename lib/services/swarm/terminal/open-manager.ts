import { errorMessage } from '../../../aws/errors.ts';
import { Cluster } from '../../../cluster/cluster.ts';
import { OperateError, refuseWithoutSwarm } from '../../../operate/errors.ts';
import type { Operator } from '../../../operate/operator.ts';
import { runningManagers } from '../../../operate/running-managers.ts';
import { loadMemory } from '../../../operate/situation.ts';
import { noManager } from '../connection.ts';
import { type MachineTerminal, openTerminal } from './open-terminal.ts';

/** If a manager hasn't answered after this time, the next one is asked, too. */
const NEXT_MANAGER_MS = 4_000;

/**
 * Connects to the manager that answers first. Asks one after the other, because most sessions would be in vain.
 * @param except managers that can't help
 * @throws OperateError `CommandRefused`, `NoWorkingManager`
 */
export async function openManager(operator: Operator, except: ReadonlySet<string>): Promise<MachineTerminal> {
  const opening: Promise<MachineTerminal>[] = [];
  const decided = new AbortController();
  try {
    for (const id of await managersToAsk(operator)) {
      if (except.has(id)) continue;
      opening.push(openTerminal(operator, id));
      const patience = operator.clock.sleep(NEXT_MANAGER_MS, decided.signal).catch(() => undefined);
      const first = await Promise.race([firstOf([...opening]), patience]);
      if (first !== undefined) return first;
    }
    const first = await firstOf(opening);
    if (first !== undefined) return first;
  } finally {
    decided.abort();
  }
  const results = await Promise.allSettled(opening);
  const reasons = results.flatMap((result) => (result.status === 'rejected' ? [errorMessage(result.reason)] : []));
  const reason = reasons.join('; ') || 'no machine of a manager is running';
  throw noManager(reason);
}

/** Those whose agent is online come first. Reads only what this needs, because a person waits. */
async function managersToAsk(operator: Operator): Promise<readonly string[]> {
  const [{ committed, records }, observation] = await Promise.all([loadMemory(operator), operator.observe()]);
  const now = operator.clock.now();
  const cluster = new Cluster({ committed, records, observation, lastGoodGroups: new Map(), lastWaits: [], now });
  refuseWithoutSwarm(cluster);
  const { agentsOnline } = observation;
  const isOnline = (id: string) => agentsOnline.seen && agentsOnline.value.has(id);
  operator.patience?.noteManagers(runningManagers(cluster));
  return runningManagers(cluster).toSorted((a, b) => Number(isOnline(b)) - Number(isOnline(a)));
}

/** The first that opens. Closes the others. `undefined` if all have failed. @throws what every manager would refuse */
async function firstOf(opening: readonly Promise<MachineTerminal>[]): Promise<MachineTerminal | undefined> {
  try {
    const first = await Promise.any(opening);
    for (const other of opening) other.then((terminal) => terminal !== first && terminal.close()).catch(() => {});
    return first;
  } catch (error) {
    const failures: readonly unknown[] = error instanceof AggregateError ? error.errors : [error];
    const refusal = failures.find((failure) => failure instanceof OperateError && failure.code === 'CommandRefused');
    if (refusal !== undefined) throw refusal;
    return undefined;
  }
}
