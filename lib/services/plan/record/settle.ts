import { nameOf, type ServiceSpec, shortName } from '../../docker/service-spec.ts';
import { replicasOf } from '../../docker/spec-parts.ts';
import type { StackNow } from '../../model/stack-plan.ts';
import { historyOf, standingIn } from '../../swarm/history.ts';
import { readPrevious } from '../../swarm/manager.ts';
import type { ManagerSession } from '../../swarm/session.ts';
import { staysUp } from '../../swarm/specs/check-settings.ts';
import { compareSpecs } from '../../swarm/specs/compare-specs.ts';
import { askedIn, withIds } from './content.ts';

/**
 * Judges a release whose command was killed, interrupted or timed out. Only such a release costs a request.
 * @returns its number, if the Swarm runs all that it asked for
 */
export async function settle(session: ManagerSession, now: StackNow): Promise<number | undefined> {
  const { end = 'good', about, name } = standingIn(historyOf(now.kept)) ?? {};
  if (about?.order === undefined || !['unfinished', 'timeout', 'interrupted'].includes(end)) return undefined;
  const { kept, isBusy, ...ids } = await readPrevious(session, now.stack, true);
  if (isBusy && kept[0]?.name === name) return undefined;
  const asked = askedIn(kept.find((one) => one.name === name));
  // A rollback leaves alone what runs only once.
  const own = asked.filter((spec) => about.from === undefined || staysUp(spec));
  const hasMigrated = about.migrations.every((one) => now.conditions.get(shortName(one, now.stack)) === 'finished');
  return own.length > 0 && hasMigrated && own.every((spec) => runs(withIds(spec, ids), now)) ? about.number : undefined;
}

function runs(spec: ServiceSpec, { stack, services, conditions, networks, tasks = [] }: StackNow): boolean {
  const service = services.find((one) => nameOf(one) === spec.Name);
  if (service === undefined || !isSameVersion(service.Spec, spec, networks)) return false;
  const condition = conditions.get(shortName(nameOf(service), stack));
  if (condition !== 'fine') return condition === 'finished';
  if (!staysUp(spec) || replicasOf(spec) === 0) return true;
  const wanted = tasks.filter((task) => task.service === service.ID && ['ready', 'running'].includes(task.desired));
  const isWhole = wanted.length > 0 && wanted.every(({ state, isOutdated }) => state === 'running' && !isOutdated);
  return isWhole && service.UpdateStatus?.State !== 'paused';
}

/** A restart or a scaling leaves a service its version. */
export function isSameVersion(a: ServiceSpec, b: ServiceSpec, networks: StackNow['networks'] = new Map()): boolean {
  return compareSpecs(a, b, networks).every(({ what }) => what === 'tasks' || what === 'replicas');
}
