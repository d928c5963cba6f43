import { GetCallerIdentityCommand, STSClient } from '@aws-sdk/client-sts';
import { IncompleteAnswerError } from '../calls/incomplete-answer.ts';
import { type AwsOptions, createSdkClient } from '../clients.ts';
import { errorMessage } from '../errors.ts';
import { type AwsSettings, type ChosenProfile, refuseUnknownProfile } from './profile.ts';
import { SignInError } from './sign-in-error.ts';

/** Asks AWS to which account the credentials belong. That needs no permission. @throws AWS's errors */
export async function readAccountId(options: AwsOptions): Promise<string> {
  const { Account } = await createSdkClient(STSClient, options).send(new GetCallerIdentityCommand({}));
  if (Account === undefined) throw new IncompleteAnswerError('GetCallerIdentity', 'Account');
  return Account;
}

/** Finds the Region as the SDK does, and otherwise where only `cdk` looks for it. @throws SignInError */
export async function findRegion(
  named: string | undefined,
  profile: ChosenProfile,
  variables: AwsSettings,
): Promise<string> {
  try {
    return await createSdkClient(STSClient, { region: named, profile: profile.name }).config.region();
  } catch (error) {
    refuseUnknownProfile(profile);
    const isSet = named !== undefined || variables['AWS_REGION'] || profile.all.get(profile.name)?.['region'];
    const fallback =
      variables['AMAZON_REGION'] || variables['AMAZON_DEFAULT_REGION'] || profile.all.get('default')?.['region'];
    // An empty AWS_REGION is usually a script's unset variable, which must not lead to another Region.
    if (!isSet && variables['AWS_REGION'] !== '' && fallback) return await findRegion(fallback, profile, variables);
    throw new SignInError(`can't find the AWS Region: ${errorMessage(error)}`, 'Set --region or AWS_REGION.');
  }
}
