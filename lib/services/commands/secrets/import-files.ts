import { basename, resolve } from 'node:path';
import { isBrowserVariable } from '../../compose/leaks/secret-values.ts';
import { normalizeMountPath } from '../../compose/mounts/paths.ts';
import {
  adviseOnBuildSettings,
  describeLocalBuildSettings,
  type LocalBuildSettings,
  listLocalBuildSettings,
} from '../../project/secrets/build-settings.ts';
import { chooseFiles, createSecretsRefusal, type SecretsProject } from '../../project/secrets/choose-files.ts';
import { losesValues } from '../../project/secrets/differences.ts';
import { ignoredFiles } from '../../project/secrets/ignored-files.ts';
import { filesOfSecretsVersion } from '../../project/secrets/store.ts';
import { type OpenStore, readLocalProject } from './open-store.ts';
import { type SecretsOutcome, storeSecretsChange } from './store-change.ts';

export interface FilesToImport {
  /** The files to import. An empty list means all files that the Compose files use, and that Git doesn't track. */
  readonly names: readonly string[];
  /** The value of `--as`: the name by which the Compose files know the one imported file. */
  readonly as: string | undefined;
  /**
   * Asks the person about files that a service gets and that Git ignores.
   * @returns the files that the person leaves out
   */
  declinedOf(keys: readonly string[]): Promise<readonly string[]>;
}

/** Stores files of this computer as a stack's secrets, for `secrets import`. @throws OperateError, AWS's errors */
export async function importSecretFiles(
  store: OpenStore,
  { names, as, declinedOf }: FilesToImport,
): Promise<SecretsOutcome> {
  const project = await readLocalProject(store);
  const listed = as === undefined ? names.map((name) => resolve(name)) : [resolve(project.folder, as)];
  const buildWarnings = checkBuildSettings(project, store, listed);
  const stored = filesOfSecretsVersion(store.newest);
  const ignored = (project.bundle ? await ignoredFiles(project.bundle, project) : []).filter(
    (key) => !project.used.some((one) => one.key === key),
  );
  const undecidedFiles = ignored.filter((key) => !stored.has(key) && !listed.includes(resolve(project.folder, key)));
  const declined = names.length === 0 ? await declinedOf(undecidedFiles) : undecidedFiles;
  if (declined.length > 0) {
    const remedy = `Name each one that colleagues or CI need: \`everswarm secrets import ${store.stack} FILE\``;
    const warning = `services also get files that Git ignores, and the store lacks: ${declined.join(', ')}. ${remedy}`;
    store.person.tell({ kind: 'warnings', warnings: [warning] });
  }
  const mounted = ignored.filter((key) => !declined.includes(key));
  const chosen = await chooseFiles(project, { names, as, mounted }, stored);
  const outcome = await storeSecretsChange(store, {
    apply: (files) => new Map([...files, ...chosen]),
    question: (changes) => (losesValues(changes) ? `Replace these secrets of ${store.stack}?` : undefined),
  });
  const sources = [...stored, ...chosen].flatMap(([key, { from }]) => [key, from]);
  const localOnlyFiles = project.untracked.filter((one) => !sources.includes(one.key)).map(({ key }) => key);
  const unused =
    project.composeFiles.length === 0
      ? []
      : [...chosen.keys()].filter((key) => !project.touched.has(resolve(project.folder, key)));
  return {
    ...outcome,
    notes: unused.map(
      (key) => `the Compose files don't use ${key}. If it stands for another file, name that with --as`,
    ),
    warnings: [
      ...outcome.warnings,
      ...buildWarnings,
      ...localOnlyFiles.map((key) => `the Compose files also use ${key}, which is still only on this computer`),
    ],
  };
}

/**
 * Stops the import if a build gets variables from a file outside Git, because the store would then promise colleagues
 * and CI a deployment that they can't repeat.
 * @param listed the absolute paths under which the person wants to store files, or none for all of the project's secrets
 * @returns warnings about the files that don't stop the import
 * @throws OperateError `SecretsRefused`
 */
function checkBuildSettings(
  project: SecretsProject,
  { record }: OpenStore,
  listed: readonly string[],
): readonly string[] {
  const all = project.bundle ? listLocalBuildSettings(project.bundle) : [];
  // Replacing a stored file is not stopped, because a password may have to change at once. But storing a file that only
  // a build reads would have no effect.
  const isUpdate = record?.isUsed === true && listed.length > 0;
  const namedInVain = listed.filter((path) => !project.touched.has(path)).map(normalizeMountPath);
  const stopsImport = (file: LocalBuildSettings): boolean =>
    !file.isAllowed &&
    (namedInVain.includes(file.path) || (file.isInRepository && !isUpdate && !isOnlyForCompose(file, project)));
  const refused = all.filter(stopsImport);
  if (refused.length > 0) {
    const found = describeLocalBuildSettings(refused).join('. Also, ');
    throw createSecretsRefusal(found, `Nothing was stored. ${adviseOnBuildSettings(refused)}`);
  }
  return describeLocalBuildSettings(all).map((text) => `${text}. See \`everswarm docs images\``);
}

/** Whether this is the `.env` that is stored for Compose, and nothing but a `COPY . .` suggests that a build reads it. */
function isOnlyForCompose({ path, isNamed, variables }: LocalBuildSettings, { used }: SecretsProject): boolean {
  const isStored = used.some((file) => normalizeMountPath(file.path) === path);
  return isStored && basename(path) === '.env' && !isNamed && !variables.some(isBrowserVariable);
}
