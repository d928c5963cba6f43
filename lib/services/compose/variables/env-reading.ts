import { resolve } from 'node:path';
import { ENV_FILE_LABEL } from '../../../base/names.ts';
import { shortList } from '../../../base/text/few.ts';
import { createSizeCounter } from '../limits.ts';
import { type LocalFiles, readReferencedText } from '../local-files.ts';
import type { ComposeProblem } from '../problems.ts';
import { OWN_NETWORKS_SETTING, WITHOUT_SETTING } from '../read/cluster-differences.ts';
import { LAYERS } from '../read/merge.ts';
import { STACK_SETTING } from '../read/stack-name.ts';
import type { EnvFileReading, ReadingWish, ServiceUse } from '../results.ts';
import { withBracesKept } from '../swarm/templates.ts';
import type { Translation } from '../translation.ts';
import {
  fieldAt,
  fieldsOf,
  itemsOf,
  mapServices,
  servicesOfTree,
  type Tree,
  type TreeFields,
  textOf,
  textsIn,
  withFields,
} from '../values/tree.ts';
import {
  composeEnvironment,
  type EnvironmentSources,
  literalEnvironment,
  type ServiceEnvironment,
  textsByName,
} from './environment.ts';
import { usesAt } from './service-uses.ts';

const SETTING = ['x-everswarm', 'env_file'] as const;
const SETTING_NAMES: readonly string[] = [SETTING[1], STACK_SETTING[1], WITHOUT_SETTING[1], OWN_NETWORKS_SETTING[1]];
const formatSetting = (reading: EnvFileReading): string => `\`${SETTING[0]}: { ${SETTING[1]}: ${reading} }\``;

const TOO_LARGE = 'makes the services too large with its env_file';

type LabelledServices = readonly { readonly labels: Readonly<Record<string, string>> }[];

/** What the cluster knows about the syntax with which a stack's `env_file`s were parsed at its last deployment. */
interface ReadingEvidence {
  readonly running?: LabelledServices | undefined;
  readonly previousReading?: EnvFileReading | undefined;
}

/**
 * Chooses whether a stack's `env_file`s are parsed as by `docker stack deploy` (`literal`) or as by Compose. A new
 * stack gets Compose's syntax. A running or removed stack keeps its syntax unless the user's setting changes it,
 * because a database keeps the password of its first start.
 */
export function chooseEnvFileReading(
  readingFacts: ReadingWish,
  { running = [], previousReading }: ReadingEvidence,
): EnvFileReading {
  if (readingFacts.chosen !== undefined) return readingFacts.chosen;
  if (running.length > 0) return readingOfServices(running);
  // A stack that was removed and is deployed again gets the `env_file` syntax that it had before. But if only Compose's
  // syntax can parse the files now, that syntax is chosen, because no stack ever ran with these files in the other one.
  return readingFacts.needsCompose ? 'compose' : (previousReading ?? 'compose');
}

export function readingOfServices(services: LabelledServices): EnvFileReading {
  return services.some(({ labels }) => labels[ENV_FILE_LABEL] === 'compose') ? 'compose' : 'literal';
}

interface Facts extends ReadingEvidence {
  readonly texts: EnvironmentSources['texts'];
}

