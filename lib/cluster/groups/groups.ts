import { compareText } from '../../base/text/text-order.ts';
import { configHash } from '../../spec/groups/config-hash.ts';
import type { GroupSpec } from '../../spec/spec.ts';
import type { PlanInput } from '../input.ts';
import { wasImageRefused } from '../launches/refused-image.ts';
import type { Records, RolloutRecord } from '../records.ts';
import type { InstanceSeen, InstanceState } from '../seen/observation.ts';

/** A declared group with the state of its rollout. */
export interface Group {
  readonly name: string;
  readonly spec: GroupSpec;
  /** Hash of the declared configuration; `undefined`: its image was never pinned. */
  readonly hash: string | undefined;
  readonly rollout: RolloutRecord;
  /** Set while the rollout of this configuration is paused. */
  readonly pause: RolloutRecord['pause'];
  /**
   * The spec version for launches. In a paused or unbuildable group, lost machines come back with the last good
   * configuration, unless its image is gone.
   */
  readonly version: number;
}

/** The declared groups, sorted by name, so that their order in the spec doesn't change the plan. */
export function declaredGroups({
  committed,
  records,
  lastGoodGroups: former,
  unbuildable,
}: Pick<PlanInput, 'committed' | 'records' | 'lastGoodGroups' | 'unbuildable'>): readonly Group[] {
  return Object.entries(committed.spec.groups)
    .map(([name, spec]): Group => {
      const image = ownEntry(committed.images, name);
      const hash = image === undefined ? undefined : configHash(spec, image, name);
      const none = { group: name, good: undefined, pause: undefined, resumedAt: undefined };
      const rollout = records.rollouts.get(name) ?? none;
      const pause = rollout.pause?.hash === hash ? rollout.pause : undefined;
      const good = pause !== undefined || unbuildable?.has(name) ? former.get(name) : undefined;
      const isGone = good !== undefined && wasImageRefused(records, name, good.image.imageId);
      const version = good === undefined || isGone ? committed.version : good.version;
      return { name, spec, hash, rollout, pause, version };
    })
    .sort((a, b) => compareText(a.name, b.name));
}

/** True if the machine has another configuration than its group declares. Without the tag it counts as up to date. */
export function isOutdated({ group, instance }: { readonly group: Group; readonly instance: InstanceSeen }): boolean {
  return group.hash !== undefined && instance.configHash !== undefined && instance.configHash !== group.hash;
}

export function ownEntry<T>(record: Readonly<Record<string, T>>, key: string): T | undefined {
  return Object.hasOwn(record, key) ? record[key] : undefined;
}

/** The logical IDs that a group declares, in address order. A group declared by size has none. */
export function logicalIdsOf(group: GroupSpec): readonly string[] {
  return group.allocation.kind === 'logicalIds' ? [...group.allocation.logicalIds].sort(compareText) : [];
}

/** The name of a logical ID's launch record. */
export function slotOfLogicalId(logicalId: string): string {
  return logicalId;
}

/** The name of the launch record for one zone of a group declared by size. */
export function slotOfZone(group: string, zone: string): string {
  return `${group}/${zone}`;
}

/** Logical IDs that had a launch and are no longer declared, in address order. */
export function formerIdsOf(groups: readonly Group[], { launches }: Records): readonly string[] {
  const declared = new Set(groups.flatMap(({ spec }) => logicalIdsOf(spec)));
  return [...launches.keys()].filter((slot) => !slot.includes('/') && !declared.has(slot)).sort(compareText);
}

const LIVE: ReadonlySet<InstanceState> = new Set(['pending', 'running', 'unknown']);

/** True for a pending or running instance, and for one that EC2 can't describe now. */
export function isLive(instance: InstanceSeen): boolean {
  return LIVE.has(instance.state);
}
