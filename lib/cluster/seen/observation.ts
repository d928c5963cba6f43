import type { Milliseconds, Timestamp } from '../../base/time.ts';
import type { BalancerSeen } from './balancer-seen.ts';
import type { ImpactSeen } from './impact-seen.ts';
import type { LoadsSeen } from './loads-seen.ts';
import type { ServicesSeen } from './services-seen.ts';
import type { TrialSeen } from './trial-seen.ts';
import type { DiskLink, FileSystemSeen, VolumeUseSeen } from './volume-use-seen.ts';
import type { WatchdogReport } from './watchdog.ts';

/** A fact that may be unknown. "Could not find out" does not mean "is gone" (Safety 7). */
export type Sighting<T> =
  { readonly seen: true; readonly value: T } | { readonly seen: false; readonly reason: string };

/** The cluster as the controller has just read it from AWS and the machines. Each round (pass) reads it again. */
export interface Observation {
  /** When the controller began to read the cluster's state. */
  readonly at: Timestamp;
  /** The cluster's own instances, including terminated ones while EC2 lists them. */
  readonly instances: readonly InstanceSeen[];
  /** Other instances with the cluster's tag. The controller reports them and never changes them. @default none */
  readonly strangers?: readonly UnmanagedInstance[] | undefined;
  /** The empty instances that only test the KMS key for EBS. They aren't machines of the cluster. @default none */
  readonly keyTrials?: readonly InstanceSeen[] | undefined;
  /** The KMS key that encrypts new EBS volumes; `undefined` until the controller has asked for it in this round. */
  readonly ebsKey?: Sighting<string> | undefined;
  /** Zones whose instances EC2 can't describe now. @default none */
  readonly outages?: readonly ZoneOutage[] | undefined;
  readonly interfaces: readonly InterfaceSeen[];
  readonly volumes: readonly EbsVolumeSeen[];
  /** True if EC2 has listed only the instances. `interfaces` and `volumes` are then empty, which says nothing. */
  readonly isPartial?: true | undefined;
  /** Ids of the instances whose SSM agent is `Online`. */
  readonly agentsOnline: Sighting<ReadonlySet<string>>;
  /**
   * The results of EC2's status checks, by instance id. Instances without a problem are not listed. @default unknown
   */
  readonly statusChecks?: ReadonlyMap<string, StatusChecks> | undefined;
  /** The reasons why the SSM agents or the status checks are unknown. @default both are known */
  readonly unseen?: readonly string[] | undefined;
  /** The machines' own reports, by instance id; `undefined` until the controller has asked them in this round. */
  readonly probes: ReadonlyMap<string, ProbeOutcome> | undefined;
  /**
   * By instance id: whether tasks reach other machines; `undefined` until the controller has asked. Not all machines
   * answer.
   */
  readonly network?: ReadonlyMap<string, NetworkSeen> | undefined;
  /** The measurements for the test of a new AMI; `undefined` until the controller has asked for them in this round. */
  readonly trial?: TrialSeen | undefined;
  /** What would stop if the planned drains and replacements happened; `undefined` until the controller has asked. */
  readonly impact?: ImpactSeen | undefined;
  /**
   * The resources that machines have and services reserve; `undefined` until the controller has asked in this round.
   */
  readonly loads?: Sighting<LoadsSeen> | undefined;
  /** The load balancer; `undefined` if the cluster has none. */
  readonly balancer?: Sighting<BalancerSeen> | undefined;
}

/** How a machine's tasks reach those on other machines. This is the machine's own claim. */
export interface NetworkSeen {
  /** Lost forwarding entries of overlay networks that have not come back by themselves. */
  readonly lostEntries: number;
  /**
   * The number of lost forwarding entries that the machine can't write again, because it doesn't know where they lead.
   */
  readonly hopelessEntries: number;
  /**
   * For how long, and in what way, the machine's tasks have failed to find services by name. `undefined` if they find
   * them.
   */
  readonly wrongNames: { readonly lastFor: Milliseconds; readonly what: string } | undefined;
  /** The used and free space on the machine's own disks. @default unknown */
  readonly space?: MachineSpace | undefined;
  /** True if the machine's SSM agent could not run the script, so that all other fields are unknown. @default false */
  readonly hasAgentFailed?: boolean;
}

export type MachineSpace = Pick<
  MachineProbe,
  'usedBytes' | 'freeBytes' | 'rootFreeBytes' | 'fileSystem' | 'rootFileSystem' | 'isGrowable'
