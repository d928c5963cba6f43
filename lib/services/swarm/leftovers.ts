import { STACK_LABEL } from '../../base/names.ts';
import type { Operator } from '../../operate/operator.ts';
import { runningManagers } from '../../operate/running-managers.ts';
import { readSituation } from '../../operate/situation.ts';
import { runDocker } from './manager.ts';
import { type ManagerSession, onMachine } from './session.ts';

export const INSTANCE_ID = /^i-[0-9a-f]{8,17}$/;
const SECONDS = 15;

async function list(session: ManagerSession, stack: string, ...words: readonly string[]): Promise<readonly string[]> {
  const filter = ['--filter', `label=${STACK_LABEL}=${stack}`];
  const { stdout } = await runDocker(session, [...words, '--quiet', ...filter], { seconds: SECONDS });
  return stdout.split('\n').filter((id) => /^[0-9a-z]+$/.test(id));
}

const localNetworks = (session: ManagerSession, stack: string) =>
  list(session, stack, 'network', 'ls', '--filter', 'scope=local');

/** What a deployment that was made in part has left. */
export interface DeployLeftovers {
  /** E.g. `network`. */
  readonly kinds: readonly string[];
  /** Those that have a network of their own with the stack's label. */
  readonly managers: readonly string[];
}

/** Finds the networks, secrets and configs of a stack. @throws SessionError, AWS's errors */
export async function findLeftovers(
  operator: Operator,
  session: ManagerSession,
  stack: string,
): Promise<DeployLeftovers> {
  const all = runningManagers((await readSituation(operator, { ask: false })).cluster);
  const local = await Promise.all(all.map((id) => onMachine(operator, id, (one) => localNetworks(one, stack))));
  const managers = all.filter((_, index) => (local[index] ?? []).length > 0);
  const kinds = new Set(managers.length > 0 ? ['network'] : []);
  for (const kind of ['network', 'secret', 'config']) {
    if ((await list(session, stack, kind, 'ls')).length > 0) kinds.add(kind);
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
    const ids = await localNetworks(session, stack);
    if (ids.length > 0) await runDocker(session, ['network', 'rm', ...ids], { seconds: SECONDS });
  };
  await Promise.all(managers.filter((id) => INSTANCE_ID.test(id)).map((id) => onMachine(operator, id, remove)));
}
