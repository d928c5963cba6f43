/** Says which variables a service uses, and whether a plan changes the fields in which they stand. */

import { shortList } from '../../../base/text/few.ts';
import type { ServiceUse, TranslationResults } from '../../compose/results.ts';
import type { ServiceSpec } from '../../docker/service-spec.ts';
import type { SpecDifference } from '../../docker/spec-parts.ts';
import { textInSpec } from '../../swarm/specs/text-in-spec.ts';
import type { AccidentKind, Objection } from '../findings.ts';
import type { PlannedState } from '../result/planned-state.ts';
import { type Accident, objectToAccident } from './accident.ts';

/** Matches the Compose fields that can hold a secret. A service's label records the variables of these fields. */
const GUARDED_FIELDS =
  /^(environment|env_file|command|entrypoint|healthcheck\/test|(deploy\/)?labels|logging|secrets|configs|build\/(args|secrets|dockerfile_inline))(\/|$)/;

export const isGuardedUse = ({ path }: ServiceUse): boolean => GUARDED_FIELDS.test(path.join('/'));
export const isOfBuild = ({ path }: ServiceUse): boolean => path[0] === 'build';

export function listTaskUses(name: string, { uses = [] }: TranslationResults): readonly ServiceUse[] {
  return uses.filter((use) => use.service === name && !isOfBuild(use));
}

/** Lists the variables that a service's build uses, including the builds of its base images. */
export function listBuildUses(name: string, { uses = [], builds }: TranslationResults): readonly ServiceUse[] {
  const owners = new Set([builds?.get(name)?.owner ?? name]);
  for (const one of owners) for (const [, base] of builds?.get(one)?.recipe.bases ?? []) owners.add(base);
  return uses.filter((use) => owners.has(use.service) && isOfBuild(use));
}

/** A variable in a field that a plan gives a new service, or changes in a running service. */
export interface ChangedUse {
  readonly use: ServiceUse;
  readonly spec: ServiceSpec;
  readonly current: ServiceSpec | undefined;
}

/** Lists the variables in the fields that a plan changes. Those of a build count only if the image is built. */
export function listChangedUses({ planned, changes, results, intent }: PlannedState): readonly ChangedUse[] {
  const changed = new Map(changes.filter(({ kind }) => kind === 'service').map((one) => [one.name, one.differences]));
  return planned.flatMap(({ name, spec, current }) => {
    const differences = changed.get(name);
    if (differences === undefined) return [];
    const isBuilt = results.built?.has(name) === true || intent.toBuild?.has(name) === true;
    const uses = [...listTaskUses(name, results), ...(isBuilt ? listBuildUses(name, results) : [])];
    return uses.map((use) => ({ use, spec, current })).filter((one) => changesField(one, differences));
  });
}

function changesField({ use, spec, current }: ChangedUse, differences: readonly SpecDifference[]): boolean {
  const [field] = use.path;
  if (current === undefined || field === 'env_file') return true;
  if (field === 'build') return differences.some(({ kind }) => kind === 'image');
  if (isGuardedUse(use)) return textInSpec(current, use.path) !== textInSpec(spec, use.path);
  if (field === 'image') return differences.some(({ kind, digestChange }) => kind === 'image' && !digestChange);
  return differences.some(({ kind }) => !['image', 'variable', 'tasks'].includes(kind));
}

/** Says what happens to one variable. `services` names the services that are affected, for the message. */
type DescribeVariable = (use: ServiceUse, services: string) => Pick<Accident, 'subject' | 'found' | 'remedy' | 'when'>;

/** Makes one objection for each variable, however many services use it. The variable's name is its `--skip`. */
export function objectToVariables(
  kind: AccidentKind,
  uses: readonly ServiceUse[],
  describe: DescribeVariable,
): readonly Objection[] {
  return [...Map.groupBy(uses, ({ name }) => name)].flatMap(([name, [use, ...others]]) => {
    if (use === undefined) return [];
    const services = shortList([...new Set([use, ...others].map(({ service }) => service))]);
    const { service, path } = use;
    return objectToAccident(kind, { service, path, setting: name, skip: name, ...describe(use, services) });
  });
}
