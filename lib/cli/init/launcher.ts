/** With this first argument, a project's `.everswarm/run.mjs` runs a CDK app instead of the `everswarm` command. */
export const APP_FLAG = '--cdk-app';

/**
 * Returns the text of `.everswarm/run.mjs`, a script in the user's project that installs the project's version of
 * Everswarm if needed, and runs it. The script exists because no single npm command fits all projects: their packages
 * are either in the project's folder or in `.everswarm`.
 * @param packageFolder the folder with the packages, relative to `run.mjs`
 */
export function launcher(packageFolder: '.' | '..'): string {
  return `// Runs this project's version of Everswarm, and installs it if needed: node .everswarm/run.mjs deploy
// cdk.json starts its app through this file, so that the CDK works in a fresh clone.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';

const at = (path) => new URL('${packageFolder}/' + path, import.meta.url);
const read = (path) => (existsSync(at(path)) ? JSON.parse(readFileSync(at(path), 'utf8').trim()) : {});
const [wanted, installed] = ['package-lock.json', 'node_modules/.package-lock.json'].map(
  (path) => read(path).packages?.['node_modules/everswarm']?.resolved,
);
const program = at('node_modules/everswarm/dist/bin/everswarm.js');
if (!existsSync(program) || (wanted && wanted !== installed)) {
  const line = 'npm ' + (wanted ? 'ci' : 'install --no-package-lock') + ' --prefix . --include=dev --no-audit --no-fund';
  // Standard input and output belong to the command. On Windows, npm needs a shell.
  const { status } = spawnSync(line, { cwd: at(''), shell: true, stdio: ['ignore', 2, 2] });
  if (status !== 0) process.exit(1);
}
await import(process.argv[2] === '${APP_FLAG}' ? pathToFileURL(process.argv[3]) : program);
`;
}