/** Replaces `env_file` and `environment` of each service by one mapping. */
export const environments: Translation<Facts> = {
  gather: async (tree, files) => ({
    texts: await readTexts(tree, files),
    running: files.running,
    previousReading: files.previousReading,
  }),
  translate(tree, { variables, results }, { texts, ...evidence }) {
    const createSources = () => ({ texts, variables, weigh: createSizeCounter(TOO_LARGE) });
    const literally = createSources();
    const asCompose = createSources();
    const all = new Map(
      servicesOfTree(tree).map(([name, service]) => [
        name,
        { service, literal: literalEnvironment(service, literally), compose: composeEnvironment(service, asCompose) },
      ]),
    );
    const serviceReadings = [...all.values()];
    const failsLiterally = serviceReadings.some(({ literal }) => literal.problems.length > 0);
    const { chosen, problems } = readSetting(tree);
    const differences = findDifferences(serviceReadings, texts);
    const isReadableBothWays = !failsLiterally && serviceReadings.every(({ compose }) => compose.problems.length === 0);
    const readingFacts: ReadingWish = {
      chosen,
      previous: evidence.previousReading,
      needsCompose: failsLiterally,
      differs: differences.size > 0 || failsLiterally,
      ambiguous: isReadableBothWays
        ? [...differences].flatMap(([file, names]) => (names.size > 0 ? [...names] : file))
        : [],
      hasSettings: tree.fields.has(SETTING[0]),
    };
    const reading = chooseEnvFileReading(readingFacts, evidence);
    const chosenEnvironments = serviceReadings.map((readings) => readings[reading]);
    const mistakes = chosenEnvironments.flatMap((readings) => readings.problems);
    // Only a new stack is offered the literal syntax, because a change of the syntax could change a password.
    const isNew = !evidence.running?.length && evidence.previousReading === undefined;
    const mayBeLiteral = isNew && chosen === undefined && !failsLiterally;
    return {
      tree: mapServices(withFields(tree, { [SETTING[0]]: undefined }), (service, name) =>
        withFields(service, {
          environment: withBracesKept(all.get(name)?.[reading].values),
          env_file: undefined,
          [LAYERS]: undefined,
        }),
      ),
      problems: [...problems, ...(mayBeLiteral ? mistakes.map((mistake) => offerLiteral(mistake, tree)) : mistakes)],
      notes: chosenEnvironments.flatMap((readings) => readings.notes),
      warnings: reading === 'literal' && chosen === undefined ? warnOfDifferences(differences, tree) : [],
      results: {
        reading: readingFacts,
        uses: [
          ...(results.uses ?? []),
          ...[...all].flatMap(([name, readings]) => listEnvironmentUses(name, readings.service, readings[reading])),
        ],
        ...(chosen === undefined && readingFacts.differs && { needsSwarm: true }),
      },
    };
  },
};

/**
 * Lists the variables that a service's `environment` and `env_file`s use, and whether each has a value. Each `env_file`
 * is also listed as if it were a variable, because an optional file can be missing, and a script can leave a file
 * empty.
 */
function listEnvironmentUses(
  service: string,
  fields: TreeFields,
  { values, files }: ServiceEnvironment,
): readonly ServiceUse[] {
  const texts = new Map<string, Tree>([...files.flatMap(({ unset }) => [...unset]), ...fieldsOf(values)]);
  const fileUses = itemsOf(fields.fields.get('env_file')).map((entry): ServiceUse => {
    const name = textOf(fieldAt(entry, 'path')) ?? '';
    const hasLines = files.some((file) => file.name === name && file.values.size + file.unset.size > 0);
    return { service, path: ['env_file'], place: entry.place, name, gives: hasLines ? 'value' : 'empty', rest: 0 };
  });
  return [...[...texts].flatMap(([name, text]) => usesAt(service, ['environment', name], textsIn(text))), ...fileUses];
}

async function readTexts(tree: TreeFields, files: LocalFiles): Promise<EnvironmentSources['texts']> {
  const texts = new Map<string, string>();
  const tried = new Set<string>();
  const entries = servicesOfTree(tree).flatMap(([name, service]) => listEnvFiles(name, service));
  for (const { entry, isOptional, path } of entries) {
    const name = textOf(fieldAt(entry, 'path'));
    if (name === undefined || tried.has(name)) continue;
    if (isOptional && (await files.read(resolve(files.folder, name))) === undefined) continue;
    tried.add(name);
    files.onSecrets?.(resolve(files.folder, name), 'env_file');
    const text = await readReferencedText(files, name, entry.place, path);
    if (text !== undefined) texts.set(name, text);
  }
  return texts;
}

/**
 * Lists the `env_file` entries that any of the Compose files gives a service. A file may be missing (`isOptional`) if
 * its entry says `required: false`, or if a later Compose file has overridden the entry.
 */
function listEnvFiles(name: string, { fields }: TreeFields) {
  const merged = itemsOf(fields.get('env_file'));
  const entriesOfEachFile = itemsOf(fields.get(LAYERS)).flatMap((layer) => itemsOf(fieldAt(layer, 'env_file')));
  return [...merged, ...entriesOfEachFile].map((entry, index) => ({
    entry,
    isOptional: index >= merged.length || textOf(fieldAt(entry, 'required')) === 'false',
    path: ['services', name, 'env_file', ...(merged.length > 1 ? [index] : [])],
  }));
}

