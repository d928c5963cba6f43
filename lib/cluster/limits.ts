/** The planner's limits, in milliseconds unless a comment says otherwise. A comment says if a limit was measured. */

import { DAY, HOUR, MINUTE, SECOND } from '../base/time.ts';

export const LIMITS = {
  /** A launch may be missing from DescribeInstances for this long before the controller repeats its request. */
  visibility: 15 * SECOND,
  /**
   * For this long after its launch, a machine still counts as existing if EC2 listed it before and omits it now,
   * because EC2's answers are eventually consistent.
   */
  unlisted: 2 * MINUTE,
  /**
   * How long the controller may resend a launch request whose instances EC2 doesn't list, to learn its outcome. EC2
   * lists a terminated instance for about an hour.
   */
  replay: HOUR,
  /** The maximum time from a machine's launch to its first answer. */
  boot: 5 * MINUTE,
  /** The boot script of a machine that answers may run this long. A small machine installs packages slowly. */
  bootScript: 15 * MINUTE,
  /**
   * Docker may be unresponsive for this long after a boot. We measured 20 s without a quorum and 15 s for an election,
   * and the limit is over three times the worst measured case.
   */
  engine: 90 * SECOND,
  /** A worker that can't join the Swarm for this long is replaced. */
  join: 5 * MINUTE,
  /**
   * A machine may shut down for this long before the controller has EC2 force its termination. systemd kills a service
   * after 90 s (`DefaultTimeoutStopSec`).
   */
  shutdown: 2 * MINUTE,
  /**
   * How long the controller waits for EC2 to recover a machine with a fixed IP address after its host has failed. AWS
   * only speaks of "a few minutes" (re:Post, "Why EC2 Automatic Recovery May Not Trigger").
   */
  hostRecovery: 5 * MINUTE,
  /**
   * Without a quorum, the controller waits this long for a manager's new machine before it replaces another manager on
   * a failed host.
   */
  managerSuccessor: 10 * MINUTE,
  /** AWS may take this long to start or stop an instance, or to attach or detach a volume. */
  stuck: 5 * MINUTE,
  /**
   * After the machine that a disk belongs to has been missing for this long, people are notified how to move the disk.
   */
  stranded: 15 * MINUTE,
  /**
   * After the machine that a disk belongs to has been missing for this long, the controller checks the disk's backups,
   * for the message on how to move the disk.
   */
  strandedBackups: 12 * MINUTE,
  /** How long a machine must look broken before the controller repairs it, so that a short hiccup causes no repair. */
  suspicion: 60 * SECOND,
  /** The pause between two restarts of Docker on a machine that may not be replaced. */
  restartAgain: 5 * MINUTE,
  /** The pause before an action that keeps failing is retried. The controller's next scheduled run then retries it. */
  failingPause: 45 * SECOND,
  /**
   * If a test container fails twice on a machine, the second failure confirms the fault only if it is this much later.
   * The controller checks about once a minute.
   */
  secondTrial: 50 * SECOND,
  /**
   * The controller proves that a machine can't start tasks by starting a test container there. A failed test that is
   * older than this no longer justifies a repair of the machine.
   */
  oldTrial: 100 * SECOND,
  /** While a service's URL is dead, the machines that run the service start a test container this often. */
  deadSiteTrial: 3 * MINUTE,
  /** How long a reboot may take. EC2 resets a machine that has not obeyed a reboot after some minutes. */
  reboot: 4 * MINUTE,
  /** If tasks fail to start again within this time after a repair, that repair counts as not having helped. */
  remedyRemembered: 6 * HOUR,
  /** Delay after the first failed launch. Each further failure doubles it. */
  backoffBase: 5 * SECOND,
  /**
   * Transient launch failures, such as missing capacity, cost nothing. They are only counted up to this number, so the
   * pause between launches grows to 160 s and no further.
   */
  passingFailures: 6,
  /**
   * A refusal for lack of capacity is forgotten after this long, so the next launch uses the group's first instance
   * type again.
   */
  typeSearch: 10 * MINUTE,
  /**
   * After this many failed launches in a row for one IP address or zone, launches there pause for hours, to save money.
   */
  failuresToPark: 8,
  /**
   * After launches for one IP address or zone have kept failing, the controller tries the next one only after this
   * long.
   */
  parked: 6 * HOUR,
  /** The maximum number of instances in one RunInstances request. AWS recommends batches of about this size. */
  batch: 100,
  /** The maximum number of instances in one Run Command, which is a limit of AWS. */
  command: 50,
  /**
   * One Run Command can probe only 50 machines. If more machines than that are outside the Swarm, the controller probes
   * the next 50 after this long.
   */
  askInTurn: MINUTE,
  /** The maximum number of nodes that one command changes. That many take a manager some seconds. */
  nodesInCommand: 100,
  /**
   * How many different sets of node labels one Run Command may apply to the Swarm's nodes. The limit keeps the command
   * small, because an SSM document and its parameters may have only 100,000 bytes together.
   */
  labelSets: 10,
  /** The controller waits this long for the tasks of a drained node, in addition to their longest stop grace period. */
  drain: 2 * MINUTE,
  /** Before a drain, a service's new tasks get this long to run elsewhere. Then the machine is drained without them. */
  successor: 5 * MINUTE,
  /**
   * A voluntary drain waits this long until tasks find other services by name. Measured: up to 61 s on a new machine, and
   * 75 s after a network cut.
   */
  names: 2 * MINUTE,
  /**
   * How long the controller postpones a planned drain or replacement of a manager, until the load balancer has stopped
   * sending requests to that manager, or has started sending them to a new one. AWS lists a deregistered target for 70
   * s.
   */
  balancer: 2 * MINUTE,
  /**
   * A manager leaves the load balancer after a quorum has listed it as down and unreachable for this long, and returns
   * after this long without a quorum. So neither a short network cut nor an election changes the targets.
   */
  isolation: 30 * SECOND,
  /**
   * Before it drains or replaces a machine, the controller waits this long to learn which services would stop. After
   * that, only harm that it knows of prevents the action.
   */
  impactEvidence: 5 * MINUTE,
  /** Before a planned drain, a service gets this long to run on another machine. Then its move counts as failed. */
  move: 10 * MINUTE,
  /** Without a maintenance window to go by, a planned drain waits this long for jobs and other work to end. */
  work: 15 * MINUTE,
  /** An election that the controller causes by choice waits this long for tasks that are starting. */
  startsBeforeElection: 10 * MINUTE,
  /** The same wait if the leader can't start containers. It is short, because Safety 39 limits that repair's time. */
  startsBeforeRepair: 2 * MINUTE,
  /** If tasks can't find services by name for longer than this, the controller reports it. */
  wrongNames: 3 * MINUTE,
  /**
   * Swarm places a task at once if a machine can run it. So if a task is unplaced for this long, no machine can run it.
   */
  placement: 15 * SECOND,
  /**
   * How long an autoscaling group keeps a machine whose tasks would fit on the other machines. The machine isn't
   * removed at once, because the next task may need it.
   */
  spare: 10 * MINUTE,
  /**
   * If a group grows again right after shrinking, the time for which spare machines stay doubles, up to this maximum.
   */
  spareCap: 2 * HOUR,
  /** The controller spreads tasks again when no service and no machine has changed for this long. */
  quiet: MINUTE,
  /**
   * If a new machine's system services are as unhealthy as the others in its group, the controller replaces the next
   * machine only this long after the new machine's launch.
   */
  sharedFault: 15 * MINUTE,
  /** A rollout has failed after this many failed launches in a row. */
  failuresToHalt: 3,
  /**
   * With fewer free bytes than this, a manager's EBS volume is nearly full. The Raft log allocates 64 MB at a time
   * (etcd's `SegmentSizeBytes`).
   */
  fullVolume: 256 * 2 ** 20,
  /** With fewer free inodes than this, a manager's EBS volume is nearly full. Each container takes some dozens. */
  fullVolumeInodes: 1_000,
  /** If a disk has worked this long after it was remounted, the controller also remounts it after its next fault. */
  remountAgain: DAY,
  /** A disk may have had its fault for this long when the controller first sees it, because it checks once a minute. */
  faultUnseen: MINUTE,
  /** A volume counts as lost after EC2 has not listed it for this long. */
  volumeLost: 2 * MINUTE,
  /**
   * The controller applies a machine's settings again if the Swarm doesn't show them after this long. It usually takes
   * 20 s.
   */
  settings: 60 * SECOND,
  /** The pause before settings are applied again doubles each time, up to this maximum. */
  settingsCap: 15 * MINUTE,
  /**
   * How long the controller remembers that a manager has handed the Swarm's leadership to another manager before its
   * own replacement.
   */
  handedOver: 10 * MINUTE,
  /** The checks and the snapshot before the replacement of an only manager stay valid for this long. */
  outageChecks: 30 * MINUTE,
  /** Failed checks before the replacement of an only manager are repeated after this long. */
  failedOutageChecks: 5 * MINUTE,
  /** The result of testing the KMS key for EBS stays valid for this long. */
  keyTrial: 5 * MINUTE,
  /** If a group's AMI is due for an update but there is no newer AMI, the controller checks again after this long. */
  imageCheck: 24 * HOUR,
  /** While EC2 refuses to launch a group's AMI, the controller checks this often for a newer AMI. */
  goneImageCheck: 5 * MINUTE,
  /**
   * A new AMI passes its test when everything has worked for this long. Docker's default health check fails after 90 s.
   */
  trialWorks: 3 * MINUTE,
  /**
   * A new AMI fails its test when a fault lasts this long. That leaves a new machine enough time for its overlay
   * networks to start working (see the measurements at `names`).
   */
  trialFails: 2 * MINUTE,
  /**
   * On a single machine, a new AMI fails its test after a fault of only this length, because the services are down
   * meanwhile. That applies to faults that no slow start explains. A single machine has no networks to wait for.
   */
  trialOutage: 45 * SECOND,
  /**
   * The test of a new AMI waits this long for what may never come: tasks on the new machine, or the end of trouble on
   * other machines.
   */
  trialDoubt: 15 * MINUTE,
  /**
   * If an AMI's failure may have had another cause, the AMI is tested again after this long. That is a week minus the
   * pause between two checks (`imageCheck`), so that the test is due in the next weekly maintenance window.
   */
  trialAgain: 6 * DAY,
  /** How often the controller checks the age of the backups. */
  backupCheck: HOUR,
  /** How old a disk must be for its first backup, so that the backup has what the service's first start writes. */
  firstBackup: 10 * MINUTE,
  /** From this age on, a disk without a backup is left to the schedule. */
  lastFirstBackup: 6 * HOUR,
  /**
   * How many expired snapshots the controller notes for deletion in one check of the backups. These are the snapshots
   * that `everswarm deploy` takes before a release.
   */
  expiredSnapshots: 200,
  /** The controller deletes at most this many expired snapshots in one round, with concurrent requests. */
  deletedSnapshots: 10,
  /** Backups that are late by more than this are reported. They begin up to an hour after their time. */
  backupLate: 3 * HOUR,
  /**
   * How late a disk's hourly or regular backup may be, at the controller's check of the backups, before that schedule
   * is reported as late.
   */
  scheduleLate: 2 * HOUR,
  /** A backup's copy in another Region is reported if it is this late. AWS promises no speed for copies. */
  copyLate: 6 * HOUR,
  /**
   * How long the controller may fail to lock a backup against deletion before it reports that. The backups are checked
   * hourly, so the report follows the second failed attempt.
   */
  lockLate: 30 * MINUTE,
  /**
   * How many backups in each Region the controller locks against deletion in one check of the backups. EC2 would
   * throttle more requests.
   */
  lockedBackups: 50,
  /**
   * The hourly check of the backups is slow if it sets locks or calls another Region. It then waits up to this long for
   * a running repair to end.
   */
  backupCheckYields: 20 * MINUTE,
  /** Maximum age of the join tokens, unless the deployment sets another. */
  tokenRotationHours: 24,
  /**
   * The Swarm's join tokens are reported as too old after this long (`oldTokens`), or after this many missed rotations
   * (`missedRotations`). The limits are generous, because the controller doesn't rotate the tokens while a machine is
   * unhealthy, which can take days.
   */
  oldTokens: 7 * DAY,
  missedRotations: 3,
  /**
   * A node certificate that expires within this time is overdue: Docker renews it when 18 to 45 of 90 days are left.
   */
  certificateEnding: 14 * DAY,
  /** Delay between the command for a recovery and its start, because an old leader answers reads for 17 s. */
  recovery: 30 * SECOND,
  /**
   * Managers that were restored together elect a leader within this time, even if AWS is slow. After that, the
   * controller recovers the Swarm from the one manager with the newest state.
   */
  restore: 10 * MINUTE,
  /** If more than this share of the workers is down at once, the failures count as a wave with a common cause. */
  waveShare: 1 / 3,
  /**
   * If many workers are down at once (`waveShare`), they probably have a common cause. The controller then replaces
   * none of the failed workers for this long.
   */
  wave: 10 * MINUTE,
} as const;
