import { errorMessage, isUnauthorized } from '../../../aws/errors.ts';
import { shortList } from '../../../base/text/few.ts';
import type { CheckResult, Finding } from '../../../operate/doctor/finding.ts';
import type { ClusterSpec } from '../../../spec/spec.ts';
import { resultOrError, SIDE_WORK_MS } from '../../model/side-work.ts';
import {
  COPY_COMMAND,
  copyRemedy,
  missingVersions,
  type SecretsAccess,
  secretCopiesOf,
} from '../../project/secrets/copies.ts';

const check = 'secrets';

/**
 * The check of `doctor` that compares the stored secrets with their copies in another Region. Returns `undefined`
 * unless `copyTo` in `swarm.yaml` names such a Region.
 */
export async function checkSecretCopies(access: SecretsAccess, spec: ClusterSpec): Promise<CheckResult | undefined> {
  const copies = secretCopiesOf(access, spec);
  if (copies === undefined) return undefined;
  const { operator, secrets, copyTo } = copies;
  const read = <T>(work: () => Promise<T>) => resultOrError(operator.clock, work, SIDE_WORK_MS);
  const stacks = await read(() => secrets.stacks());
  if (stacks instanceof Error) return skipped(`can't list the stacks: ${errorMessage(stacks)}`);
  const [first] = stacks;
  if (first === undefined) return skipped(`no stack has stored secrets, so ${copyTo} gets none`);
  // The check is skipped if the user's IAM role may not read the secrets even in the cluster's own Region. If only the
  // Region with the copies denies access, the code below reports that as a problem.
  if (isUnauthorized(await read(() => secrets.read(first)))) return skipped('you may not read the stored secrets');

  const checkStack = async (stack: string): Promise<Finding[]> => {
    const missing = await read(() => missingVersions({ ...copies, stack }));
    if (missing instanceof Error) {
      const what = `${copyTo} may lack the secrets of ${stack}: ${errorMessage(missing)}`;
      return [{ check, severity: 'warning', what, remedy: `${copyRemedy(missing)}.` }];
    }
    if (missing.length === 0) return [];
    const what = `${copyTo} lacks version ${missing.at(-1)} of the secrets of ${stack}`;
    return [{ check, severity: 'warning', what, remedy: `Run ${COPY_COMMAND}.` }];
  };
  const findings = (await Promise.all(stacks.map(checkStack))).flat();
  return { check, said: `${copyTo} is up to date for ${shortList(stacks)}`, looked: true, findings };
}

const skipped = (said: string): CheckResult => ({ check, said, looked: false, findings: [] });
