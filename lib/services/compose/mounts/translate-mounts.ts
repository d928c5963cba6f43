import { findMountLeaks } from '../leaks/mount-leaks.ts';
import type { ComposeProblem } from '../problems.ts';
import type { LeftOut } from '../results.ts';
import type { Translation } from '../translation.ts';
import { fieldAt, itemsOf, mapServices, servicesOfTree, withFields } from '../values/tree.ts';
import { parseMountEntry } from './binds.ts';
import { isAboutSource, offerAnswerLines } from './evidence/answers.ts';
import { holdsCode } from './evidence/survey.ts';
import { type BindWithFate, decideMountFates, findDeployedMountKind, isInImage } from './fates.ts';
import { type GatheredMounts, gatherMounts, listSentMountFiles } from './gather.ts';
import { type SourceRefusal, writesDatabase } from './judge.ts';
import { isLasting } from './labels.ts';
import { FILE_LIMITS, findExceededFileLimit, findExceededPackedLimit } from './limits.ts';
import { describeMachineMounts } from './machine-paths.ts';
import { pathBelow, volumeKeyOf } from './paths.ts';
import { rewriteServiceMounts, withDeclarations } from './rewrite.ts';
import {
  collectMountNotes,
  describeMount,
  describeScratchMounts,
  describeSentIgnoredFiles,
  skippedDatabaseWarning,
  warnOfFoldersWithoutDisk,
  warnOfSeparateTempFolders,
  warnOfUnsharedFolders,
} from './words.ts';
import { withCopySteps } from './writable/steps.ts';

/** Turns mounts of this computer's files and folders into configs, secrets and volumes (docs/apps/mounts.md). */
export const translateMounts: Required<Translation<GatheredMounts>> = {
  gather: gatherMounts,
  translate(tree, project, facts) {
    const all = decideMountFates(facts);
    const rewritten = new Map(
      servicesOfTree(tree).flatMap(([name, service]) => {
        const serviceBinds = all.filter((one) => one.service === name);
        return serviceBinds.length === 0 ? [] : [[name, rewriteServiceMounts(service, serviceBinds, facts)] as const];
      }),
    );
    const fated = [...rewritten.values()].flatMap((one) => one.fated);
    const changed = mapServices(tree, (service, name) => rewritten.get(name)?.service ?? service);
    const steps = withCopySteps(withDeclarations(changed, [...rewritten.values()]), fated, facts);
    const answers = [...tree.fields.keys()].filter((key) => isAboutSource(key, tree));
    const unused = [...facts.answers.given].filter(([name]) => !fated.some(({ source }) => source.name === name));
    const copied = fated.filter(
      ({ source, fate }) => facts.answers.given.has(source.name) && 'sent' in fate && fate.sent.length > 0,
    );
    return {
      tree: withFields(steps.tree, Object.fromEntries(answers.map((key) => [key, undefined]))),
      lines: [
        ...fated.flatMap((one) => {
          const line = describeMount(one, tree, project.stack);
          return line === undefined ? [] : [{ service: one.service, line }];
        }),
        ...steps.lines,
      ],
      notes: [
        ...collectMountNotes(rewritten),
        ...describeScratchMounts(findNewScratchMounts(fated, facts)),
        ...describeSentIgnoredFiles(fated, facts),
        ...unused.map(([name, { key }]) => `the line \`${key}\` has no effect, because no service mounts ${name}`),
      ],
      problems: [...facts.answers.problems, ...findRefusals(fated, facts)],
      warnings: [
        ...describeMachineMounts(fated).warnings,
        ...fated.flatMap((one) => warnOfUnsharedFolders(one, project.stack)),
        ...warnOfFoldersWithoutDisk(fated),
        ...warnOfSeparateTempFolders(fated),
        ...findSkippedDatabases(fated, facts).map(skippedDatabaseWarning),
      ],
      wasRefused: fated.some(
        ({ entry }) => parseMountEntry(entry).type === 'bind' && !parseMountEntry(entry).source.startsWith('/'),
      ),
      leaks: findMountLeaks(fated, facts.project),
      allows: [...facts.answers.sent, ...copied.map(({ source }) => source.name)],
      results: fated.some(({ fate }) => fate.kind !== 'machine')
        ? { needsSwarm: true, ...collectResults(fated, facts) }
        : {},
    };
  },
};

function findNewScratchMounts(fated: readonly BindWithFate[], facts: GatheredMounts): readonly BindWithFate[] {
  return fated.filter(
    ({ fate, source }) => fate.kind === 'scratch' && findDeployedMountKind(facts, source) === undefined,
  );
}

/**
 * Finds the mounted database files that the user has left out with `x-everswarm …: skip`. That line doesn't say that
 * the service's writes to the database may be lost, so they get a warning.
 */
