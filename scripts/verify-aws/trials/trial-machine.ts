import { RunInstancesCommand, type RunInstancesCommandInput } from '@aws-sdk/client-ec2';
import { describeInstances } from '../../../lib/aws/ec2/describe-instances.ts';
import type { Clock } from '../../../lib/base/clock.ts';
import type { CommittedSpec } from '../../../lib/spec/spec.ts';
import type { Clients } from '../account.ts';
import type { Outputs } from '../cluster/deploy.ts';
import { TRIAL_TAG } from '../names.ts';
import { type Sighting, until } from '../until.ts';

/** What a trial machine is launched with. */
export interface Trials {
  readonly clients: Clients;
  readonly clock: Clock;
  readonly committed: CommittedSpec;
  readonly outputs: Pick<Outputs, 'TrialProfileArn' | 'TrialSecurityGroupId' | 'TrialQueueUrl'>;
  /** A machine of the cluster that stays healthy during the trials. */
  readonly healthy: string | undefined;
}

/** How long AWS may take for a step before an experiment gives up, seconds. */
const PATIENCE = 20 * 60;

/** Waits until AWS has done a step. @returns when: monotonic milliseconds @throws TooSlowError */
export async function untilDone(trials: Trials, what: string, look: () => Promise<boolean>): Promise<number> {
  return (await timeStep(trials, what, look)).at;
}

/**
 * Waits until AWS has done a step, for a check of its speed. Such a check judges `notBefore`, because otherwise it would
 * blame AWS for the delays of this computer.
 * @throws TooSlowError
 */
export function timeStep({ clock }: Trials, what: string, look: () => Promise<boolean>): Promise<Sighting> {
  return until(clock, { what, seconds: PATIENCE }, async () => ((await look()) ? true : undefined));
}

/**
 * Launches an instance in the cluster's network that is no machine of the cluster. The same name gives the same client
 * token. @returns the instance's id
 */
export async function launch({ clients, committed, outputs }: Trials, name: string): Promise<string> {
  const { spec, deployment, images } = committed;
  const tags = [
    { Key: TRIAL_TAG, Value: spec.cluster },
    { Key: 'Name', Value: `${spec.cluster}-${name}` },
  ];
  const { Instances = [] } = await clients.ec2.send(
    new RunInstancesCommand({
      ClientToken: `${spec.cluster}-${name}`,
      ImageId: images['workers']?.imageId,
      // The SDK's type lists only the instance types that it knows.
      InstanceType: spec.groups['workers']?.instanceType as RunInstancesCommandInput['InstanceType'],
      MinCount: 1,
      MaxCount: 1,
      SubnetId: deployment.subnets[0]?.id,
      SecurityGroupIds: [outputs.TrialSecurityGroupId],
      IamInstanceProfile: { Arn: outputs.TrialProfileArn },
      MetadataOptions: { HttpTokens: 'required' },
      InstanceInitiatedShutdownBehavior: 'terminate',
      TagSpecifications: [{ ResourceType: 'instance', Tags: tags }],
    }),
  );
  return Instances[0]?.InstanceId ?? '';
}

/** `undefined` while EC2 doesn't list the instance. */
export async function stateOf({ clients }: Trials, id: string): Promise<string | undefined> {
  const [instance] = await describeInstances(clients.ec2, [id]);
  return instance?.State?.Name;
}

/** @returns when EC2 reported the state: monotonic milliseconds @throws TooSlowError */
export function untilState(trials: Trials, id: string, state: 'running' | 'terminated'): Promise<number> {
  return untilDone(trials, `${id} is ${state}`, async () => (await stateOf(trials, id)) === state);
}
