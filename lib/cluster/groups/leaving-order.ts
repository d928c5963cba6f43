import { compareText } from '../../base/text/text-order.ts';
import type { Cluster } from '../cluster.ts';
import { surveyLocalData } from '../disks/local-data.ts';
import type { Machine } from '../machine.ts';
import type { InstanceSeen, SwarmNode } from '../seen/observation.ts';
import { needsReplacement } from './replacement.ts';

/**
 * Orders machines for removal: first those without a ready node, then drained machines, then those in the fullest zone.
 * Within a zone, outdated machines go first, then those with the fewest tasks, then the oldest. Working machines that
 * are known to have local data go last of all.
 */
export function sortForRemoval(cluster: Cluster, machines: readonly Machine[]): readonly InstanceSeen[] {
  const queues = new Map<string, Candidate[]>();
  const withData = new Set(surveyLocalData(cluster).volumes.flatMap(({ instanceIds }) => instanceIds));
  for (const machine of machines) {
    const { instance } = machine;
    const node = cluster.nodesOn(instance.id).find(({ state }) => state === 'ready');
    const candidate = {
      instance,
      rank: rankForRemoval(node, withData.has(instance.id)),
      outdated: needsReplacement(cluster, machine),
      tasks: node?.tasks ?? 0,
    };
    const queue = queues.get(instance.zone);
    if (queue === undefined) queues.set(instance.zone, [candidate]);
    else queue.push(candidate);
  }
  for (const queue of queues.values()) queue.sort(byPriority);
  const order: InstanceSeen[] = [];
  for (;;) {
    // Each zone's machines are sorted already, so the next machine to remove is the first of some zone. Comparing only
    // those is fast: there are few zones, but maybe a thousand machines.
    const heads = [...queues.values()].flatMap((queue) => (queue[0] === undefined ? [] : [{ queue, first: queue[0] }]));
    const [next] = heads.sort(
      (a, b) => a.first.rank - b.first.rank || b.queue.length - a.queue.length || byPriority(a.first, b.first),
    );
    if (next === undefined) return order;
    next.queue.shift();
    order.push(next.first.instance);
  }
}

/** Machines with a lower rank are removed first. */
const RANK = { withoutReadyNode: 0, drained: 1, working: 2, withLocalData: 3 } as const;

function rankForRemoval(readyNode: SwarmNode | undefined, hasLocalData: boolean): number {
  if (readyNode === undefined) return RANK.withoutReadyNode;
  if (hasLocalData) return RANK.withLocalData;
  return readyNode.availability === 'drain' ? RANK.drained : RANK.working;
}

interface Candidate {
  readonly instance: InstanceSeen;
  readonly rank: number;
  readonly outdated: boolean;
  readonly tasks: number;
}

function byPriority(a: Candidate, b: Candidate): number {
  return (
    a.rank - b.rank ||
    Number(b.outdated) - Number(a.outdated) ||
    a.tasks - b.tasks ||
    a.instance.launchedAt - b.instance.launchedAt ||
    compareText(a.instance.id, b.instance.id)
  );
}
