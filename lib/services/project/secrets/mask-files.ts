import { isUtf8 } from 'node:buffer';
import { errorMessage } from '../../../aws/errors.ts';
import type { Mask } from '../../../base/text/mask.ts';
import type { Bundle } from '../../compose/bundle.ts';
import { maskSecret, maskVariable } from '../../compose/leaks/secret-values.ts';
import type { StoredFile } from '../../compose/secret-source.ts';
import { servicesOf } from '../../compose/values/tree.ts';
import type { Tools } from '../../model/tools.ts';
import { filesOf, readRecord, readStored } from './store.ts';
import { MOST_BYTES } from './stored-files.ts';
import { valuesIn } from './variables.ts';

export function maskFiles(mask: Mask, files: Iterable<Pick<StoredFile, 'content' | 'hasVariables'>>): void {
  for (const { content, hasVariables } of files) {
    if (hasVariables) for (const [name, value] of valuesIn(content)) maskVariable(mask, name, value);
    else if (content.length <= MOST_BYTES && isUtf8(content)) maskSecret(mask, Buffer.from(content).toString());
  }
}

/** Gives a mask the secrets that services and builds get. */
export function maskBundle(mask: Mask, { stack, tree, cargo, results }: Bundle): void {
  for (const [name] of servicesOf(tree)) mask.spare(`${stack}_${name}`);
  for (const { name, value = '' } of results.uses ?? []) maskVariable(mask, name, value);
  const ofBuilds = [...(results.builds?.values() ?? [])].flatMap(({ recipe }) => recipe.secrets);
  for (const secret of ofBuilds) if ('content' in secret) maskSecret(mask, secret.content);
  maskFiles(mask, [
    ...(results.secrets?.local ?? []).flatMap(({ file }) => file ?? []),
    ...[...cargo].flatMap(([name, content]) => (name.startsWith('secrets-') ? { content, hasVariables: false } : [])),
  ]);
}

/** The same for a command without Compose files. It may be urgent, so it continues without the store. */
export async function maskStored({ connect, mask, person }: Tools, stack: string): Promise<void> {
  const { operator, secrets } = await connect();
  if (mask === undefined || secrets === undefined) return;
  const store = { stack, operator, secrets };
  try {
    const record = await readRecord(store);
    if (record?.isUsed) maskFiles(mask, filesOf((await readStored(store, record)).newest).values());
  } catch (error) {
    person.tell(`note: quotes from tasks may show stored secrets: ${errorMessage(error)}`);
  }
}
