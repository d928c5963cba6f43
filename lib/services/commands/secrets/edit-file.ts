import { isUtf8 } from 'node:buffer';
import type { StoredFile } from '../../compose/secret-source.ts';
import type { Dialogue } from '../../model/dialogue.ts';
import { createSecretsRefusal, hasVariables } from '../../project/secrets/choose-files.ts';
import { filesOfSecretsVersion } from '../../project/secrets/store.ts';
import { fileOfVariables } from '../../project/secrets/stored-files.ts';
import { decodeVariablesFile, findEnvFileMistake } from '../../project/secrets/variables.ts';
import { defaultVariablesKey, findStoredKey, type OpenStore, readLocalProject, withStoredFile } from './open-store.ts';
import { type SecretsOutcome, storeSecretsChange } from './store-change.ts';

export interface SecretsEditor {
  /** Opens the content in the person's editor, and returns the edited content. */
  edit(key: string, content: Uint8Array): Promise<Uint8Array>;
  /** Asks the person, even with `--yes`, and returns only if they agree. It is `undefined` without a terminal. */
  readonly confirm: Dialogue['confirm'] | undefined;
}

/** Lets the person edit a stored file, for `secrets edit`. @throws OperateError, AWS's errors */
export async function editSecretFile(
  store: OpenStore,
  name: string | undefined,
  editor: SecretsEditor,
): Promise<SecretsOutcome> {
  const stored = filesOfSecretsVersion(store.newest);
  const key = name === undefined ? defaultVariablesKey(stored) : findStoredKey(stored, name);
  const file = stored.get(key) ?? {
    ...fileOfVariables(''),
    hasVariables: hasVariables(await readLocalProject(store), key),
  };
  if (!isUtf8(file.content) && decodeVariablesFile(file.content) === undefined) {
    throw createSecretsRefusal(
      `${key} is no text`,
      `Replace it with \`everswarm secrets import ${store.stack} ${key}\`.`,
    );
  }
  const content = await editUntilValid(editor, key, file);
  if (Buffer.compare(content, file.content) !== 0) {
    return await storeSecretsChange(store, { apply: (files) => withStoredFile(files, key, { ...file, content }) });
  }
  return {
    stack: store.stack,
    version: store.newest?.version,
    isUsed: store.record?.isUsed ?? false,
    changes: [],
    said: [`Nothing to change: ${key} is as it was.`],
    notes: [],
    warnings: [],
  };
}

/** Opens the editor again until the content has no mistake, or is unchanged. */
async function editUntilValid(editor: SecretsEditor, key: string, file: EditedFile): Promise<Uint8Array> {
  let { content } = file;
  for (;;) {
    content = await editor.edit(key, content);
    const mistake = findMistake({ ...file, content });
    if (mistake === undefined || Buffer.compare(content, file.content) === 0) return content;
    if (editor.confirm === undefined) throw createSecretsRefusal(`${key}: ${mistake}`, 'Nothing has changed.');
    await editor.confirm(`${key}: ${mistake}. Edit it again?`);
  }
}

type EditedFile = Pick<StoredFile, 'content' | 'hasVariables'>;

function findMistake(file: EditedFile): string | undefined {
  if (file.content.length === 0) return 'it is empty';
  return file.hasVariables ? findEnvFileMistake(file.content) : undefined;
}
