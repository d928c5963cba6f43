/** What EC2 names as the default key for EBS until somebody changes it. It serves every role of the account. */
export const AWS_EBS_KEY = 'alias/aws/ebs';

/** IAM policies need the ARN of a key. That of an alias doesn't work. */
export const KEY_ARN = /^arn:[\w-]+:kms:[\w-]+:\d{12}:key\/[\w-]+$/;

/** Lets the controller use the account's own default key. Unlike `volumeKey`, this works on a running cluster. */
export function allowKeyRemedy(key = ''): string {
  const arn = KEY_ARN.test(key) ? key : '<ARN of the key>';
  return `add "ebsKeys": ["${arn}"] to "context" in cdk.json, and run "npx cdk deploy"`;
}
