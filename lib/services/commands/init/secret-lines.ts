import { posix } from 'node:path';
import { readBuilds } from '../../compose/build/read-builds.ts';
import { isNamedByDockerfile } from '../../compose/leaks/contexts.ts';
import { isInGit } from '../../compose/leaks/copied-secrets.ts';
import { findPathsAllowedToSend, readBuildCopies } from '../../compose/leaks/file-leaks.ts';
import { findProjectTree } from '../../compose/leaks/project-tree.ts';
import { findSecretFiles, listEnvAndSecretFiles, secretValuesIn } from '../../compose/leaks/secret-files.ts';
import type { LocalFiles } from '../../compose/local-files.ts';
import { formatDockerignoreLine } from '../../compose/mounts/evidence/ignore-file.ts';
import { findPathOrigin } from '../../compose/mounts/gather.ts';
import { normalizeMountPath, pathBelow } from '../../compose/mounts/paths.ts';
import type { TreeFields } from '../../compose/values/tree.ts';

/** The lines to add to each ignore file, by the file's path from the project's folder. */
export type IgnoreLines = ReadonlyMap<string, readonly string[]>;

/** A Dockerfile that runs one of these Git commands needs `.git` in its build context. */
const ASKS_GIT = /\bgit\s+(describe|rev-parse|rev-list|log|show|submodule)\b/;

/**
 * Chooses the lines for `.gitignore` and `.dockerignore` that keep secrets out of Git and of images. A file gets no
 * line if Git tracks it, if a Dockerfile names it, or if the Compose file sends it to the cluster.
 * @param root the folder in which `init` writes
 */
export async function chooseIgnoreLines(tree: TreeFields, files: LocalFiles, root: string): Promise<IgnoreLines> {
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
  const isNeeded = (path: string): boolean =>
    sent.has(path) || contexts.some((one) => isNamedByDockerfile(one, pathBelow(one.path, path) ?? '/'));
  const asksGit = copies.some(({ dockerfile }) => ASKS_GIT.test(dockerfile));
  for (const path of await listPrivateFiles(tree, files)) {
    const relativePath = pathBelow(normalizeMountPath(root), path);
    if (!relativePath) continue;
    add(`${normalizeMountPath(root)}/.gitignore`, formatDockerignoreLine(relativePath));
    if (!isNeeded(path)) add(`${normalizeMountPath(root)}/.dockerignore`, formatDockerignoreLine(relativePath));
  }
  if (!asksGit && !isNeeded(`${normalizeMountPath(root)}/.git`))
    add(`${normalizeMountPath(root)}/.dockerignore`, '.git');
  for (const { path, ignoreFile, line } of copies.flatMap(({ secrets }) => secrets)) {
    if (!isNeeded(path) && !(asksGit && posix.basename(path) === '.git')) add(ignoreFile, line);
  }
  return lines;
}

/**
 * Lists the project's files with secrets, including files that don't exist yet. An `env_file` that has only settings is
 * left out, because it belongs in Git.
 */
async function listPrivateFiles(tree: TreeFields, files: LocalFiles): Promise<readonly string[]> {
  const named = listEnvAndSecretFiles(tree, files);
  const others = (await findSecretFiles(named, [], files)).map(({ path }) => path);
  const paths: string[] = [];
  for (const path of new Set([...named.variables, ...named.secrets, ...others])) {
    const isFile = (await files.inspect(path))?.kind === 'file';
    const isCertain = !isFile || named.secrets.includes(path) || posix.basename(path) === '.env';
    const text = isCertain ? '' : Buffer.from((await files.read(path)) ?? []).toString('latin1');
    if ((isCertain || secretValuesIn(text).length > 0) && !(await isInGit(path, files))) paths.push(path);
  }
  return paths;
}
