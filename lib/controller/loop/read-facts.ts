import { Cluster } from '../../cluster/cluster.ts';
import type { PlanInput } from '../../cluster/input.ts';
import type { Observation } from '../../cluster/seen/observation.ts';
import { PartialObservationError } from '../observe/ec2/infrastructure.ts';
import type { Action } from '../plan/action.ts';
import { isBookkeeping, subjectOf } from '../plan/action-table.ts';
import { plan } from '../plan/plan.ts';
import { readConfigurations } from './configurations.ts';
import type { Pass } from './pass.ts';
import { seeBalancerUnlessSlow } from './see-balancer.ts';

/** What a pass knows before it asks the machines. */
export type PassFacts = Omit<PlanInput, 'now'>;

/** @returns `undefined` if the cluster has no spec yet */
export async function readFacts(pass: Pass): Promise<PassFacts | undefined> {
  const { store } = pass.deps;
  const stored = store.load();
  const [{ committed, records }, observation, balancer] = await Promise.all([
    stored,
    observe(pass),
    stored.then(({ committed: found }) => seeBalancerUnlessSlow(pass, found?.deployment.ingress)),
  ]);
  if (committed === undefined) return undefined;
  const configurations = await readConfigurations(store, { committed, records });
  return { committed, observation: { ...observation, balancer }, ...configurations, lastFailures: pass.lastFailures };
}

const HOLDINGS = 'reading EBS volumes and interfaces';
const CHECKS = 'reading status checks and SSM agents';

/** If only the volumes or the interfaces fail twice in a row, the pass continues for the workers, which need neither. */
async function observe({ deps, side }: Pass): Promise<Observation> {
  try {
    const observation = await deps.observe();
    side.succeed(HOLDINGS);
    if (observation.unseen === undefined) side.succeed(CHECKS);
    else side.fail(CHECKS, observation.unseen.join('; '));
    return observation;
  } catch (error) {
    if (!(error instanceof PartialObservationError)) throw error;
    const isAgain = side.isFailing(HOLDINGS);
    side.fail(HOLDINGS, `${error.reason}; only machines without a logical ID are repaired`);
    if (!isAgain) throw error;
    return error.observation;
  }
}

/**
 * Runs `work`, which waits for machines. If a wake-up arrives meanwhile, and EC2 alone shows something else to do, aborts
 * the signal. So the replacement of a dead machine does not wait for the answers of others, nor for its own.
 * @param planned the actions that the pass already performs, or will
 */
export async function unlessUrgent<T>(
  pass: Pass,
  planned: readonly Action[],
  work: (signal: AbortSignal) => Promise<T>,
): Promise<{ readonly result: T; readonly interrupted: boolean }> {
  const { deps, keeper } = pass;
  const urgent = new AbortController();
  const keyOf = (action: Action) => `${action.kind} ${subjectOf(action)}`;
  const known = new Set(planned.map(keyOf));
  const check = async () => {
    const facts = await readFacts(pass);
    if (facts === undefined) return;
    const { actions } = (deps.plan ?? plan)(new Cluster({ ...facts, now: deps.clock.now() }));
    if (actions.some((action) => !isBookkeeping(action) && !known.has(keyOf(action)))) urgent.abort('urgent work');
  };
  // If the check fails, the pass only waits longer.
  const result = await keeper.during(
    () => work(urgent.signal),
    () => void check().catch(() => undefined),
  );
  return { result, interrupted: urgent.signal.aborted };
}
