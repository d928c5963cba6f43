import { compareText } from '../../../base/text/text-order.ts';
import { counted } from '../../../base/text/words.ts';
import type { ClusterWithQuorum } from '../../../cluster/cluster.ts';
import { localDataOf } from '../../../cluster/disks/local-data.ts';
import type { LoadsNoted, UnplacedTasks } from '../../../cluster/input.ts';
import { nodesWithRuns } from '../../../cluster/jobs/places.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { GroupSize } from '../../../cluster/records.ts';
import type { LoadsSeen } from '../../../cluster/seen/loads-seen.ts';
import { rangeOf } from '../../../spec/groups/groups.ts';
import { allVotersWork } from '../disruption-budget.ts';
import type { Draft } from '../draft.ts';
import { hasLocalData, hasRisks, keptGroups } from './kept-for-data.ts';
import { type HomelessTasks, type LaunchableMachine, type PackingMachine, pack } from './packing.ts';
import { type ElasticGroup, isUnknown, launchableOf, loadOf, type OwnPlace, occupied, placesOf } from './places.ts';
import { spareMachines } from './spare-machines.ts';

const NOTHING: LoadsNoted = { unplaced: [], spare: [], unreserved: [] };

/**
 * Chooses the sizes of groups with a range. Tasks without a place get machines at once. A machine whose tasks fit on the
 * others leaves after a while, because the next task may need it.
 */
export function planSizes(cluster: ClusterWithQuorum, draft: Draft): void {
  const elastic = cluster.sizedGroups.flatMap((sized): ElasticGroup[] => {
    const range = rangeOf(sized.group.spec);
    return range === undefined ? [] : [{ ...sized, range }];
  });
  if (elastic.length === 0) return;
  const before = cluster.lastLoads ?? NOTHING;
  draft.noteLoads(before);
  const fresh = elastic.filter(({ group }) => cluster.records.sizes?.has(group.name) !== true);
  for (const one of fresh) {
    choose(cluster, draft, one, one.size, one.size === one.range.min ? 'no task needs more' : 'as many as it had');
  }
  const { loads } = cluster.observation;
  if (loads === undefined) draft.askAboutLoads([...new Set(elastic.map(({ group }) => group.spec.instanceType))]);
  if (fresh.length > 0 || loads?.seen !== true) return;
  const scene = { elastic, loads: loads.value, places: placesOf(cluster, loads.value) };
  const unplaced = grow(cluster, draft, scene);
  const isNeeded = unplaced.some(({ isHopeless }) => !isHopeless);
  // Machines in a zone with an outage may seem to have room (Safety 7).
  // A list that is cut may lack the tasks of a machine that seems to be empty.
  const mayShrink = !isNeeded && !loads.value.isCut && (cluster.observation.outages ?? []).length === 0;
  const spare = mayShrink ? spareOf(cluster, before, scene, (id) => hasLocalData(cluster, id)) : [];
  const mayKeep = mayShrink && hasRisks(cluster);
  const kept = mayKeep
    ? keptGroups(
        cluster,
        spare,
        spareOf(cluster, before, scene, () => false),
      )
    : [];
  draft.noteLoads({
    unplaced,
    spare: spare.map(({ group, since }) => ({ group, since })),
    unreserved: loads.value.services
      .flatMap(({ name, mode, reserved }) => (mode !== 'global' && isUnknown(reserved) ? [name] : []))
      .toSorted(compareText),
    ...(kept.length > 0 && { kept }),
    ...(loads.value.isCut && { isCut: true }),
  });
  shrink(cluster, draft, elastic, spare);
}

interface Scene {
  readonly elastic: readonly ElasticGroup[];
  readonly loads: LoadsSeen;
  readonly places: readonly OwnPlace[];
}

/** Has machines launched for tasks that Swarm can't place. @returns these tasks */
function grow(cluster: ClusterWithQuorum, draft: Draft, scene: Scene): readonly UnplacedTasks[] {
  const { elastic, loads } = scene;
  // With a list that is cut, full machines seem to have room. Swarm has found none.
  const places = loads.isCut ? [] : scene.places;
  const byName = loads.services.toSorted((a, b) => compareText(a.name, b.name));
  const waiting = byName.flatMap((service) => {
    const refused = service.tasks.filter(({ nodeId, refusal }) => nodeId === undefined && refusal !== undefined);
    const count = refused.reduce((sum, one) => sum + one.count, 0);
    return count === 0 ? [] : [{ load: loadOf(service, count), refusal: refused[0]?.refusal ?? '' }];
  });
  if (waiting.length === 0) return [];
  const launchable = launchableOf(cluster, loads, elastic);
  const tasks = waiting.map(({ load }) => load);
  const { launches, homeless } = pack(tasks, [...places, ...startingOf(scene, launchable)], launchable);
  for (const one of elastic) {
    const more = launches.get(one.group.name) ?? 0;
    if (more === 0) continue;
    const names = tasks.filter(({ name }) => !homeless.some((other) => other.name === name)).map(({ name }) => name);
    choose(cluster, draft, one, one.size + more, `tasks of ${names.join(', ') || tasks[0]?.name} found no room`);
  }
  const withoutNew = new Set(pack(tasks, places).homeless.map(({ name }) => name));
  return waiting.map(({ load: { name, count }, refusal }): UnplacedTasks => {
    const left = homeless.find((one) => one.name === name);
    if (left !== undefined)
      return { service: name, count: left.count, why: WHY[left.why], isHopeless: left.why !== 'full' };
    if (withoutNew.has(name)) return { service: name, count, why: 'a new machine is starting', isHopeless: false };
    // The next pass no longer sees it if Swarm has only been slower.
    return { service: name, count, why: refusal, isHopeless: false };
  });
}

