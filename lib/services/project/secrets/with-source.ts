/**
 * Makes the Compose files read their secrets from this computer or from Secrets Manager, and adds notes on that source
 * to the plan.
 */

import { isUtf8 } from 'node:buffer';
import { resolve } from 'node:path';
import { shortList } from '../../../base/text/few.ts';
import { remark } from '../../../base/text/remarks.ts';
import type { BuildSecret, ServiceBuild } from '../../compose/build/recipe.ts';
import type { Bundle } from '../../compose/bundle.ts';
import type { JudgedLeak } from '../../compose/leaks/leak.ts';
import { isBrowserVariable } from '../../compose/leaks/secret-values.ts';
import { hasBarePassword } from '../../compose/mounts/hints.ts';
import type { LocalSecrets, StoredFile } from '../../compose/secret-source.ts';
import type { Variables } from '../../compose/variables/use.ts';
import type { ComposeFiles } from '../../model/options.ts';
import { findUnstoredBuildSettings } from './build-settings.ts';
import { changesBetween, describeChangedVariables } from './differences.ts';
import {
  diskOf,
  folderOf,
  listDisplacedEnvFile,
  readLocal,
  SecretFiles,
  selectUntrackedSecrets,
} from './local-secrets.ts';
import { type LocalFileReader, overlayStoredSecrets } from './overlay.ts';
import { describeExcludedEnvFiles, unreadNotes } from './readers.ts';
import type { SecretsVersion } from './stored-files.ts';
import { readVariableValues } from './variables.ts';

export function withLocalSecrets(files: ComposeFiles, secretFiles: SecretFiles): ComposeFiles {
  return {
    ...files,
    onSecrets: secretFiles.onSecrets,
    async withSource(bundle) {
      const local = (await secretFiles.list(bundle)).filter(({ file }) => file !== undefined);
      const read = { bundle, folder: folderOf(files), used: local };
      const unread = [
        ...unreadNotes(await findEnvFileMissingInImage(local, bundle), read),
        ...describeExcludedEnvFiles(read),
      ];
      const notes = [...bundle.notes, ...describeEnvFileOptionLimit(files, local), ...unread];
      const secrets = { stored: undefined, local, hidden: await listDisplacedEnvFile(files) };
      return { ...bundle, notes, results: { ...bundle.results, secrets } };
    },
  };
}

/**
 * Selects the untracked `.env` that an app may read itself. Under Compose the app finds that file beside its sources,
 * but the image that `deploy` builds must not contain it.
 */
async function findEnvFileMissingInImage(
  local: readonly LocalSecrets[],
  { results }: Bundle,
): Promise<readonly LocalSecrets[]> {
  if (!results.builds?.size || results.allowed?.includes('./.env')) return [];
  return await selectUntrackedSecrets(local.filter(({ key, uses }) => key === '.env' && !uses.has('env_file')));
}

function describeEnvFileOptionLimit(
  { envFiles = [] }: ComposeFiles,
  local: readonly LocalSecrets[],
): readonly string[] {
  const isRead = local.some(({ key, uses, isNamed }) => key === '.env' && uses.has('env_file') && !isNamed);
  return envFiles.length > 0 && isRead
    ? [`--env-file only gives values to \${…} in the Compose files; \`env_file\` still reads .env`]
    : [];
}

/**
 * Makes the Compose files read a stack's stored secrets instead of local files. @param of the stack that owns the
 * secrets
 */
