import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { FileSystem, Stage } from 'aws-cdk-lib';
import { type AssetCode, Code } from 'aws-cdk-lib/aws-lambda';
import type { Construct } from 'constructs';
import { FUNCTION_ARCHIVE, openFunctionArchive, type UnpackFunction } from '../bundles/function-archive.ts';
import { cachedBundles } from '../bundles/functions.ts';

/** The repository, or `dist` in the published package. */
const ROOT = fileURLToPath(new URL('../../../', import.meta.url));

let builtBundles: string | undefined;
let unpack: UnpackFunction | undefined;

/**
 * Returns the bundled code of a function. The published package contains the bundles, so its users need no bundler. In
 * the repository they are built from the source.
 *
 * @param name directory under `lambdas/` whose `index.ts` exports `handler`
 */
export function lambdaCode(scope: Construct, name: string): AssetCode {
  if (!existsSync(join(ROOT, FUNCTION_ARCHIVE))) {
    builtBundles ??= cachedBundles(ROOT);
    return Code.fromAsset(join(builtBundles, name));
  }
  // The code is unpacked into the CDK's output, because the package's own folder may be read-only.
  const output = Stage.of(scope)?.outdir ?? FileSystem.mkdtemp('everswarm-');
  const directory = join(output, 'everswarm-functions', name);
  unpack ??= openFunctionArchive(ROOT);
  unpack(name, directory);
  return Code.fromAsset(directory);
}
