import { errorMessage } from '../../../aws/errors.ts';
import { resultOrError, SIDE_WORK_MS } from '../../model/side-work.ts';
import {
  type CopiedStore,
  copyStackSecrets,
  type SecretsAccess,
  type SecretsCopied,
  secretCopiesOf,
} from '../../project/secrets/copies.ts';

/**
 * Brings the copies of stored secrets in the second Region up to date. A failure only becomes a warning.
 * @param only the one stack to copy; by default, all stacks
 */
export async function copySecrets(access: SecretsAccess, only?: string): Promise<SecretsCopied> {
  const { clock, store } = access.operator;
  const findStores = async (): Promise<readonly CopiedStore[]> => {
    const spec = (await store.load()).committed?.spec;
    const copies = spec && secretCopiesOf(access, spec);
    if (copies === undefined) return [];
    const stacks = only === undefined ? await copies.secrets.stacks() : [only];
    return stacks.map((stack) => ({ ...copies, stack }));
  };
  const stores = await resultOrError(clock, findStores, SIDE_WORK_MS);
  if (stores instanceof Error) {
    return { said: [], warnings: [`can't tell whether stored secrets need a copy: ${errorMessage(stores)}`] };
  }
  const results = await Promise.all(stores.map(copyStackSecrets));
  return { said: results.flatMap(({ said }) => said), warnings: results.flatMap(({ warnings }) => warnings) };
}
