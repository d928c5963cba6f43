import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, relative, resolve, sep } from 'node:path';
import type { SourceMapSegment } from '@jridgewell/sourcemap-codec';

/**
 * Rewrites a bundle's source map so that it covers only Everswarm's own code. Node.js reads the whole map at each cold
 * start, and the frames of npm packages are readable without a map, because the bundle keeps their functions' names.
 *
 * The paths become relative to the repository's root. esbuild makes them relative to the map's own folder, so the same
 * code would have another hash in a clone than in the published package.
 */
export function reduceSourceMap(root: string, file: string): void {
  // The codec is loaded here and not imported, because the published package has finished bundles and lacks the codec.
  const codec: typeof import('@jridgewell/sourcemap-codec') = createRequire(import.meta.url)(
    '@jridgewell/sourcemap-codec',
  );
  const map: { readonly sources: readonly string[]; readonly mappings: string } = JSON.parse(
    readFileSync(file, 'utf8'),
  );
  const paths = map.sources.map((source) => relative(root, resolve(dirname(file), source)).replaceAll(sep, '/'));
  const sources = paths.filter((path) => !path.includes('node_modules/'));
  const newIndexes = paths.map((path) => sources.indexOf(path));

  const reduceLine = (segments: readonly SourceMapSegment[]): SourceMapSegment[] => {
    const kept: SourceMapSegment[] = [];
    for (const [column, source = -1, sourceLine = 0, sourceColumn = 0] of segments) {
      const index = newIndexes[source] ?? -1;
      if (index >= 0) kept.push([column, index, sourceLine, sourceColumn]);
      // A segment without a source ends our code. Otherwise the package's frames would get the last of our positions.
      else if (kept.at(-1)?.length !== 1) kept.push([column]);
    }
    return kept;
  };
  const mappings = codec.encode(codec.decode(map.mappings).map(reduceLine));
  writeFileSync(file, JSON.stringify({ version: 3, sources, names: [], mappings }));
}
