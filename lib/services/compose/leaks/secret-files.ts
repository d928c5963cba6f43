import { posix, resolve } from 'node:path';
import { decodeForSearch } from '../../../spec/read/text-file.ts';
import type { LocalFiles } from '../local-files.ts';
import { hasBarePassword, looksSecret } from '../mounts/hints.ts';
import { normalizeMountPath } from '../mounts/paths.ts';
import { fieldAt, fieldsOf, itemsOf, servicesOfTree, type TreeFields, textOf } from '../values/tree.ts';
import { hasSecretName, isBrowserVariable } from './secret-values.ts';
import { hasKnownToken, isEnvFileName } from './untracked/kinds.ts';

/** A file of this computer that should not get into an image. */
export interface SecretFile {
  /** The file's absolute path. For a Git repository, it is the path of `.git/config`. */
  readonly path: string;
  /**
   * Why the file should stay out of images.
   * - `stack`: the Compose files or the command use it for secrets, or it repeats a secret of a file that they use.
   * - `app`: it has secrets and is called `.env`, so it belongs to an app in a subfolder.
   * - `other`: only its name and its content suggest secrets.
   * - `token`: it is a Git repository with credentials in its settings.
   * - `history`: it is a Git repository without credentials, which still has each file that was ever committed.
   */
  readonly kind: 'stack' | 'app' | 'other' | 'token' | 'history';
  /**
   * Whether the file evidently has a secret. A `.env` with only settings is kept out of new images as a precaution, but
   * it doesn't stop a stack that has the file already.
   */
  readonly isEvident: boolean;
}

/**
 * Lists the absolute paths of the files that may hold the project's secrets, whether they exist or not. `variables` has
 * `.env` and the files of `--env-file` and `env_file`, and `secrets` has the files of the Compose section `secrets`.
 */
export function listEnvAndSecretFiles(tree: TreeFields, { folder, variableFiles }: LocalFiles) {
  const toAbsolutePaths = (typed: readonly (string | undefined)[]): readonly string[] => [
    ...new Set(typed.flatMap((path) => (path ? [normalizeMountPath(resolve(folder, path))] : []))),
  ];
  const entries = servicesOfTree(tree).flatMap(([, { fields }]) => itemsOf(fields.get('env_file')));
  const serviceEnvFiles = entries.map((entry) => textOf(fieldAt(entry, 'path')));
  return {
    variables: toAbsolutePaths(['.env', ...(variableFiles?.keys() ?? []), ...serviceEnvFiles]),
    secrets: toAbsolutePaths(
      [...fieldsOf(tree.fields.get('secrets')).values()].map((secret) => textOf(fieldAt(secret, 'file'))),
    ),
  };
}

/**
 * The minimum length from which a value that appears in two `.env` files counts as the same secret. Shorter values may
 * be equal by chance.
 */
const MIN_SECRET_LENGTH = 8;
/**
 * Matches credentials in `.git/config`. `actions/checkout` leaves a header, and other CI systems put a token into the
 * URL.
 */
const CREDENTIALS = /^[ \t]*extraheader\s*=|:\/\/([^/\s@:]*:[^/\s@]+|(gh[a-z]_|glpat-)[^/\s@]+|[\w-]{32,})@/im;

/**
 * Finds the files with secrets on this computer, whether Git tracks them or not.
 * @param places `folders` are searched for further `.env` files and for Git repositories. `envFiles` are the absolute
 * paths of further `.env` files.
 */