>;

/**
 * An instance's state in EC2. It is `unknown` if the instance's zone has an outage, or if EC2 names a state that is
 * new.
 */
export type InstanceState = 'pending' | 'running' | 'shutting-down' | 'terminated' | 'stopping' | 'stopped' | 'unknown';

/** What EC2's status checks have found on one instance. Source: EC2 API Reference, DescribeInstanceStatus. */
export interface StatusChecks {
  /** Since when the system status check fails, or 0 if EC2 gives no date. */
  readonly hostFailedSince: Timestamp | undefined;
  /** Since when the instance status check fails: the machine doesn't answer on its network interface. */
  readonly unreachableSince: Timestamp | undefined;
  /** True if one of the instance's EBS volumes is unreachable, or completes no I/O. @default false */
  readonly isEbsImpaired?: true;
  /** The next scheduled event that stops or reboots the instance, e.g. `instance-retirement`. */
  readonly scheduledEvent: { readonly event: string; readonly at: Timestamp | undefined } | undefined;
}

export interface ZoneOutage {
  readonly zone: string;
  /** The error with which EC2 has refused to describe the zone's instances. */
  readonly reason: string;
  /** The instances in the zone that hold a network interface or an EBS volume of the cluster. */
  readonly instanceIds: readonly string[];
}

/** An instance that doesn't belong to the cluster, although somebody gave it the cluster's tag. */
export interface UnmanagedInstance {
  readonly id: string;
  /** The ARN of the instance's IAM instance profile, if it has one. */
  readonly profile: string | undefined;
  /** The fixed IP address or the group that the instance's tags claim. */
  readonly claims: string | undefined;
}

export interface InstanceSeen {
  readonly id: string;
  readonly state: InstanceState;
  /** The instance's group, as its IAM instance profile shows it. */
  readonly group: string | undefined;
  /**
   * The instance's fixed IP address (logical ID). Like `generation` and `configHash`, it is read from the client token
   * of the launch, and is `undefined` if the controller did not launch the instance.
   */
  readonly logicalId: string | undefined;
  readonly generation: number | undefined;
  readonly configHash: string | undefined;
  readonly instanceType?: string;
  readonly zone: string;
  readonly subnetId: string | undefined;
  readonly privateIp: string | undefined;
  readonly launchedAt: Timestamp;
  /**
   * Why EC2 terminated or stopped the instance, such as `Client.InternalError: …`. `undefined` if nothing has failed.
   */
  readonly ended?: string | undefined;
  /** When the instance's last stop or termination began, or `undefined` if EC2 does not say. */
  readonly endedAt?: Timestamp | undefined;
  /**
   * True if somebody has removed the cluster's tag from the instance. The controller can't send commands to such a
   * machine, because Systems Manager refuses them.
   */
  readonly untagged?: boolean;
  /**
   * True if the instance is `shutting-down`, and EC2 has already taken its instance profile away. Only a tag then says
   * which cluster and group it belongs to, so nothing may act on the instance (Safety 6).
   */
  readonly lostProfile?: boolean;
  /** Set if the instance is no machine, and only tests the KMS key for EBS. */
  readonly keyTrial?: { readonly subject: string; readonly wasTerminatedOnRequest: boolean };
}

export interface InterfaceSeen {
  readonly id: string;
  readonly logicalId: string | undefined;
  readonly privateIp: string;
  readonly subnetId: string;
  readonly zone: string;
  /** The network interface's status in EC2: `available`, `in-use`, or a state in between. */
  readonly status: string;
  readonly attachedTo: string | undefined;
}

/**
 * An EBS volume as EC2 lists it: one with a machine's Docker data, the disk of a service's volume, or a root volume.
 */
