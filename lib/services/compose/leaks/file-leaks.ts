import { posix, resolve } from 'node:path';
import { type BuildRecipe, isRemote, type ServiceBuild } from '../build/recipe.ts';
import type { LocalFiles } from '../local-files.ts';
import { readMountAnswers } from '../mounts/evidence/answers.ts';
import { readBuildEvidence } from '../mounts/evidence/built.ts';
import { findPathOrigin } from '../mounts/gather.ts';
import { locateMountSource, normalizeMountPath, type PathOrigin, pathBelow, pathFromFolder } from '../mounts/paths.ts';
import type { ExcludedEnvFile, ServiceBuilds } from '../results.ts';
import type { Translation } from '../translation.ts';
import { fieldAt, itemsOf, type TreeFields, textOf } from '../values/tree.ts';
import { type BuildSettingsFile, findBuildSettings } from './build-settings.ts';
import { ContextSearch } from './context-search.ts';
import { type ContextFolder, findContextFolders } from './contexts.ts';
import { asksGit, type CopiedSecret, type FileInBuild, findCopiedSecrets, isFoundByContent } from './copied-secrets.ts';
import { findExcludedEnvFiles } from './excluded-env-files.ts';
import type { Leak, ReportedBuildSettings } from './leak.ts';
import { describeOutsidePath, findProjectTree, type ProjectTree } from './project-tree.ts';
import { describeSafeWay } from './safe-ways.ts';
import { findSecretFiles, listEnvAndSecretFiles } from './secret-files.ts';
import { listOutgoingFiles } from './sent-files.ts';
import { isEnvFileName } from './untracked/kinds.ts';

interface LeakSearch {
  readonly files: LocalFiles;
  readonly origin: PathOrigin;
  readonly project: ProjectTree;
  /**
   * The paths that the user allows to be uploaded with `x-everswarm PATH: send`. Each absolute path maps to the name
   * that the line uses for it, such as `../.env`.
   */
  readonly sent: ReadonlyMap<string, string>;
  /**
   * Returns the name that an `x-everswarm` line uses for an absolute path. @param typed the path in the Compose files
   */
  nameOf(path: string, typed?: string): string;
}

interface SearchedProject extends LeakSearch {
  readonly tree: TreeFields;
  readonly builds: readonly BuildCopies[];
}

interface FoundFiles {
  readonly leaks: readonly Leak[];
  readonly buildSettings: readonly ReportedBuildSettings[];
  readonly excludedEnvFiles: readonly ExcludedEnvFile[];
}

/**
 * Finds the files outside the project that would leave this computer, and the secrets and settings that builds get from
 * outside Git.
 */
export const fileLeaks: Required<Translation<FoundFiles>> = {
  async gather(tree, given, { builds = new Map() }) {
    const files = { ...given, ...given.stored?.disk };
    const origin = await findPathOrigin(files);
    const sent = findPathsAllowedToSend(tree, origin);
    const search: LeakSearch = {
      files,
      origin,
      sent,
      project: await findProjectTree(origin, files, listReferencedPaths(tree, builds, files)),
      nameOf: (path, typed = relativeToProject(path, origin)) =>
        sent.get(path) ?? locateMountSource(typed, origin).name,
    };
    const leaks = await findFilesOutsideProject(tree, search);
    const copies = await readBuildCopies(tree, builds, search);
    for (const found of copies) leaks.push(...(await findLeaksOfBuild(found, { ...search, tree, builds: copies })));
    return {
      leaks,
      buildSettings: copies.flatMap((found) => reportBuildSettings(found, tree, search)),
      excludedEnvFiles: copies.flatMap(({ excluded }) => excluded),
    };
  },
  translate: (_, __, { leaks, buildSettings, excludedEnvFiles }) => ({
    leaks,
    results: {
      ...(buildSettings.length > 0 && { buildSettings }),
      ...(excludedEnvFiles.length > 0 && { excludedEnvFiles }),
    },
  }),
};

/**
 * Finds the paths that the user allows to be uploaded with `x-everswarm PATH: send`. Each absolute path maps to the
 * name that the line uses for it, such as `../.env`.
 */
export function findPathsAllowedToSend(tree: TreeFields, origin: PathOrigin): ReadonlyMap<string, string> {
  const names = [...readMountAnswers(tree, origin).sent].filter((name) => !/^\w+$/.test(name));
  return new Map(names.map((name) => [locateMountSource(name, origin).path, name]));
}

function listReferencedPaths(tree: TreeFields, builds: ServiceBuilds, files: LocalFiles): readonly string[] {
  const ofBuilds = [...builds.values()].flatMap(({ recipe }) => [
    ...[recipe.context, ...recipe.contexts.map(([, path]) => path)].filter((path) => !isRemote(path)),
    ...secretFilesOf(recipe),
  ]);
  return [...ofBuilds, ...listOutgoingFiles(tree, files).map(({ typed }) => resolve(files.folder, typed))];
}

