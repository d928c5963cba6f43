import { runUnsafeSimulation } from '@cloud-copilot/iam-simulate';
import type { Check, Context } from './check.ts';
import type { IdentityPolicy } from './policies.ts';

export type Verdict = 'allowed' | 'denied' | 'explicitly-denied';

/** By the evaluator's words. */
export const VERDICTS = {
  Allowed: 'allowed',
  ImplicitlyDenied: 'denied',
  ExplicitlyDenied: 'explicitly-denied',
} as const;

/** More answers than a deployed cluster needs in an hour. When the cache is full, it is cleared. */
const REMEMBERED = 20_000;
const verdicts = new Map<string, Verdict>();
const numbers = new WeakMap<object, number>();
let policiesSeen = 0;

/**
 * Returns IAM's answer for identity policies. Agents repeat the same checks, and an evaluation takes some milliseconds,
 * so answers are cached.
 */
export function evaluate(
  policies: readonly IdentityPolicy[],
  principal: string,
  check: Check,
  session: Context,
): Verdict {
  const { 'aws:CurrentTime': _, ...others } = session;
  const facts = policies.some(({ policy }) => mentionsTime(policy)) ? session : others;
  const key = JSON.stringify([policies.map(({ policy }) => numberOf(policy)), principal, check, facts]);
  const known = verdicts.get(key);
  if (known !== undefined) return known;
  const verdict = check.action.startsWith('kms:')
    ? ask(withoutKeyPolicy(policies), principal, withoutKeyPolicy(check), session)
    : ask(policies, principal, check, session);
  if (verdicts.size >= REMEMBERED) verdicts.clear();
  verdicts.set(key, verdict);
  return verdict;
}

/**
 * A key's default policy leaves the decision to identity policies, as other services do. The evaluator demands that
 * policy for KMS, but `runUnsafeSimulation` throws on it. So KMS gets another name.
 */
function withoutKeyPolicy<T>(value: T): T {
  return JSON.parse(JSON.stringify(value).replaceAll('kms:', 'keys:'));
}

/** Numbers policies for the cache's keys. A changed policy is a new object, so it gets a new number. */
function numberOf(policy: object): number {
  const number = numbers.get(policy) ?? ++policiesSeen;
  numbers.set(policy, number);
  return number;
}

const timely = new WeakMap<object, boolean>();

function mentionsTime(policy: object): boolean {
  const known = timely.get(policy) ?? /aws:CurrentTime/i.test(JSON.stringify(policy));
  timely.set(policy, known);
  return known;
}

/**
 * Calls the evaluator without its own check of condition keys. This folder provides the keys of each action, and its
 * tests check them.
 */
function ask(policies: readonly IdentityPolicy[], principal: string, check: Check, session: Context): Verdict {
  const contextVariables = Object.fromEntries(
    Object.entries({ ...session, ...check.context }).map(([key, value]) => [
      key,
      typeof value === 'string' ? value : [...value],
    ]),
  );
  const result = runUnsafeSimulation(
    {
      request: {
        principal,
        action: check.action,
        resource: { resource: withoutWildcard(check.resource), accountId: accountOf(principal) },
        contextVariables,
      },
      identityPolicies: [...policies],
      serviceControlPolicies: [],
      resourceControlPolicies: [],
    },
    {},
  );
  return VERDICTS[result];
}

/**
 * Replaces a wildcard in a resource by a name, because the evaluator would accept any statement that overlaps a
 * wildcard. On AWS, the statement's own wildcard must cover a new resource, and only `*` covers an action without
 * resources.
 */
function withoutWildcard(resource: string): string {
  return resource === '*' ? 'none' : resource.replace(/\/\*$/, '/new');
}

function accountOf(principal: string): string {
  return principal.split(':')[4] ?? '';
}
