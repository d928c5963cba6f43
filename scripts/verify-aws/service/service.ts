import type { Findings } from '../findings.ts';
import { untilTrue } from '../until.ts';
import { type Asking, ask, engineOf, runningMachines } from './machines.ts';
import { PORT, TASKS } from './script.ts';

/** Reads the version of the Docker Engine from the first machine that answers. */
export async function readEngineVersion({ operator }: Asking, findings: Findings): Promise<void> {
  for (const { id } of await runningMachines(operator)) findings.engine ??= (await engineOf(operator, id))?.version;
}

/**
 * Waits until tasks on two machines answer, each through another machine. So the requests cross Swarm's own network.
 * @param gone machines that no longer count
 * @returns when: monotonic milliseconds @throws TooSlowError, AWS's errors
 */
export function untilAnswered(
  asking: Asking,
  wait: { readonly what: string; readonly seconds: number },
  gone: readonly string[],
): Promise<number> {
  return untilTrue(asking.clock, wait, async () => {
    const machines = (await runningMachines(asking.operator)).filter(({ id }) => !gone.includes(id));
    const answers = await Promise.all(
      machines.map(({ id, privateIp }) => ask(asking, id, `http://${privateIp}:${PORT}`)),
    );
    const crossed = machines.flatMap(({ id }, index) => answers[index]?.filter((name) => name !== id) ?? []);
    return new Set(crossed.filter((name) => !gone.includes(name))).size >= TASKS;
  });
}
