import { errorMessage } from '../../../lib/aws/errors.ts';
import { StepError } from '../findings.ts';
import { TooSlowError, untilTrue } from '../until.ts';
import { type Balancing, findGroup, findTarget, PLEASE_REPORT, stateOf } from './balancing.ts';

const SECONDS = 300;

/** Asks for the service that has the label for every host. */
export async function checkAddress(balancing: Balancing): Promise<string> {
  const { clock, visit, managers } = balancing;
  const [{ privateIp }] = managers;
  const wait = { what: "the service answers at the load balancer's name", seconds: SECONDS };
  const isAnswered = async () => (await visit('/')).length > 0;
  try {
    await untilTrue(clock, wait, isAnswered);
    return 'a task has answered';
  } catch (error) {
    if (!(error instanceof TooSlowError)) throw error;
    const target = await findGroup(balancing)
      .then(async (group) => `the target ${privateIp} is ${stateOf(await findTarget(balancing, group, privateIp))}`)
      .catch(errorMessage);
    throw new StepError(`no answer within ${SECONDS} s; ${target}. ${PLEASE_REPORT}`);
  }
}
