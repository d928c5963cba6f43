/** Decides which services the undo of `deploy --rollback` may touch, and to which specs they return. */
import { imageOf, nameOf, type ServiceSpec } from '../../docker/service-spec.ts';
import { withNamedNetworks } from '../../docker/spec-parts.ts';
import type { StackNow } from '../../model/stack-plan.ts';
import type { NumberedRelease } from '../../swarm/history.ts';
import { compareSpecs } from '../../swarm/specs/compare-specs.ts';
import type { ServiceChange } from '../../swarm/write-log.ts';
import { type KeptService, unpackAskedSpecs, unpackPreviousServices } from '../record/content.ts';

/** What the automatic rollback of `deploy --rollback` knows about the failed deployment. */
export interface FailedWrites {
  /** The stack's services and releases as they were when the failed deployment was planned. */
  readonly before: StackNow;
  readonly changes: readonly ServiceChange[];
}

/** By the full name of each written service: the spec that the command replaced; `undefined` for a new service. */
export type ReplacedSpecs = ReadonlyMap<string, ServiceSpec | undefined>;

/** The services that the undo of `deploy --rollback` may touch, and the specs to which they return. */
export interface UndoScope {
  /** The service specs that the failed deployment has replaced. The automatic rollback touches no other service. */
  readonly replaced: ReplacedSpecs;
  /** The stack as it was before the command. */
  readonly services: readonly KeptService[];
}

/**
 * Decides which services the undo of `deploy --rollback` touches, and which specs they get.
 * @param firstRun the command's release. If the person has repeated an interrupted command, it is the release of the
 * first run, whose writes are undone too.
 */
export function findUndoScope(failed: FailedWrites, firstRun: NumberedRelease, isRepeated: boolean): UndoScope {
  const { before, changes } = failed;
  const replacedByThisRun = changes.map(({ name, replaced }) => [name, replaced] as const);
  const replaced = new Map([...replacedByThisRun, ...(isRepeated ? inferEarlierWrites(firstRun, before) : [])]);
  const recorded = unpackPreviousServices(firstRun);
  const services = recorded.map((service) => {
    const name = nameOf({ Spec: service.spec });
    const spec = replaced.get(name);
    // Usually a service returns to the spec that the release stored before its first change. But Swarm may have rolled
    // the service back between that moment and the update. The service then returns to the spec that the update really
    // replaced.
    const isAsPlanned = spec === undefined || (!isRepeated && isSame(spec, findService(before, name)?.Spec, before));
    return isAsPlanned ? service : { ...service, spec: withNamedNetworks(spec, before.networks) };
  });
  return { replaced, services };
}

/**
 * Infers from the Swarm's services which of them an interrupted `deploy --rollback` has changed, because its log of
 * changes was lost with its process.
 */
function inferEarlierWrites(firstRun: NumberedRelease, now: StackNow): ReplacedSpecs {
  const byName = (specs: readonly ServiceSpec[]) => new Map(specs.map((Spec) => [nameOf({ Spec }), Spec]));
  const recorded = byName(unpackPreviousServices(firstRun).map(({ spec }) => spec));
  const asked = byName(unpackAskedSpecs(firstRun));
  const replaced = new Map<string, ServiceSpec | undefined>();
  for (const name of new Set([...recorded.keys(), ...asked.keys()])) {
    const [former, wanted, present] = [recorded.get(name), asked.get(name), findService(now, name)];
    const wasPlanned = wanted === undefined ? present === undefined : !isSame(former, wanted, now);
    const isRolledBack = present?.UpdateStatus?.State?.startsWith('rollback') === true;
    if (!wasPlanned || isRolledBack || isSame(former, present?.Spec, now)) continue;
    // Swarm's `PreviousSpec` shows what the interrupted command really replaced. If its image is neither the stored nor
    // the newly deployed one, Swarm had already rolled the stored spec back, so the service returns to `PreviousSpec`
    // instead.
    const previous = present?.PreviousSpec;
    const hasOtherImage = previous && former && ![former, wanted].map(imageOf).includes(imageOf(previous));
    replaced.set(name, hasOtherImage ? previous : former);
  }
  return replaced;
}

function findService({ services }: StackNow, name: string) {
  return services.find((service) => nameOf(service) === name);
}

function isSame(one: ServiceSpec | undefined, other: ServiceSpec | undefined, { networks }: StackNow): boolean {
  if (one === undefined || other === undefined) return one === other;
  return compareSpecs(one, other, networks).length === 0;
}
