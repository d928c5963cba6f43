import { OperateError } from '../../operate/errors.ts';
import { fieldAt } from '../compose/values/tree.ts';
import { shortName } from '../docker/service-spec.ts';
import type { PlanSource } from '../model/stack-plan.ts';
import type { PlannedService } from '../rules/rule.ts';
import { withholdMovedImage } from '../rules/updates/pull-policy.ts';
import type { DockerWrite, PlanAnswer } from '../swarm/answers.ts';

/**
 * The `version` given to a Compose file that Docker 24 or older would read as version 1. Newer releases of Docker don't
 * get it, because they would lose features.
 */
export const FALLBACK_COMPOSE_VERSION = '3.9';

/** Returns why `docker stack deploy` failed. @throws OperateError if the Compose files are not the cause */
export function readDockerFailure({ stderr, engineFailed }: PlanAnswer): string {
  const message = (stderr.trim().split('\n').at(-1) ?? '').replace(/^\* /, '');
  if (engineFailed) throw new OperateError('EngineRefused', `the Swarm can't be read: ${message}`, 'Try again.');
  const refusal = /^error getting credentials - .* out: `(.*)`/.exec(message)?.[1];
  if (refusal === undefined) return message;
  const remedy = 'Try again, or check `registries` in swarm.yaml (`everswarm docs images`).';
  throw new OperateError('EngineRefused', `the manager can't sign in to a registry: ${refusal}`, remedy);
}

/**
 * Selects the API requests that create or update a service, among those that a dry run of `docker stack deploy` has
 * recorded.
 */
export const selectServiceWrites = ({ writes }: PlanAnswer): readonly DockerWrite[] =>
  writes.filter(({ method, path }) => method === 'POST' && path.startsWith('/services'));

export function toPlannedServices({ stack, tree, results }: PlanSource, answer: PlanAnswer): readonly PlannedService[] {
  return selectServiceWrites(answer).map(({ body, current }) => {
    const name = shortName(body?.Name ?? '', stack);
    const service = { name, spec: body ?? {}, current: current?.Spec, entry: fieldAt(tree, 'services', name) };
    return withholdMovedImage(service, results);
  });
}
