import { type RestartPolicy, type ServiceSpec, withValue } from '../../docker/service-spec.ts';
import { staysUp } from '../../swarm/specs/check-settings.ts';
import { hasServerPort, runsDatabaseServer } from '../../swarm/specs/server-evidence.ts';
import type { ServiceDefault } from '../defaults.ts';
import { asLine, asNote } from '../findings.ts';
import type { PlannedService, RuleContext } from '../rule.ts';

const POLICY = ['TaskTemplate', 'RestartPolicy'] as const;

const REASONS = {
  condition:
    'restart_policy.condition is any instead of on-failure, because a server exits with 0 when its machine shuts ' +
    'down, and Swarm would not start it again',
  attempts:
    'restart_policy.max_attempts is ignored, because each replacement of a machine would use up an attempt, until ' +
    'the service stays down',
} as const;

/**
 * A restart policy under which Swarm starts a service's task again whenever its machine is replaced. `reasons` has one
 * sentence for each setting in which the policy differs from the Compose file.
 */
interface LastingPolicy {
  readonly policy: RestartPolicy;
  readonly reasons: readonly string[];
}

/**
 * Finds a restart policy under which a server comes back after its machine is replaced. Returns `undefined` if the
 * service's own policy is fine, or if the service may be a job that must not run twice.
 */
export function findLastingPolicy(
  { name, spec }: Pick<PlannedService, 'name' | 'spec'>,
  { results }: Pick<RuleContext, 'results'>,
): LastingPolicy | undefined {
  const { MaxAttempts, ...given } = spec.TaskTemplate?.RestartPolicy ?? {};
  if (!staysUp(spec) || results.order?.once.has(name) || given.Condition === 'none') return undefined;

  const stopsAfterSuccess = given.Condition === 'on-failure';
  // The name of an image that `deploy` builds doesn't prove a database server: `acme/postgres` may only hold the
  // migrations.
  const isServer = hasServerPort(spec) || (runsDatabaseServer(spec) && results.built?.has(name) !== true);
  if (stopsAfterSuccess && !isServer) return undefined;

  const reasons = [...(stopsAfterSuccess ? [REASONS.condition] : []), ...(MaxAttempts ? [REASONS.attempts] : [])];
  return reasons.length === 0 ? undefined : { policy: { ...given, Condition: 'any' }, reasons };
}

function hasPolicy(spec: ServiceSpec, wanted: RestartPolicy): boolean {
  const { Condition, MaxAttempts } = spec.TaskTemplate?.RestartPolicy ?? {};
  return (Condition || 'any') === wanted.Condition && !MaxAttempts;
}

/**
 * Overrides a restart policy that would leave a server down after its machine is replaced. Swarm counts a drain towards
 * `max_attempts`, and a clean shutdown as finished work. A new policy replaces the tasks, so a running service gets it
 * only with its next tasks.
 */
export const outlastRepairs: ServiceDefault = {
  waitsFor: 'tasks',
  keep(service, context) {
    const lasting = findLastingPolicy(service, context);
    const hasItAlready = lasting !== undefined && hasPolicy(service.current, lasting.policy);
    return hasItAlready ? withValue(service.spec, POLICY, lasting.policy) : service.spec;
  },
  add(service, context) {
    const lasting = findLastingPolicy(service, context);
    if (lasting === undefined) return {};
    return { spec: withValue(service.spec, POLICY, lasting.policy), findings: lasting.reasons.map(asLine) };
  },
  meanwhile(service, context) {
    if (findLastingPolicy(service, context) === undefined) return {};
    const note =
      `${service.name} has a restart_policy that can leave it down after its machine restarts or is replaced; ` +
      `its next tasks get a safe policy, for example from \`everswarm restart ${context.stack}_${service.name}\``;
    return { findings: [asNote(note)] };
  },
};
