import { age } from '../../../base/text/words.ts';
import { overdueBackups } from '../../../cluster/backups.ts';
import { declaredBackups } from '../../../spec/settings/backup.ts';
import type { DoctorFacts } from '../facts.ts';
import type { CheckResult, Finding } from '../finding.ts';
import { protectionDetails, protectionFindings } from './check-protection.ts';
import { diskBackupFindings } from './check-state-volumes.ts';

/** Reports volumes whose newest backup is too old, or lacks its lock or its copy. */
export function checkBackups(facts: DoctorFacts): CheckResult {
  const { cluster } = facts;
  const { committed, records, now } = cluster;
  const check = 'backups';
  const findings = overdueBackups(cluster).map(({ logicalId, every, newest }): Finding => {
    const found = newest === undefined ? 'has no backup yet' : `was last backed up ${age(now - newest)} ago`;
    const what = `the volume of ${logicalId} ${found}, but should be every ${every}`;
    const remedy = 'Its policy may be disabled or deleted. Follow `everswarm docs backups-old`.';
    return { check, severity: 'error', what, remedy };
  });
  const newest = Object.values(records.backupCheck?.volumes ?? {}).flatMap((one) => one.newest ?? []);
  const none = declaredBackups(committed.spec).length > 0 ? 'there is none yet' : 'the spec declares none';
  const said = newest.length === 0 ? none : `the newest is ${age(now - Math.max(...newest))} old`;
  return {
    check,
    said,
    details: protectionDetails(facts),
    looked: true,
    findings: [...findings, ...diskBackupFindings(facts), ...protectionFindings(facts)],
  };
}
