import { printableLine } from '../../base/text/printable.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import {
  ALL_BUT_WORKERS,
  describeUnreadable,
  type HeldWork,
  IF_UNREADABLE,
  mustStop,
  type SkippableWork,
  type UnreadableRecord,
} from '../../cluster/unreadable.ts';
import { listHeldSubjects } from '../../cluster/unreadable-subjects.ts';
import { until } from '../../cluster/waits/wait-kinds.ts';
import type { Held, Plan } from './action.ts';
import { withoutNames } from './without-names.ts';

/**
 * What the status shows as the controller's wait while EC2 has listed the cluster's instances, but not yet its EBS
 * volumes or network interfaces.
 */
export const HOLDINGS_LISTED = until('resourcesListed');

const MAX_CAUSE_LENGTH = 400;

/**
 * Says which work and which machines one plan must leave out, because a DynamoDB record is unreadable, EC2's answer is
 * incomplete, or a part of the planner has thrown an error (Safety 37). With `isStopped`, the plan has no actions at
 * all.
 */
export interface PlanScope {
  readonly isStopped: boolean;
  readonly skipped: ReadonlySet<SkippableWork>;
  /** The names of the machines, nodes, volumes and zones that no action of this plan may concern. */
  readonly untouched: ReadonlySet<string>;
  /** The reports that tell people what the plan leaves out, and why. */
  readonly held: readonly Held[];
}

export function determinePlanScope(cluster: Cluster): PlanScope {
  const { unreadable = [], recovery } = cluster.records;
  const restrictions: (HeldWork & { readonly id?: string | undefined })[] = unreadable.flatMap(({ kind, id }) => {
    const consequence = IF_UNREADABLE[kind];
    return typeof consequence === 'string' ? [] : { ...consequence, id };
  });
  if (cluster.observation.isPartial) restrictions.push(ALL_BUT_WORKERS);
  const skipped = new Set(restrictions.flatMap(({ work }) => work));
  const untouched = withMachines(
    cluster,
    restrictions.flatMap((restriction) => listHeldSubjects(cluster, restriction, restriction.id)),
  );
  // If any part of rebuilding the Swarm would be left out, plan nothing, because those parts depend on each other.
  const isStopped =
    mustStop(cluster.records) || (recovery !== undefined && (untouched.size > 0 || skipped.has('votes')));
  return {
    isStopped,
    skipped,
    untouched,
    held: unreadable.flatMap((record) => holdForUnreadable(cluster, record, isStopped)),
  };
}

/** Removes the actions that the plan must leave out, and adds the reports that say why. */
export function withinScope({ isStopped, untouched, held }: PlanScope, plan: Plan): Plan {
  if (isStopped)
    return {
      actions: [],
      held,
      waiting: plan.waiting.filter(({ kind }) => kind === HOLDINGS_LISTED.kind),
      ask: plan.ask,
      askCanWait: false,
    };
  const rest = untouched.size === 0 ? plan : withoutNames(plan, untouched);
  return held.length === 0 ? rest : { ...rest, held: [...held, ...rest.held] };
}

/** Adds the ids of the instances and nodes at those of the given names that are fixed IP addresses (logical IDs). */
function withMachines(cluster: Cluster, subjects: readonly string[]): ReadonlySet<string> {
  const instancesAndNodes = subjects.flatMap((subject) => {
    const instances = cluster.instances.filter(({ logicalId }) => logicalId === subject);
    return [...instances, ...instances.flatMap(({ id }) => cluster.nodesOn(id)), ...cluster.nodesAt(subject)];
  });
  return new Set([...subjects, ...instancesAndNodes.map(({ id }) => id)]);
}

function holdForUnreadable(cluster: Cluster, record: UnreadableRecord, isStopped: boolean): readonly Held[] {
  const consequence = IF_UNREADABLE[record.kind];
  if (consequence === 'discard') return [];
  const held =
    consequence === 'stop' || isStopped
      ? ['everything']
      : [...listHeldSubjects(cluster, consequence, record.id), ...consequence.work];
  const remedy = 'see "everswarm docs held-unreadable-record"';
  const reason = `${describeUnreadable(record)}; the controller holds ${held.join(', ')}; ${remedy}`;
  return [{ rule: 'unreadable-record', subject: record.key, reason, until: undefined }];
}

/** Reports the failure of work that repairs don't need, such as planning backups. */
export function holdForSideWork(work: string, error: unknown): Held {
  const cause = printableLine(error instanceof Error ? `${error.name}: ${error.message}` : String(error));
  const reason = `${cause.slice(0, MAX_CAUSE_LENGTH).toWellFormed()}; see "everswarm docs held-side-work"`;
  return { rule: 'side-work', subject: work, reason, until: undefined };
}
