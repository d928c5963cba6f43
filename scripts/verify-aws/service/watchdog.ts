import { judgeWatchdogs } from '../../../lib/operate/doctor/machines/check-watchdogs.ts';
import type { Findings } from '../findings.ts';
import { until } from '../until.ts';
import { type Asking, runningMachines } from './machines.ts';

/** A watchdog gives its verdict within four minutes of its start. */
const VERDICT_SECONDS = 330;

/** Checks that each machine's watchdog recognises AWS's own agent, and has left that healthy agent alone. */
export async function checkWatchdog({ operator, clock }: Omit<Asking, 'clients'>, findings: Findings): Promise<void> {
  const wait = { what: "each machine's watchdog has a verdict", seconds: VERDICT_SECONDS };
  const { found: answers } = await until(clock, wait, async () => {
    const ids = (await runningMachines(operator)).map(({ id }) => id);
    const probes = [...(await operator.probe(ids)).values()].flatMap((one) =>
      one.kind === 'answered' ? one.probe : [],
    );
    if (probes.length > 0 && probes.every(({ watchdog }) => watchdog?.state !== 'starting')) return probes;
    await clock.sleep(10_000);
    return undefined;
  });
  const holds = answers.every(({ watchdog }) => watchdog?.state === 'connected' && watchdog.restarts === 0);
  const {
    said = 'no machine reports a watchdog',
    details = [],
    findings: problems = [],
  } = judgeWatchdogs(answers) ?? {};
  findings.check('agent-watchdog', holds, [said, ...details, ...problems.map(({ what }) => what)].join('; '));
}
