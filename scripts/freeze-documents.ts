import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { clusterDocument } from '../lib/aws/ssm/documents/documents.ts';
import {
  CLUSTER_PLACEHOLDER,
  RELEASED_FOLDER,
  releasedDocuments,
  releaseFolders,
} from '../lib/aws/ssm/documents/released-documents.ts';
import { terminalDocument } from '../lib/aws/ssm/documents/terminal-document.ts';
import { DOCUMENTS } from '../lib/base/names.ts';

/** Stores those of today's documents that no release has yet, so that later command lines can use this version. */
export function freezeDocuments(root: string, version: string): void {
  const folder = join(root, RELEASED_FOLDER, `${releaseFolders(root).length + 1}-${version}`);
  for (const key of [...DOCUMENTS, 'terminal' as const]) {
    const { content } =
      key === 'terminal' ? terminalDocument(CLUSTER_PLACEHOLDER) : clusterDocument(CLUSTER_PLACEHOLDER, key);
    if (releasedDocuments(CLUSTER_PLACEHOLDER, key, root).some((one) => one.content === content)) continue;
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, `${key}.json`), `${content}\n`);
  }
}
