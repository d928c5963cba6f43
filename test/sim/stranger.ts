import { resourceId } from '../../lab/region/ids.ts';
import type { Region } from '../../lab/region/region.ts';
import { TAG } from '../../lib/base/names.ts';

/**
 * Adds a running instance of another team in the same account and network. It looks much like a worker of the cluster.
 * @returns its id
 */
export function addStranger(region: Region, group: string): string {
  const { ec2 } = region.internals;
  const { random, clock } = region.context;
  const [subnet] = ec2.subnets.filter(() => true);
  const [image] = ec2.images.filter(() => true);
  if (subnet === undefined || image === undefined) throw new Error('The region has no subnet or image yet.');
  const id = resourceId(random, 'i');
  ec2.instances.add({
    id,
    tags: new Map([
      [TAG.cluster, 'other-team'],
      [TAG.group, group],
    ]),
    reservationId: resourceId(random, 'r'),
    launchIndex: 0,
    clientToken: undefined,
    imageId: image.id,
    architecture: image.architecture,
    type: 't4g.small',
    keyName: undefined,
    profile: { name: 'web', arn: `arn:aws:iam::${region.context.account}:instance-profile/web/web` },
    userData: '',
    metadataTags: false,
    metadataTokens: 'required',
    metadataHopLimit: 1,
    terminationProtected: false,
    monitoring: false,
    ebsOptimized: false,
    zone: subnet.zone,
    subnetId: subnet.id,
    vpcId: subnet.vpcId,
    privateIp: '10.42.0.200',
    mac: '02:00:00:00:00:c8',
    interfaceId: '',
    groups: [],
    rootDevice: image.rootDevice,
    launchedAt: clock.now(),
    state: 'running',
    stateReason: undefined,
    endedAt: undefined,
    terminatedAt: undefined,
    machine: 'none',
    hostFailedAt: undefined,
    scheduled: [],
  });
  return id;
}
