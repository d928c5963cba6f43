/**
 * A mark records that a service or a host was private when it last ran. A mark is a Docker config outside any stack, so
 * it outlives `remove` and the stack's ten releases. Only its name matters, because each plan already lists the names
 * of configs.
 */

import { createHash } from 'node:crypto';
import { ADDRESS_LABELS, PRIVATE_LABELS } from '../../../base/names.ts';
import type { AddressedService } from '../../../cluster/seen/services-seen.ts';
import type { ServiceSpec } from '../../docker/service-spec.ts';
import { listWrittenServiceChanges, type StackPlan } from '../../model/stack-plan.ts';
import { hasAddress } from '../../swarm/addressed-service.ts';
import { hasPrivateHost, listHostsAndPaths } from '../../swarm/specs/private-host.ts';

/**
 * Names the Docker config that marks a service or a host (the subject) as "was private". Docker allows 64 characters,
 * so the name holds only a hash of the subject.
 */
function nameMark(subject: string): string {
  return `everswarm-private-${createHash('sha256').update(subject).digest('hex').slice(0, 32)}`;
}

export const markForService = (name: string): string => nameMark(`service ${name}`);
export const markForPlace = (place: string): string => nameMark(`place ${place}`);

/**
 * Lists the Docker configs that must mark these services as "was private" before the services are removed, because an
 * earlier version of Everswarm may have deployed a private host without such a config.
 */
export function listPrivateMarksBeforeRemoval(
  services: readonly { readonly id: string }[],
  addressed: readonly AddressedService[],
): ReadonlyMap<string, boolean> {
  const specs = addressed.flatMap(({ id, name, labels: { privateHost, path } }) =>
    privateHost !== undefined && services.some((service) => service.id === id)
      ? { Name: name, Labels: { [PRIVATE_LABELS.privateHost]: privateHost, [ADDRESS_LABELS.path]: path } }
      : [],
  );
  return decideMarks(specs);
}

/**
 * Decides which of the Docker configs that mark a service or host as "was private" should exist for these specs. The
 * key is the config's name. If several specs have the same service or host, the last spec decides.
 */
function decideMarks(specs: readonly ServiceSpec[]): ReadonlyMap<string, boolean> {
  return new Map(
    specs.filter(hasAddress).flatMap((spec) => {
      const marks = [markForService(spec.Name ?? ''), ...listHostsAndPaths(spec).map(markForPlace)];
      return marks.map((mark) => [mark, hasPrivateHost(spec)] as const);
    }),
  );
}

/**
 * Finds the Docker configs that mark a service or a host as "was private", and that a release must create (`true`) or
 * delete (`false`) before it changes a service.
 */
export function planPrivateMarks(plan: Pick<StackPlan, 'changes' | 'before'>): ReadonlyMap<string, boolean> {
  if (plan.changes.length === 0) return new Map();
  const running = plan.before.services.map(({ Spec }) => Spec);
  const written = listWrittenServiceChanges(plan).flatMap(({ spec }) => spec ?? []);
  const existing = new Set(plan.before.configs);
  return new Map([...decideMarks([...running, ...written])].filter(([mark, isSet]) => existing.has(mark) !== isSet));
}
