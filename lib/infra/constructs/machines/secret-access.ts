import { Arn, ArnFormat, Stack } from 'aws-cdk-lib';
import * as iam from 'aws-cdk-lib/aws-iam';
import type { Construct } from 'constructs';
import type { SecretReferences } from '../../../spec/flavors/secret-references.ts';
import { parameterArn } from '../policies/arns.ts';

/**
 * The IAM statements that let a role read these secrets from Secrets Manager and Parameter Store.
 * @param purpose a word for the statements' IDs: `Registry` gives `ReadRegistrySecrets`
 */
export function secretStatements(
  scope: Construct,
  purpose: string,
  { secrets, parameters }: SecretReferences,
): iam.PolicyStatement[] {
  return [
    ...allow(
      `Read${purpose}Parameters`,
      ['ssm:GetParameter'],
      parameters.map((name) => (name.startsWith('arn:') ? name : parameterArn(scope, name))),
    ),
    ...allow(
      `Read${purpose}Secrets`,
      ['secretsmanager:GetSecretValue'],
      secrets.flatMap((secret) => secretArns(scope, secret)),
    ),
  ];
}

/**
 * An IAM statement that allows these actions on these resources. Returns no statement if there are no resources,
 * because IAM refuses a statement without any.
 */
export function allow(sid: string, actions: string[], resources: string[]): iam.PolicyStatement[] {
  return resources.length === 0 ? [] : [new iam.PolicyStatement({ sid, actions, resources })];
}

/** The ARN patterns for a secret. A full ARN ends in six random characters, which users may leave out. */
export function secretArns(scope: Construct, secret: string, region = Stack.of(scope).region): string[] {
  if (secret.startsWith('arn:')) return [secret, `${secret}-??????`];
  const parts = { service: 'secretsmanager', resource: 'secret', arnFormat: ArnFormat.COLON_RESOURCE_NAME };
  return [Arn.format({ ...parts, region, resourceName: `${secret}-??????` }, Stack.of(scope))];
}
