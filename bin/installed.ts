#!/usr/bin/env node
// The entry point of the `everswarm` command in the installed npm package. It checks the version of Node.js, and then
// runs the bundle `main.js`. This file doesn't import the bundle, because an old Node.js would fail with a syntax error
// before the check. For the same reason, this file must work with Node.js 12.
import { homedir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { runBundle } from './run-bundle.ts';

/** The Node.js version that package.json asks for in `engines`. */
const SUPPORTED_VERSION = '22.12';
/** The oldest major version of Node.js that can run the program. Older versions lack functions that it calls. */
const MIN_MAJOR_VERSION = 20;

const { node } = process.versions;
if (Number.parseInt(node, 10) < MIN_MAJOR_VERSION) {
  console.error(
    `everswarm: this is Node.js ${node}. Install Node.js ${SUPPORTED_VERSION} or newer: https://nodejs.org`,
  );
  process.exitCode = 1;
} else {
  const cacheFolder = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'everswarm');
  void runBundle(fileURLToPath(new URL('main.js', import.meta.url)), cacheFolder);
}
