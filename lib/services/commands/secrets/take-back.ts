import { stackSecretName } from '../../../base/names.ts';
import { createSecretsRefusal } from '../../project/secrets/choose-files.ts';
import { variablesOfStoredFile } from '../../project/secrets/differences.ts';
import { filesOfSecretsVersion, readVersion } from '../../project/secrets/store.ts';
import type { StoredFiles } from '../../project/secrets/stored-files.ts';
import { VARIABLE_NAME, withVariable } from '../../project/secrets/variables.ts';
import {
  createNoSecretsError,
  findFileOfVariable,
  findStoredKey,
  type OpenStore,
  withStoredFile,
} from './open-store.ts';
import { type SecretsOutcome, storeSecretsChange } from './store-change.ts';

/**
 * Removes variables or files from a stack's secrets, for `secrets remove`.
 * @param chosen the stored file that has the variables
 * @throws OperateError, AWS's errors
 */
export async function removeSecrets(
  store: OpenStore,
  names: readonly string[],
  chosen: string | undefined,
): Promise<SecretsOutcome> {
  const stored = filesOfSecretsVersion(store.newest);
  if (stored.size === 0) throw createNoSecretsError(store.stack);
  const withoutSecret = (files: StoredFiles, name: string): StoredFiles => {
    const path = findStoredKey(stored, name);
    if (chosen === undefined && stored.has(path)) return new Map([...files].filter(([key]) => key !== path));
    const key = findFileOfVariable(stored, name, chosen);
    if (!variablesOfStoredFile(stored.get(key)).has(name)) {
      const what = name.includes('=') && !VARIABLE_NAME.test(name) ? 'such name' : name;
      throw createSecretsRefusal(
        `the secrets of ${store.stack} have no ${what}`,
        `See \`everswarm secrets list ${store.stack}\`.`,
      );
    }
    const file = files.get(key);
    return file === undefined
      ? files
      : withStoredFile(files, key, { ...file, content: withVariable(file.content, name, undefined) });
  };
  return await storeSecretsChange(store, {
    apply: (files) => names.reduce(withoutSecret, files),
    question: () => `Remove this from the secrets of ${store.stack}?`,
  });
}

/** Makes a stack use local files instead of stored secrets again, for `secrets remove --all`. */
export async function leaveStore(store: OpenStore): Promise<SecretsOutcome> {
  const { stack, operator, newest } = store;
  const question = `Let ${stack} use the files of the computer that deploys it?`;
  const outcome = await storeSecretsChange(store, { apply: () => new Map(), leaves: true, question: () => question });
  if (newest === undefined) return outcome;
  const command = `aws secretsmanager delete-secret --secret-id ${stackSecretName(operator.cluster, stack)}`;
  return { ...outcome, notes: [`the earlier versions stay for $0.40 a month, until you run \`${command}\``] };
}

/**
 * Returns a stack's secrets to an earlier version, for `secrets rollback`.
 * @param to by default, the version before the newest
 */
export async function returnToVersion(store: OpenStore, to: number | undefined): Promise<SecretsOutcome> {
  const { stack, newest } = store;
  if (newest === undefined) throw createNoSecretsError(stack);
  const number = to ?? newest.version - 1;
  const former = number === 0 ? undefined : await readVersion(store, number);
  if (former === undefined || former.hasLeft) {
    throw createSecretsRefusal(
      `the store has no files of ${stack} in version ${number}`,
      `See \`everswarm secrets list ${stack}\`.`,
    );
  }
  return await storeSecretsChange(store, {
    apply: () => former.files,
    question: () => `Return the secrets of ${stack} to version ${number}?`,
  });
}
