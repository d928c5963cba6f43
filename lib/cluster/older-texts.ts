/*
 * Everswarm 0.2.0 and older identified things by their English text. This file is the only place that knows those
 * texts, so that their records and their machines' scripts can still be read. The texts are data: never reword them.
 */
import type { ServiceCause } from './services/causes.ts';
import { isWaitKind, type WaitKind, type WaitReason } from './waits/wait-kinds.ts';

const PLACEHOLDER = '{}';

/** The fixed texts by which older controllers stored what they were waiting for (in the fields `what` and `step`). */
const OLDER_WAIT_TEXTS: Readonly<Partial<Record<WaitKind, string>>> = {
  machineLaunched: 'a machine',
  instanceStarted: 'the instance to start',
  namedInstanceStarted: '{} to start',
  instanceShutDown: '{} to shut down',
  interfaceFree: 'interface {} to be free ({})',
  launchListed: 'EC2 to list {}',
  instancesListedAgain: 'EC2 to list {} again',
  launchOutcomeKnown: 'EC2 to show the outcome of a launch',
  resourcesListed: 'EC2 to list the volumes and interfaces',
  agentAnswered: 'the first answer of its SSM agent',
  bootFinished: 'its boot to finish',
  engineAnswered: 'its engine to answer',
  systemServicesHealthy: 'its services to be healthy',
  restartFinished: 'its restart',
  engineLabelsShown: 'its node to show the new engine labels',
  stateVolumeReady: 'its volume',
  stateVolumeCreated: 'volume {} to be created',
  stateVolumeRestored: 'EC2 to create {} from {}',
  stateVolumeAttached: 'volume {} to be attached',
  stateVolumeDetached: 'volume {} to be detached from {}',
  stateVolumeProvedBlank: 'proof that its volume is blank before the Swarm is initialised',
  membersAnswered: 'the other members to answer before it gets a new volume',
  raftStateLoaded: 'its engine to load its Raft state',
  leaderElected: 'a leader',
  restoredLeaderElected: 'the restored managers to elect a leader',
  quorumReached: 'the Swarm to have a quorum',
  leaderHeardNode: 'the new leader to hear from node {}',
  nodeReachable: 'node {} to be reachable',
  nodeReady: 'node {} to be ready',
  nodeReported: 'its engine to report the node that the Swarm lists',
  managersHealthyForJoin: 'the other managers to be healthy before it joins',
  nodeReadyForPromotion: 'its node to be ready before its promotion',
  managersHealthyForPromotion: 'the other managers to be healthy before its promotion',
  nodeDemoted: 'its node to be demoted',
  tasksEnded: 'its tasks to end',
  managerEmptied: 'the tasks of node {} to end before the next manager is drained',
  jobRunsEnded: 'the runs of its jobs to end',
  namesResolved: 'its tasks to find other services by name',
  successorsRunning: 'its new tasks to run on other machines',
  servicesListed: 'a manager to list the services',
  quorumForDrain: 'a quorum to drain it, for two minutes at most',
  balancerDescribed: 'AWS to describe the load balancer',
  targetHealthy: 'the load balancer to find it healthy',
  targetDeregistered: 'its deregistration from the load balancer',
  requestsEnded: 'the load balancer to send it no more requests',
  otherMachinesReplaced: 'the replacement of other machines',
  newMachineProved: 'the new machine to be healthy for "healthySeconds"',
  newMachinesProved: 'its new machines to be healthy for "healthySeconds"',
  outdatedMachinesReplaced: 'its outdated machines to be replaced',
  swarmCommandsFinished: 'other Swarm commands to finish before the leader hands over',
  ebsKeyTested: 'an empty instance to try the key for EBS',
  trialBaselineListed: 'a manager to list what works before the new AMI',
  otherTrialEnded: "the trial of another group's new AMI",
  trialEnded: 'the new AMI to prove itself on {}',
  onlyManagerRecovered: 'its new machine to recover, before the controller gives it up',
  backupsChecked: 'a look at its backups',
  diskCreated: 'a disk in {}',
  diskRestored: 'a disk from {} in {}',
  diskListed: 'EC2 to list its disk {}',
  diskAvailable: 'disk {} to be available',
  diskAttached: 'disk {} to be attached to {}',
  diskDetached: 'disk {} to be detached from {}',
  diskMounted: '{} to offer the disk to Docker',
  diskUnmounted: '{} to unmount its disk',
  diskTagged: 'disk {} to be tagged {}',
  diskUntagged: 'disk {} to be untagged',
  diskGrown: 'its disk to grow to {} GiB',
  fileSystemGrown: 'its file system to grow to {} GiB',
  snapshotTaken: 'a snapshot of {}',
  homeHasMachine: 'its home {} to have a machine',
  servicesStopped: 'its services to stop',
  volumeUseListed: 'the managers to list the services',
  localVolumeReleased: 'its services to give up the local volume',
  sourceRunning: '{} to run, which has its data',
  dataCopied: '{} to copy its data',
  possibleHolderWorking: '{} to work, because it may have a local volume',
  nameReserved: 'every machine to reserve its name',
  localVolumeSetAside: 'every machine to set its local volume aside',
  nameReleased: 'every machine to release its name',
};