const WHY: Readonly<Record<HomelessTasks['why'], string>> = {
  'too large': 'a task reserves more than a new machine has. Choose a larger `instanceType`, or reserve less',
  constraints: 'no group that can grow meets the constraints or the platform of the service',
  full: 'the group has as many machines as its `max` allows',
};

/** Machines that are still starting will have room, too. Those that an outage has taken will not. */
function startingOf({ elastic, places }: Scene, launchable: readonly LaunchableMachine[]): readonly PackingMachine[] {
  return elastic.flatMap(({ group, size, staying }) => {
    const next = launchable.find((one) => one.group === group.name);
    const ready = places.filter((place) => place.group === group.name).length;
    const lost = staying.filter(
      ({ instance }) => instance.state === 'unknown' && !places.some(({ instanceId }) => instanceId === instance.id),
    );
    if (next === undefined) return [];
    return Array.from({ length: Math.max(0, size - ready - lost.length) }, (_, index): PackingMachine => {
      return { id: `starting ${group.name} ${index}`, facts: next.facts, free: next.room, held: new Map() };
    });
  });
}

interface Spare {
  readonly group: string;
  /** Machines that could leave now, the first ones first. */
  readonly instanceIds: readonly string[];
  /** Since when at least one machine is not needed, at least two, and so on. */
  readonly since: readonly number[];
}

function spareOf(
  cluster: ClusterWithQuorum,
  before: LoadsNoted,
  { elastic, loads, places }: Scene,
  mustStay: (instanceId: string | undefined) => boolean,
): readonly Spare[] {
  return elastic.flatMap(({ group: { name }, size, range }): readonly Spare[] => {
    const own = places.filter(({ group }) => group === name);
    const missing = Math.max(0, size - own.length);
    const others = places.filter(({ group }) => group !== name);
    const fixed = new Set(own.filter(({ instanceId }) => mustStay(instanceId)).map(({ id }) => id));
    const machines = occupied(cluster, loads, own).map((one) => (fixed.has(one.id) ? { ...one, isFixed: true } : one));
    const ids = spareMachines(machines, others, size - range.min - missing);
    const count = Math.min(size - range.min, missing + ids.length);
    const known = before.spare.find(({ group }) => group === name)?.since.slice(0, count) ?? [];
    const since = [...known, ...Array.from({ length: count - known.length }, () => cluster.now)];
    const instanceIds = ids.flatMap((id) => own.find((place) => place.id === id)?.instanceId ?? []);
    return count === 0 ? [] : [{ group: name, instanceIds, since }];
  });
}

/** Lets machines leave that no task has needed for a while. One group at a time, because each counts on the others. */
function shrink(
  cluster: ClusterWithQuorum,
  draft: Draft,
  elastic: readonly ElasticGroup[],
  spare: readonly Spare[],
): void {
  for (const { group, instanceIds, since } of spare) {
    const own = elastic.find((one) => one.group.name === group);
    const patience = cluster.records.sizes?.get(group)?.patience ?? LIMITS.spare;
    const due = since.filter((one) => cluster.now - one >= patience).length;
    if (own === undefined || due === 0) continue;
    const { size, staying } = own;
    const missing = size - staying.length;
    // These launches have not succeeded, and no task needs them now.
    if (missing > 0) {
      choose(cluster, draft, own, size - Math.min(due, missing), 'its tasks no longer need more machines');
      return;
    }
    const leaving = instanceIds.slice(0, due);
    const isCalm = draft.isIdle && !draft.isHeld('rollout') && own.group.pause === undefined && allVotersWork(cluster);
    if (leaving.length === 0 || !isCalm || !localDataOf(cluster).isComplete) continue;
    // A run can't move to another machine.
    const busy = nodesWithRuns(cluster);
    if (leaving.some((id) => cluster.nodesOn(id).some((node) => busy.has(node.id)))) continue;
    const what = `the tasks of ${counted(leaving.length, 'machine')} fit on the others`;
    choose(cluster, draft, own, size - leaving.length, what, leaving);
    return;
  }
}

/**
 * A group that grows soon after it has shrunk keeps its next spare machines for twice as long. So no load makes it change
 * all the time.
 */
function choose(
  { records, now }: ClusterWithQuorum,
  draft: Draft,
  { group: { name } }: ElasticGroup,
  size: number,
  reason: string,
  leaving?: readonly string[],
): void {
  const last = records.sizes?.get(name);
  const shrinks = last !== undefined && size < last.size;
  const patience = last?.patience ?? LIMITS.spare;
  const isTooSoon = !shrinks && last?.shrunkAt !== undefined && now - last.shrunkAt < patience;
  const record: GroupSize = {
    group: name,
    size,
    at: now,
    reason,
    leaving,
    shrunkAt: shrinks ? now : last?.shrunkAt,
    patience: isTooSoon ? Math.min(2 * patience, LIMITS.spareCap) : shrinks ? last.patience : undefined,
  };
  draft.act({ kind: 'chooseSize', record, reason });
}
