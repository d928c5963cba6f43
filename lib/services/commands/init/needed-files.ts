/**
 * The keys, logins and databases that reach an image, and that `init` doesn't exclude, because the build or the app
 * would then fail. `deploy` refuses such a file, so `init` says how to pass it safely.
 */

import { posix, resolve } from 'node:path';
import { ContextSearch } from '../../compose/leaks/context-search.ts';
import type { ContextFolder } from '../../compose/leaks/contexts.ts';
import { type CopiedSecret, isFoundByContent } from '../../compose/leaks/copied-secrets.ts';
import type { BuildCopies } from '../../compose/leaks/file-leaks.ts';
import { describeSafeWay, selectBuildsWith } from '../../compose/leaks/safe-ways.ts';
import { listEnvAndSecretFiles, readTextAt } from '../../compose/leaks/secret-files.ts';
import { isEnvFileName } from '../../compose/leaks/untracked/kinds.ts';
import type { LocalFiles } from '../../compose/local-files.ts';
import { parseMountEntry } from '../../compose/mounts/binds.ts';
import { guessFolderContent, isHandWritten } from '../../compose/mounts/hints.ts';
import { normalizeMountPath, pathBelow, pathFromFolder } from '../../compose/mounts/paths.ts';
import { printCompose } from '../../compose/print-compose.ts';
import { fieldAt, itemsOf, type TreeFields } from '../../compose/values/tree.ts';

export interface NeededSecret {
  /** The file's absolute path. */
  readonly path: string;
  readonly note: string;
}

interface Project {
  readonly tree: TreeFields;
  readonly files: LocalFiles;
}

export async function findNeededSecrets(
  copies: readonly BuildCopies[],
  project: Project,
): Promise<readonly NeededSecret[]> {
  const needed = new Map<string, NeededSecret>();
  for (const build of copies) {
    const secrets = build.secrets.filter(isFoundByContent);
    if (secrets.length === 0) continue;
    const sources = await readSources(build, project);
    for (const secret of secrets.filter((one) => isNeeded(one, build, { ...project, sources }))) {
      const note = announceRefusal(secret, copies, project.files);
      needed.set(note, { path: secret.path, note });
    }
  }
  return [...needed.values()];
}

/** Rails, Laravel Passport and Streamlit read these files although no file of the project names them. */
const KEY_OF_RAILS = /\/config\/(master|credentials\/(?!development|test)\w+)\.key$/;
const READ_BY_CONVENTION = /\/(oauth-private\.key|config\/secrets\.yml|\.streamlit\/secrets\.toml)$/;
/** Matches settings that production doesn't read, those of tools such as `.vscode`, and those that Laravel has cached. */
const OTHER_SETTINGS =
  /[/._-](dev|development|test|testing)[._-][^/]*$|compose[^/]*$|\/\.\w[^/]*\/|\/bootstrap\/cache\//i;
/** The code names the database in which it stores its data, but creates the file if it is missing. */
const WORKING_DATABASE = /^(db|database|data|app|site|dev|development|test|local|prod|production)[._-]/i;

