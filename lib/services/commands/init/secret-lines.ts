import { posix } from 'node:path';
import { readBuilds } from '../../compose/build/read-builds.ts';
import { type ContextFolder, isGivenToBuild, isNamedByDockerfile, reachesImage } from '../../compose/leaks/contexts.ts';
import { asksGit, type CopiedSecret } from '../../compose/leaks/copied-secrets.ts';
import { findPathsAllowedToSend, readBuildCopies } from '../../compose/leaks/file-leaks.ts';
import { findProjectTree } from '../../compose/leaks/project-tree.ts';
import {
  findSecretFiles,
  hasOnlyBrowserVariables,
  listEnvAndSecretFiles,
  readTextAt,
  secretValuesIn,
} from '../../compose/leaks/secret-files.ts';
import type { LocalFiles } from '../../compose/local-files.ts';
import { formatDockerignoreLine } from '../../compose/mounts/evidence/ignore-file.ts';
import { findPathOrigin } from '../../compose/mounts/gather.ts';
import { normalizeMountPath, pathBelow } from '../../compose/mounts/paths.ts';
import type { TreeFields } from '../../compose/values/tree.ts';
import { findNeededSecrets } from './needed-files.ts';
import { announceStandaloneRefusal, findNeededStandaloneFiles } from './standalone-files.ts';

/** The lines to add to each ignore file, by the file's path from the project's folder. */
export type IgnoreLines = ReadonlyMap<string, readonly string[]>;

/**
 * Chooses the lines for `.gitignore` and `.dockerignore` that keep secrets out of Git and of images. A file gets no
 * line if Git tracks it, if the build or the app needs it, or if the Compose file sends it. Nor does it get one
 * in `.dockerignore` if only an earlier stage gets it, because that stage may read its settings.
 * @param root the folder in which `init` writes
 * @returns the lines, and a note for each file that gets no line although it reaches an image
 */
export async function chooseIgnoreLines(
  tree: TreeFields,
  files: LocalFiles,
  root: string,
): Promise<{ readonly lines: IgnoreLines; readonly notes: readonly string[] }> {
  const origin = await findPathOrigin(files);
  const { results } = readBuilds.translate(tree, { ...files, stack: '', results: {} }, undefined);
  const project = await findProjectTree(origin, files, [root]);
  const copies = await readBuildCopies(tree, results?.builds ?? new Map(), { files, project });
  const sent = findPathsAllowedToSend(tree, origin);
  const lines = new Map<string, readonly string[]>();
  const add = (file: string, line: string): void => {
    const relativePath = pathBelow(normalizeMountPath(root), file);
    if (relativePath) lines.set(relativePath, [...new Set(lines.get(relativePath)).add(line)]);
  };
  const contexts = copies.flatMap((one) => one.contexts);
  const needed = (await findNeededSecrets(copies, { tree, files })).filter(({ path }) => !sent.has(path));
  const isNeeded = (path: string): boolean =>
    sent.has(path) ||
    needed.some((one) => one.path === path) ||
    contexts.some((one) => isNamedByDockerfile(one, pathBelow(one.path, path) ?? '/'));
  const needsGit = copies.some(({ dockerfile }) => asksGit(dockerfile));
  const dockerignore = `${normalizeMountPath(root)}/.dockerignore`;
  const governed = contexts.filter(({ ignoreFile }) => ignoreFile.path === dockerignore);
  for (const file of await listPrivateFiles(tree, files)) {
    const relativePath = pathBelow(normalizeMountPath(root), file.path);
    if (!relativePath) continue;
    add(`${normalizeMountPath(root)}/.gitignore`, formatDockerignoreLine(relativePath));
    if (!isNeeded(file.path) && !isLeftToBuilds(file, governed))
      add(dockerignore, formatDockerignoreLine(relativePath));
  }
  if (!needsGit && !isNeeded(`${normalizeMountPath(root)}/.git`)) add(dockerignore, '.git');
  const kept = (await findNeededStandaloneFiles(copies, files)).filter(({ path }) => !sent.has(path));
  const mayBeRead = ({ path, staysInStage, isStandalone }: CopiedSecret): boolean => {
    if (posix.basename(path) === '.git') return needsGit;
    return isStandalone ? kept.some((one) => one.path === path) : staysInStage;
  };
  for (const secret of copies.flatMap(({ secrets }) => secrets)) {
    if (!isNeeded(secret.path) && !mayBeRead(secret)) add(secret.ignoreFile, secret.line);
  }
  const refused = kept.filter(
    ({ ignoreFile, line }) => !lines.get(pathBelow(normalizeMountPath(root), ignoreFile) ?? '')?.includes(line),
  );
  const notes = [...refused.map((file) => announceStandaloneRefusal(file, files)), ...needed.map(({ note }) => note)];
  return { lines, notes };
}

/**
 * Whether builds may read a file, and none of them puts a secret of that file into its image. A missing file is judged
 * in the same way, because the old server or a colleague may have the file.
 */
function isLeftToBuilds({ path, isPublic }: PrivateFile, contexts: readonly ContextFolder[]): boolean {
  const uses = contexts.flatMap((context) => {
    const file = pathBelow(context.path, path);
    return file !== undefined && isGivenToBuild(context, file) ? [{ isInImage: reachesImage(context, file) }] : [];
  });
  return uses.length > 0 && (isPublic || !uses.some(({ isInImage }) => isInImage));
}

interface PrivateFile {
  readonly path: string;
  /** Whether the file has only variables for browsers so far, so that an image may have it. */
  readonly isPublic: boolean;
}

/**
 * Lists the project's files with secrets, including files that don't exist yet. An `env_file` that has only settings is
 * left out, because it belongs in Git.
 */
async function listPrivateFiles(tree: TreeFields, files: LocalFiles): Promise<readonly PrivateFile[]> {
  const named = listEnvAndSecretFiles(tree, files);
  const others = (await findSecretFiles(named, { folders: [], envFiles: [] }, files)).map(({ path }) => path);
  const found: PrivateFile[] = [];
  for (const path of new Set([...named.variables, ...named.secrets, ...others])) {
    const entry = await files.inspect(path);
    const isReadable = entry?.kind === 'file' && entry.names !== undefined;
    const isCertain = !isReadable || named.secrets.includes(path) || posix.basename(path) === '.env';
    const text = await readTextAt(path, files);
    if (!isCertain && secretValuesIn(text).length === 0) continue;
    const isTracked = (await entry?.git?.(files.folder))?.tracked.has('') === true;
    if (!isTracked) found.push({ path, isPublic: hasOnlyBrowserVariables(text) });
  }
  return found;
}