export interface EbsVolumeSeen {
  readonly id: string;
  /** The group in the volume's tag. Only root volumes have this tag. */
  readonly group?: string | undefined;
  /**
   * When EC2 created the EBS volume. It serves to tell older from newer volumes of the same fixed IP address, and
   * nothing fails if EC2 doesn't report it.
   */
  readonly createdAt: Timestamp | undefined;
  readonly logicalId: string | undefined;
  readonly zone: string;
  /** The volume's state in EC2. With `unknown`, EC2 names a new state: the volume exists, but is not available. */
  readonly state: 'creating' | 'available' | 'in-use' | 'deleting' | 'deleted' | 'error' | 'unknown';
  readonly attachedTo: string | undefined;
  /**
   * The state of the attachment: `attaching`, `attached`, `detaching` or `busy`. `undefined` if the volume is detached.
   */
  readonly attachment: string | undefined;
  /** Whether the volume is encrypted, or `undefined` if EC2 did not say. */
  readonly encrypted?: boolean | undefined;
  /** The snapshot from which the volume was created. @default none, because the volume began empty */
  readonly snapshotId?: string | undefined;
  /** The value of the tag by which Data Lifecycle Manager finds the volume. @default the volume has no backups */
  readonly backup?: string | undefined;
  /** True if the controller created the volume, so that no CloudFormation stack deletes it. */
  readonly byController?: true | undefined;
  /**
   * Set if the EBS volume's tag says that it is the disk of a service's volume, and not one of a machine's own volumes.
   */
  readonly disk?: { readonly volume: string; readonly sizeGiB: number; readonly lastUse?: string } | undefined;
  /** The device name under which the volume is attached, such as `/dev/sdg`. */
  readonly device?: string | undefined;
  /** Why the EBS volume is out of use, from the tag `everswarm:mark`. No machine boots with such a volume now. */
  readonly mark: VolumeMark | undefined;
}

/**
 * The values of the tag `everswarm:mark`. Any other value counts as `stale`. On a manager's EBS volume they mean:
 * - `retired`: the volume's manager was removed from the cluster.
 * - `stale`: the volume holds state from before a recovery, which must never be used next to the new Swarm.
 * - `restoring`: the volume was created from a snapshot, and will soon replace another volume.
 * A service's disk is `restoring` until the requested change is done, `stale` after another disk has replaced it, and
 * `retired` when a person deletes it.
 */
export const VOLUME_MARKS = ['retired', 'stale', 'restoring'] as const;
export type VolumeMark = (typeof VOLUME_MARKS)[number];

export type ProbeOutcome =
  | { readonly kind: 'answered'; readonly probe: MachineProbe }
  | { readonly kind: 'silent'; readonly why: 'offline' | 'timeout' | 'failed' | 'garbled'; readonly reason: string };

/** A machine's report about itself, and about the Swarm as it sees it. Source: the `probe` document. */
export interface MachineProbe {
  readonly instanceId: string;
  readonly bootId: string;
  readonly uptimeSeconds: number;
  /** The time on the machine's own clock. */
  readonly clock: Timestamp;
  readonly boot: { readonly state: 'running' | 'done' } | { readonly state: 'failed'; readonly reason: string };
  /** What an unfinished boot script is doing (`describeBootStep`). Machines launched by 0.4.0 or older don't say. */
  readonly bootStep?: string;
  /** Packages that the boot script can't install, and why; `undefined` if there are none. */
  readonly missingPackages: string | undefined;
  /** The state of the user-defined system services (custom flavors) on the machine. @default none */
  readonly software?: SoftwareState;
  /** Why the machine can't send its containers' logs to CloudWatch; `undefined` if it can, or doesn't have to. */
  readonly unsentLogs: string | undefined;
  /** Why the machine's monitor can't turn on TCP keepalive for the tasks (Safety 47). @default nothing has failed */
  readonly keepaliveFailure?: string;
  /** @default the report doesn't say, as that of the document `prove` */
  readonly watchdog?: WatchdogReport;
  /** The program that gives containers their credentials. @default the machine serves no roles */
  readonly roles?: RolesProbe;
  /** Free bytes of `/var/lib/docker`. */
  readonly freeBytes: number | undefined;
  /** Used bytes of `/var/lib/docker`. @default unknown */
  readonly usedBytes?: number;
  /** Free bytes of the root disk. @default unknown */
  readonly rootFreeBytes?: number;
  /** The inodes and faults of `/var/lib/docker`. `rootFileSystem` has those of the root disk. @default unknown */
  readonly fileSystem?: FileSystemSeen;
  readonly rootFileSystem?: FileSystemSeen;
  /** True if the EBS volume with Docker's data has become larger than its file system. */
  readonly isGrowable?: true;
  /** Whether `/var/lib/docker` is its own mount. */
  readonly volumeMounted: boolean;
  /**
   * Whether the machine has Raft state. This is read from the files, so it is known even if Docker is down. `unknown`
   * means that the root disk has no state, but the EBS volume that may hold some is not mounted.
   */
  readonly raftState: 'present' | 'none' | 'unknown';
  /** How new the Raft state is, to choose between volumes; `undefined` if there is none or it is unknown. */
  readonly raftAge: RaftAge | undefined;
  /** When the machine's Swarm node certificate expires. */
  readonly certificateEnds: Timestamp | undefined;
  readonly engine: EngineProbe;
  /** True if Docker runs, but the probe timed out waiting for it. `engine` and `nodes` are then incomplete. */
  readonly isEngineLate?: true;
  /** The Swarm's nodes as this machine sees them; `undefined` if it is not a manager or could not list them. */
  readonly nodes: readonly SwarmNode[] | undefined;
  /** False if `nodes` has only the first page of a list that is too long for one report. That page has all managers. */
  readonly nodesComplete: boolean;
  /**
   * From a manager: the services whose labels let the controller move their tasks, or give them a URL. `unknown` if the
   * manager could not list the services.
   */
  readonly services?: ServicesSeen | 'unknown' | undefined;
  /**
   * A manager's list of how services use volumes, if any do or a node has a disk. `unknown` if it could not list them.
   */
  readonly volumes?: VolumeUseSeen | 'unknown' | undefined;
  /** The EBS disks of services that the machine has made available to Docker. @default none */
  readonly disks?: readonly DiskLink[] | undefined;
  /**
   * True if this manager changed something in the Swarm successfully just before it listed the nodes. That proves a
   * quorum, because Raft commits a write only with a majority. @default false
   */
  readonly hasCommitted?: boolean;
}

