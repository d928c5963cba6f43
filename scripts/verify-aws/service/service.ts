import type { Findings } from '../findings.ts';
import { untilTrue } from '../until.ts';
import { type Asking, ask, engineOf, runningMachines } from './machines.ts';
import { PORT, TASKS } from './script.ts';

/** Seconds for the images' download and the start of the tasks. */
const START = 300;

/** Checks that the service's published port reaches the tasks on other machines. */
export async function checkService(asking: Asking, findings: Findings): Promise<void> {
  const { operator } = asking;
  const managers = await runningMachines(operator, 'managers');
  const [manager] = managers;
  if (manager === undefined) return;
  findings.engine = (await engineOf(operator, manager.id))?.version;
  const wait = { what: `${TASKS} tasks answer, each through another machine`, seconds: START };
  await untilAnswered(asking, wait, []).then(
    () => findings.check('published-port', true, `${TASKS} tasks, each asked through another machine`),
    (error: unknown) => {
      findings.check('published-port', false, `not within ${START} s`);
      throw error;
    },
  );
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
