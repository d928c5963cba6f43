import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { withUnixLineEnds } from '../../base/text/line-ends.ts';

/**
 * Copies the repository's `templates/` into `directory`. The copied files get Unix line endings, even if Git has
 * checked them out with those of Windows.
 */
export function copyTemplates(root: string, directory: string): void {
  const copy = join(directory, 'templates');
  cpSync(join(root, 'templates'), copy, { recursive: true, filter: (path) => !path.endsWith('__pycache__') });
  for (const entry of readdirSync(copy, { recursive: true, withFileTypes: true })) {
    const file = join(entry.parentPath, entry.name);
    if (entry.isFile()) writeFileSync(file, withUnixLineEnds(readFileSync(file, 'utf8')));
  }
}
