/** Keeps a running service from losing a value because a variable is unset or empty. */

import * as z from 'zod';
import { VARIABLES_LABEL } from '../../../base/names.ts';
import { shortList } from '../../../base/text/few.ts';
import { formatPath } from '../../../spec/read/problems.ts';
import type { ComposeProblem } from '../../compose/problems.ts';
import type { ServiceUse, TranslationResults } from '../../compose/results.ts';
import { EDGE, withoutQuoting } from '../../compose/variables/service-uses.ts';
import { containerOf, type ServiceSpec, variableOf, withValue } from '../../docker/service-spec.ts';
import { textInSpec } from '../../swarm/specs/text-in-spec.ts';
import { asWarning, type Objection } from '../findings.ts';
import type { ServiceRule } from '../rule.ts';

/**
 * Matches the Compose fields that can hold a secret, where `deploy` refuses a variable that loses its value. In other
 * fields, the plan shows what an empty variable changes.
 */
const GUARDED_FIELDS =
  /^(environment|env_file|command|entrypoint|healthcheck\/test|(deploy\/)?labels|logging|secrets|configs|build\/(args|secrets|dockerfile_inline))(\/|$)/;
/**
 * Matches the Compose fields whose text can be read back from the running service. For other fields, only a service
 * label records that their variables had a value.
 */
const READABLE_FIELDS = /^(environment|command|entrypoint|healthcheck|labels|deploy)$/;

const BUILD = 'build:';
/** Whether a key of `readVariablesLabel` is a variable that only the build gets. */
export const isBuildKey = (key: string): boolean => key.startsWith(BUILD);
const isOfBuild = ({ path }: ServiceUse): boolean => path[0] === 'build';
const keyOf = (use: ServiceUse): string => (isOfBuild(use) ? `${BUILD}${use.name}` : use.name);
const isWholeField = ({ around, path }: ServiceUse): boolean =>
  READABLE_FIELDS.test(`${path[0]}`) && around?.every((side) => side === EDGE) === true;

/**
 * Refuses a deployment in which a variable of the Compose file has lost the value that the running service got. It also
 * records in a service label which variables have values.
 */
export const keepVariableValues: ServiceRule = ({ name, spec, current }, { results }) => {
  const isBuilt = results.built?.has(name) === true;
  const uses = [...listTaskUses(name, results), ...(isBuilt ? listBuildUses(name, results) : [])];
  const ofImage = isBuilt ? [] : [...(readVariablesLabel(current) ?? [])].filter(([key]) => isBuildKey(key));
  const record = new Map([...ofImage, ...listLabelEntries(uses)]);
  const label = record.size === 0 ? undefined : JSON.stringify(Object.fromEntries(record));
  const labelled = withValue(spec, ['Labels', VARIABLES_LABEL], label);
  if (current === undefined) return { spec: labelled };
  const selectUses = (verdict: Verdict) => uses.filter((use) => judgeUse(use, current, spec) === verdict);
  const lost = selectUses('lost');
  const hasFile = uses.some(({ path }) => path[0] === 'env_file');
  const gone = hasFile ? listRemovedVariables(current, spec) : [];
  const objections = lost.map(
    (use): Objection => ({ kind: 'mistakeInFiles', problem: { path: use.path, ...describeLostValue(use) } }),
  );
  const warnings = [
    ...selectUses('replaced').map(
      (use) => `${formatFieldPath(use)} loses the value of ${use.name}, and gets its default`,
    ),
    ...selectUses('unknown').map(
      (use) => `${formatFieldPath(use)} gets no value from ${use.name}. It may have had one until now`,
    ),
    ...(gone.length === 0 ? [] : [`${name} loses ${shortList(gone)}. If you don't mean that, check its env_file`]),
  ];
  return { spec: labelled, findings: [...objections, ...warnings.map(asWarning)] };
};

/** Refuses a build that lacks a variable with which the running image was built. This is checked before the build. */
export function findValuesLostByBuild(
  name: string,
  results: TranslationResults,
  current: ServiceSpec | undefined,
): readonly ComposeProblem[] {
  return listBuildUses(name, results)
    .filter((use) => current !== undefined && judgeUse(use, current, {}) === 'lost')
    .map((use) => ({ place: use.place, path: ['services', use.service, ...use.path], ...describeLostValue(use) }));
}

/** Whether a build has variables without a value. Only the running services tell whether that loses a value. */
export function buildLacksValues({ uses = [] }: TranslationResults): boolean {
  return uses.some((use) => isOfBuild(use) && isGuarded(use) && use.gives !== 'value' && use.gives !== 'default');
}

const isGuarded = ({ path }: ServiceUse): boolean => GUARDED_FIELDS.test(path.join('/'));

function listTaskUses(name: string, { uses = [] }: TranslationResults): readonly ServiceUse[] {
  return uses.filter((use) => use.service === name && !isOfBuild(use) && isGuarded(use));
}

/** Lists the variables that a service's build uses, including the builds of its base images. */
function listBuildUses(name: string, { uses = [], builds }: TranslationResults): readonly ServiceUse[] {
  const owners = new Set([builds?.get(name)?.owner ?? name]);
  for (const one of owners) for (const [, base] of builds?.get(one)?.recipe.bases ?? []) owners.add(base);
  return uses.filter((use) => owners.has(use.service) && isOfBuild(use) && isGuarded(use));
}

