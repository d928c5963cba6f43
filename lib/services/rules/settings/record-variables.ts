/** A service's label records which of its variables have values, so that the next plan notices a lost value. */

import * as z from 'zod';
import { VARIABLES_LABEL } from '../../../base/names.ts';
import type { ServiceUse } from '../../compose/results.ts';
import { EDGE } from '../../compose/variables/service-uses.ts';
import { type ServiceSpec, withValue } from '../../docker/service-spec.ts';
import { isGuardedUse, isOfBuild, listBuildUses, listTaskUses } from '../accidents/service-variables.ts';
import { equalsFallback } from '../accidents/variable-sources.ts';
import type { ServiceRule } from '../rule.ts';

/**
 * Matches the Compose fields whose text can be read back from the running service. For other fields, only a service
 * label records that their variables had a value.
 */
const READABLE_FIELDS = /^(environment|command|entrypoint|healthcheck|labels|deploy)$/;
export const isReadableUse = ({ path }: ServiceUse): boolean => READABLE_FIELDS.test(`${path[0]}`);
export const isWholeField = (use: ServiceUse): boolean =>
  isReadableUse(use) && use.around?.every((side) => side === EDGE) === true;

const BUILD = 'build:';
/** Whether a key of `readVariablesLabel` is a variable that only the build gets. */
export const isBuildKey = (key: string): boolean => key.startsWith(BUILD);
export const labelKeyOf = (use: ServiceUse): string => (isOfBuild(use) ? `${BUILD}${use.name}` : use.name);

export const recordVariables: ServiceRule = ({ name, spec, current }, { results }) => {
  const isBuilt = results.built?.has(name) === true;
  const uses = [...listTaskUses(name, results), ...(isBuilt ? listBuildUses(name, results) : [])];
  const ofImage = isBuilt ? [] : [...(readVariablesLabel(current) ?? [])].filter(([key]) => isBuildKey(key));
  const record = new Map([...ofImage, ...listLabelEntries(uses.filter(isGuardedUse))]);
  const label = record.size === 0 ? undefined : JSON.stringify(Object.fromEntries(record));
  return { spec: withValue(spec, ['Labels', VARIABLES_LABEL], label) };
};

/**
 * Lists for a service label whether each variable of the Compose file has a value. A later entry overrides an earlier
 * entry. An empty variable that makes up a whole field needs no entry, because the service's spec shows that.
 */
function listLabelEntries(uses: readonly ServiceUse[]): readonly (readonly [string, boolean])[] {
  const given = uses.filter((use) => use.gives === 'value' && !equalsFallback(use));
  const others = uses.filter((use) => use.gives !== 'value' && !isWholeField(use));
  return [...given, ...others].map((use) => [labelKeyOf(use), use.gives === 'value']);
}

const RECORD = z.record(z.string(), z.boolean());

/** Reads from a spec's label whether each variable had a value. Earlier versions of Everswarm wrote no such label. */
export function readVariablesLabel(spec: ServiceSpec | undefined): ReadonlyMap<string, boolean> | undefined {
  try {
    return new Map(Object.entries(RECORD.parse(JSON.parse(spec?.Labels?.[VARIABLES_LABEL] ?? ''))));
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof z.ZodError) return undefined;
    throw error;
  }
}
