import { Annotations, Stack } from 'aws-cdk-lib';
import type { Construct } from 'constructs';
import { declaredLogicalIds } from '../../spec/groups/groups.ts';
import { deriveMemoryFromTypeName } from '../../spec/groups/instance-type.ts';
import { describeZoneRisk } from '../../spec/groups/layout-risks.ts';
import { type CustomerKeys, describeBackupLockRisk, formatBackupKeyWarning } from '../../spec/settings/backup-risks.ts';
import { describeOwnRegionRisk } from '../../spec/settings/disk-backup.ts';
import { diskBackupOf } from '../../spec/settings/disks.ts';
import { zoneOf } from '../../spec/settings/network.ts';
import type { ClusterSpec } from '../../spec/spec.ts';
import type { SwarmNetwork } from './network/network.ts';

/** Default quota of Elastic IPs for an account in a Region (Amazon VPC quotas). */
const DEFAULT_ELASTIC_IPS = 5;

/** Warns at synthesis about specs that are valid but risky. Users can acknowledge each warning by its id. */
export function addWarnings(scope: Construct, spec: ClusterSpec, network: SwarmNetwork, keys: CustomerKeys): void {
  warnOfOwnRegion(scope, spec, Stack.of(scope).region);
  const annotations = Annotations.of(scope);
  const risk = describeZoneRisk(spec);
  if (risk !== undefined) annotations.addWarningV2('everswarm:quorumInOneZone', risk);
  const [lock, key] = [describeBackupLockRisk(spec), formatBackupKeyWarning(spec, keys)];
  if (lock !== undefined) annotations.addWarningV2('everswarm:lockedBackups', lock);
  if (key !== undefined) annotations.addWarningV2('everswarm:keyDefeatsLock', key);

  warnOfTinyMachines(annotations, spec);

  const addresses = declaredLogicalIds(spec).filter(({ logicalId }) =>
    hasPublicAddress(spec, network, logicalId),
  ).length;
  if (addresses > DEFAULT_ELASTIC_IPS) {
    annotations.addWarningV2(
      'everswarm:elasticIpQuota',
      `The ${addresses} logical IDs need ${addresses} Elastic IPs, but the default quota is ${DEFAULT_ELASTIC_IPS}. ` +
        'Raise the quota "EC2-VPC Elastic IPs" or declare fewer logical IDs, or the deployment can fail ' +
        'with AddressLimitExceeded.',
    );
  }
}

/**
 * Warns of machines with too little memory to install Docker.
 * Source: https://github.com/amazonlinux/amazon-linux-2023/issues/404
 */
function warnOfTinyMachines(annotations: Annotations, spec: ClusterSpec): void {
  for (const [name, { instanceType, ami, flavor }] of Object.entries(spec.groups)) {
    const installsDocker = ami.docker === 'install' && flavor !== 'vanilla';
    if (!installsDocker || (deriveMemoryFromTypeName(instanceType) ?? 1) >= 1) continue;
    annotations.addWarningV2(
      'everswarm:tooSmallToInstall',
      `The machines of ${name} install Docker when they boot, but a ${instanceType} has only 512 MiB of memory, ` +
        'so Linux may kill the package manager. Choose a larger type, or `ami: ecs-optimized`, which has Docker.',
    );
  }
}

/**
 * Warns if backups would be copied to the cluster's own Region (`copyTo`). The Region is a parameter, because a stack
 * without `env` doesn't know it.
 */
export function warnOfOwnRegion(scope: Construct, spec: ClusterSpec, region: string | undefined): void {
  const risk = describeOwnRegionRisk(diskBackupOf(spec), region);
  if (risk !== undefined) Annotations.of(scope).addWarningV2('everswarm:copyToOwnRegion', risk);
}

function hasPublicAddress(spec: ClusterSpec, network: SwarmNetwork, logicalId: string): boolean {
  const subnet = network.subnets[zoneOf(spec.network, logicalId) ?? -1];
  return subnet !== undefined && network.isPublic(subnet);
}
