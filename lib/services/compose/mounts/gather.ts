import { posix } from 'node:path';
import { findProjectTree, type ProjectTree } from '../leaks/project-tree.ts';
import type { LocalFiles } from '../local-files.ts';
import type { ProjectFiles, TranslationResults } from '../results.ts';
import { type TreeFields, textOf } from '../values/tree.ts';
import { hasCarrier } from './as-objects.ts';
import { type BindMount, findBindMounts } from './binds.ts';
import { parseContainerPathKey, readMountAnswers } from './evidence/answers.ts';
import { mountsContext, readBuildEvidence } from './evidence/built.ts';
import { findDatabaseFiles, findLocalDataInImage } from './evidence/local-data.ts';
import { createProjectFileLookup } from './evidence/project-files.ts';
import {
  holdsCode,
  NOTHING,
  type SourceSurvey,
  type SurveyedFile,
  surveyLocalPath,
  withoutLeftovers,
} from './evidence/survey.ts';
import type { MountFacts } from './facts.ts';
import { type BindWithFate, decideMachineMount, decideMountFates, isInImage } from './fates.ts';
import { findExceededFileLimit } from './limits.ts';
import { createPathOrigin, type MountSource, normalizeMountPath, type PathOrigin, pathBelow } from './paths.ts';

export interface GatheredMounts extends MountFacts {
  /**
   * The contents of the files that are sent, by their absolute paths. The map is empty if the files exceed the limits.
   */
  readonly contents: ReadonlyMap<string, Uint8Array>;
  /**
   * The database files inside mounted source code whose mount is left out because the image has it, by the mounted
   * folder's absolute path.
   */
  readonly databases: ReadonlyMap<string, readonly string[]>;
  readonly project: ProjectTree;
  readonly projectFiles: ProjectFiles;
  /** The names of the Swarm's configs. */
  readonly configs: readonly string[];
  /** The absolute paths of the files that come from the stack's secrets in Secrets Manager, not from this computer. */
  readonly stored: readonly string[];
}

/** Lists the local files behind all bind mounts. It reads the contents only of the files that will be uploaded. */
export async function gatherMounts(
  tree: TreeFields,
  files: LocalFiles,
  { builds }: TranslationResults,
  stack: string,
): Promise<GatheredMounts> {
  const origin = await findPathOrigin(files);
  const { running = [], keptVolumes = [] } = files;
  const known = {
    stack,
    origin,
    hasLine: createLineFinder(tree),
    tree,
    binds: findBindMounts(tree, origin),
    answers: readMountAnswers(tree, origin),
    running,
    keptVolumes,
  };
  const local = known.binds.filter((one) => decideMachineMount(one, known) === undefined);
  const built = await readBuildEvidence(
    builds,
    local.map(({ service }) => service),
    files,
  );
  const surveys = await surveySources(local, { ...known, built }, files);
  const baked = await findBakedFolders(local, { surveys, built }, files);
  const facts = { ...known, surveys, built, baked };
  const bindsWithFate = decideMountFates(facts);
  const databases = await findLeftOutDatabases(bindsWithFate, files);
  const contents = await readSentFiles(bindsWithFate, files);
  const project = await findProjectTree(origin, files, [...surveys.keys()]);
  return {
    ...facts,
    contents,
    databases,
    project,
    projectFiles: createProjectFileLookup(local, files),
    configs: files.configs ?? [],
    stored: (files.stored?.paths ?? []).map(normalizeMountPath),
  };
}

/** Lists the files behind each mounted local path once. A path whose mount is left out anyway is skipped. */
async function surveySources(
  binds: readonly BindMount[],
  facts: Pick<MountFacts, 'answers' | 'stack' | 'built'>,
  files: LocalFiles,
): Promise<MountFacts['surveys']> {
  const surveys = new Map<string, SourceSurvey>();
  for (const bind of binds) {
    const { service, source } = bind;
    const build = facts.built.get(service);
    const answer = facts.answers.given.get(source.name)?.answer;
    const isLeftOut = answer === undefined ? build !== undefined && mountsContext(bind, build) : answer === 'skip';
    if (isLeftOut || surveys.has(source.path)) continue;
    surveys.set(source.path, await surveySource(source, facts, files));
  }
  return surveys;
}

