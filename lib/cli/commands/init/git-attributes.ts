import { join } from 'node:path';
import { listFoldersToRepositoryTop } from '../../../base/git/repository.ts';
import type { ProjectFolder } from '../../init/folder.ts';
import { lineEndOf } from '../../init/lines.ts';
import type { ProjectFileChange } from '../../init/project-files.ts';
import type { AskPerson } from './interview.ts';

const PATH = '.gitattributes';
const LINES = [
  '# The same line ends on every computer, so that Docker builds the same images.',
  '* text=auto eol=lf',
  '*.bat text=auto eol=crlf',
  '*.cmd text=auto eol=crlf',
];

/**
 * Offers the lines with which Git writes no Windows line ends, because Docker reads a build's files by itself. A project
 * that `init` has set up before gets them only if a person agrees.
 */
export async function planGitAttributes(
  folder: ProjectFolder,
  askPerson: AskPerson,
  isNew: boolean,
): Promise<readonly ProjectFileChange[]> {
  const before = folder.read(PATH);
  const hasRule = /^\*\s.*(\beol=|-text\b|\bbinary\b)/m.test(before ?? '');
  if (hasRule || !mayHaveOwnAttributes(folder)) return [];
  const explanation =
    `On Windows, Git changes line ends, which breaks scripts in the images that you build. ` +
    `A ${PATH} prevents that.`;
  if (!isNew && !(await askPerson(explanation, `Add \`${LINES[1]}\` to ${PATH}?`, 'yes'))) return [];
  // A later line wins, so the user's own rules come last.
  return [{ path: PATH, before, after: [...LINES, before ?? ''].join(lineEndOf(before ?? '')) }];
}

/** Whether the folder is in a repository, and no folder above it has rules that a new file would override. */
function mayHaveOwnAttributes({ path, has }: ProjectFolder): boolean {
  const folders = listFoldersToRepositoryTop(path);
  return folders !== undefined && !folders.slice(1).some((above) => has(join(above, PATH)));
}
