// @ts-check
import { spawnSync } from 'node:child_process';
import { describePackages, findMissingPackages } from './package-list.mjs';
import { findMissingPrivilege, mayFallBack } from './privileges.mjs';
import { findProgram, hasPrograms } from './programs.mjs';
import { SetupError } from './setup-error.mjs';

/** @import { HostPackage, Purpose } from './package-list.mjs' */

const MAX_SHOWN_LINES = 15;
/** Every system with apt has this program. */
const FLOCK = '/usr/bin/flock';

/**
 * Installs missing packages where apt works. Elsewhere, says what is missing and why.
 * @param {Purpose[]} purposes
 */
export function ensureHostPackages(purposes) {
  const needsPrivileges = (/** @type {Purpose} */ purpose) => purpose === 'machines' || purpose === 'guests';
  const isPrivileged = findMissingPrivilege() === undefined;
  const possible = purposes.filter((purpose) => isPrivileged || !needsPrivileges(purpose));
  const wanted = findMissingPackages(...possible);
  if (wanted.length > 0 && process.getuid?.() === 0 && hasPrograms('apt-get', 'apt-cache')) installWithApt(wanted);

  const missing = wanted.filter(({ isThere }) => !isThere());
  if (missing.length === 0) return;
  const message = `these packages are missing: ${describePackages(missing)}. Install them with your system's package manager.`;
  if (!mayFallBack()) throw new SetupError('PackagesMissing', message);
  console.error(`setup: ${message}`);
}

/** @param {HostPackage[]} packages */
function installWithApt(packages) {
  // One broken source of another vendor fails the update, although the packages can be installed.
  runQuietly('apt-get', 'update');
  const offered = packages.flatMap((one) => {
    const name = [one.name, ...(one.alternatives ?? [])].find(isOffered);
    return name === undefined ? [] : [{ ...one, name }];
  });
  if (offered.length === 0) return;
  console.log(`setup: apt-get install ${describePackages(offered)}`);
  runQuietly('apt-get', 'install', '--yes', '--no-install-recommends', ...offered.map(({ name }) => name));
  for (const { name } of offered.filter(({ startsService, isThere }) => startsService && isThere())) {
    runQuietly('service', name, 'stop');
    runQuietly('update-rc.d', name, 'disable');
  }
}

/** @param {string} name */
function isOffered(name) {
  return /^ *Candidate: \d/m.test(runQuietly('apt-cache', 'policy', name));
}

/**
 * Returns a program's output, and shows it only if the program fails. What is installed afterwards decides the rest.
 * @param {string} program
 * @param {string[]} words
 */
function runQuietly(program, ...words) {
  // Test files install side by side, and a second apt would fail instead of waiting. All clones share the file of
  // apt-get, so it serves as the lock. With --close, a service that apt starts doesn't inherit the lock.
  const locked = ['--close', findProgram('apt-get') ?? FLOCK, program, ...words];
  const { status, error, stdout, stderr } = spawnSync(FLOCK, locked, {
    encoding: 'utf8',
    maxBuffer: Number.POSITIVE_INFINITY,
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive', LC_ALL: 'C' },
  });
  if (status === 0) return stdout;
  const lines = (error?.message ?? stdout + stderr).trim().split('\n').slice(-MAX_SHOWN_LINES);
  console.error([`setup: ${program} ${words[0]} failed:`, ...lines].join('\n  '));
  return '';
}
