import { DescribeVolumesCommand, type EC2Client } from '@aws-sdk/client-ec2';
import type { SSMClient } from '@aws-sdk/client-ssm';
import { z } from 'zod';
import { errorMessage } from '../../../lib/aws/errors.ts';
import type { Clock } from '../../../lib/base/clock.ts';
import { DISK_BACKUPS } from '../../../lib/base/names.ts';
import type { Clients } from '../account.ts';
import type { Findings } from '../findings.ts';
import { TooSlowError, untilTrue } from '../until.ts';
import { MANAGERS } from './spec.ts';

const Policy = z.object({
  State: z.string(),
  StatusMessage: z.string().nullish(),
  PolicyDetails: z.object({ TargetTags: z.array(z.object({ Key: z.string(), Value: z.string() })) }),
});
type Policy = z.infer<typeof Policy>;

/** The controller sets the tags in one of its first passes. */
const SECONDS = 120;

/**
 * Checks that Data Lifecycle Manager would take backups.
 * @param id of the policy; `undefined` if the stack has none
 */
export async function checkBackupPolicy(
  { clients, clock }: { readonly clients: Pick<Clients, 'ec2' | 'ssm'>; readonly clock: Clock },
  id: string | undefined,
  findings: Findings,
): Promise<void> {
  const policy = id === undefined ? 'the stack has no policy' : await readPolicy(clients.ssm, id).catch(errorMessage);
  if (typeof policy === 'string') {
    findings.check('backup-policy', false, policy);
    return;
  }
  let volumes = 0;
  await untilTrue(clock, { what: 'the volumes have the tags of the policy', seconds: SECONDS }, async () => {
    volumes = await countVolumes(clients.ec2, policy);
    return volumes >= MANAGERS;
  }).catch((error: unknown) => {
    if (!(error instanceof TooSlowError)) throw error;
  });
  const { State, StatusMessage } = policy;
  const found = `${State}${StatusMessage ? ` (${StatusMessage})` : ''}, for ${volumes} of ${MANAGERS} volumes`;
  findings.check('backup-policy', State === 'ENABLED' && volumes === MANAGERS, found);
}

/** The policy that is not for the services' disks. `checkBackupPolicy` reports one that can't be read. */
export async function managersPolicy(ssm: SSMClient, ids: readonly string[]): Promise<string | undefined> {
  for (const id of ids) {
    const policy = await readPolicy(ssm, id).catch(errorMessage);
    const targets = typeof policy === 'string' ? [] : policy.PolicyDetails.TargetTags;
    if (!targets.some(({ Value }) => Value.endsWith(`/${DISK_BACKUPS}`))) return id;
  }
  return undefined;
}

/** A policy takes the volumes that have one of its tags. */
async function countVolumes(ec2: EC2Client, { PolicyDetails: { TargetTags } }: Policy): Promise<number> {
  const ids = new Set<string | undefined>();
  for (const { Key, Value } of TargetTags) {
    const Filters = [{ Name: `tag:${Key}`, Values: [Value] }];
    const { Volumes = [] } = await ec2.send(new DescribeVolumesCommand({ Filters }));
    for (const { VolumeId } of Volumes) ids.add(VolumeId);
  }
  return ids.size;
}

/**
 * Calls GetLifecyclePolicy with the Region, the credentials and the endpoint of another client. One call is not worth a
 * package of the SDK.
 */
async function readPolicy({ config }: SSMClient, id: string): Promise<Policy> {
  const own = (await config.endpoint?.()) ?? (await config.serviceConfiguredEndpoint?.());
  const url = new URL(`/policies/${id}`, own === undefined ? await endpointAtAws(config) : urlOf(own));
  const { protocol, hostname, host, pathname: path } = url;
  const request = { method: 'GET', protocol, hostname, path, headers: { host } };
  const { headers } = await (await config.signer()).sign(request, { signingService: 'dlm' });
  const answer = await fetch(url, { headers, signal: AbortSignal.timeout(30_000) });
  if (!answer.ok) throw new Error(`GetLifecyclePolicy answers ${answer.status}: ${await answer.text()}`);
  return z.object({ Policy }).parse(await answer.json()).Policy;
}

async function endpointAtAws(config: SSMClient['config']): Promise<string> {
  const { url } = config.endpointProvider({ Region: await config.region() });
  return url.href.replace('//ssm.', '//dlm.');
}

function urlOf(endpoint: string | { protocol: string; hostname: string; port?: number | undefined }): string {
  if (typeof endpoint === 'string') return endpoint;
  return `${endpoint.protocol}//${endpoint.hostname}${endpoint.port === undefined ? '' : `:${endpoint.port}`}`;
}