/** Longer texts come first, so that "EC2 to list {} again" is tried before "EC2 to list {}". */
const OLDER_WAIT_PATTERNS = Object.entries(OLDER_WAIT_TEXTS)
  .sort(([, a], [, b]) => b.length - a.length)
  .map(([kind, text]) => {
    const source = text.replace(/[()]/g, '\\$&').replaceAll(PLACEHOLDER, '(.+)');
    return { kind, pattern: new RegExp(`^${source}$`) };
  });

/** Finds out what an older controller waited for. Returns `undefined` for a text that 0.2.0 didn't write. */
export function parseOlderWait(text: string): WaitReason | undefined {
  for (const { kind, pattern } of OLDER_WAIT_PATTERNS) {
    const match = pattern.exec(text);
    if (match !== null && isWaitKind(kind)) return { kind, details: match.slice(1) };
  }
  return undefined;
}

/**
 * Formats what the controller waits for as the fixed English text that version 0.2.0 stored, because older versions and
 * users' programs recognise a wait by that text. Returns `undefined` for a kind of wait that 0.2.0 didn't have.
 */
export function formatOlderWait({ kind, details }: WaitReason): string | undefined {
  const remaining = [...details];
  return OLDER_WAIT_TEXTS[kind]?.replaceAll(PLACEHOLDER, () => remaining.shift() ?? '');
}

/**
 * Whether a postponed action (hold) that an older controller stored is about this wait. Those controllers only quoted
 * the wait's text in the reason.
 */
export function isOlderHoldOfWait(hold: { readonly reason: string }, wait: { readonly what: string }): boolean {
  return hold.reason.includes(wait.what);
}

/** The failures of the disk script to which the controller adds advice. */
export type DiskScriptFailure = 'engineDown' | 'noFileSystem' | 'otherDiskLinked';

/**
 * Recognises a failure of a machine's disk script by its error message, or returns `undefined` for any other message.
 * The scripts in templates/partials report these failures only as text, and released scripts can't be changed.
 */
export function classifyDiskScriptFailure(message: string): DiskScriptFailure | undefined {
  if (message.includes('the engine does not answer')) return 'engineDown';
  if (message.endsWith('Restore a backup')) return 'noFileSystem';
  return message.includes('linked to another disk') ? 'otherDiskLinked' : undefined;
}

/**
 * Derives why a service is down from the words of its stored explanation (`why`). Older controllers stored no `cause`
 * that a program could read.
 */
export function parseOlderServiceCause({ kind, why }: { readonly kind: string; readonly why: string }): ServiceCause {
  if (kind === 'address') return / (proxy|certificate) /.test(why) ? 'proxy' : 'no-answer';
  if (why.includes("the container can't start")) return 'start-fails';
  if (why.includes('ran out of memory')) return 'killed';
  return kind === 'tasks' ? 'tasks-missing' : 'exits';
}

/*
 * The event log stores one `subject` and one `reason` for each event. The functions below read the
 * parts of those two texts. The controller still writes these forms, so that older command lines can read them.
 */

/** Reads the subjects of an event, which the log shortens to `a, b, c and 4 more`. Only the named ones are returned. */
export function readEventSubjects({ subject }: { readonly subject: string }): readonly string[] {
  return subject.replace(/ and \d+ more$/, '').split(', ');
}

/** Reads why the controller took an action. The action's event has `<cause>: <result>` as its reason. */
export function readActionCause({ reason }: { readonly reason: string }): string {
  const [cause = ''] = reason.split(': ');
  return cause;
}

/** Reads an event's reason without the words that only repeat its kind, and without the colon before an empty result. */
export function readEventReason({ kind, reason }: { readonly kind: string; readonly reason: string }): string {
  const complete = reason.replace(/:\s*$/, '');
  return kind === 'not-whole' ? complete.replace(/^no longer whole: /, '') : complete;
}
