import { CfnLifecyclePolicy } from 'aws-cdk-lib/aws-dlm';
import * as iam from 'aws-cdk-lib/aws-iam';
import { Construct } from 'constructs';
import { backupTarget, DISK_BACKUPS, TAG } from '../../../base/names.ts';
import { declaredBackups } from '../../../spec/settings/backup.ts';
import { diskBackupOf } from '../../../spec/settings/disks.ts';
import type { ClusterSpec } from '../../../spec/spec.ts';
import { acknowledgeWildcards } from '../acknowledge.ts';
import { renewIfAsked } from '../controller/renew.ts';
import { backupWildcards, controllerBackupStatements, lifecycleStatements } from '../policies/backup-policy.ts';
import { copyStatements, copyWildcards, lockStatements } from '../policies/lock-and-copy-policy.ts';
import { backupSchedules } from './backup-schedules.ts';

export interface SwarmBackupsProps {
  readonly spec: ClusterSpec;
  /** The role of the controller. */
  readonly controller: iam.IRole;
}

/**
 * Has Data Lifecycle Manager take and delete snapshots, with one policy for each group that declares backups, and one for
 * the services' disks. It finds the volumes by a tag that the controller sets. The snapshots outlive the stack.
 */
export class SwarmBackups extends Construct {
  constructor(scope: Construct, id: string, { spec, controller }: SwarmBackupsProps) {
    super(scope, id);
    const { cluster } = spec;
    const controllerPolicy = new iam.ManagedPolicy(this, 'Manage', {
      description: 'Lets the controller choose the volumes with backups, and restore them',
      roles: [controller],
      statements: [...controllerBackupStatements(this, cluster), ...lockStatements(this, spec)],
    });
    const wildcards = [...backupWildcards(this), ...copyWildcards(this, spec)];
    acknowledgeWildcards(controllerPolicy, wildcards);
    const diskBackup = diskBackupOf(spec);
    const declared = [
      ...declaredBackups(spec),
      ...(diskBackup === undefined ? [] : [{ name: DISK_BACKUPS, backup: diskBackup }]),
    ];
    if (declared.length === 0) return;
    const statements = [...lifecycleStatements(this, cluster), ...copyStatements(this, spec)];
    const role = new iam.Role(this, 'Role', {
      assumedBy: new iam.ServicePrincipal('dlm.amazonaws.com'),
      description: `Takes the backups of "${cluster}"`,
      inlinePolicies: { snapshots: new iam.PolicyDocument({ statements }) },
    });
    acknowledgeWildcards(role, wildcards);
    for (const { name, backup } of declared) {
      const policy = new CfnLifecyclePolicy(this, name === DISK_BACKUPS ? 'DiskPolicy' : `Policy-${name}`, {
        // The description has no punctuation, because Data Lifecycle Manager refuses most other characters.
        description: `Everswarm ${cluster} ${name} every ${backup.every}`,
        state: 'ENABLED',
        executionRoleArn: role.roleArn,
        policyDetails: {
          resourceTypes: ['VOLUME'],
          targetTags: [{ key: TAG.backup, value: backupTarget(cluster, name) }],
          schedules: backupSchedules(this, backup),
        },
      });
      // `cdk deploy -c renew=true` creates the lifecycle policy again, which repairs a policy that somebody has changed
      // or deleted. `cdk deploy --revert-drift` can't do that, because CloudFormation can't read the state of such a
      // policy.
      renewIfAsked(policy);
    }
  }
}
