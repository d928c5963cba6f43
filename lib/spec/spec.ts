import type { Json } from '../base/json-value.ts';
import type { Timestamp } from '../base/time.ts';
import type { EngineSettings } from './engine/engine-fields.ts';
import type { CustomFlavor } from './flavors/custom-flavor.ts';
import type { GitHubSpec } from './settings/github.ts';
import type { BucketSpec, RoleSpec } from './settings/roles.ts';

/** The declared cluster (`swarm.yaml`), validated and with all defaults. */
export interface ClusterSpec {
  /** The cluster's name, which is unique in its account and Region: `^[a-z][a-z0-9-]{0,29}$`. */
  readonly cluster: string;
  readonly network: NetworkSpec;
  /** Registries with private images, to which the machines of the Swarm sign in by themselves. */
  readonly registries: readonly RegistrySpec[];
  /** The groups by name (`^[a-z][a-z0-9-]{0,29}$`). Without a `swarm-manager` group, there is no Swarm. */
  readonly groups: Readonly<Record<string, GroupSpec>>;
  /**
   * The user's own values from `values` in `swarm.yaml`, which the templates of the user's software folders (flavors)
   * can use.
   */
  readonly values: Readonly<Record<string, Json>>;
  /** If declared, a load balancer gives URLs to the Swarm's services. */
  readonly ingress?: IngressSpec | undefined;
  readonly volumes?: DiskSettings | undefined;
  readonly notify?: NotifySpec | undefined;
  /** IAM roles for services, by name. Never empty. */
  readonly roles?: Readonly<Record<string, RoleSpec>> | undefined;
  readonly buckets?: Readonly<Record<string, BucketSpec>> | undefined;
  /**
   * The GitHub Actions workflows that may deploy. Only CloudFormation needs this field, so it is removed before the
   * configuration is stored (`storedPart`).
   */
  readonly github?: GitHubSpec | undefined;
}

/** Who gets a message when a service goes down or an alarm goes off, and when that ends. */
export interface NotifySpec {
  readonly email: readonly string[];
  /** The name or ARN of the secret in Secrets Manager that holds the URL of a Slack or Discord webhook. */
  readonly chat?: string | undefined;
}

/** Settings for the disks of the services' volumes. `settings/disks.ts` has the defaults. */
export interface DiskSettings {
  readonly backup?: DiskBackupSpec | 'none' | undefined;
  /** How long the snapshots stay that `deploy` takes before a release, e.g. `7d`; or `none`. */
  readonly beforeRelease?: string | undefined;
  /**
   * The weekly maintenance window, e.g. `Sun 03:00-06:00`, or `any`. Only then may the controller begin to update the
   * machines' AMI, or begin a planned outage.
   */
  readonly window?: string | undefined;
}

/** The load balancer of the cluster. Without a domain, it speaks HTTP only. */
export interface IngressSpec extends DomainSpec {
  /** Further domains. They keep working if the main `domain` is removed. */
  readonly others?: readonly DomainSpec[] | undefined;
}

export interface DomainSpec {
  /** The domain name in lower case. Services have HTTPS URLs at this name and one level below it. */
  readonly domain?: string | undefined;
  /** ID of the domain's hosted zone in Route 53, for the records and the certificate. */
  readonly zone?: string | undefined;
  /**
   * The ARN of an existing certificate. It is given instead of `zone` if the domain's DNS records are not in Route 53.
   */
  readonly certificate?: string | undefined;
  /**
   * True if the Route 53 zone gets a DNS record for the bare domain, such as `example.com`, besides the record for
   * `*.example.com`.
   */
  readonly apex?: boolean | undefined;
  /** `redirect`: `www` redirects to the domain's own name. `main`: that name redirects to `www`. */
  readonly www?: 'redirect' | 'main' | undefined;
}

export interface RegistrySpec {
  /** The registry's host as image names have it, e.g. `ghcr.io`, or `ecr` for the account's ECR in this Region. */
  readonly host: string;
  /** Name or ARN of a secret in Secrets Manager with the credentials. ECR needs none. */
  readonly secret?: string;
  /** Name or ARN of a SecureString in Parameter Store, in place of `secret`. */
  readonly parameter?: string;
}

