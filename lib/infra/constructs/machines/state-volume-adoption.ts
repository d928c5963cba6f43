import { Token } from 'aws-cdk-lib';
import { EverswarmError } from '../../../base/errors.ts';
import { type AdoptedStateVolumes, findAdoptionProblems } from '../../../spec/groups/adoption.ts';
import type { ClusterSpec } from '../../../spec/spec.ts';

/** The property `adoptVolumes`, which gives existing EBS volumes to a new cluster's machines, is invalid. */
class AdoptVolumesError extends EverswarmError {
  readonly code = 'AdoptVolumes';
  constructor(problems: readonly string[]) {
    super(`adoptVolumes: ${problems.join('; ')}`);
    this.name = 'AdoptVolumesError';
  }
}

const VOLUME_ID = /^vol-[0-9a-f]{8,17}$/;

/**
 * Checks `adoptVolumes`, which maps fixed IP addresses (logical IDs) to existing EBS volumes. @throws AdoptVolumesError
 */
export function checkAdoptedStateVolumes(spec: ClusterSpec, adopted: AdoptedStateVolumes): void {
  const invalidIds = Object.values(adopted).filter((id) => !Token.isUnresolved(id) && !VOLUME_ID.test(id));
  const problems = [
    ...invalidIds.map((id) => `"${id}" is not a volume id such as vol-0123456789abcdef0`),
    ...findAdoptionProblems(spec, adopted),
  ];
  if (problems.length > 0) throw new AdoptVolumesError(problems);
}
