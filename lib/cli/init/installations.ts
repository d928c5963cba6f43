import type { ProjectFolder } from './folder.ts';
import { readJson } from './json-text.ts';
import type { ProjectLayout } from './project-files.ts';

export interface Installation {
  /** The folder with the `package.json`, relative to the project. It is empty, or ends with a slash. */
  readonly home: string;
  /** The command that installs the packages, as a user would type it in the project's folder. */
  readonly command: string;
  /** Whether the command uses npm, which is the only package manager that `init` runs by itself. */
  readonly isNpm: boolean;
}

/** Lists the folders whose packages must be installed. @param changed the paths of the files that `init` has written */
export function planInstallations(
  folder: ProjectFolder,
  { home }: ProjectLayout,
  changed: readonly string[],
): readonly Installation[] {
  const manager = detectPackageManager(folder);
  const root = { home: '', command: `${manager} install`, isNpm: manager === 'npm' };
  if (home === '') return [root];
  const lacksCdk = folder.read('package.json')?.includes('"aws-cdk"') === true && !folder.has('node_modules/aws-cdk');
  const everswarmFolder = { home, command: `npm install --prefix ${home.slice(0, -1)}`, isNpm: true };
  return changed.includes('package.json') || lacksCdk ? [everswarmFolder, root] : [everswarmFolder];
}

const LOCKS = {
  'package-lock.json': 'npm',
  'pnpm-lock.yaml': 'pnpm',
  'yarn.lock': 'yarn',
  'bun.lock': 'bun',
  'bun.lockb': 'bun',
};

function detectPackageManager(folder: ProjectFolder): string {
  const declared = /^(npm|pnpm|yarn|bun)@/.exec(`${readJson(folder.read('package.json') ?? '')?.['packageManager']}`);
  // Looks for a lock file, whose name tells which package manager the project uses. The two parent folders are searched
  // too, because a package in a monorepo has its lock file further up.
  const lockFiles = ['', '../', '../../'].flatMap((up) =>
    Object.entries(LOCKS).filter(([file]) => folder.has(up + file)),
  );
  return declared?.[1] ?? lockFiles[0]?.[1] ?? 'npm';
}
