import { isUnauthorized } from '../../aws/errors.ts';
import { listDeployedDocuments } from '../../aws/ssm/documents/deployed-documents.ts';
import { clusterDocument } from '../../aws/ssm/documents/documents.ts';
import { releasedDocuments } from '../../aws/ssm/documents/released-documents.ts';
import type { DocumentKey } from '../../base/names.ts';
import { shortList } from '../../base/text/few.ts';
import type { ClusterSpec } from '../../spec/spec.ts';
import { fieldsBeyond, SPEC_FORMAT } from '../../spec/stored/formats.ts';
import type { Operator } from '../operator.ts';
import type { ChangeRefusal } from '../preview/change-preview.ts';
import type { ClusterSituation } from '../situation.ts';

/**
 * Refuses a `swarm.yaml` with settings that the cluster's deployed controller is too old to read, because that
 * controller would stop all repairs.
 * @throws AWS's errors
 */
export async function checkControllerFormat(
  operator: Operator,
  situation: ClusterSituation,
  spec: ClusterSpec,
): Promise<readonly ChangeRefusal[]> {
  if (findOldestFormat(spec) === 1) return [];
  const knownFormat = operator.specFormat ?? (await inferUnpublishedFormat(operator));
  const fields = fieldsBeyond(knownFormat ?? findProvenFormat(situation), spec);
  if (fields.length === 0) return [];
  const why =
    knownFormat === undefined
      ? "the cluster's controller may be older than this command, and may be unable to read this setting"
      : "the cluster's controller is too old to read this setting, and would stop all repairs";
  const remedy = 'First update the cluster with `npx cdk deploy`, without changing swarm.yaml. Then make this change.';
  return [{ code: 'old-controller', what: shortList(fields), why, remedy }];
}

/** The number of the oldest storage format for `swarm.yaml` that allows all fields of this configuration. */
function findOldestFormat(spec: ClusterSpec): number {
  let format = 1;
  while (format < SPEC_FORMAT && fieldsBeyond(format, spec).length > 0) format += 1;
  return format;
}

/**
 * Returns a format version of the stored `swarm.yaml` that the deployed controller can certainly read. If the
 * controller has already run with the current `swarm.yaml`, that is the format version that this file needs. Otherwise
 * it is 1, which every controller reads.
 */
function findProvenFormat({ status, cluster: { input } }: ClusterSituation): number {
  return status?.specVersion === input.committed.version ? findOldestFormat(input.committed.spec) : 1;
}

async function inferUnpublishedFormat({ aws, cluster }: Operator): Promise<number | undefined> {
  try {
    return formatByDocuments(cluster, await listDeployedDocuments(aws.ssm));
  } catch (error) {
    // Listing the SSM documents may be denied, because the permissions that Everswarm's first version gave to operators
    // (`grantOperate`) don't allow it. The controller's version is then unknown.
    if (isUnauthorized(error)) return undefined;
    throw error;
  }
}

/**
 * Works out which format version of the stored `swarm.yaml` an older cluster's controller can read. Clusters with the
 * format versions 1 to 4 don't publish that number. But their SSM documents are deployed together with the controller,
 * so the documents' names reveal it.
 * @returns `undefined` if the documents belong to several versions of Everswarm, as during an update
 */
export function formatByDocuments(cluster: string, names: ReadonlySet<string>): number | undefined {
  const countDocuments = (key: DocumentKey) =>
    [...names].filter((name) => name.replace(/-[0-9a-f]+$/, '') === `everswarm-${cluster}-${key}`).length;
  if (countDocuments('probe') !== 1 || countDocuments('engine-settings') !== 1) return undefined;
  if (countDocuments('disks') === 0) return countDocuments('loads') === 0 ? 1 : 2;
  // The released versions of the SSM document `engine-settings` except the oldest. A cluster that has one of them, or
  // the current version, reads format version 4. A cluster with the oldest reads format version 3.
  const laterDocuments = releasedDocuments(cluster, 'engine-settings').slice(0, -1);
  return [clusterDocument(cluster, 'engine-settings'), ...laterDocuments].some(({ name }) => names.has(name)) ? 4 : 3;
}