function secretFilesOf({ secrets }: BuildRecipe): readonly string[] {
  return secrets.flatMap((one) => ('file' in one ? [normalizeMountPath(one.file)] : []));
}

function relativeToProject(path: string, { folder }: PathOrigin): string {
  return pathFromFolder(folder, path) || '.';
}

/** Finds the files from outside the project that go to the Swarm. A `send` line for a folder covers all files in it. */
async function findFilesOutsideProject(
  tree: TreeFields,
  { files, project, sent, nameOf }: LeakSearch,
): Promise<Leak[]> {
  const leaks: Leak[] = [];
  for (const { typed, place, path, users } of listOutgoingFiles(tree, files)) {
    const absolute = normalizeMountPath(resolve(files.folder, typed));
    const entry = await files.inspect(absolute);
    const found = entry && describeOutsidePath(project, absolute, entry.realPath);
    if (found === undefined) continue;
    const name = [...sent].find(([folder]) => pathBelow(folder, absolute))?.[1] ?? nameOf(absolute, typed);
    const leak = { place, path, value: name, name, found, remedy: 'a file in the project', isFile: true };
    leaks.push(...users.map((service) => ({ ...leak, service })));
  }
  return leaks;
}

export interface BuildCopies {
  readonly build: ServiceBuild;
  /** The services that run the build's image. */
  readonly services: readonly string[];
  /** The text of the Dockerfile. It is empty if this computer doesn't have the file. */
  readonly dockerfile: string;
  readonly contexts: readonly ContextFolder[];
  readonly secrets: readonly CopiedSecret[];
  readonly settings: readonly BuildSettingsFile[];
  readonly excluded: readonly ExcludedEnvFile[];
}

/** Finds out what each build takes from this computer. */
export async function readBuildCopies(
  tree: TreeFields,
  builds: ServiceBuilds,
  { files, project }: Pick<LeakSearch, 'files' | 'project'>,
): Promise<readonly BuildCopies[]> {
  const ownedBuilds = [...builds].flatMap(([service, build]) => (service === build.owner ? [build] : []));
  const built = await readBuildEvidence(builds, [...builds.keys()], files);
  const named = listEnvAndSecretFiles(tree, files);
  // The secret files that only builds use come from the builds' settings, because `readBuilds` has already removed them
  // from the Compose files.
  const ofBuilds = ownedBuilds.flatMap(({ recipe }) => secretFilesOf(recipe));
  const all = { ...named, secrets: [...named.secrets, ...ofBuilds, ...project.stored] };
  const search = new ContextSearch(files);
  return await Promise.all(
    ownedBuilds.map(async (build) => {
      const contexts = await findContextFolders(build.recipe, built.get(build.owner), files);
      const dockerfile = built.get(build.owner)?.text ?? '';
      const secrets: CopiedSecret[] = [];
      const settings: BuildSettingsFile[] = [];
      const excluded: ExcludedEnvFile[] = [];
      const folders = [...contexts.map(({ path }) => path), project.root];
      for (const context of contexts) {
        const envFiles = await search.listEnvFiles(context);
        const paths = envFiles.map((file) => posix.join(context.path, file));
        const found = await findSecretFiles(all, { folders, envFiles: paths }, files);
        secrets.push(...(await findCopiedSecrets(context, found, { files, search, dockerfile })));
        settings.push(...(await findBuildSettings({ build, dockerfile, context, envFiles }, search, files)));
        excluded.push(...(await findExcludedEnvFiles(context, search, { build, builds, dockerfile, tree, files })));
      }
      const services = [...builds].flatMap(([name, { owner }]) => (owner === build.owner ? [name] : []));
      return { build, services, dockerfile, contexts, secrets, settings, excluded };
    }),
  );
}

const WHY_SENSITIVE = {
  stack: 'has secrets of the stack and is not in Git',
  app: 'has secrets and is not in Git',
  other: 'seems to have secrets and is not in Git',
  key: 'has a private key and is not in Git',
  registry: 'has the login for a registry of packages and is not in Git',
  credentials: 'has credentials and is not in Git',
  settings: 'has a password or a token and is not in Git',
  dump: 'is a dump or a backup and is not in Git',
  database: 'is a database and is not in Git',
  token: 'has credentials in its file `config`',
  history: 'has each file that was ever committed',
} as const;

const IN_STAGE =
  'may have secrets, and an earlier stage of the build copies it. What that stage makes may contain them';

const IN_STANDALONE_OUTPUT =
  'may have secrets, and Next.js copies it into `.next/standalone`. From there it gets into the image, which every ' +
  'machine can read';

/** Says why a build should not copy a file, as the words that follow the file's name. */
function describeCopiedSecret({ kind, staysInStage, isStandalone }: CopiedSecret): string {
  if (!staysInStage) return `${WHY_SENSITIVE[kind]}, but the build copies it, and every machine can read the image`;
  return isStandalone ? IN_STANDALONE_OUTPUT : IN_STAGE;
}

function isDoubtful({ kind, staysInStage, isStandalone, isEvident }: CopiedSecret): boolean {
  return !isStandalone && (staysInStage || kind === 'history' || (kind === 'other' && !isEvident));
}

