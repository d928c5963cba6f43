import { readDefaultKey } from '../../../aws/ec2/default-key.ts';
import { AWS_EBS_KEY, KEY_ARN } from '../../../cluster/launches/ebs-key.ts';
import type { AccountCheck } from './finding.ts';

export const checkEbsKey: AccountCheck = async (_, { ec2 }) => {
  const key = await readDefaultKey(ec2);
  if (key === AWS_EBS_KEY) return undefined;
  const text =
    `the account encrypts volumes with its own key, ${key}. Machines launch only if "ebsKeys" in cdk.json has the ` +
    "key's ARN, and the key's policy allows the cluster:";
  return { state: 'note', text, command: 'everswarm docs held-ebs-key', ...(KEY_ARN.test(key) && { ebsKey: key }) };
};
