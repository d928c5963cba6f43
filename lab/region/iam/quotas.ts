import { ServiceError } from '../protocol/service-error.ts';
import type { Person } from './directory.ts';

/** Source: https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_iam-quotas.html */
export const IAM_QUOTAS = { inlineCharacters: 10_240, managedCharacters: 6_144, managedPerRole: 10 } as const;

const INLINE = { role: IAM_QUOTAS.inlineCharacters, group: 5_120, user: 2_048 };
export type Holder = keyof typeof INLINE;

/** IAM doesn't count white space. */
export const policySize = (document: string): number => document.replace(/\s/g, '').length;

const exceeded = (message: string) => new ServiceError('LimitExceeded', message, 409);

/** The quota is for the sum of the inline policies. A policy replaces the one with its name. */
export function checkInlinePolicy(kind: Holder, holder: Person, [name, document]: readonly [string, string]): void {
  const documents = [...new Map(holder.policies).set(name, document).values()];
  if (policySize(documents.join('')) > INLINE[kind]) {
    throw exceeded(`Maximum policy size of ${INLINE[kind]} bytes exceeded for ${kind} ${holder.name}`);
  }
}

export function checkManagedPolicy(document: string): void {
  if (policySize(document) > IAM_QUOTAS.managedCharacters) {
    throw exceeded(`Cannot exceed quota for PolicySize: ${IAM_QUOTAS.managedCharacters}`);
  }
}

export function checkAttachment(kind: string, holder: Person, arn: string): void {
  if (new Set(holder.attached).add(arn).size > IAM_QUOTAS.managedPerRole) {
    throw exceeded(`Cannot exceed quota for PoliciesPer${kind}: ${IAM_QUOTAS.managedPerRole}`);
  }
}
