import type { Milliseconds, Timestamp } from '../../base/time.ts';
import type { UnregisteredTask } from '../services/unregistered.ts';

/** All services of the Swarm with their tasks, as one manager lists them (the document `services`). */
export interface ServiceList {
  /**
   * The services. Those with missing or failed tasks come first, so that a list that is too long loses only healthy
   * ones.
   */
  readonly services: readonly ListedService[];
  /** How many services the Swarm has. The list is shorter if the report had no space for all of them. */
  readonly total: number;
  /**
   * True if the list has every service that may be in trouble: all with missing or failed tasks, or with sites to
   * check.
   */
  readonly hasAllSuspects: boolean;
}

/** A service with the state of its tasks, as a manager lists it. */
export interface ListedService {
  readonly name: string;
  readonly mode: 'replicated' | 'global' | 'job';
  /** How many tasks should run: the replicas, or one for each suitable working node. Finished tasks don't count. */
  readonly wanted: number;
  /** Tasks that run on a node that works, and are healthy if the service has a health check. */
  readonly running: number;
  /** Tasks that have ended with success, and that Swarm doesn't start again. */
  readonly done: number;
  /** Tasks for which no node is suitable. */
  readonly unplaced: number;
  /** The ages of up to three failed tasks, the newest first. All belong to the replica that has failed most often. */
  readonly failures: readonly Milliseconds[];
  /** How the newest failed task ended: its exit code, `unhealthy`, or `rejected` if its container could not start. */
  readonly lastEnd: number | 'unhealthy' | 'rejected' | undefined;
  /** True if `lastEnd` doesn't explain the missing tasks, because it is about an earlier task or another replica. */
  readonly isLastEndUnrelated?: true;
  /** The time since the service was last deployed, scaled or restarted. */
  readonly changedFor: Milliseconds;
  /** True while Swarm is replacing the service's tasks in an update or a rollback. */
  readonly isUpdating: boolean;
  /**
   * True if the service lacks tasks only because Swarm is starting or moving them, not after a failure or a dead
   * machine.
   */
  readonly isStarting: boolean;
  /** False if the service has the label `everswarm.notify=false`. */
  readonly isWatched: boolean;
  /** True if the service is no server, its tasks keep exiting with 0, and Swarm starts them again at once. */
  readonly repeats?: true;
  /** True if tasks with a health check exit with 0. Only their own machine knows whether the check had failed. */
  readonly mayBeUnhealthy?: true;
  /**
   * True if a task that may have a health check has exited with 0, and the next task is not healthy yet. That replica
   * counts as `done`, because a worker with a time limit looks like this. But so does a server that never passes its
   * check.
   */
  readonly isBetweenRounds?: true;
  /**
   * True if the service lacks tasks only because a machine went down a few seconds ago. Until then, all its tasks ran.
   */
  readonly wasJustWhole?: true;
  /** True if the service lacks a task that should still run, and its restart policy forbids Swarm to start another. */
  readonly isAbandoned?: true;
  /** True if the service runs once, and a drain or the loss of its machine has ended that run before it finished. */
  readonly wasRunCut?: true;
  /** True if a task stays in the state `new`, which means that an overlay network has no free IP address. */
  readonly lacksIpAddress?: true;
  /** `clock` if the service has a schedule or is a job's run. `load` if its replicas follow its CPU use. */
  readonly follows?: 'clock' | 'load';
  /** The nodes on which the service's tasks fail to start. @default none */
  readonly failedStarts?: readonly FailedStart[];
  /**
   * The instance IDs of the machines on which the service's tasks fail to start, for messages. The manager reports only
   * node IDs (`failedStarts`), and `withMachineNames` adds this field.
   */
  readonly failsOn?: readonly string[];
  /** The running tasks that Docker sends no requests to. `withUnregisteredTasks` adds this field. @default none */
  readonly unregistered?: readonly UnregisteredTask[] | undefined;
  /** The results of HTTP requests to the service's hosts. @default none */
  readonly visits?: readonly SiteVisit[];
  /** The IDs of some nodes that run the service. A manager lists them only if a visit has got no good answer. */
  readonly servingNodes?: readonly string[];
}

/**
 * The target of a redirect that no visitor can follow: a loopback or unspecified address, such as `localhost` and
 * `0.0.0.0`, or the site's own host at a port that the cluster doesn't expose.
 */
export type DeadEnd = { readonly kind: 'loopback' } | { readonly kind: 'port'; readonly port: number };

/** The result of a manager's HTTP request for a host name. */
export interface SiteVisit {
  /** The site's URL, as a person would open it. */
  readonly url: string;
  readonly host: string;
  /** The path that the manager has requested. */
  readonly path: string;
  /**
   * The last HTTP status after the site's own redirects, or why there is none. A certificate that never existed is
   * `uncertified`, and one that is gone is `lost`.
   */
  readonly answer: number | 'refused' | 'silent' | 'uncertified' | 'lost' | 'expired' | 'unknown';
  /** Set if the redirects lead to the same URL a third time, so that no browser shows the page. */
  readonly isLoop?: true | undefined;
  /** Set if the last answer is a redirect that no visitor can follow. */
  readonly deadEnd?: DeadEnd | undefined;
  /** Set if the status is that of a page to which the requested page redirects. */
  readonly isRedirected?: true | undefined;
  /**
   * What an `unknown` visit has run out of. `other-hosts`: the visits to the service's other hosts have used the time.
   * @default the manager could not connect, or did not try
   */
  readonly unfinished?: 'redirects' | 'time' | 'other-hosts' | undefined;
  /** How long the first response took, before any redirect. @default there was none, or the cluster is older */
  readonly firstAnswerMs?: Milliseconds | undefined;
  /** Set if the request went to the service's published port. @default it went to the cluster's own proxy */
  readonly isBehindBalancer?: true;
  /** The period in which the site's TLS certificate is valid. */
  readonly certificate?: { readonly startsAt: Timestamp; readonly endsAt: Timestamp } | undefined;
}

/** A node on which a service's last task has failed or hangs before its program started. */
export interface FailedStart {
  readonly nodeId: string;
  /** The time since the task failed to start, or 0 while its start hangs. */
  readonly age: Milliseconds;
  /** True if the start has failed repeatedly, while a task with the same settings runs on another node. */
  readonly runsElsewhere: boolean;
  /** The VXLAN ids of the task's networks. */
  readonly vxlans: readonly number[];
}

/**
 * The result of testing whether a machine can start tasks, as the machine itself reports it through the SSM document
 * `start-trial`.
 */
export interface StartTrial {
  /**
   * Whether the machine could start a test container. That container needs no registry, volume, port, network or log
   * server, so a failure points to the machine itself. With `hangs`, Docker gave no answer although it was idle.
   */
  readonly container: 'started' | 'failed' | 'hangs' | 'unknown';
  /** The ids of VXLAN interfaces that are outside of Docker's networks. */
  readonly leftovers: readonly number[];
  /** How many tasks run on the machine, or `undefined` if Docker hangs and doesn't list them. */
  readonly runningTasks: number | undefined;
}
