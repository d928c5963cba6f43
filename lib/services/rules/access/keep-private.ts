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
import { asLine, asNews, asWarning, type PlanFindings } from '../findings.ts';
import type { PlannedService, RuleContext, RuleResult, ServiceRule } from '../rule.ts';
import { findUnapprovedPlaces, formatMakePublicFlags } from './check-access.ts';
import { findValidKey } from './ended-keys.ts';
import { findPrivatePasts, listStackVersions, type PrivatePast } from './last-access.ts';

export function keepPrivate(manner: ReturnManner): ServiceRule {
  return (service, context) => {
    if (!changesAccess(service)) return {};
    return (hasPrivateHost(service.spec) ? restrictAccess : stayPrivate)(service, context, manner);
  };
}

interface ReturnManner {
  /** No person has typed the command, so it can't be given a flag, and must not end a key that visitors use. */
  readonly isAutomatic: boolean;
}

function changesAccess({ spec, current = {} }: PlannedService): boolean {
  return hasAddress(spec) && !hasSameAccess(spec, current);
}

/** Safety 44: a release admits new IP ranges only once it has succeeded. */
export const postponeNewRanges: ServiceRule = (service, context) =>
  changesAccess(service) ? { rangesUntilSuccess: findRangesUntilSuccess(service.spec, context) } : {};

export function describeNewAccess(service: PlannedService): PlanFindings {
  const { spec, current = {} } = service;
  const access = readServiceAccess(spec);
  if (access === undefined || !changesAccess(service)) return [];
  const former = readServiceAccess(current)?.key;
  const ends = former !== undefined && former !== access.key ? '; the former key ends' : '';
  return [asLine(`admits only ${admittedInWords(admittedBy(access))}${ends}`)];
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

/**
 * Takes the access from the plan that the user has approved. A rollback's first changes have already altered the
 * running services, so the access can't be worked out again for its remaining changes.
 */
export const keepApprovedAccess: ServiceRule = (service, { intent }) => {
  const { name, spec, current } = service;
  if (!changesAccess(service)) return {};
  const change = intent.approved?.changes.find((one) => one.kind === 'service' && one.name === name);
  return { spec: withAccessOf(spec, change?.spec ?? current ?? spec) };
};

/** Keeps a private service private when a rollback returns to a version that was public. */
function stayPrivate({ name, spec }: PlannedService, context: RuleContext, { isAutomatic }: ReturnManner): RuleResult {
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
  const remedy = isAutomatic ? '' : `. If you want that, add ${formatMakePublicFlags(places)}`;
  return {
    spec: restricted,
    findings: [`${found}${remedy}`, ...warnIfClosed(name, restricted)].map((text) => asWarning('ignoredSetting', text)),
  };
}

/**
 * Adjusts a private service in a rollback, because its older spec may admit people who have lost their access since. A
 * revoked access key is replaced by the valid key, and IP ranges that were removed return only if the user can be
 * asked.
 */
function restrictAccess(
  { name, spec }: PlannedService,
  context: RuleContext,
  { isAutomatic }: ReturnManner,
): RuleResult {
  const former = readServiceAccess(spec);
  if (former === undefined) return {};
  const { canAsk } = context.intent;
  const pasts = findPrivatePasts(spec, context);
  const wanted = admittedTo(spec).ranges;
  const stillAdmitted = keepFormerRanges(wanted, pasts);
  const ranges = canAsk ? wanted : stillAdmitted;

  const last = pasts.find((past) => past.spec !== undefined)?.spec;
  const lastKey = last === undefined ? former.key : admittedTo(last).key;
  const needsKey = former.key !== undefined || ranges.length === 0 || isAutomatic;
  const key = needsKey ? findValidKey(lastKey, listStackVersions(context)) : undefined;

  const restricted = withAdmitted(spec, { key, ranges });
  const added = findNewRanges(wanted, stillAdmitted);
  const opening = `opens ${listHostsAndPaths(spec).join(', ')} to ${added.join(' and ')}`;
  const rangeWarning = canAsk
    ? `${name}: this ${opening}. It is private now`
    : `${name} stays as private as it is now, because its former version ${opening}`;
  return {
    spec: restricted,
    findings: [
      ...(former.key === undefined || former.key === key ? [] : [asNews(describeEndedKey(name, key))]),
      ...[...(added.length === 0 ? [] : [rangeWarning]), ...warnIfClosed(name, restricted)].map((text) =>
        asWarning('requestedChange', text),
      ),
    ],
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
