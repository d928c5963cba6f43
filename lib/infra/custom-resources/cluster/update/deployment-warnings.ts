import { paginateDescribeVolumes } from '@aws-sdk/client-ec2';
import { tagOf } from '../../../../aws/calls/aws-fields.ts';
import { findMissingFallbackTypes } from '../../../../aws/ec2/instance-types.ts';
import { isAwsError } from '../../../../aws/errors.ts';
import { TAG } from '../../../../base/names.ts';
import { describeDeniedRegion, findTooManyCopies } from '../../../../cluster/disks/copy-risks.ts';
import { describeUnrestored, findUnrestoredVolumes } from '../../../../cluster/disks/unrestored.ts';
import { warnOfKeptLineEnds } from '../../../../spec/flavors/deployed-line-ends.ts';
import { diskBackupOf } from '../../../../spec/settings/disks.ts';
import type { ClusterSpec, CommittedSpec } from '../../../../spec/spec.ts';
import type { DeploymentTools } from '../tools.ts';
import { askCopyRegion, readOwnBackups } from './copy-region.ts';

interface DeploymentWarning {
  readonly what: string;
  readonly remedy: string;
}

/** The most bytes for the warnings, because the whole answer to CloudFormation may have only 4,096 bytes. */
const MAX_WARNING_BYTES = 2_400;
const ARE_THEY_CURRENT = '`everswarm doctor` shows which of these warnings still apply.';

/**
 * Collects the warnings to show after `cdk deploy`, such as volumes that have backups but no disk. They don't stop the
 * deployment. The CDK prints them as outputs of the stack, which stay until `swarm.yaml` changes again. A check is
 * skipped if AWS doesn't answer it.
 * @returns the custom resource's attributes `Warnings` and `NextCommandNote`
 */
export async function collectWarnings(
  committed: CommittedSpec,
  tools: DeploymentTools,
  declared: ClusterSpec = committed.spec,
): Promise<Record<string, string>> {
  const { spec } = committed;
  const [backups, withDisks, copyRegionWarning, typeWarnings] = await Promise.all([
    readOwnBackups(tools),
    readVolumesWithDisks(tools),
    warnOfCopyRegion(spec, tools),
    findMissingFallbackTypes(committed, tools),
  ]);
  const unrestored = backups && withDisks ? findUnrestoredVolumes(backups, withDisks) : [];
  const warnings = [
    unrestored.length > 0 ? describeUnrestored(unrestored) : undefined,
    copyRegionWarning,
    findTooManyCopies(diskBackupOf(spec), await tools.ec2.config.region(), withDisks?.size ?? 0),
    ...typeWarnings,
    ...warnOfKeptLineEnds(declared, spec),
  ].filter((warning) => warning !== undefined);
  return {
    Warnings: warnings.length === 0 ? 'none' : `${joinWarnings(warnings)} ${ARE_THEY_CURRENT}`,
    NextCommandNote: unrestored.length > 0 ? '  # but first restore the volumes that the output Warnings names' : '',
  };
}

function joinWarnings(warnings: readonly DeploymentWarning[]): string {
  const text = warnings.map(({ what, remedy }) => `WARNING: ${what}. ${remedy}`).join(' ');
  const bytes = Buffer.from(text);
  return bytes.length <= MAX_WARNING_BYTES ? text : `${bytes.toString('utf8', 0, MAX_WARNING_BYTES)}…`;
}

async function warnOfCopyRegion(spec: ClusterSpec, tools: DeploymentTools): Promise<DeploymentWarning | undefined> {
  const copies = await askCopyRegion(spec, tools);
  if (copies?.unknown === undefined) return undefined;
  if (copies.deniedTo !== undefined) return describeDeniedRegion(copies.region, copies.unknown);
  return {
    what: `${copies.region}, the Region of volumes.backup.copyTo, did not answer (${copies.unknown}), so copies may fail`,
    remedy: 'Check the name of that Region.',
  };
}

/** The names of the volumes that have a disk in EC2, also from an earlier cluster. `undefined` if EC2 doesn't say. */
async function readVolumesWithDisks({ ec2, cluster }: DeploymentTools): Promise<ReadonlySet<string> | undefined> {
  const Filters = [
    { Name: `tag:${TAG.cluster}`, Values: [cluster] },
    { Name: 'tag-key', Values: [TAG.volume] },
  ];
  const names: (string | undefined)[] = [];
  try {
    for await (const { Volumes = [] } of paginateDescribeVolumes({ client: ec2 }, { Filters })) {
      names.push(...Volumes.map(({ Tags }) => tagOf(Tags, TAG.volume)));
    }
  } catch (error) {
    if (!isAwsError(error)) throw error;
    return undefined;
  }
  return new Set(names.filter((name) => name !== undefined));
}
