/** Decides whether a rollback is complete although some services have stayed as they were. */

import { OperateError } from '../../operate/errors.ts';
import { nameOf } from '../docker/service-spec.ts';
import { replicasOf } from '../docker/spec-parts.ts';
import type { DeployOutcome, UnreturnedService } from '../model/outcome.ts';
import { withCurrentObjectIds } from '../plan/record/content.ts';
import type { ReturnPlan } from '../plan/rollback/plan-return.ts';
import type { RollbackTarget } from '../plan/rollback/target.ts';
import { mountsVolume } from '../rules/inventory/owned-disks.ts';
import { listNewerSettings } from '../rules/settings/newer-settings.ts';
import { staysUp } from '../swarm/specs/check-settings.ts';

/** Adds the services that have stayed to a rollback's outcome, which is no success if one of them is in the way. */
export function judgeReturn(outcome: DeployOutcome, plan: ReturnPlan, target: RollbackTarget): DeployOutcome {
  const staying = [...plan.held, ...plan.leftAlone.keys()];
  const failure = outcome.kind === 'stopped' ? outcome : undefined;
  if (staying.length === 0) return outcome;
  if (failure && !['StackFailed', 'StackUnfinished'].includes(failure.error.code)) return outcome;
  const held = [...new Set([...staying, ...(outcome.held ?? [])])];
  const incomplete = staying.flatMap((name) => judgeStayingService(name, outcome, { plan, target }) ?? []);
  // A service that only waits for a migration doesn't explain why others have failed.
  if (incomplete.every(({ state }) => failure && state === 'waiting')) return { ...outcome, held };

  const othersFail =
    failure && !failure.failures?.every(({ service }) => staying.some((name) => service === `${plan.stack}_${name}`));
  const facts = [...incomplete.flatMap(describeUnreturned), ...(othersFail ? [failure.error.message] : [])];
  const found = [`${plan.stack} is rolled back, except for ${held.join(', ')}`, ...facts].join('; ');
  const advice = new Set(incomplete.map((one) => adviseOnUnreturned(one, plan.stack)));
  const error = new OperateError('StackUnfinished', found, ['The warning above says why.', ...advice].join(' '));
  const unjudged = { addresses: undefined, notes: [], hasOutage: false, down: [], isStopping: false };
  return { ...unjudged, ...outcome, kind: 'stopped', held, incomplete, error };
}

/** Returns `undefined` if the service works, and fits the services that have returned. */
function judgeStayingService(
  service: string,
  outcome: DeployOutcome,
  { plan, target }: { readonly plan: ReturnPlan; readonly target: RollbackTarget },
): UnreturnedService | undefined {
  const name = `${plan.stack}_${service}`;
  const present = plan.before.services.find((one) => nameOf(one) === name)?.Spec;
  const former = target.services.find(({ spec }) => spec.Name === name)?.spec;
  const left = plan.leftAlone.get(service);
  const settings =
    present && former ? listNewerSettings(present, withCurrentObjectIds(former, target.now), plan.before) : [];
  const facts = { service, settings, volumes: left?.keptVolumes ?? [] };
  if (left === undefined) return former && { ...facts, state: 'waiting' };
  if (isFailing(service, outcome, plan)) return { ...facts, state: 'failing' };
  if (left.fitsOthers) return undefined;
  if (left.isMissed) return { ...facts, state: 'blocked' };
  const isReplaced = facts.volumes.some((volume) => !mountsVolume(present, volume));
  if (present === undefined || isReplaced) return { ...facts, state: 'missing' };
  const isStopped = staysUp(present) && replicasOf(present) === 0 && replicasOf(former ?? {}) !== 0;
  if (isStopped) return { ...facts, state: 'stopped' };
  return settings.length === 0 ? undefined : { ...facts, state: 'newer' };
}

function isFailing(service: string, outcome: DeployOutcome, { stack, before }: ReturnPlan): boolean {
  if (outcome.kind === 'running') return false;
  const name = `${stack}_${service}`;
  const failed =
    outcome.kind === 'stopped' ? [...outcome.down, ...(outcome.failures ?? []).map((one) => one.service)] : [];
  // The command may not have waited, or another service may have failed first.
  const wasFailing = ['failed', 'paused', 'stopped'].includes(before.conditions.get(service) ?? '');
  return failed.includes(name) || (wasFailing && !outcome.services.some((one) => one.name === name && one.running > 0));
}

const SYMPTOMS: Partial<Record<UnreturnedService['state'], string>> = {
  failing: "doesn't work",
  stopped: 'is stopped',
  missing: "doesn't run, so no other service can reach it by that name",
};

function describeUnreturned({ service, state, settings }: UnreturnedService): readonly string[] {
  const newer = settings.length === 0 ? [] : [`keeps newer settings (${settings.join(', ')})`];
  const facts = [SYMPTOMS[state] ?? [], newer].flat();
  return facts.length === 0 ? [] : [`${service} ${facts.join(', and ')}`];
}

function adviseOnUnreturned({ service, state, volumes }: UnreturnedService, stack: string): string {
  const disks = volumes.length === 0 ? 'its present volumes' : volumes.join(' and ');
  switch (state) {
    case 'waiting':
      return 'Wait until that work has ended.';
    case 'blocked':
      return 'Fix that, or deploy Compose files that work.';
    case 'failing':
      return `See \`everswarm logs ${stack}_${service}\`, and deploy Compose files in which ${service} works.`;
    case 'stopped':
      return `To start ${service}, run \`everswarm scale ${stack}_${service}=1\`.`;
    case 'missing':
      return `Deploy Compose files in which the other services use a service that mounts ${disks}.`;
    case 'newer':
      return `Deploy Compose files in which ${service} keeps ${disks}, with settings that fit the other services.`;
  }
}
