import { GetSecretValueCommand, SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import { type AwsOptions, createSdkClient } from './clients.ts';

/**
 * Reads a secret of Secrets Manager, from the Region in its ARN if it has one.
 * @returns `undefined` for a binary secret @throws AWS's errors
 */
export async function readSecretText(secret: string, options: AwsOptions = {}): Promise<string | undefined> {
  const region = secret.startsWith('arn:') ? secret.split(':')[3] : options.region;
  const client = createSdkClient(SecretsManagerClient, { ...options, region });
  try {
    return (await client.send(new GetSecretValueCommand({ SecretId: secret }))).SecretString;
  } finally {
    client.destroy();
  }
}
