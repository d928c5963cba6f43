/** The default KMS key for EBS until somebody changes it. Every role of the account may use this key. */
export const AWS_EBS_KEY = 'alias/aws/ebs';

/** Matches the ARN of a KMS key. IAM policies need this form, because the ARN of an alias doesn't work there. */
export const KEY_ARN = /^arn:[\w-]+:kms:[\w-]+:\d{12}:key\/[\w-]+$/;

/**
 * Tells users how to allow the controller to use the KMS key that their account has set as its default for EBS. The
 * advice names the setting `ebsKeys`, because unlike `volumeKey` it can be changed on a running cluster.
 */
export function allowKeyRemedy(key = ''): string {
  const arn = KEY_ARN.test(key) ? key : '<ARN of the key>';
  return `add "ebsKeys": ["${arn}"] to "context" in cdk.json, and run "npx cdk deploy"`;
}
