import { STACK_LABEL } from '../../base/names.ts';
import type { Operator } from '../../operate/operator.ts';
import { runningManagers } from '../../operate/running-managers.ts';
import { readSituation } from '../../operate/situation.ts';
import { runDocker } from './manager.ts';
import { type ManagerSession, onMachine } from './session.ts';

export const INSTANCE_ID = /^i-[0-9a-f]{8,17}$/;
const TIMEOUT_SECONDS = 15;

async function listObjectIds(
  session: ManagerSession,
  stack: string,
  ...words: readonly string[]
): Promise<readonly string[]> {
  const filter = ['--filter', `label=${STACK_LABEL}=${stack}`];
  const { stdout } = await runDocker(session, [...words, '--quiet', ...filter], { seconds: TIMEOUT_SECONDS });
  return stdout.split('\n').filter((id) => /^[0-9a-z]+$/.test(id));
}

const listLocalNetworks = (session: ManagerSession, stack: string) =>
  listObjectIds(session, stack, 'network', 'ls', '--filter', 'scope=local');

/** The networks, secrets and configs that a partly made deployment has left behind. */
export interface DeployLeftovers {
  /** The kinds of objects that are left: `network`, `secret` or `config`. */
  readonly kinds: readonly string[];
  /** The managers that have a local network with the stack's label. */
  readonly managers: readonly string[];
}

/** Finds the networks, secrets and configs of a stack. @throws SessionError, AWS's errors */
export async function findDeployLeftovers(
  operator: Operator,
  session: ManagerSession,
  stack: string,
): Promise<DeployLeftovers> {
  const all = runningManagers((await readSituation(operator, { ask: false })).cluster);
  const local = await Promise.all(all.map((id) => onMachine(operator, id, (one) => listLocalNetworks(one, stack))));
  const managers = all.filter((_, index) => (local[index] ?? []).length > 0);
  const kinds = new Set(managers.length > 0 ? ['network'] : []);
  for (const kind of ['network', 'secret', 'config']) {
    if ((await listObjectIds(session, stack, kind, 'ls')).length > 0) kinds.add(kind);
  }
  return { kinds: [...kinds], managers };
}

/**
 * Removes a stack's networks that exist on one manager only. `docker stack deploy` leaves one behind for `driver: bridge`,
 * and that manager then can't run tasks in the Swarm's network of the same name.
 */
export async function removeLocalNetworks(
  operator: Operator,
  stack: string,
  managers: readonly string[],
): Promise<void> {
  const remove = async (session: ManagerSession): Promise<void> => {
    const ids = await listLocalNetworks(session, stack);
    if (ids.length > 0) await runDocker(session, ['network', 'rm', ...ids], { seconds: TIMEOUT_SECONDS });
  };
  await Promise.all(managers.filter((id) => INSTANCE_ID.test(id)).map((id) => onMachine(operator, id, remove)));
}
