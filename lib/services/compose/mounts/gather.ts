import { posix } from 'node:path';
import { findTree, type ProjectTree } from '../leaks/project-tree.ts';
import type { LocalFiles } from '../local-files.ts';
import type { ProjectFiles, TranslationResults } from '../results.ts';
import { type TreeFields, textOf } from '../values/tree.ts';
import { hasCarrier } from './as-objects.ts';
import { bindsOf } from './binds.ts';
import { answersOf, pathInService } from './evidence/answers.ts';
import { mountsContext, readBuilt } from './evidence/built.ts';
import { databasesIn, localDataOf } from './evidence/local-data.ts';
import { projectFiles } from './evidence/project-files.ts';
import {
  holdsCode,
  NOTHING,
  type SourceSurvey,
  type SurveyedFile,
  survey,
  withoutLeftovers,
} from './evidence/survey.ts';
import type { MountFacts } from './facts.ts';
import { type BindWithFate, fateOnMachine, fatesOf, isInImage } from './fates.ts';
import { beyondLimits } from './limits.ts';
import { below, type MountSource, normal, originOf, type PathOrigin } from './paths.ts';

export interface GatheredMounts extends MountFacts {
  /** Of the files that travel, by their absolute path. None if they exceed the limits. */
  readonly contents: ReadonlyMap<string, Uint8Array>;
  /** The files of databases in the sources that are left out, by `MountSource.path`. */
  readonly databases: ReadonlyMap<string, readonly string[]>;
  readonly project: ProjectTree;
  readonly projectFiles: ProjectFiles;
  /** The names of the Swarm's configs. */
  readonly configs: readonly string[];
  /** The absolute paths of the files that come from the stack's store. */
  readonly stored: readonly string[];
}

/** Looks at the sources of all mounts. It reads only the files that will travel. */
export async function gatherMounts(
  tree: TreeFields,
  files: LocalFiles,
  { builds }: TranslationResults,
  stack: string,
): Promise<GatheredMounts> {
  const origin = await findOrigin(files);
  const { running = [], keptVolumes = [] } = files;
  const known = {
    stack,
    origin,
    hasLine: lineFinder(tree),
    tree,
    binds: bindsOf(tree, origin),
    answers: answersOf(tree, origin),
    running,
    keptVolumes,
  };
  const surveys = new Map<string, SourceSurvey>();
  const local = known.binds.filter((one) => fateOnMachine(one, known) === undefined);
  const built = await readBuilt(
    builds,
    local.map(({ service }) => service),
    files,
  );
  for (const bind of local) {
    const { service, source } = bind;
    const own = built.get(service);
    const answer = known.answers.given.get(source.name)?.answer;
    const isLeftOut = answer === undefined ? own !== undefined && mountsContext(bind, own) : answer === 'skip';
    if (isLeftOut || surveys.has(source.path)) continue;
    surveys.set(source.path, await surveySource(source, known, files));
  }
  const baked = new Set<string>();
  for (const { service, source, target } of local) {
    const own = built.get(service);
    const found = surveys.get(source.path) ?? NOTHING;
    if (own === undefined || holdsCode(found) || found.files.every(({ git }) => git === 'tracked')) continue;
    if ((await localDataOf(own, [{ target, isFolder: true }], files)).length > 0) baked.add(source.path);
  }
  const facts = { ...known, surveys, built, baked };
  const fated = fatesOf(facts);
  const databases = new Map<string, readonly string[]>();
  for (const { source } of fated.filter(({ fate, isReadOnly }) => isInImage(fate) && !isReadOnly)) {
    if (!databases.has(source.path)) databases.set(source.path, await databasesIn(source.path, files));
  }
  const sent = sentOf(fated);
  const contents = new Map<string, Uint8Array>();
  for (const path of beyondLimits([...sent.values()]) === undefined ? sent.keys() : []) {
    const content = await files.read(path);
    if (content !== undefined) contents.set(path, content);
  }
  const project = await findTree(origin, files, [...surveys.keys()]);
  return {
    ...facts,
    contents,
    databases,
    project,
    projectFiles: projectFiles(local, files),
    configs: files.configs ?? [],
    stored: (files.stored?.paths ?? []).map(normal),
  };
}

function lineFinder(tree: TreeFields): MountFacts['hasLine'] {
  return (service, path, answer) =>
    [...tree.fields]
      .filter(([, value]) => answer === undefined || textOf(value) === answer)
      .flatMap(([key]) => pathInService(key, tree) ?? [])
      .some((line) => line.service === service && below(line.target, path) !== undefined);
}

async function surveySource(
  { path, name }: MountSource,
  { answers, stack }: Pick<MountFacts, 'answers' | 'stack'>,
  files: LocalFiles,
): Promise<SourceSurvey> {
  const all = await survey(path, files);
  if (answers.given.get(name)?.answer === 'files') return all;
  // A leftover that an earlier version has sent stays, so that an unchanged project restarts nothing.
  const objects = [...(files.configs ?? []), ...(files.secrets ?? [])];
  return withoutLeftovers(all, (file) => hasCarrier(objects, stack, `${name}/${file}`));
}

export async function findOrigin({ folder, variables, isPiped = false, inspect }: LocalFiles): Promise<PathOrigin> {
  const origin = originOf(folder, variables, isPiped);
  const typed = variables['PWD'];
  const real = typed && (await inspect(typed))?.realPath;
  return real ? { ...origin, current: { typed: normal(typed), real: normal(real) } } : origin;
}

/** All files that travel, by their absolute path. */
export function sentOf(fated: readonly BindWithFate[]): ReadonlyMap<string, SurveyedFile> {
  return new Map(
    fated.flatMap(({ source, fate }) =>
      'sent' in fate ? fate.sent.map((one) => [posix.join(source.path, one.path), one] as const) : [],
    ),
  );
}
