/** Warnings that users must see before they lock backups, or change when backups expire. */

import type { ClusterSpec, Deployment } from '../spec.ts';
import { computeBackupRetentionDays, lockDaysOf } from './disk-backup.ts';
import { diskBackupOf } from './disks.ts';

/**
 * Warns that a locked backup can't be deleted early, so that its storage must be paid until the lock ends. Returns
 * `undefined` if `swarm.yaml` doesn't lock backups.
 */
export function describeBackupLockRisk(spec: ClusterSpec): string | undefined {
  const days = lockDaysOf(diskBackupOf(spec));
  if (days === undefined) return undefined;
  return (
    `volumes.backup.lock costs money that can't be taken back. For ${days} days, not even the account's root user ` +
    'can delete a locked backup. You pay for its storage until then, also after `cdk destroy`.'
  );
}

/** The customer managed KMS keys that encrypt disks. Unlike the AWS managed key, a user can delete them. */
export type CustomerKeys = Pick<Deployment, 'volumeKeyArn' | 'ebsKeys'>;

/**
 * Warns that deleting a customer managed KMS key makes locked backups unreadable.
 * Source: https://docs.aws.amazon.com/ebs/latest/userguide/snapshot-lock-considerations.html
 */
export function describeBackupKeyRisk(spec: ClusterSpec, { volumeKeyArn, ebsKeys = [] }: CustomerKeys) {
  const hasKey = volumeKeyArn !== undefined || ebsKeys.length > 0;
  if (!hasKey || diskBackupOf(spec)?.lock === undefined) return undefined;
  return {
    what: 'deleting your KMS key defeats the lock: without the key, a locked backup is unreadable',
    remedy: 'Deny kms:ScheduleKeyDeletion and kms:PutKeyPolicy for the key, e.g. with a service control policy.',
  };
}

/**
 * Warns in whole sentences that deleting the KMS key would make locked backups unreadable. Returns `undefined` if
 * `describeBackupKeyRisk` finds no such risk.
 */
export function formatBackupKeyWarning(spec: ClusterSpec, keys: CustomerKeys): string | undefined {
  const risk = describeBackupKeyRisk(spec, keys);
  return risk && `Backups are locked, but ${risk.what}. ${risk.remedy}`;
}

/** The risks that a change of `volumes.backup` brings. */
export function listBackupChangeRisks(before: ClusterSpec, after: ClusterSpec, keys: CustomerKeys): readonly string[] {
  const [old, changed] = [diskBackupOf(before), diskBackupOf(after)];
  const risks: (string | undefined)[] = [];
  const isProtectionChanged = old?.lock !== changed?.lock || old?.copyTo !== changed?.copyTo;
  if (isProtectionChanged) risks.push(describeBackupLockRisk(after), formatBackupKeyWarning(after, keys));
  const lockDays = lockDaysOf(old);
  if (lockDays !== undefined && changed !== undefined && computeBackupRetentionDays(changed) < lockDays + 1) {
    risks.push(
      `Backups stay locked for up to ${lockDays} days, and AWS never deletes one that expires during its lock. ` +
        `Change \`lock\` now, and \`keep\` or \`every\` ${lockDays} days later.`,
    );
  }
  if (old?.hourly !== undefined && changed?.hourly === undefined) {
    risks.push(
      'Without `hourly`, the existing hourly backups no longer expire. `everswarm doctor` lists them for you to delete.',
    );
  }
  if (old?.copyTo !== undefined && old.copyTo !== changed?.copyTo) {
    risks.push(
      `Copies of backups and secrets can stay in ${old.copyTo}, and cost money. Delete those that you don't need.`,
    );
  }
  return risks.filter((risk) => risk !== undefined);
}
