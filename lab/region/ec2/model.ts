/** The state of the region's EC2 as plain records. */

import type { AmiFlaw, LaunchRequest, Software } from '../../machines/fleet.ts';

export type Tags = Map<string, string>;

export interface Resource {
  readonly id: string;
  readonly tags: Tags;
}

export interface Vpc extends Resource {
  readonly cidr: string;
  dnsHostnames: boolean;
  dnsSupport: boolean;
}

export interface Subnet extends Resource {
  readonly vpcId: string;
  readonly zone: string;
  readonly cidr: string;
  mapPublicIp: boolean;
}

export interface SubnetReservation extends Resource {
  readonly subnetId: string;
  readonly cidr: string;
  readonly description: string | undefined;
}

export interface InternetGateway extends Resource {
  vpcId: string | undefined;
}

export interface Route {
  readonly cidr: string;
  /** An internet gateway's ID, or `local`. */
  readonly gatewayId: string;
}

export interface RouteTable extends Resource {
  readonly vpcId: string;
  readonly main: boolean;
  routes: readonly Route[];
  /** `subnetId` is undefined for the main association. */
  associations: readonly { readonly id: string; readonly subnetId: string | undefined }[];
}

export type Peer =
  | { readonly kind: 'ipv4'; readonly cidr: string }
  | { readonly kind: 'ipv6'; readonly cidr: string }
  | { readonly kind: 'group'; readonly groupId: string };

export interface SecurityGroupRule extends Resource {
  readonly egress: boolean;
  readonly protocol: string;
  readonly from: number | undefined;
  readonly to: number | undefined;
  readonly peer: Peer;
  readonly description: string | undefined;
}

export interface SecurityGroup extends Resource {
  readonly name: string;
  readonly description: string;
  readonly vpcId: string;
  rules: readonly SecurityGroupRule[];
}

export interface InterfaceAttachment {
  readonly id: string;
  readonly instanceId: string;
  readonly deviceIndex: number;
  readonly deleteOnTermination: boolean;
  readonly at: number;
}

export interface NetworkInterface extends Resource {
  readonly subnetId: string;
  readonly vpcId: string;
  readonly zone: string;
  readonly privateIp: string;
  readonly mac: string;
  description: string;
  groups: readonly string[];
  attachment: InterfaceAttachment | undefined;
  /** The load balancer that uses it, e.g. `app/demo/50dc6c495c0c9188`. */
  readonly balancer: string | undefined;
  /** The public address from the launch. An Elastic IP has its own record. */
  publicIp: string | undefined;
}

export interface Address extends Resource {
  readonly publicIp: string;
  association: { readonly id: string; readonly interfaceId: string } | undefined;
}

export interface VolumeAttachment {
  readonly instanceId: string;
  readonly device: string;
  readonly deleteOnTermination: boolean;
  readonly at: number;
  /** `busy`: it should be detached, but the machine has it mounted. */
  status: 'attaching' | 'attached' | 'detaching' | 'busy';
}

export interface Volume extends Resource {
  size: number;
  type: string;
  readonly zone: string;
  readonly encrypted: boolean;
  /** The key's ARN. `undefined` when the volume is not encrypted. */
  readonly kmsKeyId: string | undefined;
  iops: number | undefined;
  throughput: number | undefined;
  readonly snapshotId: string | undefined;
  readonly createdAt: number;
  /** `machine` for an instance's root volume, which is deleted with its machine. `fleet` for all other volumes. */
  readonly backing: 'machine' | 'fleet';
  state: 'creating' | 'available' | 'in-use' | 'deleting' | 'error';
  attachment: VolumeAttachment | undefined;
  /** Whether the volume is attached to the running machine, so that it must be detached there too. */
  inMachine: boolean;
  /** The last ModifyVolume. @default there was none */
  modification?: VolumeModification;
}

export interface VolumeModification {
  /** `undefined` while it is `modifying`. From then until this time it is `optimizing`. */
  completedAt: number | undefined;
  /** When it began, and those in the 24 hours before it, in milliseconds since the epoch. */
  readonly times: readonly number[];
}

