import type { Region } from '../region.ts';
import type { PendingCall } from '../router.ts';
import type { Check } from './check.ts';

/**
 * After RunInstances has answered, EC2 calls KMS in the name of its caller. The lab's keys have the default policy, which
 * leaves the decision to IAM. Source: the recorded answers in https://github.com/radkawar/stackd,
 * `testdata/aws/ec2/instances_storage_encryption_handoff.json`.
 * @returns a function that ends the checks
 */
export function guardEbsKeys(region: Region, permits: (call: PendingCall, check: Check) => boolean): () => void {
  const { ec2 } = region.internals;
  const launches = new Map<string | undefined, PendingCall>();
  const via = { 'kms:ViaService': `ec2.${region.context.region}.amazonaws.com` };
  ec2.mayUseKey = (resource, clientToken) => {
    const call = launches.get(clientToken);
    const checks: Check[] = [
      { action: 'kms:GenerateDataKeyWithoutPlaintext', resource, context: via },
      { action: 'kms:CreateGrant', resource, context: { ...via, 'kms:GrantIsForAWSResource': 'true' } },
    ];
    return call === undefined || checks.every((check) => permits(call, check));
  };
  const lift = region.intercept((call) => {
    if (call.action !== 'RunInstances') return undefined;
    launches.set(new URLSearchParams(call.request.body).get('ClientToken') ?? undefined, call);
    return undefined;
  });
  return () => {
    launches.clear();
    lift();
  };
}