export interface NetworkSpec {
  /** CIDR block of the VPC, /16 to /28. */
  readonly cidr: string;
  /** Number of availability zones, 1 to 3, with one public subnet each. */
  readonly zones: number;
  /** Prefix length of each subnet; subnet i is the i-th block of this size in `cidr`. */
  readonly subnetMask: number;
  /** Addresses of the Swarm's overlay networks. Docker takes them only when the Swarm is initialised. */
  readonly overlay: OverlaySpec;
}

export interface OverlaySpec {
  /** The CIDR block from which Docker takes the addresses of all overlay networks. It must not overlap with the VPC. */
  readonly cidr: string;
  /** Prefix length of each overlay network. A new Swarm uses 22 instead of 24 if `cidr` is a /12 or larger. */
  readonly subnetMask: number;
}

export const FLAVORS = ['swarm-manager', 'swarm-worker', 'vanilla'] as const;
export type FlavorName = (typeof FLAVORS)[number];

/** `docker`: containers' logs stay on the machines. `cloudwatch`: machines also send them to the stack's log group. */
export const LOGS = ['docker', 'cloudwatch'] as const;
export type LogsName = (typeof LOGS)[number];

export interface GroupSpec {
  readonly flavor: FlavorName;
  /** Software from the user's own folders, in the order in which it is installed. */
  readonly flavors: readonly CustomFlavor[];
  /** The group's values for the parameters that the templates of its own software (`flavors`) use. */
  readonly parameters: Readonly<Record<string, Json>>;
  /**
   * The hash of the packages, files and commands that the user's own software (`flavors`) puts on each machine. Empty
   * if the group has no such software.
   */
  readonly softwareHash: string;
  /**
   * Whether the group's machines give containers the credentials of the IAM roles in `swarm.yaml`. It is stored instead
   * of derived, so that it can be rolled back with the group's other settings.
   */
  readonly servesRoles?: true | undefined;
  readonly allocation: Allocation;
  /** EC2 instance type, e.g. `t4g.small`. */
  readonly instanceType: string;
  /** Types to launch, in this order, while EC2 lacks `instanceType`. A change replaces no machine. @default none */
  readonly fallbackTypes?: readonly string[] | undefined;
  readonly ami: AmiChoice;
  /**
   * The machines' EBS volume. With fixed IP addresses (logical IDs), it holds `/var/lib/docker` and passes to the
   * machine's replacement. Otherwise it is the root volume.
   */
  readonly volume: VolumeSpec;
  /** Node labels (`node.labels.<key>`) and engine labels (`engine.labels.<key>`) of the group's machines. */
  readonly labels: Readonly<Record<string, string>>;
  readonly logs: LogsName;
  /** Settings for the engine's `daemon.json`. */
  readonly engine: EngineSettings;
  /** Kernel settings by name, e.g. `vm.max_map_count`. They are set before Docker starts, at each boot. */
  readonly sysctls: Readonly<Record<string, string>>;
  /** Shell commands that each new machine runs as root, in order, before Docker starts. */
  readonly initCommands: readonly string[];
  /** Whether services may run on the group's machines. Only managers can have `false`, which drains their nodes. */
  readonly workloads: boolean;
  /** How the controller replaces machines when the group's configuration changes. */
  readonly update: UpdatePolicy;
  /** The group's backups exactly as declared. `backupOf` adds the default. */
  readonly backup?: BackupSpec | 'none' | undefined;
}

/** The backup intervals that Data Lifecycle Manager offers. Source: its API Reference, `CreateRule`, `Interval`. */
export const BACKUP_TIMES = ['1h', '2h', '3h', '4h', '6h', '8h', '12h', '24h'] as const;

/**
 * The schedule of EBS snapshots for a group whose machines have fixed IP addresses (logical IDs), and so have volumes
 * that outlive the machines.
 */
export interface BackupSpec {
  readonly every: (typeof BACKUP_TIMES)[number];
  /** How many snapshots of each volume are kept. */
  readonly keep: number;
}

/**
 * The schedule of snapshots for the services' disks. Deletion locks and copies to another Region apply to the snapshots
 * at the interval `every`, not to the additional hourly snapshots.
 */
export interface DiskBackupSpec extends BackupSpec {
  /** How many hourly snapshots of each disk are kept beside the others. @default none are taken */
  readonly hourly?: number | undefined;
  /** For how long no user can delete a snapshot or its copy, e.g. `5d`. @default no lock */
  readonly lock?: string | undefined;
  /** The Region that gets copies of the snapshots and of the stored secrets. @default none */
  readonly copyTo?: string | undefined;
}