export interface Snapshot extends Resource {
  readonly volumeId: string;
  /** `undefined` when the snapshot is not encrypted. */
  readonly kmsKeyId: string | undefined;
  readonly size: number;
  readonly encrypted: boolean;
  readonly description: string;
  readonly startedAt: number;
  /** How large a full copy is. `undefined` until it is completed. */
  bytes: number | undefined;
  /** `error`: its data couldn't be copied. */
  state: 'pending' | 'completed' | 'error';
  /** It stays after its end. */
  lock?: { readonly mode: 'compliance' | 'governance'; readonly since: number; readonly until: number } | undefined;
}

export type InstanceState = 'pending' | 'running' | 'shutting-down' | 'terminated' | 'stopping' | 'stopped';

/** Source: EC2 API Reference, `InstanceState`. */
export const STATE_CODES: Readonly<Record<InstanceState, number>> = {
  pending: 0,
  running: 16,
  'shutting-down': 32,
  terminated: 48,
  stopping: 64,
  stopped: 80,
};

export interface ScheduledEvent {
  readonly id: string;
  readonly code: 'instance-retirement' | 'instance-stop' | 'instance-reboot' | 'system-reboot' | 'system-maintenance';
  readonly notBefore: number;
}

export interface AssociatedProfile {
  readonly arn: string;
  readonly name: string;
  /** `undefined` without IAM. */
  readonly id?: string | undefined;
  /** @default an ID made from the instance's */
  readonly associationId?: string;
}

export interface Instance extends Resource {
  readonly reservationId: string;
  readonly launchIndex: number;
  readonly clientToken: string | undefined;
  readonly imageId: string;
  readonly architecture: string;
  readonly type: string;
  readonly keyName: string | undefined;
  /** The instance profile from the request, or the one that replaced it. It stays if IAM deletes the profile. */
  profile: AssociatedProfile | undefined;
  /** Base64, as given. */
  readonly userData: string;
  /** The output of the console, which EC2 has stored at the termination. */
  postedConsole?: string;
  /** Whether the instance can read its tags in its metadata. */
  readonly metadataTags: boolean;
  readonly metadataTokens: string;
  readonly metadataHopLimit: number;
  readonly terminationProtected: boolean;
  readonly monitoring: boolean;
  readonly ebsOptimized: boolean;
  readonly zone: string;
  readonly subnetId: string;
  readonly vpcId: string;
  readonly privateIp: string;
  readonly mac: string;
  /** The instance's only interface, which it keeps until it is terminated. */
  readonly interfaceId: string;
  readonly groups: readonly string[];
  readonly rootDevice: string;
  readonly launchedAt: number;
  state: InstanceState;
  stateReason: { readonly code: string; readonly message: string } | undefined;
  /** When someone, or EC2 itself, last ended or stopped it, in milliseconds since the epoch. */
  endedAt: number | undefined;
  terminatedAt: number | undefined;
  /** True once a termination has got so far that EC2 lists the instance without its interface and volumes. */
  isDismantled?: boolean;
  /** Whether the instance has a machine, and whether it runs. */
  machine: 'none' | 'on' | 'off';
  /** When its host failed, in milliseconds since the epoch. */
  hostFailedAt: number | undefined;
  /** Since when one of its EBS volumes completes no I/O. Only the status check shows it. @default all work */
  ebsImpairedAt?: number | undefined;
  /** Events that EC2 has scheduled for it. */
  scheduled: readonly ScheduledEvent[];
}

export interface Image extends Resource {
  readonly name: string;
  readonly description: string;
  readonly architecture: 'x86_64' | 'arm64';
  readonly rootDevice: string;
  readonly rootSize: number;
  readonly ownerId: string;
  readonly ownerAlias: string | undefined;
  readonly createdAt: string;
  /** The public parameter that holds this image's ID. */
  readonly parameter: string;
  readonly lacks: readonly Software[];
  readonly flaw?: AmiFlaw | undefined;
  /** @default the lab's Docker */
  readonly docker?: LaunchRequest['docker'];
}
