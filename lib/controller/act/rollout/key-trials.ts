import { RunInstancesCommand } from '@aws-sdk/client-ec2';
import { describeInstances } from '../../../aws/ec2/describe-instances.ts';
import { keyTrialToken } from '../../../base/launch-token.ts';
import { TAG } from '../../../base/names.ts';
import { textHash } from '../../../base/text/text-hash.ts';
import { fallbackTypesOf } from '../../../spec/groups/fallback-types.ts';
import type { ActionOf } from '../../plan/action.ts';
import { type ActionOutcome, done } from '../../plan/action-outcome.ts';
import type { ActContext } from '../context.ts';
import { committedAtVersion } from '../earlier-configuration.ts';
import { found, runInstancesInput } from '../machines/launch-request.ts';
import { terminate } from '../machines/terminate.ts';

/** A repeated request has the same client token for this many milliseconds. */
const ATTEMPT = 60_000;
const LISTED_WITHIN_SECONDS = 4;

/** Launches an instance with the group's AMI and an encrypted root volume. Without a boot script, it joins nothing. */
export async function tryKey(action: ActionOf<'tryKey'>, context: ActContext): Promise<ActionOutcome> {
  const { group, version, subject, after, subnetIds } = action;
  const committed = committedAtVersion(version, group, context);
  if ('ok' in committed) return committed;
  const { spec, images, deployment } = committed;
  const { volumeKeyArn: keyArn, securityGroupId } = deployment;
  const image = found(images, group, group, 'pinned image');
  const declared = found(spec.groups, group, group, 'declaration');
  const types = [declared.instanceType, ...fallbackTypesOf(declared)];
  // Each attempt takes another zone or type, because EC2 may lack capacity.
  const attempt = Math.floor(context.clock.now() / ATTEMPT);
  const { UserData: _, ...input } = runInstancesInput({
    clientToken: '',
    launchTemplate: found(deployment.launchTemplates, group, group, 'launch template'),
    imageId: image.imageId,
    instanceType: inTurn(types, attempt),
    userData: '',
    count: 1,
    placement: { kind: 'subnet', subnetId: inTurn(subnetIds, attempt / types.length) },
    rootVolume: { deviceName: image.rootDeviceName, type: 'gp3', ...(keyArn && { keyArn }) },
    // No group has a space in its name.
    tags: { [TAG.cluster]: spec.cluster, [TAG.group]: 'key trial', Name: `${spec.cluster}-key-trial` },
  });
  const ClientToken = keyTrialToken(subject, textHash(JSON.stringify([input, attempt, after])));
  const request = { ...input, ClientToken, ...(securityGroupId && { SecurityGroupIds: [securityGroupId] }) };
  const { Instances = [] } = await context.ec2.send(new RunInstancesCommand(request));
  const instanceIds = Instances.flatMap(({ InstanceId }) => InstanceId ?? []);
  await untilListed(instanceIds, context);
  return done(`launched ${instanceIds.join()}`);
}

export function endKeyTrial(action: ActionOf<'endKeyTrial'>, context: ActContext): Promise<ActionOutcome> {
  return terminate({ ...action, kind: 'terminate', skipShutdown: action.instanceIds }, context);
}

function inTurn(choices: readonly string[], turn: number): string {
  return choices[Math.floor(turn) % choices.length] ?? '';
}

/** EC2's lists lag behind. Until then, each pass would repeat the request. */
async function untilListed(instanceIds: readonly string[], { ec2, clock, signal }: ActContext): Promise<void> {
  for (let second = 0; second < LISTED_WITHIN_SECONDS && !signal.aborted; second += 1) {
    if ((await describeInstances(ec2, instanceIds)).length > 0) return;
    await clock.sleep(1_000);
  }
}
