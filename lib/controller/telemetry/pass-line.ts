import { SECOND } from '../../base/time.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { PassReport } from '../loop/reconcile.ts';
import { subjectOf } from '../plan/action-table.ts';

/** The log line of one round of the repair loop. It has ids, counts and reasons, but no requests and no user data. */
export interface PassLine {
  readonly fence: number;
  readonly pass: number;
  readonly specVersion: number;
  readonly whole: boolean;
  readonly seconds: number;
  readonly seen: SeenCounts;
  readonly actions: readonly {
    readonly kind: string;
    readonly subject: string;
    /** The action's outcome: `ok`, or the error code of its failure. */
    readonly outcome: string;
    readonly reason: string;
  }[];
  readonly held: readonly string[];
  readonly waiting: readonly string[];
}

interface SeenCounts {
  /** The number of instances in each EC2 state. */
  readonly instances: Readonly<Record<string, number>>;
  /** The number of SSM agents that are online, or `undefined` if Systems Manager did not answer. */
  readonly agentsOnline: number | undefined;
  /** How many machines the controller asked, and how many answered. */
  readonly asked: number;
  readonly answered: number;
  /** What the controller saw of the Swarm in this round: `notAsked`, `none`, `split`, `noQuorum` or `quorum`. */
  readonly swarm: string;
  /** Nodes of the Swarm and members of its Raft group; `undefined` without a quorum. */
  readonly nodes: number | undefined;
  readonly voters: number | undefined;
}

/**
 * The most entries in each list of a log line, which keeps it readable and far below CloudWatch Logs' limit of 256 KiB.
 */
const MAX_LISTED = 50;

export function buildPassLine({ fence, pass, cluster, performed, status, milliseconds }: PassReport): PassLine {
  return {
    fence,
    pass,
    specVersion: status.specVersion,
    whole: status.whole,
    seconds: milliseconds / SECOND,
    seen: countSeen(cluster),
    actions: performed.slice(0, MAX_LISTED).map(({ action, outcome }) => ({
      kind: action.kind,
      subject: subjectOf(action),
      outcome: outcome.ok ? 'ok' : outcome.code,
      reason: action.reason,
    })),
    held: truncateList(status.held.map(({ rule, subject }) => `${rule}: ${subject}`)),
    waiting: truncateList(status.waiting.map(({ what, subject }) => `${subject}: ${what}`)),
  };
}

function countSeen({ observation, swarm }: Cluster): SeenCounts {
  const { instances, agentsOnline, probes } = observation;
  const states = new Map<string, number>();
  for (const { state } of instances) states.set(state, (states.get(state) ?? 0) + 1);
  const outcomes = [...(probes?.values() ?? [])];
  return {
    instances: Object.fromEntries(states),
    agentsOnline: agentsOnline.seen ? agentsOnline.value.size : undefined,
    asked: outcomes.length,
    answered: outcomes.filter(({ kind }) => kind === 'answered').length,
    swarm: swarm.kind,
    nodes: swarm.kind === 'quorum' ? swarm.nodes.length : undefined,
    voters: swarm.kind === 'quorum' ? swarm.voters.length : undefined,
  };
}

function truncateList(lines: readonly string[]): readonly string[] {
  if (lines.length <= MAX_LISTED) return lines;
  return [...lines.slice(0, MAX_LISTED), `and ${lines.length - MAX_LISTED} more`];
}
