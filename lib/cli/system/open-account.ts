import { Resolver } from 'node:dns/promises';
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { createAccountClients } from '../../aws/account.ts';
import { isAwsError, isUnreachable, isUntrustedIssuer } from '../../aws/errors.ts';
import { systemClock } from '../../base/system-clock.ts';
import type { ClusterLocation } from '../command-context.ts';
import { EXIT } from '../exit-codes.ts';
import { type ConnectionFacts, explainError, isRejectedSignIn } from '../explain.ts';
import { type Account, createAccount } from '../init/account/account.ts';
import type { SignedIn } from './sign-in.ts';

const DNS = { timeout: 2_000, tries: 2 };

/**
 * Creates the AWS clients with which `everswarm init` checks the user's account. Without a Region or credentials, it
 * returns the reason instead, as text that can follow "because".
 */
export async function openAccount(
  place: Omit<ClusterLocation, 'cluster'>,
  signIn: () => Promise<SignedIn>,
  facts: ConnectionFacts,
): Promise<Account | string> {
  const { AWS_REGION, AWS_PROFILE, AWS_CONFIG_FILE = join(homedir(), '.aws', 'config') } = process.env;
  // If no option, variable or config file could provide a Region, this returns at once. The SDK would otherwise ask
  // EC2's instance metadata service, and wait for that request to time out.
  if (!(place.region || place.profile || AWS_REGION || AWS_PROFILE || existsSync(AWS_CONFIG_FILE))) return NO_REGION;
  try {
    const signedIn = await signIn();
    const dns = new Resolver(DNS);
    const account = createAccount({
      ...createAccountClients(signedIn),
      region: signedIn.region,
      clock: systemClock,
      resolveNs: (name) => dns.resolveNs(name),
      resolveCaa: (name) => dns.resolveCaa(name),
    });
    return { ...account, id: await signedIn.accountId().catch(unlessSignInFailed) };
  } catch (error) {
    const explanation = explainError(error, false, facts);
    if (explanation?.exit !== EXIT.aws) throw error;
    const sentences = [explanation.message, explanation.remedy ?? ''].map((text) => text.replace(/\.$/, ''));
    return `of this error: ${sentences.join('. ')}`;
  }
}

/** Lets the other checks run if only STS fails, because they can do without the account's ID. */
function unlessSignInFailed(error: unknown): undefined {
  if (!isAwsError(error) || isRejectedSignIn(error) || isUnreachable(error) || isUntrustedIssuer(error)) throw error;
  return undefined;
}

const NO_REGION = 'no AWS Region is set';
