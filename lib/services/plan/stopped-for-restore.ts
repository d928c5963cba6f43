import { OperateError } from '../../operate/errors.ts';
import { nameOf, shortName } from '../docker/service-spec.ts';
import type { StoppedServices } from '../model/data-return.ts';
import type { StackNow } from '../model/stack-plan.ts';
import type { VolumeFacts } from '../model/volume-facts.ts';
import { compareSpecs } from '../swarm/specs/compare-specs.ts';
import { STOPPED_LABEL } from '../swarm/specs/condition.ts';
import type { ReturnPlan } from './rollback/plan-return.ts';
import { type RollbackTarget, returnCommand } from './rollback/target.ts';

/** Swarm can still start tasks of the other spec. */
const UNSETTLED: ReadonlySet<string> = new Set(['updating', 'paused', 'rollback_started', 'rollback_paused']);
/**
 * The services that have newer code than the target, or that Swarm could still give such code.
 * @param running the whole names of the migrations that have not ended
 */
export function stopsOf(
  { stack, before, changes, untouched }: ReturnPlan,
  target: Pick<RollbackTarget, 'services'>,
  running: readonly string[] = [],
): StoppedServices {
  const kept = new Map(target.services.map(({ spec }) => [spec.Name, spec]));
  const changed = new Set(changes.flatMap(({ kind, name }) => (kind === 'service' ? [name] : [])));
  const stopped: string[] = [];
  const removed: string[] = [];
  for (const { Spec, UpdateStatus } of before.services) {
    const name = nameOf({ Spec });
    if (untouched.includes(shortName(name, stack))) {
      if (running.includes(name) || compareSpecs(Spec, kept.get(name) ?? {}, before.networks).length > 0)
        removed.push(name);
    } else if (changed.has(shortName(name, stack)) || UNSETTLED.has(UpdateStatus?.State ?? '')) stopped.push(name);
  }
  return { stopped, removed };
}

/**
 * Refuses to start a stack while the controller still carries out the order of an unfinished `rollback --restore`.
 * @param except the volumes whose orders the caller waits for
 * @throws OperateError `OrderOpen`
 */
export function refuseDuringRestore(
  { stack, services }: Pick<StackNow, 'stack' | 'services'>,
  facts: Pick<VolumeFacts, 'orders'> | undefined,
  except: readonly string[] = [],
): void {
  const open = awaitedVolumes(services).find(
    (volume) => facts?.orders.has(volume) === true && !except.includes(volume),
  );
  if (open === undefined) return;
  throw new OperateError(
    'OrderOpen',
    `${stack} is stopped, because a rollback is restoring ${open}`,
    `To finish, repeat that rollback with \`--restore ${open}\`. ` +
      `\`everswarm volumes restore ${open} --undo\` withdraws its order.`,
  );
}

function awaitedVolumes(services: StackNow['services']): readonly string[] {
  return [...new Set(services.flatMap(({ Spec }) => Spec.Labels?.[STOPPED_LABEL]?.split(',') ?? []))];
}

/** Set while services of a stack wait for the rest of a `rollback --restore`, also after its disks have returned. */
export function unfinishedRestore({ stack, services }: Pick<StackNow, 'stack' | 'services'>) {
  const volumes = awaitedVolumes(services);
  if (volumes.length === 0) return undefined;
  return {
    found: `a rollback has stopped ${stack} to restore ${volumes.join(' and ')}, and has not ended`,
    remedy: `To finish it, run \`${returnCommand({ stack }, volumes)}\``,
  };
}