function isNeeded(
  secret: CopiedSecret,
  build: BuildCopies,
  { sources, ...project }: Project & { readonly sources: ReadonlyMap<string, string> },
): boolean {
  const { kind, path } = secret;
  const name = posix.basename(path);
  const mention = createMentionPattern(path);
  const isMentioned = (): boolean => [...sources].some(([source, text]) => source !== path && mention.test(text));
  if (secret.isNamed || kind === 'registry') return true;
  if (isMounted(path, build, project)) return false;
  if (KEY_OF_RAILS.test(path)) return !hasRailsKeyVariable(sources);
  if (mention.test(build.dockerfile.replace(/^[ \t]*#.*/gm, ''))) return true;
  if (build.contexts.some((context) => isInCopiedSettings(secret, context))) return true;
  if (READ_BY_CONVENTION.test(path)) return true;
  if (kind === 'dump') return false;
  if (kind === 'database') return !WORKING_DATABASE.test(name) && isMentioned();
  if (kind === 'settings') return !OTHER_SETTINGS.test(`/${pathFromFolder(project.files.folder, path)}`);
  return isMentioned();
}

/** Matches a file's name in a text. A name that is a plain word, as in `.aws/credentials`, needs its folder. */
function createMentionPattern(path: string): RegExp {
  const isWord = /^[a-z]+$/i.test(posix.basename(path));
  const name = isWord ? path.split('/').slice(-2).join('/') : posix.basename(path);
  return new RegExp(`(?<![\\w.-])${RegExp.escape(name)}(?![\\w-]|\\.\\w)`);
}

/** Whether the Compose files or a file of variables give Rails its key, so that Rails doesn't read the key's file. */
function hasRailsKeyVariable(sources: ReadonlyMap<string, string>): boolean {
  const setsVariables = (path: string): boolean => path === COMPOSE_FILES || isEnvFileName(posix.basename(path));
  return [...sources].some(([path, text]) => setsVariables(path) && /^[^#\n]*\bRAILS_MASTER_KEY\b/m.test(text));
}

/** Whether a service gets the file by a mount. A mount of a whole context is for development, and is left out. */
function isMounted(path: string, { services, contexts }: BuildCopies, { tree, files }: Project): boolean {
  return services
    .flatMap((service) => itemsOf(fieldAt(tree, 'services', service, 'volumes')))
    .flatMap((entry) => parseMountEntry(entry).source ?? [])
    .filter((source) => /^[./]/.test(source))
    .map((source) => normalizeMountPath(resolve(files.folder, source)))
    .filter((source) => contexts.every((context) => pathBelow(source, context.path) === undefined))
    .some((source) => pathBelow(source, path) !== undefined);
}

/** Whether the Dockerfile asks for the file's own folder, and that folder is one such as `certs` or `initdb.d`. */
function isInCopiedSettings({ path, targets }: CopiedSecret, context: ContextFolder): boolean {
  const folder = pathBelow(context.path, posix.dirname(path));
  if (!folder || !context.taken.some(({ from }) => from === folder || from === `${folder}/*`)) return false;
  return [folder, posix.dirname(targets.last ?? '')].some((one) => guessFolderContent(one) === 'settings');
}

/** The key of the merged Compose files among the sources, whose other keys are paths. */
const COMPOSE_FILES = '';
const MAX_SOURCES = 5000;
const MAX_SOURCE_SIZE = 200_000;

/** Reads the texts in which an app can name a file: its code and settings, its variables and the Compose files. */
async function readSources(build: BuildCopies, { tree, files }: Project): Promise<ReadonlyMap<string, string>> {
  const search = new ContextSearch(files);
  const paths = [...listEnvAndSecretFiles(tree, files).variables];
  for (const context of build.contexts) {
    const sources = (await search.listOwnFiles(context)).filter((file) => mayRunInImage(file, build.dockerfile));
    paths.push(...sources.slice(0, MAX_SOURCES).map((file) => posix.join(context.path, file)));
  }
  const texts = new Map([[COMPOSE_FILES, printCompose(tree)]]);
  for (const path of paths) {
    if (((await files.inspect(path))?.bytes ?? 0) <= MAX_SOURCE_SIZE) texts.set(path, await readTextAt(path, files));
  }
  return texts;
}

/** Workflows, Makefiles and most shell scripts name keys too, but they run outside the image. */
function mayRunInImage(file: string, dockerfile: string): boolean {
  if (/(^|\/)(\.[^/]+\/|Makefile$)/.test(file)) return false;
  if (/\.(sh|bash)$/.test(file)) return dockerfile.includes(posix.basename(file));
  return isHandWritten(file) || file.endsWith('.json');
}

function announceRefusal(secret: CopiedSecret, copies: readonly BuildCopies[], files: LocalFiles): string {
  const folder = normalizeMountPath(files.folder);
  const name = pathFromFolder(folder, secret.path);
  const owners = selectBuildsWith(secret, copies).map(({ build }) => build.owner);
  const exclude = `add the line \`${secret.line}\` to ${pathFromFolder(folder, secret.ignoreFile)}`;
  const sentences = [
    `\`deploy\` refuses to build ${owners.join(', ')} with ${name}, because the file is not in Git, ` +
      'and every machine can read the image',
    `The file is not excluded yet, because the ${secret.kind === 'registry' ? 'build' : 'app'} seems to need it`,
    ...describeSafeWay(secret, copies, folder),
    secret.isNamed ? `Finally, take the file out of the Dockerfile, and ${exclude}` : `Finally, ${exclude}`,
  ];
  return `${sentences.join('. ')}.`;
}
