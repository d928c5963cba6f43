import { Resolver } from 'node:dns/promises';
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { createAccountClients } from '../../aws/account.ts';
import { systemClock } from '../../base/system-clock.ts';
import type { ClusterLocation } from '../command-context.ts';
import { type Account, createAccount } from '../init/account/account.ts';

const DNS = { timeout: 2_000, tries: 2 };

/**
 * Creates the AWS clients with which `everswarm init` checks the user's account. Without a Region or credentials, it
 * returns the reason instead, as text that can follow "because".
 */
export async function openAccount(
  place: Omit<ClusterLocation, 'cluster'>,
  variables: NodeJS.ProcessEnv,
): Promise<Account | string> {
  const { AWS_REGION, AWS_PROFILE, AWS_CONFIG_FILE = join(homedir(), '.aws', 'config') } = variables;
  // If no option, variable or config file could provide a Region, this returns at once. The SDK would otherwise ask
  // EC2's instance metadata service, and wait for that request to time out.
  if (!(place.region || place.profile || AWS_REGION || AWS_PROFILE || existsSync(AWS_CONFIG_FILE))) return NO_REGION;
  const clients = createAccountClients(place);
  const [region, credentials] = await Promise.allSettled([
    clients.ssm.config.region(),
    clients.ssm.config.credentials(),
  ]);
  if (region.status === 'rejected') return NO_REGION;
  if (credentials.status === 'rejected') return 'there are no AWS credentials, or they have expired';
  const dns = new Resolver(DNS);
  return createAccount({
    ...clients,
    region: region.value,
    clock: systemClock,
    resolveNs: (name) => dns.resolveNs(name),
    resolveCaa: (name) => dns.resolveCaa(name),
  });
}

const NO_REGION = 'no AWS Region is set';
