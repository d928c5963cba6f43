import { errorMessage } from '../../../lib/aws/errors.ts';
import type { Findings } from '../findings.ts';
import { ask } from '../service/machines.ts';
import { untilTrue } from '../until.ts';
import { type Balancing, findGroup, findTarget, PLEASE_REPORT, stateOf } from './balancing.ts';

const SECONDS = 300;

/** Asks for the service that has the label for every host. */
export async function checkAddress(balancing: Balancing, findings: Findings): Promise<void> {
  const { clock, ingress, client, managers } = balancing;
  const [{ privateIp }] = managers;
  const wait = { what: "the service answers at the load balancer's name", seconds: SECONDS };
  // The load balancer's own answers are pages of HTML or text.
  const isAnswered = async () =>
    (await ask(balancing, client.id, `http://${ingress.dnsName}/`)).some((line) => /^i-[0-9a-f]+$/.test(line));
  try {
    await untilTrue(clock, wait, isAnswered);
    findings.check('balancer-name', true, 'a task has answered');
  } catch (error) {
    const target = await findGroup(balancing)
      .then(async (group) => `the target ${privateIp} is ${stateOf(await findTarget(balancing, group, privateIp))}`)
      .catch(errorMessage);
    findings.check('balancer-name', false, `no answer within ${SECONDS} s; ${target}. ${PLEASE_REPORT}`);
    throw error;
  }
}