export async function withStoredSecrets(
  files: ComposeFiles,
  of: string,
  newest: SecretsVersion,
): Promise<ComposeFiles> {
  const disk = diskOf(files);
  const folder = folderOf(files);
  const secretFiles = new SecretFiles(files);
  const overlay = await overlayStoredSecrets(disk, folder, newest.files);
  const touched = new Set<string | undefined>();
  const read = (path: string) => {
    touched.add(overlay.keyAt(path));
    return overlay.read(path);
  };
  const storedAt = (path: string): StoredFile | undefined => {
    const key = overlay.keyAt(path);
    touched.add(key);
    return key === undefined ? undefined : newest.files.get(key);
  };
  return {
    ...files,
    read,
    inspect: overlay.inspect,
    stored: { paths: overlay.paths, disk },
    onSecrets: secretFiles.onSecrets,
    async withSource(bundle) {
      const onDisk = await secretFiles.list(bundle);
      const all = onDisk.map((one) => ({ ...one, file: storedAt(one.path) ?? one.file }));
      const local = all.filter(({ path, file }) => file !== undefined && overlay.keyAt(path) === undefined);
      const fromStore = all.filter(({ path }) => overlay.keyAt(path) !== undefined);
      const builds =
        bundle.results.builds &&
        new Map([...bundle.results.builds].map(([name, build]) => [name, withContents(build, storedAt, bundle)]));
      const used = [...newest.files].filter(([key]) => touched.has(key));
      const unused = [...newest.files.keys()].filter((key) => !touched.has(key));
      const ofVariables = all.flatMap(({ path, uses }) => (uses.has('variables') && storedAt(path)) || []);
      const source = `the store of ${of}, version ${newest.version} by ${newest.by}`;
      const origin = `secrets come from ${source}: ${used.map(([key]) => key).join(', ') || 'no file'}`;
      const notes = [
        origin,
        ...(await Promise.all(used.map(([key, file]) => describeLocalDifferences(disk, folder, [key, file])))).flat(),
        ...unreadNotes(fromStore, { bundle, folder, used: all }),
        ...describeExcludedEnvFiles({ bundle, folder, used: all }),
        ...(unused.length === 0 ? [] : [`the store has ${shortList(unused)}, which the Compose files don't use`]),
        ...local
          .filter(({ isTyped }) => isTyped)
          .map(({ key }) => `${key} comes from this computer, as --env-file says`),
      ];
      const warnings = (await selectUntrackedSecrets(local.filter(({ isTyped }) => !isTyped))).map(
        ({ key }) =>
          `${key} comes from this computer, because the store lacks it. To store it: ` +
          `\`everswarm secrets import ${of} ${key}\``,
      );
      const overlaid = onDisk.filter(({ path }) => overlay.keyAt(path) !== undefined);
      const hidden = [...overlaid, ...(await listDisplacedEnvFile(files))];
      const secrets = { stored: { of, version: newest.version }, local, fromStore, hidden };
      const leaks = [
        ...(bundle.results.leaks ?? []),
        ...findUnstoredBuildSettings(bundle),
        ...findSecretsInBuildArguments(bundle, ofVariables, files.environment),
      ];
      return {
        ...bundle,
        notes: [...notes, ...bundle.notes],
        remarks: [remark('secretsAreStored', origin), ...(bundle.remarks ?? [])],
        warnings: [...warnings, ...bundle.warnings],
        results: { ...bundle.results, secrets, leaks, ...(builds && { builds }) },
      };
    },
  };
}

/** Finds stored values that become build arguments. They only get warnings, because many stored values are public. */
function findSecretsInBuildArguments(
  { results }: Bundle,
  files: readonly StoredFile[],
  shell: Variables,
): readonly JudgedLeak[] {
  const stored = new Map(files.flatMap(({ content }) => [...readVariableValues(content)]));
  return (results.uses ?? [])
    .filter(({ path, value }) => path[0] === 'build' && path[1] === 'args' && value !== undefined)
    .filter(({ name, path, value = '' }) => {
      const isForBrowsers = isBrowserVariable(name) || isBrowserVariable(`${path[2]}`);
      return !isForBrowsers || hasBarePassword(Buffer.from(value));
    })
    .filter(({ name, value }) => stored.has(name) && (shell[name] === undefined || stored.get(name) === value))
    .map(({ name, service, place, path }) => ({
      name,
      service,
      place,
      path: ['services', service, ...path],
      isOfBuild: true,
      isDoubtful: true,
      found: `gets the stored value of ${name}. The image's history keeps it, and every machine can read that`,
      remedy: '`build.secrets` with `RUN --mount=type=secret` for a secret',
      state: results.allowed?.includes(name) ? 'allowed' : 'new',
    }));
}

/** Gives a build the contents of its stored secrets. Otherwise Docker would read their files from this computer. */
function withContents(
  build: ServiceBuild,
  storedAt: (path: string) => StoredFile | undefined,
  { problems }: Bundle,
): ServiceBuild {
  const secrets = build.recipe.secrets.map((secret): BuildSecret => {
    const content = 'file' in secret ? storedAt(secret.file)?.content : undefined;
    if (content === undefined) return secret;
    if (!isUtf8(content) || content.includes(0)) {
      const found = "is a stored file that is not text, so a build can't get it";
      const remedy = 'the file in Base64';
      problems.add(build.place, ['services', build.owner, 'build', 'secrets'], secret.id, found, remedy);
    }
    return { id: secret.id, content: Buffer.from(content).toString() };
  });
  return { ...build, recipe: { ...build.recipe, secrets } };
}

const LOCAL_DIFFERENCE_WORDS = {
  changed: 'with another value',
  added: 'only here',
  removed: 'only in the store',
} as const;

async function describeLocalDifferences(
  disk: LocalFileReader,
  folder: string,
  [key, stored]: readonly [string, StoredFile],
): Promise<readonly string[]> {
  const name = stored.from ?? key;
  const local = await readLocal(disk, { folder, path: resolve(folder, name), hasVariables: stored.hasVariables });
  const [change] = local === undefined ? [] : changesBetween(new Map([[key, stored]]), new Map([[key, local]]));
  if (change === undefined || (stored.hasVariables && change.variables.length === 0)) return [];
  const names = change.variables.length === 0 ? '' : `: ${describeChangedVariables(change, LOCAL_DIFFERENCE_WORDS)}`;
  return [`${name} on this computer is ignored, and differs from the stored file${names}`];
}