function readSetting(tree: TreeFields): {
  readonly chosen: EnvFileReading | undefined;
  readonly problems: readonly ComposeProblem[];
} {
  const setting = fieldAt(tree, ...SETTING);
  const settings = tree.fields.get(SETTING[0]);
  if (settings !== undefined && settings.kind !== 'fields') {
    const problem = {
      path: [SETTING[0]],
      value: textOf(settings),
      found: 'names no setting',
      remedy: formatSetting('compose'),
    };
    return { chosen: undefined, problems: [{ ...problem, place: settings.place }] };
  }
  const stack = fieldAt(tree, ...STACK_SETTING);
  if (stack !== undefined && textOf(stack) === undefined) {
    const problem = { place: stack.place, path: STACK_SETTING, found: 'is not a name', remedy: 'a name such as shop' };
    return { chosen: undefined, problems: [problem] };
  }
  const [other] = [...fieldsOf(settings)].filter(([name]) => !SETTING_NAMES.includes(name));
  if (other !== undefined) {
    const [name, { place }] = other;
    const problem = {
      place,
      path: [SETTING[0], name],
      found: 'is not a setting',
      remedy: SETTING_NAMES.map((one) => `\`${one}\``).join(' or '),
    };
    return { chosen: undefined, problems: [problem] };
  }
  const value = textOf(setting);
  if (value === 'literal' || value === 'compose') return { chosen: value, problems: [] };
  const mistake = {
    path: SETTING,
    value,
    found: 'is not a way to read an env_file',
    remedy: 'compose or literal',
  };
  return { chosen: undefined, problems: setting === undefined ? [] : [{ ...mistake, place: setting.place }] };
}

interface Readings {
  readonly service: TreeFields;
  readonly literal: ServiceEnvironment;
  readonly compose: ServiceEnvironment;
}

/**
 * Finds the variables whose values differ between the `env_file` syntax of `docker stack deploy` and that of Compose,
 * by their file. An empty set means that Compose can't read the file.
 */
function findDifferences(
  all: readonly Readings[],
  texts: EnvironmentSources['texts'],
): ReadonlyMap<string, ReadonlySet<string>> {
  const byFile = new Map<string, Set<string>>();
  const words = new Map(
    [...texts].map(([file, text]) => [file, new Set([...text.split(/[\s=]/), ...text.split(/[\s=:]/)])]),
  );
  for (const { service, literal, compose } of all) {
    for (const { place } of compose.problems) byFile.set(place.file, new Set());
    if (compose.problems.length > 0) continue;
    const literalValues = textsByName(fieldsOf(literal.values));
    const composeValues = textsByName(fieldsOf(compose.values));
    const files = itemsOf(service.fields.get(LAYERS))
      .flatMap((layer) => itemsOf(fieldAt(layer, 'env_file')))
      .map((entry) => textOf(fieldAt(entry, 'path')) ?? '');
    // Finds the variables that differ between the two parsers. Names that only `docker stack deploy`'s parser finds are
    // never printed, because they may be further lines of a quoted private key.
    const names = new Set(
      [...Object.keys(composeValues), ...Object.keys(literalValues)].filter(
        (name) => literalValues[name] !== composeValues[name],
      ),
    );
    for (const name of names) {
      const file = files.findLast((one) => words.get(one)?.has(name)) ?? 'env_file';
      const named = byFile.get(file) ?? new Set();
      byFile.set(file, Object.hasOwn(composeValues, name) ? named.add(name) : named);
    }
  }
  return byFile;
}

/**
 * Returns, for messages, the `x-everswarm` line that chooses the syntax of `env_file`, and where it goes. A Compose
 * file can have the key `x-everswarm` only once.
 */
export function describeReadingChoice(hasSettings: boolean) {
  return {
    line: (reading: EnvFileReading) => (hasSettings ? `\`${SETTING[1]}: ${reading}\`` : formatSetting(reading)),
    place: hasSettings ? `\`${SETTING[0]}\` in the Compose file` : 'the Compose file',
  };
}

/** Adds a second remedy to a mistake that an `env_file` has only in Compose's syntax. */
function offerLiteral(mistake: ComposeProblem, tree: TreeFields): ComposeProblem {
  const { line, place } = describeReadingChoice(tree.fields.has(SETTING[0]));
  return {
    ...mistake,
    remedy: `${mistake.remedy}. To keep each value as it is typed, add ${line('literal')} to ${place}`,
  };
}

/** Warns a stack that keeps the literal syntax, because a new stack from the same files would get other values. */
function warnOfDifferences(differences: ReadonlyMap<string, ReadonlySet<string>>, tree: TreeFields): readonly string[] {
  const { line, place } = describeReadingChoice(tree.fields.has(SETTING[0]));
  return [...differences].map(([file, names]) => {
    const what = names.size === 0 ? 'this file' : shortList([...names]);
    return (
      `${file}: \`docker compose\` and new stacks read ${what} differently, because this stack keeps quotes, $ and ` +
      `comments in its values. To give all stacks these values, add ${line('literal')} to ${place}. ` +
      `To change the values, which can lock an app out of its database, add ${line('compose')}`
    );
  });
}