/** How a rollout replaces the machines of a group. */
export interface UpdatePolicy {
  /**
   * How many machines may be missing at a time while they are replaced. Always 1 in a group with fixed IP addresses
   * (logical IDs).
   */
  readonly maxUnavailable: Amount;
  /**
   * How many extra machines there may be at a time while machines are replaced. Always 0 in a group with fixed IP
   * addresses (logical IDs), because an address has only one machine.
   */
  readonly maxSurge: Amount;
  /** How long a new machine must be healthy before the next one is replaced, in seconds. */
  readonly healthySeconds: number;
  /** How long a new machine may take to become healthy before the rollout counts as failed, in seconds. */
  readonly timeout: number;
  /** What the controller does with a failed rollout. */
  readonly onFailure: 'pause' | 'rollback';
  /**
   * How long a group keeps its AMI before the controller updates the machines to the newest AMI that the SSM parameter
   * names: `12h`, `30d`, … or `never`.
   */
  readonly refresh: string;
  /**
   * With `window`, the controller may replace a cluster's only manager, and so cause an outage, during the maintenance
   * window `volumes.window`. @default never
   */
  readonly outage?: 'window' | 'never' | undefined;
}

/**
 * A number of machines, or a percentage of the group's size. A percentage is rounded up for `maxSurge`, and down for
 * `maxUnavailable`.
 */
export type Amount =
  { readonly kind: 'count'; readonly count: number } | { readonly kind: 'percent'; readonly percent: number };

/** How a group gets its machines: one for each logical ID, which is a private IP address, or simply a number. */
export type Allocation =
  | { readonly kind: 'logicalIds'; readonly logicalIds: readonly string[] }
  | {
      readonly kind: 'size';
      readonly size: number;
      /** The limits between which the controller scales the group. `size` is then the minimum. @default a fixed size */
      readonly range?: SizeRange;
    };

export interface SizeRange {
  readonly min: number;
  readonly max: number;
}

/** Where the AMI comes from, and whether it includes Docker or the boot script installs it. */
export interface AmiChoice {
  readonly source:
    | { readonly kind: 'parameter'; readonly name: string }
    | { readonly kind: 'id'; readonly imageId: string };
  readonly docker: 'preinstalled' | 'install';
}

export interface VolumeSpec {
  /** The volume's size in GiB, from 1 to 16384. */
  readonly sizeGiB: number;
  readonly type: 'gp3' | 'gp2' | 'io1' | 'io2';
}

/** The exact AMI from which a group's machines are launched, until the controller updates the group to a newer AMI. */
export interface PinnedImage {
  readonly imageId: string;
  /** Device name of the AMI's root volume. */
  readonly rootDeviceName: string;
  /** The size of the AMI's root volume. `undefined` if an older version of Everswarm pinned the AMI. */
  readonly rootSizeGiB?: number | undefined;
  readonly pinnedAt: Timestamp;
  /**
   * Set while this AMI is a recent automatic update that has yet to prove that it works. It says which AMI to return
   * to.
   */
  readonly refresh?: AmiRefresh | undefined;
  /**
   * Set if the controller has chosen this AMI in place of a withdrawn one: the hash of the group's configuration then.
   * Working machines get that configuration only in the weekly window.
   */
  readonly automaticFor?: string | undefined;
  /**
   * When the controller chose the AMIs before this one whose rollouts never finished, the oldest first. A machine has
   * been outdated since the first such time after its launch. @default none
   */
  readonly unfinishedPins?: readonly Timestamp[] | undefined;
}

export interface AmiRefresh {
  /** The AMI that the group returns to if the new AMI fails. */
  readonly from: Omit<PinnedImage, 'refresh'>;
  /** The hash of the group's last working configuration before the AMI was updated. */
  readonly fromHash: string;
  /** True if EC2 no longer launches the previous AMI, so that the group can't return to it. @default false */
  readonly isWithdrawn?: boolean | undefined;
}

