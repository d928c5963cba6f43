import { errorMessage } from '../../../lib/aws/errors.ts';
import { startPass } from '../../../lib/operate/reconcile-now.ts';
import type { Findings } from '../findings.ts';
import { ask, refusalOf } from '../service/machines.ts';
import { SERVICE } from '../service/script.ts';
import { untilTrue } from '../until.ts';
import { type Balancing, findGroup, findTarget, PLEASE_REPORT, stateOf } from './balancing.ts';

const SECONDS = 300;

/** Gives the service the label for every host, and measures how long its first answer takes. */
export async function checkAddress(balancing: Balancing, findings: Findings): Promise<void> {
  const { operator, clock, ingress, client, managers } = balancing;
  const [{ id, privateIp }] = managers;
  const began = clock.monotonic();
  const problem = await refusalOf(balancing, id, SERVICE.open);
  if (problem !== undefined) {
    findings.check('balancer-name', false, `Docker refused the label: ${problem}`);
    return;
  }
  // As `everswarm deploy` does.
  await startPass(operator);
  const wait = { what: "the service answers at the load balancer's name", seconds: SECONDS };
  // The load balancer's own answers are pages of HTML or text.
  const isAnswered = async () =>
    (await ask(balancing, client.id, `http://${ingress.dnsName}/`)).some((line) => /^i-[0-9a-f]+$/.test(line));
  try {
    const at = await untilTrue(clock, wait, isAnswered);
    findings.check('balancer-name', true, `${((at - began) / 1000).toFixed(0)} s after the label`);
  } catch (error) {
    const target = await findGroup(balancing)
      .then(async (group) => `the target ${privateIp} is ${stateOf(await findTarget(balancing, group, privateIp))}`)
      .catch(errorMessage);
    findings.check('balancer-name', false, `no answer within ${SECONDS} s; ${target}. ${PLEASE_REPORT}`);
    throw error;
  }
}