export type SoftwareState =
  | { readonly state: 'none' | 'starting' | 'ok' }
  /** The command that starts a system service has failed, or the health command has. */
  | { readonly state: 'failed'; readonly reason: string };

export interface RaftAge {
  /** The highest log index in the names of snapshots and log segments. */
  readonly index: number;
  /** When the Raft log was last written, by the machine's clock. */
  readonly writtenAt: Timestamp;
}

export type EngineProbe =
  | {
      readonly state: 'down';
      /** True if Docker was stopped cleanly, or has never started in this boot. @default unknown */
      readonly stopped?: boolean;
      /** True if Docker's process has crashed, and systemd no longer restarts it. @default unknown */
      readonly failed?: boolean;
    }
  | {
      readonly state: 'up';
      readonly version: string;
      readonly nodeId: string | undefined;
      readonly nodeAddress: string | undefined;
      readonly localState: 'inactive' | 'pending' | 'active' | 'error' | 'locked';
      readonly controlAvailable: boolean;
      readonly error: string | undefined;
      readonly clusterId: string | undefined;
    };

export interface SwarmNode {
  readonly id: string;
  /** Version index of the node object. */
  readonly version: number;
  /** The hostname, which is the id of the instance that the node runs on. */
  readonly hostname: string;
  readonly role: 'manager' | 'worker';
  readonly availability: 'active' | 'pause' | 'drain';
  readonly state: 'ready' | 'down' | 'unknown' | 'disconnected';
  /** IP address as seen by the leader. */
  readonly address: string;
  /** The machine's fixed IP address (logical ID) from the node's engine label, or `undefined` if it has none. */
  readonly logicalId: string | undefined;
  /** Hash of the engine's settings, from the engine label; `undefined` if it has none. */
  readonly settings: string | undefined;
  /** True if a node label says that the controller has drained the node. */
  readonly drainedByUs: boolean;
  /**
   * The hash of the node labels that the controller has set on this node. It is `''` if the controller has set none,
   * and `undefined` in a forecast that doesn't know the hash.
   */
  readonly labelled: string | undefined;
  /** The number of the node's tasks, including those that are stopping after a drain. `undefined` if not counted. */
  readonly tasks: number | undefined;
  /** On a drained node: the longest stop grace period of the remaining tasks. */
  readonly stopGrace?: Milliseconds | undefined;
  /** The node's status in the Raft group, or `undefined` if the node is not a member. */
  readonly raft:
    | {
        readonly reachability: 'reachable' | 'unreachable' | 'unknown';
        readonly leader: boolean;
        /** The address that the manager advertises to the Raft group, as `host:port`. */
        readonly address: string;
      }
    | undefined;
}

export type RolesProbe =
  | { readonly state: 'down' }
  | {
      readonly state: 'up';
      /**
       * Up to four requests for credentials that failed in the last 15 minutes and have not worked since. `role` is the
       * IAM role name that a container chose. `reason` is STS's code, such as `AccessDenied`, or a few words.
       */
      readonly failures: readonly { readonly role: string; readonly reason: string }[];
    };
