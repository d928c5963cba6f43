import { createSecretsRefusal } from '../../project/secrets/choose-files.ts';
import { changesBetween, variablesOfStoredFile } from '../../project/secrets/differences.ts';
import { filesOfSecretsVersion, readSecretsHistory } from '../../project/secrets/store.ts';
import { createNoSecretsError, defaultVariablesKey, findStoredKey, type OpenStore } from './open-store.ts';

const MAX_VERSIONS = 10;

/** Lists the names of the stored files and variables, and the newest changes, for `secrets list`. */
export async function listSecrets(store: OpenStore) {
  const { newest } = store;
  const history = newest === undefined ? [] : await readSecretsHistory(store, newest, MAX_VERSIONS + 1);
  const versions = history.slice(0, MAX_VERSIONS).map(({ version, by, at, files }, index) => ({
    version,
    by,
    at,
    changes: changesBetween(filesOfSecretsVersion(history[index + 1]), files),
  }));
  const files = [...filesOfSecretsVersion(newest)].map(([path, file]) => ({
    path,
    from: file.from,
    variables: file.hasVariables ? [...variablesOfStoredFile(file).keys()] : undefined,
  }));
  return { files, versions };
}

/** Returns the content of a stored file, for `secrets export`. @throws OperateError */
export function readStoredSecretFile({ stack, newest }: OpenStore, name: string | undefined): Uint8Array {
  const files = filesOfSecretsVersion(newest);
  if (files.size === 0) throw createNoSecretsError(stack);
  const key = name === undefined ? defaultVariablesKey(files) : findStoredKey(files, name);
  const file = files.get(key);
  if (file === undefined)
    throw createSecretsRefusal(`${stack} has no stored ${key}`, `It has ${[...files.keys()].join(', ')}.`);
  return file.content;
}