function findSkippedDatabases(
  fated: readonly BindWithFate[],
  { tree, hasLine }: GatheredMounts,
): readonly BindWithFate[] {
  const isInVolume = ({ service, target }: BindWithFate): boolean => {
    const mounts = itemsOf(fieldAt(tree, 'services', service, 'volumes')).map(parseMountEntry);
    const folders = fated.filter((one) => one.service === service && isLasting(one.fate.kind));
    return [...mounts.filter(({ type }) => type === 'volume'), ...folders].some((one) => pathBelow(one.target, target));
  };
  return fated
    .filter((one) => one.fate.kind === 'skipped' && writesDatabase(one))
    .filter((one) => !hasLine(one.service, one.target) && !isInVolume(one));
}

function collectResults(fated: readonly BindWithFate[], facts: GatheredMounts) {
  const { stack, answers, databases, hasLine, surveys, projectFiles } = facts;
  const mounted = fated.filter(({ fate }) => !isInImage(fate));
  const leftOut = fated
    .filter(({ fate, isReadOnly }) => isInImage(fate) && !isReadOnly)
    .map(({ service, source, target }): LeftOut => {
      const isUnprotected = (path: string): boolean =>
        !hasLine(service, `${target}/${path}`) &&
        !mounted.some(
          (other) =>
            pathBelow(source.path, other.source.path) &&
            pathBelow(other.source.path, `${source.path}/${path}`) !== undefined,
        );
      const unprotectedDatabases = (databases.get(source.path) ?? []).filter(isUnprotected);
      const survey = surveys.get(source.path);
      return {
        service,
        name: source.name,
        target,
        ...(survey && !holdsCode(survey) && { isPlain: true }),
        databases: unprotectedDatabases.map((path) => `${target}/${path}`),
      };
    });
  const declined = [...answers.given].flatMap(([name, { answer }]) => (isLasting(answer) ? [] : [name]));
  const files = findSkippedDatabases(fated, facts).map(({ service, target }) => ({ service, target, databases: [] }));
  const forgoneVolumes = findNewScratchMounts(fated, facts).map(({ source }) => `${stack}_${volumeKeyOf(source)}`);
  return { leftOut: [...leftOut, ...files], forgoneVolumes, declined, project: projectFiles };
}

function findRefusals(all: readonly BindWithFate[], facts: GatheredMounts): readonly ComposeProblem[] {
  const fated = all.filter(({ isAdded }) => !isAdded);
  const oversized = refuseOversizedMount(fated, facts);
  const problems = fated.flatMap((one) => {
    const { service, index, entry, source, fate } = one;
    const refusal = fate.kind === 'refused' ? fate : oversized.get(one);
    if (refusal === undefined) return [];
    const { found, remedy } = refusal;
    return [{ place: entry.place, path: ['services', service, 'volumes', index], value: source.name, found, remedy }];
  });
  // Each mistake is reported once, because one `x-everswarm` line fixes it for all services with that source.
  return problems.filter((one, at) => at === problems.findIndex((b) => b.value === one.value && b.found === one.found));
}

/**
 * Checks the limits for all mounted files together. If they are exceeded, it refuses the mount with the most files or
 * bytes.
 */
function refuseOversizedMount(
  fated: readonly BindWithFate[],
  { contents }: GatheredMounts,
): ReadonlyMap<BindWithFate, SourceRefusal> {
  const sent = [...listSentMountFiles(fated).values()];
  const measureMount = ({ fate }: BindWithFate): number =>
    'sent' in fate ? fate.sent.reduce((sum, { bytes }) => sum + (sent.length > FILE_LIMITS.count ? 1 : bytes), 0) : 0;
  // A folder whose listing was cut off must be refused, because only a part of it would be sent.
  const truncatedMount = fated.find(
    ({ fate }) =>
      (fate.kind === 'empty' || (fate.kind === 'files' && fate.sent.some(({ git }) => git !== 'tracked'))) &&
      fate.survey.isCut,
  );
  const [largest = truncatedMount] =
    truncatedMount === undefined ? fated.toSorted((a, b) => measureMount(b) - measureMount(a)) : [];
  const excess =
    findExceededFileLimit(sent) ??
    findExceededPackedLimit([...contents.values()]) ??
    (truncatedMount && 'too many files to list');
  if (largest === undefined || excess === undefined) return new Map();
  const found = `is too large to send: with it, the stack mounts ${excess}`;
  const remedy = `\`build\` with a COPY of it, or ${offerAnswerLines(largest.source.name, ['volume', 'skip'])}`;
  return new Map([[largest, { kind: 'refused', found, remedy }]]);
}
