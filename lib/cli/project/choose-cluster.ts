/** Decides which cluster a command means, in which Region and accounts, from its options and its project. */
import { isAbsolute, join } from 'node:path';
import { SpecError } from '../../spec/error.ts';
import { isObject } from '../../spec/read/is-object.ts';
import { readSpecText } from '../../spec/read/spec-text.ts';
import {
  findRecordedLocation,
  LOCATIONS_KEY,
  parseRecordedLocations,
  type RecordedLocation,
} from '../../spec/settings/recorded-location.ts';
import type { CliWorld, ClusterLocation } from '../command-context.ts';
import { applyRecordedLocation, readRecordedLocations } from '../init/cdk-settings.ts';
import { readJson } from '../init/json-text.ts';
import { findProject, type Project, type ProjectSearchTools, readText } from './find-project.ts';

export interface ChosenCluster {
  readonly location: ClusterLocation;
  /** Says why a record that the user probably relies on doesn't count. */
  readonly warnings: readonly string[];
}

const UNCHECKED = 'so this command uses no recorded Region, and allows every account';

/**
 * @throws CliError if the record is invalid; SpecError if the project's spec is no YAML, because another cluster must
 * not be taken for this one
 */
export async function chooseCluster(
  world: ProjectSearchTools & Pick<CliWorld, 'variables'>,
  typed: Omit<ClusterLocation, 'recorded'>,
): Promise<ChosenCluster> {
  const project = await findProject(world);
  if (project === undefined) return { location: typed, warnings: [] };
  if (project.kind === 'unreadable') {
    return { location: typed, warnings: [`${project.problem}, ${UNCHECKED}. Fix the file`] };
  }
  const named = typed.cluster ?? (world.variables['EVERSWARM_CLUSTER'] || undefined);
  const recorded = await findRecord(world, project, named);
  const cluster = named === undefined ? await readClusterName(world, pathIn(project, project.specFile)) : typed.cluster;
  return {
    location: { ...applyRecordedLocation(typed, recorded, world.variables), cluster },
    warnings: recorded === undefined ? await warnOfUnusedRecords(world, project, named) : [],
  };
}

function pathIn({ folder }: Project, file: string): string {
  return isAbsolute(file) ? file : join(folder, file.replaceAll('\\', '/'));
}

/** Finds the record of the project's spec, or that of the spec which declares the cluster that the user has named. */
async function findRecord(
  files: ProjectSearchTools,
  project: Project,
  named?: string,
): Promise<RecordedLocation | undefined> {
  const records = readRecordedLocations(project.cdkJson);
  if (named === undefined || records.length === 0) return findRecordedLocation(records, project.specFile);
  // `--cluster` must work while a spec is broken, because it is the way around that mistake.
  const ifBroken = (error: unknown) => (error instanceof SpecError ? undefined : Promise.reject(error));
  for (const file of [project.specFile, ...records.map(({ specFile }) => specFile)]) {
    const declared = await readClusterName(files, pathIn(project, file)).catch(ifBroken);
    if (declared === named) return findRecordedLocation(records, file);
  }
  return undefined;
}

async function readClusterName(files: ProjectSearchTools, path: string): Promise<string | undefined> {
  const text = await readText(files, path);
  if (typeof text !== 'string') return undefined;
  // The spec is not validated here, so that a mistake in a field other than `cluster` doesn't block every command.
  const { value } = readSpecText(text, path);
  return isObject(value) && typeof value['cluster'] === 'string' ? value['cluster'] : undefined;
}

async function warnOfUnusedRecords(
  files: ProjectSearchTools,
  project: Project,
  named?: string,
): Promise<readonly string[]> {
  const path = pathIn(project, 'cdk.json');
  const misplaced = findMisplacedKey(project.cdkJson);
  if (misplaced !== undefined) {
    return [`${path} has its record under "${misplaced}", ${UNCHECKED}. Put it into "context", as "${LOCATIONS_KEY}"`];
  }
  const isMissing = async (file: string) => (await readText(files, pathIn(project, file))) === undefined;
  const recordedFiles = readRecordedLocations(project.cdkJson).map(({ specFile }) => specFile);
  for (const file of recordedFiles) {
    if (!(await isMissing(file))) continue;
    const remedy = `Correct that name under "${LOCATIONS_KEY}", or remove the record`;
    return [`${path} has a record for ${file}, but there is no such file, ${UNCHECKED}. ${remedy}`];
  }
  const [first] = recordedFiles;
  if (first === undefined || named !== undefined || !(await isMissing(project.specFile))) return [];
  const remedy = `Add "spec": ${JSON.stringify(first)} to its "context"`;
  return [
    `${path} has a record for ${first}, but its spec is the missing ${project.specFile}, ${UNCHECKED}. ${remedy}`,
  ];
}

/** Finds a record by its form, because a misspelt key can't be found by its name. */
function findMisplacedKey(cdkJson: string): string | undefined {
  const settings = readJson(cdkJson) ?? {};
  const otherContext = Object.entries(Object(settings['context'])).filter(([key]) => key !== LOCATIONS_KEY);
  return [...Object.entries(settings), ...otherContext].find(([, value]) => {
    const records = parseRecordedLocations(value);
    return typeof records !== 'string' && records.length > 0;
  })?.[0];
}
