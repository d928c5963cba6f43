// @ts-check
// Finds this computer's programs. The set-up, the lab and the tests share this file, so it is plain JavaScript.
import { spawnSync } from 'node:child_process';
import { accessSync, constants, existsSync, readFileSync, realpathSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';

/** @param {string} name */
export function findProgram(name) {
  const paths = (process.env['PATH'] ?? '').split(delimiter).map((directory) => join(directory, name));
  return paths.find((path) => mayAccess(path, constants.X_OK));
}

/** @param {string[]} names */
export function hasPrograms(...names) {
  return names.every((name) => findProgram(name) !== undefined);
}

/**
 * @param {string} path
 * @param {number} mode such as `constants.W_OK`
 */
export function mayAccess(path, mode) {
  try {
    accessSync(path, mode);
    return true;
  } catch {
    return false;
  }
}

/** Puts the commands for administrators on the PATH, where they are missing after a plain `su`. */
export function addSystemPrograms() {
  const folders = (process.env['PATH'] ?? '').split(delimiter);
  process.env['PATH'] = [...new Set([...folders, '/usr/sbin', '/sbin'])].join(delimiter);
}

/** Whether `java` is new enough for DynamoDB Local. Reads the file `release` if it can, because Java starts slowly. */
export function hasJava() {
  const java = findProgram('java');
  if (java === undefined) return false;
  const release = join(dirname(realpathSync(java)), '..', 'release');
  const major = existsSync(release)
    ? /^JAVA_VERSION="(\d+)/m.exec(readFileSync(release, 'utf8'))?.[1]
    : /version "(\d+)/.exec(spawnSync(java, ['-version'], { encoding: 'utf8' }).stderr ?? '')?.[1];
  return Number(major) >= 17;
}
