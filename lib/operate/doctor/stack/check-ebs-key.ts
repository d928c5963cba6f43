import { Cluster } from '../../../cluster/cluster.ts';
import { AWS_EBS_KEY, allowKeyRemedy } from '../../../cluster/launches/ebs-key.ts';
import { describeKeyProblem, isKeyTrusted } from '../../../cluster/launches/key-trials.ts';
import type { DoctorFacts } from '../facts.ts';
import type { CheckResult, Finding } from '../finding.ts';

const check = 'encryption';
const SEE = 'See `everswarm docs held-ebs-key`.';
/**
 * A sentence in the warning about an account's own KMS key for EBS, which tells the user how to recognise a false
 * alarm. After `ResetEbsDefaultKmsKeyId`, EC2 reports AWS's managed key by its ARN, so that it looks like a customer's
 * key.
 */
const FALSE_ALARM_HINT =
  "If `aws kms describe-key --key-id alias/aws/ebs` shows this key, it is AWS's own, and machines do come back.";

/**
 * Checks whether the controller may use the KMS key that encrypts a new machine's volume. Only a launch proves that, so
 * a key that the controller hasn't tested yet gets only a warning.
 */
export function checkEbsKey({ cluster: { input }, ebsKey }: Pick<DoctorFacts, 'cluster' | 'ebsKey'>): CheckResult {
  const cluster = new Cluster({ ...input, observation: { ...input.observation, ebsKey } });
  const toResult = (finding: Omit<Finding, 'check'>): CheckResult => ({
    check,
    said: '',
    looked: true,
    findings: [{ check, ...finding }],
  });
  const problem = describeKeyProblem(cluster);
  if (problem !== undefined)
    return toResult({ severity: 'error', what: problem, remedy: 'Until then, no machine comes back.' });
  if (!ebsKey.seen) {
    return { check, said: `can't read the default key for EBS: ${ebsKey.reason}`, looked: false, findings: [] };
  }
  const key = ebsKey.value;
  const { volumeKeyArn, ebsKeys = [] } = cluster.committed.deployment;
  if (key === volumeKeyArn || ebsKeys.includes(key) || isKeyTrusted(cluster)) {
    return {
      check,
      said: `new volumes get ${key === AWS_EBS_KEY ? "AWS's own key" : key}`,
      looked: true,
      findings: [],
    };
  }
  return toResult({
    severity: 'warning',
    what: "the account has its own key for EBS. Unless the key's policy allows the controller, no machine comes back",
    remedy: `To allow the key, ${allowKeyRemedy(key)}. ${FALSE_ALARM_HINT} ${SEE}`,
  });
}
