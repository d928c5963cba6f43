import { DescribeInstancesCommand, type EC2Client, type Instance } from '@aws-sdk/client-ec2';
import { TAG } from '../../lib/base/names.ts';
import { STATE_DEVICE } from '../../lib/controller/plan/launch/logical-ids.ts';

/** An instance in the answer of EC2. */
export interface SeenMachine {
  readonly id: string;
  readonly state: string;
  readonly group: string;
  readonly address: string;
  /** Milliseconds since the epoch. */
  readonly launchedAt: number;
  /** Attached volumes that outlive the instance, sorted. The root volume is not one of them. */
  readonly volumes: readonly string[];
  /** The volume with Docker's data, on a machine with a logical ID. The other volumes are disks of services. */
  readonly stateVolume: string | undefined;
}

/** Reads the cluster's instances from EC2. */
export class Machines {
  readonly #ec2: EC2Client;
  readonly #cluster: string;

  constructor(ec2: EC2Client, cluster: string) {
    this.#ec2 = ec2;
    this.#cluster = cluster;
  }

  async all(): Promise<readonly SeenMachine[]> {
    const { Reservations = [] } = await this.#ec2.send(
      new DescribeInstancesCommand({ Filters: [{ Name: `tag:${TAG.cluster}`, Values: [this.#cluster] }] }),
    );
    return Reservations.flatMap(({ Instances = [] }) => Instances).map(seen);
  }

  async running(group: string): Promise<readonly SeenMachine[]> {
    return (await this.all()).filter((machine) => machine.state === 'running' && machine.group === group);
  }
}

function seen(instance: Instance): SeenMachine {
  const { InstanceId = '', State, Tags = [], PrivateIpAddress = '', LaunchTime, BlockDeviceMappings = [] } = instance;
  return {
    id: InstanceId,
    state: State?.Name ?? 'unknown',
    group: Tags.find(({ Key }) => Key === TAG.group)?.Value ?? '',
    address: PrivateIpAddress,
    launchedAt: LaunchTime?.getTime() ?? 0,
    volumes: BlockDeviceMappings.flatMap(({ Ebs }) =>
      Ebs?.DeleteOnTermination === true ? [] : (Ebs?.VolumeId ?? []),
    ).sort(),
    stateVolume: BlockDeviceMappings.find(({ DeviceName }) => DeviceName === STATE_DEVICE)?.Ebs?.VolumeId,
  };
}