export async function findSecretFiles(
  { variables, secrets }: ReturnType<typeof listEnvAndSecretFiles>,
  { folders, envFiles }: { readonly folders: readonly string[]; readonly envFiles: readonly string[] },
  files: LocalFiles,
): Promise<readonly SecretFile[]> {
  const named = [...new Set([...variables, ...secrets])];
  const texts = await Promise.all(named.map((path) => readTextAt(path, files)));
  const secretFiles = named
    .filter((path, at) => (secrets.includes(path) ? /\S/ : /^[ \t]*[^#\s]/m).test(texts[at] ?? ''))
    .filter((path) => !hasOnlyBrowserVariables(texts[named.indexOf(path)] ?? ''))
    .map((path): SecretFile => {
      const isEvident = secrets.includes(path) || hasEvidentSecret(texts[named.indexOf(path)] ?? '');
      return { path, kind: 'stack', isEvident };
    });
  const neighbours: string[] = [];
  for (const folder of new Set([...folders, ...named.map((path) => posix.dirname(path))])) {
    const names = ((await files.inspect(folder))?.names ?? []).filter(isEnvFileName);
    neighbours.push(...names.map((name) => posix.join(folder, name)));
  }
  for (const path of new Set([...neighbours, ...envFiles].filter((candidate) => !named.includes(candidate)))) {
    const text = await readTextAt(path, files);
    const kind = classifyEnvFile(posix.basename(path), text, texts);
    if (kind !== undefined) secretFiles.push({ path, kind, isEvident: hasEvidentSecret(text) });
  }
  for (const path of new Set(folders.map((folder) => posix.join(folder, '.git/config')))) {
    const text = await readTextAt(path, files);
    const isEvident = CREDENTIALS.test(text);
    if (text !== '') secretFiles.push({ path, kind: isEvident ? 'token' : 'history', isEvident });
  }
  return secretFiles;
}

/** Reads a file in order to search it for secrets. The text is empty if the file is missing or unreadable. */
export async function readTextAt(path: string, { read, inspect }: LocalFiles): Promise<string> {
  const entry = await inspect(path);
  const content = entry?.kind === 'file' && entry.names !== undefined ? await read(path) : undefined;
  return content === undefined ? '' : decodeForSearch(content);
}

/**
 * Classifies a `.env` file that the Compose files don't name. Returns `undefined` if the file seems to have no secrets.
 * @param namedTexts the texts of the files that the Compose files do name
 */
function classifyEnvFile(name: string, text: string, namedTexts: readonly string[]): SecretFile['kind'] | undefined {
  const values = secretValuesIn(text);
  if (values.length === 0) return undefined;
  const isInNamedFile = (value: string): boolean =>
    value.length >= MIN_SECRET_LENGTH && namedTexts.some((named) => named.includes(value));
  if (values.some(isInNamedFile)) return 'stack';
  return name === '.env' ? 'app' : 'other';
}

/** A value of this length is no switch, number or duration, as that of `TOKEN_LIFETIME` is. */
const MIN_TOKEN_LENGTH = 16;

function hasEvidentSecret(text: string): boolean {
  return text.split(/[\r\n]+/).some((line) => {
    const [value] = secretValuesIn(line);
    if (value === undefined || /^(true|false|null|\$\{.*\})$/i.test(value)) return false;
    const [name = ''] = listVariableNames(line);
    const isLong = value.length >= MIN_TOKEN_LENGTH && !/_(URL|URI|FILE|PATH)$/.test(name);
    return hasSecretName(name) || isLong || hasBarePassword(Buffer.from(value));
  });
}

/** Whether a file has variables, and each of them is public because a build puts it into web pages. */
export function hasOnlyBrowserVariables(text: string): boolean {
  const names = listVariableNames(text);
  return names.length > 0 && names.every(isBrowserVariable) && secretValuesIn(text).length === 0;
}

/** Lists the variables of a file that a build puts into web pages, without those that have a password. */
export function listPublicVariables(text: string): readonly string[] {
  const lines = text.split(/[\r\n]+/).filter(hasOnlyBrowserVariables);
  return [...new Set(lines.flatMap(listVariableNames))];
}

/** Lists the variables that a `.env` file sets. A line that is neither a comment nor `NAME=value` gives an empty name. */
function listVariableNames(text: string): readonly string[] {
  return (text.match(/^[ \t]*[^#\s].*/gm) ?? []).map((line) => /^\s*(?:export\s+)?(\w+)\s*=/.exec(line)?.[1] ?? '');
}

/** Returns the values of the variables in a `.env` file that look like secrets. */
export function secretValuesIn(text: string): readonly string[] {
  return text.split(/[\r\n]+/).flatMap((line) => {
    const [, name = '', value = ''] = /^\s*(?:export\s+)?([\w.-]+)\s*=\s*["']?([^\s"']+)/.exec(line) ?? [];
    const pair = Buffer.from(`${name}=${value}`);
    // A password in a URL is a secret under every name, as in `PUBLIC_DATABASE_URL`.
    if (isBrowserVariable(name)) return hasBarePassword(pair) ? [value] : [];
    if (hasKnownToken(value)) return [value];
    return /_KEY$|_PASS$|_DSN$/i.test(name) || looksSecret('', pair) || hasBarePassword(pair) ? [value] : [];
  });
}
