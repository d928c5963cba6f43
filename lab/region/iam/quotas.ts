import { ServiceError } from '../protocol/service-error.ts';
import type { Role } from './directory.ts';

/** Source: https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_iam-quotas.html */
export const IAM_QUOTAS = { inlineCharacters: 10_240, managedCharacters: 6_144, managedPerRole: 10 } as const;

/** IAM doesn't count white space. */
export const policySize = (document: string): number => document.replace(/\s/g, '').length;

const exceeded = (message: string) => new ServiceError('LimitExceeded', message, 409);

/** The quota is for the sum of a role's inline policies. A policy replaces the one with its name. */
export function checkInlinePolicy(role: Role, name: string, document: string): void {
  const documents = [...new Map(role.policies).set(name, document).values()];
  if (policySize(documents.join('')) > IAM_QUOTAS.inlineCharacters) {
    throw exceeded(`Maximum policy size of ${IAM_QUOTAS.inlineCharacters} bytes exceeded for role ${role.name}`);
  }
}

export function checkManagedPolicy(document: string): void {
  if (policySize(document) > IAM_QUOTAS.managedCharacters) {
    throw exceeded(`Cannot exceed quota for PolicySize: ${IAM_QUOTAS.managedCharacters}`);
  }
}

export function checkAttachment(role: Role, arn: string): void {
  if (new Set(role.attached).add(arn).size > IAM_QUOTAS.managedPerRole) {
    throw exceeded(`Cannot exceed quota for PoliciesPerRole: ${IAM_QUOTAS.managedPerRole}`);
  }
}
