import type { ProjectFolder } from './folder.ts';
import { readJson } from './json-text.ts';
import type { ProjectLayout } from './project-files.ts';

export interface Installation {
  /** From the project's folder: empty, or with a final slash. */
  readonly home: string;
  /** What a person types in the project's folder. */
  readonly command: string;
  /** `init` runs no other package manager. */
  readonly isNpm: boolean;
}

/** Where packages must be installed. @param changed the paths of the files that `init` has written */
export function installationsOf(
  folder: ProjectFolder,
  { home }: ProjectLayout,
  changed: readonly string[],
): readonly Installation[] {
  const manager = managerOf(folder);
  const root = { home: '', command: `${manager} install`, isNpm: manager === 'npm' };
  if (home === '') return [root];
  const lacksCdk = folder.read('package.json')?.includes('"aws-cdk"') === true && !folder.has('node_modules/aws-cdk');
  const own = { home, command: `npm install --prefix ${home.slice(0, -1)}`, isNpm: true };
  return changed.includes('package.json') || lacksCdk ? [own, root] : [own];
}

const LOCKS = {
  'package-lock.json': 'npm',
  'pnpm-lock.yaml': 'pnpm',
  'yarn.lock': 'yarn',
  'bun.lock': 'bun',
  'bun.lockb': 'bun',
};

function managerOf(folder: ProjectFolder): string {
  const declared = /^(npm|pnpm|yarn|bun)@/.exec(`${readJson(folder.read('package.json') ?? '')?.['packageManager']}`);
  // A workspace has its lock file further up.
  const found = ['', '../', '../../'].flatMap((up) => Object.entries(LOCKS).filter(([file]) => folder.has(up + file)));
  return declared?.[1] ?? found[0]?.[1] ?? 'npm';
}