/** Finds the mounted folders from which a Dockerfile copies (bakes) data that is not in Git into the image. */
async function findBakedFolders(
  binds: readonly BindMount[],
  { surveys, built }: Pick<MountFacts, 'surveys' | 'built'>,
  files: LocalFiles,
): Promise<MountFacts['baked']> {
  const baked = new Set<string>();
  for (const { service, source, target } of binds) {
    const build = built.get(service);
    const survey = surveys.get(source.path) ?? NOTHING;
    if (build === undefined || holdsCode(survey) || survey.files.every(({ git }) => git === 'tracked')) continue;
    const data = await findLocalDataInImage(build, [{ target, isFolder: true }], files);
    if (data.length > 0) baked.add(source.path);
  }
  return baked;
}

async function findLeftOutDatabases(
  bindsWithFate: readonly BindWithFate[],
  files: LocalFiles,
): Promise<GatheredMounts['databases']> {
  const databases = new Map<string, readonly string[]>();
  for (const { source } of bindsWithFate.filter(({ fate, isReadOnly }) => isInImage(fate) && !isReadOnly)) {
    if (!databases.has(source.path)) databases.set(source.path, await findDatabaseFiles(source.path, files));
  }
  return databases;
}

async function readSentFiles(
  bindsWithFate: readonly BindWithFate[],
  files: LocalFiles,
): Promise<GatheredMounts['contents']> {
  const sent = listSentMountFiles(bindsWithFate);
  const contents = new Map<string, Uint8Array>();
  if (findExceededFileLimit([...sent.values()]) !== undefined) return contents;
  for (const path of sent.keys()) {
    const content = await files.read(path);
    if (content !== undefined) contents.set(path, content);
  }
  return contents;
}

function createLineFinder(tree: TreeFields): MountFacts['hasLine'] {
  return (service, path, answer) =>
    [...tree.fields]
      .filter(([, value]) => answer === undefined || textOf(value) === answer)
      .flatMap(([key]) => parseContainerPathKey(key, tree) ?? [])
      .some((line) => line.service === service && pathBelow(line.target, path) !== undefined);
}

async function surveySource(
  { path, name }: MountSource,
  { answers, stack }: Pick<MountFacts, 'answers' | 'stack'>,
  files: LocalFiles,
): Promise<SourceSurvey> {
  const survey = await surveyLocalPath(path, files);
  if (answers.given.get(name)?.answer === 'files') return survey;
  // Editor backups such as `x.conf~` are not uploaded. But one that the Swarm already has as a config or secret stays,
  // so that an unchanged project restarts nothing.
  const objects = [...(files.configs ?? []), ...(files.secrets ?? [])];
  return withoutLeftovers(survey, (file) => hasCarrier(objects, stack, `${name}/${file}`));
}

export async function findPathOrigin({ folder, variables, isPiped = false, inspect }: LocalFiles): Promise<PathOrigin> {
  const origin = createPathOrigin(folder, variables, isPiped);
  const typed = variables['PWD'];
  const real = typed && (await inspect(typed))?.realPath;
  return real ? { ...origin, current: { typed: normalizeMountPath(typed), real: normalizeMountPath(real) } } : origin;
}

/** All files that are sent to the Swarm, by their absolute paths. */
export function listSentMountFiles(bindsWithFate: readonly BindWithFate[]): ReadonlyMap<string, SurveyedFile> {
  return new Map(
    bindsWithFate.flatMap(({ source, fate }) =>
      'sent' in fate ? fate.sent.map((one) => [posix.join(source.path, one.path), one] as const) : [],
    ),
  );
}
