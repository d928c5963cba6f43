import { SILENCE_ADVICE } from '../../base/text/words.ts';
import type { Cluster } from '../cluster.ts';
import { LIMITS } from '../limits.ts';
import type { InstanceSeen, SwarmNode } from '../seen/observation.ts';
import type { Health } from './health.ts';

type UnknownHealth = Extract<Health, { readonly kind: 'unknown' }>;

/** The health of a machine whose only problem is a missing answer. Silence doesn't prove a fault (Safety 7). */
export function silentHealth(summary: string): UnknownHealth {
  return { kind: 'unknown', reason: `${summary}. ${SILENCE_ADVICE}`, summary };
}

/** True if the machine is new and may never have answered. The controller confirms a launch only after an answer. */
export function mayStillBoot({ now, newestLaunches }: Cluster, { id, launchedAt }: InstanceSeen): boolean {
  const { confirmedAt = 0 } = newestLaunches.get(id) ?? {};
  return now - launchedAt < LIMITS.boot && confirmedAt <= launchedAt;
}

/**
 * The health of a machine that doesn't answer.
 * @param working the Swarm node that works at the machine's IP address, if there is one
 */
export function unansweredHealth(
  { id }: InstanceSeen,
  { reason }: { readonly reason: string },
  working?: SwarmNode,
): UnknownHealth {
  const node = working === undefined ? '' : `, but node ${working.id} (${working.hostname}) works there`;
  return silentHealth(`${id} does not answer (${reason})${node}`);
}
