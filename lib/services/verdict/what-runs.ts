import type { Timestamp } from '../../base/time.ts';
import { pollUntil } from '../../base/waiting.ts';
import { shortName } from '../docker/service-spec.ts';
import { type FollowOptions, readStack, type StackOutcome } from '../follow/follow-stack.ts';
import { STACK_POLL_MS } from '../follow/next-reading.ts';
import { isRolledBack, judgeServiceProgress } from '../follow/progress.ts';
import { isOverdue, type WaitLimit } from '../follow/stopping.ts';
import type { WhatRuns } from '../model/outcome.ts';
import type { StackPlan } from '../model/stack-plan.ts';
import type { DeployContext } from '../model/tools.ts';
import type { ServiceState } from '../swarm/stack-state.ts';

interface FailedChange
  extends WaitLimit,
    Pick<StackPlan, 'stack' | 'rolledBack'>,
    Pick<WhatRuns, 'silent'>,
    Pick<FollowOptions, 'unhealthyEnds'> {
  /** The services that were not updated, because the release failed before their turn. */
  readonly held: readonly string[] | undefined;
  /** The services need not be read again, which would delay the undo. @default false */
  readonly isCurrent?: boolean | undefined;
}

/**
 * After a failure, waits until Swarm has finished its own rollbacks, and tells the person which version of each service
 * runs.
 * @returns the services after those rollbacks
 */
export async function tellWhatRuns(
  { clock, person, session }: DeployContext,
  { stack, rolledBack, held = [], silent, unhealthyEnds, isCurrent, ...time }: FailedChange,
  outcome: Pick<StackOutcome, 'services' | 'since'>,
): Promise<readonly ServiceState[]> {
  const { since } = outcome;
  const signal = person.interruption();
  let { services } = outcome;
  const announced = new Set<string>();
  const checkRollbacks = async (): Promise<'over' | undefined> => {
    const read = await readStack(session, stack);
    services = read?.services ?? services;
    const returning = services.filter((service) => read !== undefined && isReturning(service, since, read.at));
    if (returning.length === 0 || isOverdue(time, clock.monotonic())) return 'over';
    if (announced.size === 0) person.tell({ kind: 'progress', text: '', state: 'over' });
    for (const { name } of returning) {
      const subject = shortName(name, stack);
      if (!announced.has(name))
        person.tell({ kind: 'progress', text: `${subject}: waiting for the previous version`, subject });
      announced.add(name);
    }
    return undefined;
  };
  if (!signal.aborted && !isCurrent) await pollUntil(checkRollbacks, { clock, interval: STACK_POLL_MS, signal });
  services = services.map((service) => unhealthyEnds?.correctCount(service, { since, now: since }) ?? service);
  if (services.length > 0) person.tell({ kind: 'whatRuns', stack, services, held, rolledBack, silent });
  return services;
}

function isReturning(service: ServiceState, since: Timestamp, now: Timestamp): boolean {
  return isRolledBack(service) && judgeServiceProgress(service, { since, now, wantsRollback: true }).kind === 'waiting';
}
