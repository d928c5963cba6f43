import { describeBootStep } from '../health/boot-step.ts';

/**
 * Everything that the controller can wait for. The key is the wait's kind: timers and decisions use it, and DynamoDB
 * stores it, so never rename a key. The text follows "waiting for", and you can reword it freely.
 *
 * Each function gets the wait's subject (a machine, a group, a service or a volume), and then the wait's details.
 */
export const WAIT_CLAUSES = {
  // The next entries are about launching, starting and stopping machines.
  machineLaunched: (subject: string) => `a new machine to be launched at ${subject}`,
  instanceStarted: (subject: string) => `EC2 to start the machine ${subject}`,
  namedInstanceStarted: (subject: string, instance: string) => `EC2 to start the instance ${instance} for ${subject}`,
  instanceShutDown: (_: string, instance: string) => `EC2 to shut down the instance ${instance}`,
  interfaceFree: (subject: string, id: string, state: string) =>
    `the network interface ${id} of ${subject} to be free (now: ${state})`,
  launchListed: (_: string, instances: string) => `EC2 to list the newly launched ${instances}`,
  instancesListedAgain: (_: string, instances: string) =>
    `EC2 to list ${instances} again, which its last answer left out`,
  launchOutcomeKnown: (subject: string) => `EC2 to show whether the last launch for ${subject} succeeded`,
  resourcesListed: () => "EC2 to list the cluster's EBS volumes and network interfaces",
  agentAnswered: (subject: string) => `the SSM agent on ${subject} to answer for the first time`,
  bootFinished: (subject: string, ...[step]: string[]) =>
    `${subject} to finish booting${step === undefined ? '' : ` (its boot script ${describeBootStep(step)})`}`,
  engineAnswered: (subject: string) => `Docker to start on ${subject}`,
  systemServicesHealthy: (subject: string) => `the system services on ${subject} to become healthy`,
  restartFinished: (subject: string) => `${subject} to finish restarting`,
  engineLabelsShown: (subject: string) => `the Swarm to show the new engine labels of ${subject}`,
  // The next entries are about the EBS volumes that hold Docker's data.
  stateVolumeReady: (subject: string) => `the EBS volume with Docker's data to be attached to ${subject}`,
  stateVolumeCreated: (subject: string, volume: string) => `EC2 to create the EBS volume ${volume} for ${subject}`,
  stateVolumeRestored: (_: string, volume: string, snapshot: string) =>
    `EC2 to create the EBS volume ${volume} from the backup ${snapshot}`,
  stateVolumeAttached: (subject: string, volume: string) => `EC2 to attach the EBS volume ${volume} to ${subject}`,
  stateVolumeDetached: (_: string, volume: string, instance: string) =>
    `EC2 to detach the EBS volume ${volume} from ${instance}`,
  stateVolumeProvedBlank: (subject: string) =>
    `${subject} to confirm that it holds no earlier Swarm, before a new Swarm is created`,
  membersAnswered: (subject: string) => `the other managers to answer, before ${subject} gets a new EBS volume`,
  // The next entries are about the Swarm's leader, and about nodes that join it or change their role.
  raftStateLoaded: (subject: string) => `Docker on ${subject} to load the state of the Swarm`,
  leaderElected: () => 'the managers to elect a leader',
  restoredLeaderElected: () => 'the restored managers to elect a leader',
  quorumReached: (subject: string) => `a majority of the managers to work, so that ${subject} can be checked`,
  leaderHeardNode: (subject: string, node: string) => `the newly elected leader to hear from ${subject} (node ${node})`,
  nodeReachable: (subject: string, node: string) => `the other managers to reach ${subject} (node ${node})`,
  nodeReady: (subject: string, node: string) => `the Swarm to list ${subject} (node ${node}) as ready`,
  nodeReported: (subject: string) => `Docker on ${subject} to confirm that it has joined the Swarm`,
  managersHealthyForJoin: (subject: string) => `the other managers to be healthy, before ${subject} joins the Swarm`,
  nodeReadyForPromotion: (subject: string) => `the Swarm to list ${subject} as ready, before it becomes a manager`,
  managersHealthyForPromotion: (subject: string) =>
    `the other managers to be healthy, before ${subject} becomes a manager`,
  nodeDemoted: (subject: string) => `${subject} to be demoted from manager to worker`,
  tasksStarted: (subject: string) =>
    `a moment in which no task starts, before ${subject} steps down as the leader (10 minutes at most)`,
  serviceStarted: (_: string, service: string) =>
    `${service} to start, because electing a new leader now could leave that service unreachable`,
  // The next entries are about draining a machine.
  impactKnown: (subject: string) => `the answers that show whether the services on ${subject} could start again`,
  tasksEnded: (subject: string) => `the tasks on ${subject} to stop, because the machine is being drained`,
  managerEmptied: (_: string, node: string) => `the tasks on node ${node} to stop, before the next manager is drained`,
  jobRunsEnded: (subject: string) => `running jobs to finish before ${subject} is drained (15 minutes at most)`,
  newRunsEnded: (subject: string) =>
    `jobs that started while services moved to finish, before ${subject} is drained (15 minutes at most)`,
  workEnded: (subject: string, service: string) =>
    `${service} to finish, because draining ${subject} would interrupt it`,
  jobStartsDeferred: (subject: string) => `the scheduler to hold back new runs of jobs, before ${subject} is drained`,
  serviceMoved: (subject: string, service: string) =>
    `${service} to run on another machine, before ${subject} is drained`,
  namesResolved: (subject: string) => `the tasks on ${subject} to find other services by name`,
  successorsRunning: (subject: string) => `new tasks of ${subject} to run on other machines, before its old tasks stop`,
  servicesListed: () => 'a manager to list the services',
  quorumForDrain: (subject: string) => `the Swarm to answer so that ${subject} can be drained (two minutes at most)`,
  // The next entries are about the load balancer.
  balancerDescribed: () => 'AWS to describe the load balancer',
  targetHealthy: (subject: string) => `the load balancer's health check of ${subject} to pass`,
  targetDeregistered: (subject: string) => `${subject} to be deregistered from the load balancer`,
  requestsEnded: (subject: string) => `the load balancer to stop sending requests to ${subject}`,
  // The next entries are about rollouts, which replace machines after a change.
  otherMachinesReplaced: (subject: string) => `other machines to be replaced, before it is the turn of ${subject}`,
  newMachineProved: (subject: string) => `the new machine ${subject} to stay healthy for "healthySeconds"`,
  newMachinesProved: (subject: string) =>
    `the new machines of the group ${subject} to stay healthy for "healthySeconds"`,
  outdatedMachinesReplaced: (subject: string) => `the outdated machines of the group ${subject} to be replaced`,
  swarmCommandsFinished: () => 'other Swarm commands to finish, before the leader is replaced',
  ebsKeyTested: () => 'a test instance to show that EC2 can use the KMS key for EBS',
  trialBaselineListed: () => 'a manager to list the services that work now, before the new AMI is tested',
  otherTrialEnded: (subject: string) => `the test of the new AMI in the group ${subject} to end`,
  trialEnded: (_: string, instance: string) => `the test of the new AMI on ${instance} to end`,
  onlyManagerRecovered: (subject: string) =>
    `the new machine at ${subject} to recover; otherwise the previous configuration comes back`,
  // The next entries are about the disks of services. Their `subject` is "volume <name>".
  backupsChecked: (subject: string) => `a check whether ${subject} has a backup, before an empty disk is created`,
  diskCreated: (subject: string, zone: string) => `EC2 to create a disk for ${subject} in ${zone}`,
  diskRestored: (subject: string, snapshot: string, zone: string) =>
    `EC2 to create a disk for ${subject} from the backup ${snapshot} in ${zone}`,
  diskListed: (subject: string, disk: string) => `EC2 to list ${disk}, the disk of ${subject}`,
  diskAvailable: (subject: string, disk: string) => `EC2 to finish creating the disk ${disk} for ${subject}`,
  diskAttached: (subject: string, disk: string, instance: string) =>
    `EC2 to attach the disk ${disk} of ${subject} to ${instance}`,
  diskDetached: (subject: string, disk: string, instance: string) =>
    `the disk ${disk} of ${subject} to be detached from ${instance}`,
  diskMounted: (subject: string, instance: string) => `${instance} to mount the disk of ${subject}`,
  diskUnmounted: (subject: string, instance: string) => `${instance} to unmount the disk of ${subject}`,
  diskTagged: (_: string, disk: string, tag: string) => `EC2 to tag the disk ${disk} as "${tag}"`,
  diskUntagged: (_: string, disk: string) => `EC2 to tag the disk ${disk} as in use again`,
  diskGrown: (subject: string, size: string) => `EC2 to grow the disk of ${subject} to ${size} GiB`,
  fileSystemGrown: (subject: string, size: string) => `the file system of ${subject} to grow to ${size} GiB`,
  snapshotTaken: (subject: string, disk: string) => `EC2 to take a snapshot of ${disk}, the disk of ${subject}`,
  homeHasMachine: (subject: string, home: string) =>
    `a machine to run at ${home}, where the disk of ${subject} belongs`,
  servicesStopped: (subject: string) => `the services that use ${subject} to stop`,
  volumeUseListed: (subject: string) => `a manager to list the services that use ${subject}`,
  localVolumeReleased: (subject: string) => `the services to stop using the local data of ${subject}`,
  sourceRunning: (subject: string, machine: string) =>
    `the machine ${machine} to run, because it has the data of ${subject}`,
  dataCopied: (subject: string, instance: string) => `${instance} to copy the data of ${subject} to the new disk`,
  possibleHolderWorking: (subject: string, machine: string) =>
    `the machine ${machine} to work, because it may have local data of ${subject}`,
  nameReserved: (subject: string) => `every machine to confirm that it has no local data of ${subject}`,
  localVolumeSetAside: (subject: string) => `every machine to set aside its local data of ${subject}`,
  nameReleased: (subject: string) => `every machine to forget ${subject}`,
} as const satisfies Record<string, WaitClause>;

export type WaitClause = (subject: string, ...details: string[]) => string;

export type WaitKind = keyof typeof WAIT_CLAUSES;

/** What the controller waits for, as data from which the message is made. */
export interface WaitReason {
  readonly kind: WaitKind;
  /** The IDs or sizes that tell this wait from others of its kind. A wait with other details starts a new timer. */
  readonly details: readonly string[];
}

type DetailsOf<Kind extends WaitKind> =
  Parameters<(typeof WAIT_CLAUSES)[Kind]> extends [string, ...infer Details extends string[]] ? Details : [];

/** Makes the reason for a wait, as in `draft.wait(until('diskAttached', diskId, instanceId), subject)`. */
export function until<Kind extends WaitKind>(kind: Kind, ...details: DetailsOf<Kind>): WaitReason {
  return { kind, details };
}

export function isWaitKind(kind: string): kind is WaitKind {
  return Object.hasOwn(WAIT_CLAUSES, kind);
}
