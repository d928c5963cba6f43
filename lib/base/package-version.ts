import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from './package-root.ts';

/** The version of this copy of Everswarm, such as `0.2.0`. A Lambda function doesn't know it. */
export function packageVersion(): string {
  const root = packageRoot();
  if (root === undefined) return 'unknown';
  return String(JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).version);
}