/** What to do about `.git` if the Dockerfile runs Git, so that a line in `.dockerignore` would break the build. */
const IF_BUILD_ASKS_GIT = {
  history: 'a Dockerfile that runs Git in an earlier stage, and leaves `.git` there',
  token:
    "a checkout without credentials, such as that of GitHub's `actions/checkout` with `persist-credentials: false`",
} as const;

function adviseOnSecret(secret: CopiedSecret, copies: BuildCopies, facts: SearchedProject): readonly string[] {
  const { kind, staysInStage, isStandalone } = secret;
  const { build, dockerfile } = copies;
  if ((kind === 'history' || kind === 'token') && asksGit(dockerfile)) return [IF_BUILD_ASKS_GIT[kind]];
  // The server in a standalone output reads the file while it runs, so the advice must cover that as well.
  const advice = adviseOnFile({ ...secret, staysInStage: staysInStage && !isStandalone }, build.owner, facts);
  if (!isFoundByContent(secret)) return advice;
  return [...advice, ...describeSafeWay(secret, facts.builds, facts.origin.folder)];
}

/** Says how to keep a file out of a build without losing its variables. The first sentence completes "Use …". */
function adviseOnFile(file: FileInBuild, service: string, { tree, files, origin }: AdviceFacts): readonly string[] {
  const { path, line, ignoreFile, isNamed, staysInStage } = file;
  const ignore = `the line \`${line}\` at the end of ${relativeToProject(ignoreFile, origin)}`;
  const sentences = [isNamed ? `${ignore}, and a Dockerfile that doesn't name it` : ignore];
  const hasVariables =
    isEnvFileName(posix.basename(path)) || listEnvAndSecretFiles(tree, files).variables.includes(path);
  const isEnvFileOfService = itemsOf(fieldAt(tree, 'services', service, 'env_file')).some(
    (one) => normalizeMountPath(resolve(files.folder, textOf(fieldAt(one, 'path')) ?? '')) === path,
  );
  if (hasVariables && !staysInStage && !isEnvFileOfService)
    sentences.push(
      `If an app reads it, also add \`env_file: ${relativeToProject(path, origin)}\` to the app's service`,
    );
  if (hasVariables)
    sentences.push(
      'If the build reads such a file, as Vite and Next.js do, first pass public values by `build.args` and ' +
        '`ARG`, and secrets by `build.secrets` (`everswarm docs images`)',
    );
  return sentences;
}

interface AdviceFacts extends Pick<LeakSearch, 'files' | 'origin'> {
  readonly tree: TreeFields;
}

function reportBuildSettings(
  { build, settings }: BuildCopies,
  tree: TreeFields,
  search: LeakSearch,
): readonly ReportedBuildSettings[] {
  return settings.map((file) => ({
    ...file,
    build,
    name: search.nameOf(file.path),
    remedy: adviseOnFile(file, build.owner, { ...search, tree }),
  }));
}

async function findLeaksOfBuild(copies: BuildCopies, search: SearchedProject): Promise<Leak[]> {
  const { build, contexts, secrets, dockerfile } = copies;
  const { files, project, nameOf, tree } = search;
  const { owner: service, place, recipe } = build;
  const path = ['services', service, 'build'];
  const createLeak = (name: string, found: string, remedy: string): Leak => ({
    place,
    path,
    service,
    isOfBuild: true,
    isFile: true,
    name,
    value: name,
    found,
    remedy,
  });
  const leaks = secrets
    .filter(({ kind, staysInStage }) => !(kind === 'history' && staysInStage && asksGit(dockerfile)))
    .map((secret): Leak => {
      const advice = adviseOnSecret(secret, copies, search);
      const leak = createLeak(nameOf(secret.path), describeCopiedSecret(secret), advice.join('. '));
      return { ...leak, isDoubtful: isDoubtful(secret), isSecretInImage: secret.isEvident && !isDoubtful(secret) };
    });
  for (const { name, path: folder, realPath, taken } of contexts) {
    const found = describeOutsidePath(project, folder, realPath);
    // A build context above the project's folder is no leak if the Dockerfile copies only the project's own files from
    // it.
    const isOwn = taken.every(({ from }) => pathBelow(project.root, posix.join(realPath, from)) !== undefined);
    if (found === undefined || isOwn) continue;
    const typed = name === undefined ? (fieldAt(tree, ...path, 'context') ?? fieldAt(tree, ...path)) : undefined;
    leaks.push(
      createLeak(nameOf(folder, textOf(typed)), `${found}, and the build copies from it`, 'a folder in the project'),
    );
  }
  for (const file of secretFilesOf(recipe)) {
    const entry = await files.inspect(file);
    const found = entry && describeOutsidePath(project, file, entry.realPath);
    const typed = pathBelow(posix.dirname(project.root), file) === undefined ? file : undefined;
    if (found)
      leaks.push(createLeak(nameOf(file, typed), `${found}, and the build can read it`, 'a file in the project'));
  }
  return leaks;
}
