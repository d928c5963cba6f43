import { PRIVATE_LABELS } from '../../../base/names.ts';
import { admittedBy, admittedInWords } from '../../../operate/addresses/address-overview.ts';
import { type ServiceSpec, withValue } from '../../docker/service-spec.ts';
import { accessIn, hasPrivateHost, hasSameAccess, openingBy, withAccessOf } from '../../swarm/specs/private-host.ts';
import type { PlannedService, RuleResult, ServiceRule } from '../rule.ts';

/** Safety 44: a plan says when it opens a private address, and a command that asks nothing opens none. */
export const keepPrivate: ServiceRule = (service, { intent, before }) => {
  const { name, spec, current } = service;
  const running = before.services.map(({ Spec }) => Spec);
  const opening = openingBy(spec, running);
  if (opening === undefined) return { lines: accessLines(service) };
  if (intent.command !== 'rollback') {
    return hasPrivateHost(spec) ? { lines: accessLines(service) } : { warnings: [warningOf(name, opening)] };
  }
  if (!intent.isUnasked) return withPresentKey(service, running);
  if (current === undefined || !hasPrivateHost(current)) {
    return { problems: [{ path: [], found: opening, remedy: '`everswarm rollback`, which asks' }] };
  }
  const warning = `${name} stays as private as it is now, because its former version ${opening}`;
  return { spec: withAccessOf(spec, current), warnings: [warning] };
};

const warningOf = (name: string, opening: string): string => `${name}: this ${opening}. It is private now`;

/** A new key has ended the old one for good. */
function withPresentKey({ name, spec, current }: PlannedService, running: readonly ServiceSpec[]): RuleResult {
  const [former, present] = [spec, current].map((one) => one && accessIn(one)?.key);
  const isEnded = former !== undefined && present !== undefined && former !== present;
  const kept = isEnded ? withValue(spec, ['Labels', PRIVATE_LABELS.key], current?.Labels?.[PRIVATE_LABELS.key]) : spec;
  const opening = openingBy(kept, running);
  return {
    spec: kept,
    notes: isEnded ? [`${name} keeps its present key, so the former one stays invalid`] : [],
    warnings: opening === undefined ? [] : [warningOf(name, opening)],
  };
}

function accessLines({ spec, current = {} }: PlannedService): readonly string[] {
  const access = accessIn(spec);
  if (access === undefined || hasSameAccess(spec, current)) return [];
  const former = accessIn(current)?.key;
  const ends = former !== undefined && former !== access.key ? '; the former key ends' : '';
  return [`admits only ${admittedInWords(admittedBy(access))}${ends}`];
}
