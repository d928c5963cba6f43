/**
 * Safety 44: adjusts who may reach a service's private host. A rollback restores the previous code, but not the
 * previous access: a revoked access key never returns, and earlier IP ranges are admitted again only if the user
 * confirms that. `check-access.ts` checks the result.
 */

import { admittedBy, admittedInWords } from '../../../operate/addresses/address-overview.ts';
import type { ServiceSpec } from '../../docker/service-spec.ts';
import { hasAddress } from '../../swarm/addressed-service.ts';
import {
  admittedTo,
  findNewRanges,
  hasPrivateHost,
  hasSameAccess,
  intersectRanges,
  listHostsAndPaths,
  NO_ACCESS,
  readServiceAccess,
  withAccessOf,
  withAdmitted,
} from '../../swarm/specs/private-host.ts';
import type { PlannedService, RuleContext, RuleResult, ServiceRule } from '../rule.ts';
import { findUnapprovedPlaces, formatMakePublicFlags } from './check-access.ts';
import { findValidKey } from './ended-keys.ts';
import { findPrivatePasts, listStackVersions, type PrivatePast } from './last-access.ts';

export const keepPrivate: ServiceRule = (service, context) => {
  const { spec, current = {} } = service;
  if (!hasAddress(spec) || hasSameAccess(spec, current)) return {};
  const result = context.intent.command === 'rollback' ? restrictRollback(service, context) : describeAccess(service);
  return { ...result, rangesUntilSuccess: findRangesUntilSuccess(result.spec ?? spec, context) };
};

function describeAccess({ spec, current = {} }: PlannedService): RuleResult {
  const access = readServiceAccess(spec);
  if (access === undefined) return {};
  const former = readServiceAccess(current)?.key;
  const ends = former !== undefined && former !== access.key ? '; the former key ends' : '';
  return { lines: [`admits only ${admittedInWords(admittedBy(access))}${ends}`] };
}

/**
 * If a spec admits new IP ranges to a private host, returns the ranges that stay in force until the release has
 * succeeded: those that were admitted before, too. Returns `undefined` if the spec adds no range.
 */
function findRangesUntilSuccess(spec: ServiceSpec, context: RuleContext): readonly string[] | undefined {
  const { ranges } = admittedTo(spec);
  const admitted = keepFormerRanges(ranges, findPrivatePasts(spec, context));
  return findNewRanges(ranges, admitted).length === 0 ? undefined : admitted;
}

function keepFormerRanges(ranges: readonly string[], pasts: readonly PrivatePast[]): readonly string[] {
  return pasts.reduce((kept, { spec = {} }) => intersectRanges(kept, admittedTo(spec).ranges), ranges);
}

function restrictRollback(service: PlannedService, context: RuleContext): RuleResult {
  const { name, spec, current } = service;
  const { approved } = context.intent;
  if (approved === undefined)
    return hasPrivateHost(spec) ? restrictAccess(service, context) : stayPrivate(service, context);
  // The rollback is planning its remaining changes again. Its first changes have already altered the running services,
  // so the access settings are taken from the plan that the user has approved, and not worked out again.
  const change = approved.changes.find((one) => one.kind === 'service' && one.name === name);
  return { spec: withAccessOf(spec, change?.spec ?? current ?? spec) };
}

/** Keeps a private service private when a rollback returns to a version that was public. */
function stayPrivate({ name, spec }: PlannedService, context: RuleContext): RuleResult {
  const places = findUnapprovedPlaces(spec, context);
  if (places.length === 0) return {};
  const pasts = findPrivatePasts(spec, context);
  const last = pasts.find((past) => past.spec !== undefined)?.spec;
  const { key, ranges } = last === undefined ? NO_ACCESS : admittedTo(last);
  const access = { key: findValidKey(key, listStackVersions(context)), ranges: keepFormerRanges(ranges, pasts) };
  const restricted = withAdmitted(
    last !== undefined && last.Name === spec.Name ? withAccessOf(spec, last) : spec,
    access,
  );
  const found = `${name} stays as private as it is now, because its former version opens ${places.join(', ')} to everybody`;
  const remedy = context.intent.isUnasked ? '' : `. If you want that, add ${formatMakePublicFlags(places)}`;
  return { spec: restricted, warnings: [`${found}${remedy}`, ...warnIfClosed(name, restricted)] };
}

/**
 * Adjusts a private service in a rollback, because its older spec may admit people who have lost their access since. A
 * revoked access key is replaced by the valid key, and IP ranges that were removed return only if the user can be
 * asked.
 */
function restrictAccess({ name, spec }: PlannedService, context: RuleContext): RuleResult {
  const former = readServiceAccess(spec);
  if (former === undefined) return {};
  const { isUnasked, canAsk } = context.intent;
  const pasts = findPrivatePasts(spec, context);
  const wanted = admittedTo(spec).ranges;
  const stillAdmitted = keepFormerRanges(wanted, pasts);
  const ranges = canAsk ? wanted : stillAdmitted;

  const last = pasts.find((past) => past.spec !== undefined)?.spec;
  const lastKey = last === undefined ? former.key : admittedTo(last).key;
  const needsKey = former.key !== undefined || ranges.length === 0 || isUnasked;
  const key = needsKey ? findValidKey(lastKey, listStackVersions(context)) : undefined;

  const restricted = withAdmitted(spec, { key, ranges });
  const added = findNewRanges(wanted, stillAdmitted);
  const opening = `opens ${listHostsAndPaths(spec).join(', ')} to ${added.join(' and ')}`;
  const rangeWarning = canAsk
    ? `${name}: this ${opening}. It is private now`
    : `${name} stays as private as it is now, because its former version ${opening}`;
  return {
    spec: restricted,
    notes: former.key === undefined || former.key === key ? [] : [describeEndedKey(name, key)],
    warnings: [...(added.length === 0 ? [] : [rangeWarning]), ...warnIfClosed(name, restricted)],
  };
}

function describeEndedKey(name: string, presentKey: string | undefined): string {
  return presentKey === undefined
    ? `${name} gets no key, because a later release has ended the key that it had`
    : `${name} keeps its present key for visitors, so the load balancer still refuses the former key`;
}

function warnIfClosed(name: string, spec: ServiceSpec): readonly string[] {
  const { key, ranges } = admittedTo(spec);
  if (key !== undefined || ranges.length > 0) return [];
  const found = `${name} admits no request, because none of its keys and ranges is still valid`;
  return [`${found}. To admit people again, run \`everswarm deploy\` with a key or a range`];
}