/**
 * Lists for a service label whether each variable of the Compose file has a value. A later entry overrides an earlier
 * entry. An empty variable that makes up a whole field needs no entry, because the service's spec shows that.
 */
function listLabelEntries(uses: readonly ServiceUse[]): readonly (readonly [string, boolean])[] {
  const given = uses.filter(({ gives }) => gives === 'value');
  const others = uses.filter((use) => use.gives !== 'value' && !isWholeField(use));
  return [...given, ...others].map((use) => [keyOf(use), use.gives === 'value']);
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

/**
 * What a deployment does to the value that a running service got from a `${VARIABLE}`. It is `kept`, `lost`, or
 * `replaced` by the default in the Compose file. `unknown` means that the variable has no value now, and that nothing
 * shows whether it had one.
 */
type Verdict = 'kept' | 'lost' | 'replaced' | 'unknown';

function judgeUse(use: ServiceUse, current: ServiceSpec, spec: ServiceSpec): Verdict {
  if (use.gives === 'value') return 'kept';
  const record = readVariablesLabel(current);
  const had = record?.get(keyOf(use));
  if (use.path[0] === 'env_file') return had && listRemovedVariables(current, spec).length > 0 ? 'lost' : 'kept';
  const old = textInSpec(current, use.path) ?? '';
  if (withoutQuoting(old) === '' || old === textInSpec(spec, use.path)) return 'kept';
  if (use.gives === 'default') return had ? 'replaced' : 'kept';
  return had || isWholeField(use) ? 'lost' : judgeUnrecordedUse(use, old, record);
}

/**
 * Decides whether a deployment takes a variable's value away, if the running service's label doesn't record that the
 * variable had a value.
 */
function judgeUnrecordedUse(
  use: ServiceUse,
  runningText: string,
  record: ReadonlyMap<string, boolean> | undefined,
): Verdict {
  if (record?.get(keyOf(use)) === false) return 'kept';
  if (READABLE_FIELDS.test(`${use.path[0]}`)) return fillsGap(runningText, use) ? 'lost' : 'kept';
  return record === undefined ? 'unknown' : 'kept';
}

/**
 * How many characters on each side of a `${VARIABLE}` are compared with the running service's text, to find out whether
 * the variable had a value. The text further away may have changed.
 */
const CONTEXT_LENGTH = 3;

/**
 * Whether a field of the running service has text at the place where an empty `${VARIABLE}` leaves a gap in the field's
 * new text.
 */
function fillsGap(old: string, { around: [before, after] = ['', ''] }: ServiceUse): boolean {
  const text = `${EDGE}${withoutQuoting(old)}${EDGE}`;
  if (text.includes(`${before}${after}`)) return false;
  const left = before.slice(-CONTEXT_LENGTH);
  const right = after.slice(0, CONTEXT_LENGTH);
  const start = text.includes(before) ? text.indexOf(before) + before.length : text.indexOf(left) + left.length;
  return text.includes(left) && !text.startsWith(right, start) && text.includes(right, start);
}

function listRemovedVariables(current: ServiceSpec, spec: ServiceSpec): readonly string[] {
  const names = (containerOf(current).Env ?? []).flatMap((one) => /^[^=]+(?==.)/s.exec(one)?.[0] ?? []);
  return names.filter((name) => variableOf(spec, name) === undefined);
}

const formatFieldPath = ({ service, path }: ServiceUse): string => formatPath(['services', service, ...path]);

function describeLostValue(use: ServiceUse): Pick<ComposeProblem, 'found' | 'remedy'> {
  const { name, gives, file, isBare, path } = use;
  const running = isOfBuild(use) ? 'the running image was built with one' : 'the running service has one';
  const lacks = gives === 'empty' ? 'is empty' : 'has no value';
  const onPurpose = 'To remove the value on purpose,';
  if (path[0] === 'env_file') {
    return {
      found: `needs ${name}, which is missing or empty, while the running service has variables from it`,
      remedy: 'the file with its lines. To remove its variables on purpose, take it out of `env_file`',
    };
  }
  if (gives === 'part') {
    return {
      found: `needs ${name}, whose line in ${file ?? '.env'} refers to a variable without a value, while ${running}`,
      remedy: `a value for that variable, or single quotes to keep a $. ${onPurpose} write \${NAME:-} in that line`,
    };
  }
  if (file !== undefined && !isBare) {
    return {
      found: `is empty in ${file}, while the running service has a value`,
      remedy: `a value for ${name} there. ${onPurpose} delete its line`,
    };
  }
  const hint = gives === 'empty' ? '; an empty variable of the shell counts more than .env' : '';
  const removal = !isBare ? `write \${${name}:-}` : `delete this entry${file === undefined ? '' : ` in ${file}`}`;
  return {
    found: `needs the variable ${name}, which ${lacks}, while ${running}`,
    remedy: `${name}=… before the command or in .env${hint}. ${onPurpose} ${removal}`,
  };
}
