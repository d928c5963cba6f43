import { errorMessage } from '../../../lib/aws/errors.ts';
import type { Findings } from '../findings.ts';
import { untilTrue } from '../until.ts';
import { type Balancing, findGroup, findTarget, PLEASE_REPORT, stateOf } from './balancing.ts';

const SECONDS = 300;

/** Asks for the service that has the label for every host. */
export async function checkAddress(balancing: Balancing, findings: Findings): Promise<void> {
  const { clock, visit, managers } = balancing;
  const [{ privateIp }] = managers;
  const wait = { what: "the service answers at the load balancer's name", seconds: SECONDS };
  const isAnswered = async () => (await visit('/')).length > 0;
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