/** What `cdk deploy` created for the controller to launch machines with. */
export interface Deployment {
  /** The EC2 launch template of each group of machines, by the group's name. */
  readonly launchTemplates: Readonly<Record<string, { readonly id: string; readonly version: string }>>;
  /** One subnet for each zone, in the order of the zones. */
  readonly subnets: readonly { readonly id: string; readonly zone: string; readonly cidr: string }[];
  /** ARN of the KMS key for new volumes; `undefined` for the account's default key. */
  readonly volumeKeyArn?: string | undefined;
  /**
   * The ARNs of the KMS keys that the account has set as its default for EBS encryption, and that the controller may
   * use.
   */
  readonly ebsKeys?: readonly string[] | undefined;
  /** The security group of all machines. */
  readonly securityGroupId?: string | undefined;
  /**
   * The EBS volume ID of each machine with a fixed IP address (logical ID), as CloudFormation created it. The volumes'
   * tags are no proof of that, because others can edit tags.
   */
  readonly volumes?: Readonly<Record<string, string>> | undefined;
  /**
   * The EBS volumes that were taken over from an earlier cluster, by the fixed IP address (logical ID) of the machine
   * that gets each volume. The other machines get new volumes.
   */
  readonly adoptedVolumes?: Readonly<Record<string, string>> | undefined;
  /** The account's own parameters for AMIs that the controller may read. `undefined` means none. */
  readonly amiParameters?: readonly string[] | undefined;
  /** Name of the log group for the containers' logs; `undefined` if the machines may not or can't reach it. */
  readonly logGroup?: string | undefined;
  /** The age in hours at which the Swarm's join tokens are rotated. `undefined` means 24 hours. */
  readonly tokenRotationHours?: number | undefined;
  /**
   * The physical ID of the CloudFormation resource that stored this configuration. When that resource is deleted, the
   * machines are terminated.
   */
  readonly resource?: string | undefined;
  /**
   * The Elastic IPs of the machines with fixed private IP addresses (logical IDs). `undefined` unless the user's own
   * software (a flavor) opens a port to addresses outside the cluster.
   */
  readonly publicAddresses?: readonly string[] | undefined;
  /** The load balancer that CloudFormation has created; `undefined` if `swarm.yaml` declares no `ingress`. */
  readonly ingress?: IngressDeployment | undefined;
  /** The real IAM name of each role, by the role's name in `swarm.yaml`. */
  readonly roles?: Readonly<Record<string, string>> | undefined;
  /** The real S3 name of each bucket, by the bucket's name in `swarm.yaml`. */
  readonly buckets?: Readonly<Record<string, string>> | undefined;
}

export interface IngressDeployment {
  readonly loadBalancerArn: string;
  /** The listener that gets a rule for each service. */
  readonly listenerArn: string;
  readonly vpcId: string;
  /** The DNS name that AWS gave the load balancer. */
  readonly dnsName: string;
  /** True if the load balancer can be reached only from inside the VPC. */
  readonly isInternal: boolean;
  /** The names and wildcards that the certificates cover, in lower case. `undefined` if there is only HTTP. */
  readonly secureHosts?: readonly string[] | undefined;
  /**
   * The load balancer's listener that redirects HTTP to HTTPS. If it still has routing rules that the controller
   * created earlier, those rules prevent the redirect.
   */
  readonly redirectListenerArn?: string | undefined;
  /** The ports of the listeners that the user's own CDK code has added, as CloudFormation's strings. @default none */
  readonly otherPorts?: readonly string[] | undefined;
  /**
   * The host names whose requests reach no service, because a listener rule of the CloudFormation stack redirects them.
   * @default none
   */
  readonly redirects?: readonly { readonly from: string; readonly to: string }[] | undefined;
}

/**
 * One version of `swarm.yaml` as the cluster has stored (committed) it, with the AWS resources and the AMIs that it
 * uses.
 */
export interface CommittedSpec {
  /** The version of the stored configuration. It starts at 1, and grows by one with each stored change. */
  readonly version: number;
  readonly spec: ClusterSpec;
  readonly deployment: Deployment;
  /** The pinned AMI of each group, by group name. */
  readonly images: Readonly<Record<string, PinnedImage>>;
  readonly committedAt: Timestamp;
  /** Who committed this version: `cloudformation`, `controller`, or a caller's ARN. */
  readonly committedBy: string;
  /** @default no person has seen or accepted a loss, as with `cdk deploy` */
  readonly confirmed?: ConfirmedLosses | undefined;
}

/** What a command has shown before a person confirmed a change of the configuration. */
export interface ConfirmedLosses {
  /** The machines that the change drains. The consent covers no other machine. */
  readonly instanceIds: readonly string[];
  /** The local volumes that may lose their data. */
  readonly volumes: readonly string[];
  /** The services that may be left without a machine. */
  readonly services: readonly string[];
}
