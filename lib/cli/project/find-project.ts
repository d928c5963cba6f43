/** Finds the project to which a command belongs: the nearest folder whose `cdk.json` runs Everswarm's CDK app. */

import { readdirSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { decodeBytes } from '../../spec/read/text-file.ts';
import type { CliWorld } from '../command-context.ts';
import { readCdkSettings, readRecordedLocations } from '../init/cdk-settings.ts';
import { readJson } from '../init/json-text.ts';
import { mentionsComposeRecord } from './compose-record.ts';

export type ProjectSearchTools = Pick<CliWorld, 'readFile' | 'inspect'>;

export interface Project {
  readonly kind: 'project';
  /** The folder of `cdk.json`, relative to the working directory. */
  readonly folder: string;
  readonly cdkJson: string;
  /** The spec that `npx cdk deploy` deploys, relative to `folder`. */
  readonly specFile: string;
}

/** It is unknown whose file this is, so a project further up must not be taken in its place. */
interface UnreadableSettings {
  readonly kind: 'unreadable';
  readonly problem: string;
  readonly folder: string;
  /** The file's text. @default the file can't be read */
  readonly cdkJson?: string;
}

const YAML_FILE = /\.ya?ml$/i;
const USUAL_SPEC_FILE = /^swarm\.ya?ml$/i;
const SPEC_FIELDS = [/^cluster\s*:/m, /^groups\s*:/m];

/**
 * Looks in the working directory, and then upwards as far as Git's root. A `swarm.yaml` alone makes no project, because
 * in a clone of Everswarm it is only an example.
 * @throws CliError if the record in a `cdk.json` is invalid
 */
export async function findProject(files: ProjectSearchTools): Promise<Project | UnreadableSettings | undefined> {
  const here = await readProjectIn(files, '.');
  if (here !== undefined) return here;
  let folder = '.';
  for (const parent of await listParentsInRepository(files)) {
    // A folder with its own spec means another cluster, as in the rehearsal of a rescue.
    if (await hasSpec(files, folder)) return undefined;
    const project = await readProjectIn(files, parent);
    if (project !== undefined) return project;
    folder = parent;
  }
  return undefined;
}

/** Lists `..`, `../..` and so on. Outside a repository, nothing shows that a folder above belongs to this one. */
async function listParentsInRepository(files: ProjectSearchTools): Promise<readonly string[]> {
  const parents: string[] = [];
  for (let folder = '.'; !(await listNames(files, folder)).includes('.git'); parents.push(folder)) {
    if (dirname(resolve(folder)) === resolve(folder)) return [];
    folder = join(folder, '..');
  }
  return parents;
}

async function readProjectIn(
  files: ProjectSearchTools,
  folder: string,
): Promise<Project | UnreadableSettings | undefined> {
  const path = join(folder, 'cdk.json');
  const cdkJson = await readText(files, path);
  if (cdkJson === undefined) return undefined;
  if (typeof cdkJson !== 'string') {
    // Commands also run in directories that the user may not enter, as after `sudo`, and most have no such file.
    const exists = (await listNames(files, folder)).includes('cdk.json');
    return exists ? { kind: 'unreadable', folder, problem: `can't read ${path} (${cdkJson.code})` } : undefined;
  }
  const hasRecord = readRecordedLocations(cdkJson, path).length > 0 || mentionsComposeRecord(cdkJson);
  const json = readJson(cdkJson);
  if (json === undefined) return { kind: 'unreadable', folder, cdkJson, problem: `${path} is not valid JSON` };
  // A record shows that the file is the cluster's, also if `app` is a command that the user has written.
  if (readCdkSettings(cdkJson) === undefined && !hasRecord) return undefined;
  return { kind: 'project', folder, cdkJson, specFile: String(Object(json['context'])['spec'] ?? 'swarm.yaml') };
}

async function hasSpec(files: ProjectSearchTools, folder: string): Promise<boolean> {
  for (const name of (await listNames(files, folder)).filter((one) => YAML_FILE.test(one))) {
    if (USUAL_SPEC_FILE.test(name)) return true;
    const text = await readText(files, join(folder, name));
    if (typeof text === 'string' && SPEC_FIELDS.every((field) => field.test(text))) return true;
  }
  return false;
}

/** Lists a folder, or nothing if it is unreadable. `inspectLocal` would make every command load the code for Git. */
export async function listNames({ inspect }: ProjectSearchTools, folder: string): Promise<readonly string[]> {
  if (inspect !== undefined) return (await inspect(resolve(folder)))?.names ?? [];
  try {
    // The call is synchronous, like those of `inspectLocal`, because a virtual clock doesn't wait for the file system.
    return readdirSync(folder);
  } catch (error) {
    if (error instanceof Error && 'code' in error) return [];
    throw error;
  }
}

/** Returns a file's text, `undefined` if it is missing, or the system's code for why it can't be read. */
export async function readText(
  files: ProjectSearchTools,
  path: string,
): Promise<string | { code: string } | undefined> {
  try {
    const bytes = await files.readFile(path);
    // The fields that matter here are ASCII, so a comment in another encoding does no harm.
    return bytes && decodeBytes(bytes).text;
  } catch (error) {
    if (error instanceof Error && 'code' in error) return { code: String(error.code) };
    throw error;
  }
}
