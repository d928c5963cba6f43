import { DescribeInstancesCommand, type EC2Client, type Instance } from '@aws-sdk/client-ec2';
import { isLive, slotOfLogicalId, slotOfZone } from '../../../../cluster/groups/groups.ts';
import type { LaunchRecord } from '../../../../cluster/records.ts';
import type { EbsVolumeSeen, InstanceSeen } from '../../../../cluster/seen/observation.ts';
import { readEbsVolumes } from '../../../../controller/observe/ec2/ebs-volumes.ts';
import { readInstances } from '../../../../controller/observe/ec2/instances.ts';
import { readInterfaces } from '../../../../controller/observe/ec2/interfaces.ts';
import { readAroundOutages } from '../../../../controller/observe/ec2/zone-outages.ts';
import { configHash } from '../../../../spec/groups/config-hash.ts';
import type { PinnedImage } from '../../../../spec/spec.ts';
import type { DeclaredCluster } from '../../cloudformation/request.ts';
import { awaitLease, releaseDeploymentLease } from '../lease.ts';
import type { DeploymentTools, TimeLimit } from '../tools.ts';

/** How many instances one request describes. EC2 accepts more IDs, but its answer then has several pages. */
const IDS_PER_CALL = 100;

interface Machine {
  readonly seen: InstanceSeen;
  readonly described: Instance;
}

/** What the running machines reveal about a cluster that has lost its DynamoDB table. */
export interface TakenOver {
  /**
   * For each group whose running machines have the configuration that `swarm.yaml` declares: the AMI from which they
   * were launched.
   */
  readonly images: Readonly<Record<string, PinnedImage>>;
}

/**
 * Rebuilds the controller's records from the running machines after its DynamoDB table was lost: which launch each
 * machine comes from, and each group's AMI. With these records, the controller neither replaces a machine nor launches
 * one twice. The Swarm itself needs no record, because the controller learns its state from the managers.
 * @returns `undefined` if the cluster has no machines, as at a first deployment
 * @throws ObservationError, AWS's errors
 */
export async function takeOver(
  declared: DeclaredCluster,
  tools: DeploymentTools,
  limit: TimeLimit,
): Promise<TakenOver | undefined> {
  const { ec2, cluster, store } = tools;
  const live = (await readAllInstances(ec2, cluster)).filter(isLive);
  if (live.length === 0) return undefined;
  const machines = await describeInstances(ec2, live);
  const volumes = await readEbsVolumes(ec2, cluster);
  const lease = await awaitLease(tools, limit);
  for (const record of reconstructLaunches(machines, volumes, declared)) await store.put(lease, 'launches', record);
  await releaseDeploymentLease(store, lease);
  return { images: inferImages(machines, declared) };
}

/**
 * Reads only the running machines' AMIs, for a cluster whose launch records are still in DynamoDB.
 * @throws ObservationError, AWS's errors
 */
export async function runningImages(declared: DeclaredCluster, { ec2, cluster }: DeploymentTools): Promise<TakenOver> {
  const live = (await readInstances(ec2, cluster)).instances.filter(isLive);
  return { images: inferImages(await describeInstances(ec2, live), declared) };
}

/** Lists the instances, also during the outage of a zone that the cluster doesn't use. @throws ObservationError */
async function readAllInstances(ec2: EC2Client, cluster: string): Promise<readonly InstanceSeen[]> {
  try {
    return (await readInstances(ec2, cluster)).instances;
  } catch (failure) {
    const held = (await Promise.all([readInterfaces(ec2, cluster), readEbsVolumes(ec2, cluster)])).flat();
    const { instances, outages } = await readAroundOutages(ec2, cluster, { failure, held });
    if (outages.length > 0) throw failure;
    return instances;
  }
}

async function describeInstances(ec2: EC2Client, live: readonly InstanceSeen[]): Promise<readonly Machine[]> {
  const described = new Map<string | undefined, Instance>();
  for (let from = 0; from < live.length; from += IDS_PER_CALL) {
    const InstanceIds = live.slice(from, from + IDS_PER_CALL).map(({ id }) => id);
    const { Reservations = [] } = await ec2.send(new DescribeInstancesCommand({ InstanceIds }));
    for (const instance of Reservations.flatMap(({ Instances = [] }) => Instances))
      described.set(instance.InstanceId, instance);
  }
  return live.flatMap((seen) => {
    const instance = described.get(seen.id);
    return instance === undefined ? [] : [{ seen, described: instance }];
  });
}

function inferImages(machines: readonly Machine[], { spec }: DeclaredCluster): TakenOver['images'] {
  const pins = Object.entries(spec.groups).flatMap(([name, group]) => {
    const groupMachines = machines.filter(({ seen }) => seen.group === name);
    const pin = groupMachines
      .map(({ seen, described: { ImageId: imageId = '', RootDeviceName: rootDeviceName = '' } }) => ({
        pin: { imageId, rootDeviceName, pinnedAt: seen.launchedAt },
        hash: seen.configHash,
      }))
      .find((candidate) => configHash(group, candidate.pin, name) === candidate.hash)?.pin;
    return pin === undefined ? [] : [[name, pin] as const];
  });
  return Object.fromEntries(pins);
}

/** Rebuilds the record of the last launch for each fixed IP address, and for each group in each zone (slot). */
function reconstructLaunches(
  machines: readonly Machine[],
  volumes: readonly EbsVolumeSeen[],
  declared: DeclaredCluster,
): readonly LaunchRecord[] {
  const slots = Map.groupBy(machines, ({ seen: { logicalId, group = '', zone } }) =>
    logicalId === undefined ? slotOfZone(group, zone) : slotOfLogicalId(logicalId),
  );
  return [...slots].flatMap(([slot, inSlot]) => {
    const lastGeneration = Math.max(...inSlot.map(({ seen }) => seen.generation ?? 0));
    const launch = inSlot.filter(({ seen }) => seen.generation === lastGeneration);
    const [first] = launch;
    return first === undefined ? [] : [reconstructLaunch(slot, first, launch, volumes, declared)];
  });
}

function reconstructLaunch(
  slot: string,
  { seen, described }: Machine,
  launch: readonly Machine[],
  volumes: readonly EbsVolumeSeen[],
  { deployment }: DeclaredCluster,
): LaunchRecord {
  const { group = '', generation = 0, logicalId, launchedAt, subnetId = '' } = seen;
  const volumeId = volumes.find(
    (candidate) => candidate.attachedTo === seen.id && candidate.logicalId === logicalId,
  )?.id;
  const interfaceId = described.NetworkInterfaces?.[0]?.NetworkInterfaceId ?? '';
  return {
    slot,
    group,
    generation,
    count: launch.length,
    // Some fields of the original launch request are unknown, and are left empty. That does no harm, because the
    // controller never repeats a launch that succeeded long ago. It only still needs `placement`: the subnet, or the
    // network interface and EBS volume.
    request: {
      clientToken: described.ClientToken ?? '',
      launchTemplate: deployment.launchTemplates[group] ?? { id: '', version: '' },
      imageId: described.ImageId ?? '',
      instanceType: described.InstanceType ?? '',
      userData: '',
      count: launch.length,
      placement: logicalId === undefined ? { kind: 'subnet', subnetId } : { kind: 'interface', interfaceId, volumeId },
      rootVolume: undefined,
      tags: {},
    },
    state: 'launched',
    instanceIds: launch.map((candidate) => candidate.seen.id),
    intendedAt: launchedAt,
    launchedAt,
    confirmedAt: undefined,
    failures: 0,
    lastError: undefined,
    earlier: [],
  };
}
