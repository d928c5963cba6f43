import { createHash } from 'node:crypto';
import { VERSION_LABEL } from '../compose/objects.ts';
import { fieldAt, fieldsOf } from '../compose/values/tree.ts';
import { type ServiceSpec, shortName, withValue } from '../docker/service-spec.ts';
import { REPLICAS, type SpecDifference } from '../docker/spec-parts.ts';
import type { PlanIntent } from '../model/plan-input.ts';
import type { PlanSource, StackChange, StackNow, StartWatch } from '../model/stack-plan.ts';
import { listRuledTexts, ruleOnFindings } from '../rules/effects.ts';
import type { AdjustedService, RuleResult } from '../rules/rule.ts';
import type { DockerWrite } from '../swarm/answers.ts';
import { compareSpecs } from '../swarm/specs/compare-specs.ts';
import { runsOnce } from '../swarm/specs/condition.ts';
import { withAccessOf } from '../swarm/specs/private-host.ts';
import { withoutScaledNumber } from '../swarm/specs/scaling-of.ts';
import { isSharing } from '../swarm/specs/sharing.ts';

/**
 * Turns the API requests (writes) that `docker stack deploy` would make into the changes of a plan, in the order of the
 * Compose files. A request that changes nothing is dropped.
 * @param adjusted the services as the deploy rules have adjusted them, by the ID of their request
 */
export function listChanges(
  writes: readonly DockerWrite[],
  adjusted: ReadonlyMap<string, AdjustedService>,
  { source, before, intent }: { readonly source: PlanSource; readonly before: StackNow; readonly intent: PlanIntent },
): readonly StackChange[] {
  const changes = writes.flatMap((write): readonly StackChange[] => {
    const result: RuleResult = adjusted.get(write.id) ?? {};
    const change = toStackChange({ ...write, body: result.spec ?? write.body }, before);
    if (change === undefined) return [];
    const fileLines = change.kind === 'service' ? (source.lines?.get(change.name) ?? []) : [];
    return [
      {
        ...change,
        differences: withoutDefaults(change.differences, write, before),
        bounds: result.bounds,
        watch: createStartWatch(result),
        ...(result.rangesUntilSuccess && { rangesUntilSuccess: result.rangesUntilSuccess }),
        lines: [...fileLines, ...listRuledTexts(ruleOnFindings(result.findings ?? [], intent), 'line')],
        ...(fileLines.length > 0 && { fileLines }),
      },
    ];
  });
  // The changes follow the order of the Compose files, because Docker's own order is random.
  const declared = listDeclaredOrder(source, before);
  const placeOf = ({ name }: StackChange): number =>
    declared.includes(name) ? declared.indexOf(name) : declared.length;
  return changes.toSorted((a, b) => placeOf(a) - placeOf(b));
}

function listDeclaredOrder({ tree }: PlanSource, { conditions }: StackNow): readonly string[] {
  if (tree === undefined) return [...conditions.keys()].sort();
  return [...fieldsOf(fieldAt(tree, 'services')).keys()];
}

function createStartWatch({ newDisks, owner, startLimit, needsSecondLook = false }: RuleResult): StartWatch {
  return { newDisks, ...(owner && { owner }), startLimit, needsSecondLook };
}

const KINDS = { services: 'service', networks: 'network', secrets: 'secret', configs: 'config' } as const;

function toStackChange(
  { id, method, path, body, current }: DockerWrite,
  { stack, networks }: StackNow,
): Omit<StackChange, 'lines'> | undefined {
  const kind = KINDS[(path.split('/')[1] ?? '') as keyof typeof KINDS];
  const name = body?.Labels?.[VERSION_LABEL] ?? shortName((current?.Spec ?? body)?.Name ?? path, stack);
  const base = current && hashStableParts(current.Spec);
  const change = { id, kind, name, spec: body ?? undefined, differences: [], base };
  if (method === 'DELETE') return { ...change, verb: 'remove' };
  if (current === undefined) return { ...change, verb: 'add' };
  const differences = compareSpecs(current.Spec, body ?? {}, networks);
  return differences.length === 0 ? undefined : { ...change, verb: 'change', differences };
}

/**
 * Hashes a spec without the parts that may change while a release runs: the replicas of a service that autoscales or
 * shares a disk, and the labels of a private host.
 */
function hashStableParts(spec: ServiceSpec): string {
  const stable = isSharing(spec) ? withValue(spec, REPLICAS, undefined) : withoutScaledNumber(spec);
  return createHash('sha256')
    .update(JSON.stringify(withAccessOf(stable, {})))
    .digest('hex');
}

/**
 * Leaves out the differences in `update_config` and `rollback_config` that come only from Everswarm's defaults, because
 * the plan describes those in lines of their own.
 */
function withoutDefaults(
  differences: readonly SpecDifference[],
  { current, body }: DockerWrite,
  { networks }: StackNow,
): readonly SpecDifference[] {
  const asked = new Set(compareSpecs(current?.Spec ?? {}, body ?? {}, networks).map(({ kind }) => kind));
  // `deploy` sets `update_config` of a service that runs once, whatever the Compose files say.
  if (runsOnce(current?.Spec ?? {})) asked.delete('updateConfig');
  const remaining = differences.filter(
    ({ kind }) => asked.has(kind) || (kind !== 'updateConfig' && kind !== 'rollbackConfig'),
  );
  return remaining.length > 0 ? remaining : differences;
}
