import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve, sep } from 'node:path';
import { bundle } from './bundle.ts';
import { cachedBuild } from './cached-build.ts';
import { copyTemplates } from './copy-templates.ts';

/**
 * Bundles each function of `lambdas/` into a folder with its name, together with the templates. The SDK clients are in
 * the bundle, so production runs the code that was tested.
 *
 * @param root the repository
 */
export function bundleFunctions(root: string, directory: string): void {
  const names = readdirSync(join(root, 'lambdas')).filter((name) =>
    existsSync(join(root, 'lambdas', name, 'index.ts')),
  );
  bundle({
    absWorkingDir: root,
    entryPoints: names.map((name) => ({ in: join('lambdas', name, 'index.ts'), out: join(name, 'index') })),
    outdir: directory,
    outExtension: { '.js': '.mjs' },
    target: 'node24',
    minify: true,
    sourcemap: true,
    sourcesContent: false,
  });
  for (const name of names) {
    makeSourceMapRelativeToRoot(root, join(directory, name, 'index.mjs.map'));
    copyTemplates(root, join(directory, name));
  }
}

/**
 * Returns the directory with the bundled code of all Lambda functions. The bundles are built only if the source files
 * have changed.
 */
export function cachedBundles(root: string): string {
  const build = (directory: string): void => bundleFunctions(root, directory);
  return cachedBuild({ root, name: 'everswarm', sources: ['lib', 'lambdas', 'templates'], build });
}

/**
 * Makes the paths in a source map relative to the repository's root. esbuild makes them relative to the map's own
 * folder, so the same code would have another hash in a clone than in the published package.
 */
function makeSourceMapRelativeToRoot(root: string, file: string): void {
  const map: { readonly sources: readonly string[] } = JSON.parse(readFileSync(file, 'utf8'));
  const sources = map.sources.map((source) => relative(root, resolve(dirname(file), source)).replaceAll(sep, '/'));
  writeFileSync(file, JSON.stringify({ ...map, sources }));
}
