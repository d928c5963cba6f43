import { delimiter, dirname, isAbsolute, join, resolve } from 'node:path';
import { type Note, remark } from '../../../base/text/remarks.ts';
import { createComposeProblems } from '../../../services/compose/problems.ts';
import { type ProjectOptions, readVariables, selectLocalEnvFiles } from '../../../services/compose/read/project.ts';
import {
  type ComposeOptions,
  DEFAULT_COMPOSE_FILES,
  formatComposeOptions,
  haveSamePaths,
  mapComposePaths,
  rebaseLocalPath,
} from '../../../services/model/compose-options.ts';
import { CliError } from '../../cli-error.ts';
import type { CliWorld } from '../../command-context.ts';
import { EXIT } from '../../exit-codes.ts';
import { readJson } from '../../init/json-text.ts';
import {
  COMPOSE_KEY,
  ComposeRecordError,
  NO_COMPOSE_RECORDS,
  readComposeRecords,
  STACKS_KEY,
} from '../../project/compose-record.ts';
import { findProject } from '../../project/find-project.ts';

export class NoComposeFileError extends CliError {}

/** What the user has typed for `-f`, `--env-file` and `--compose-profile`, and as the name of the stack. */
export interface TypedComposeOptions extends Record<keyof ComposeOptions, readonly string[]> {
  readonly stack?: string | undefined;
}

export const NO_COMPOSE_OPTIONS: TypedComposeOptions = { files: [], envFiles: [], profiles: [] };

export interface FoundFiles extends ComposeOptions, Pick<ProjectOptions, 'areEnvFilesRecorded'> {
  /** What has chosen the Compose files: `-f`, the first or a further stack's record, COMPOSE_FILE, or a default name. */
  readonly chosenBy: 'option' | 'record' | 'stackRecord' | 'variable' | 'name';
  /** Notes about files that the user may expect to be read, and about the use of the record. */
  readonly notes: readonly Note[];
}

/** A `cdk.json`, with its path from the folder in which the command runs. */
interface CdkJsonFile {
  readonly path: string;
  readonly text: string;
}

export interface ComposeSearch extends Required<Pick<ProjectOptions, 'environment' | 'read' | 'inspect'>> {
  /** The folder in which the command runs. All paths of the options and of the result start there. */
  readonly folder: string;
  findCdkJson(): Promise<CdkJsonFile | undefined>;
}

/** Prepares the search for a command that runs in the working directory, which may be a subfolder of its project. */
export function createComposeSearch(world: CliWorld, disk: Pick<ComposeSearch, 'read' | 'inspect'>): ComposeSearch {
  async function findCdkJson() {
    const project = await findProject(world);
    if (project?.cdkJson === undefined) return undefined;
    return { path: join(project.folder, 'cdk.json'), text: project.cdkJson };
  }
  return { ...disk, folder: resolve(), environment: world.variables, findCdkJson };
}

/**
 * Decides which Compose files, env files and profiles a command reads. A command that chooses its own Compose files
 * gets nothing from the project's record, so that staging never gets the env file of production.
 * @throws NoComposeFileError, ComposeRecordError
 */
export async function findComposeFiles(
  { stack, ...typed }: TypedComposeOptions,
  search: ComposeSearch,
): Promise<FoundFiles> {
  const [first, ...others] = typed.files;
  if (first !== undefined) return { ...typed, files: [first, ...others], chosenBy: 'option', notes: [] };
  const local = await readFolderChoice(typed, search);
  const cdkJson = await search.findCdkJson();
  const records = cdkJson ? readComposeRecords(cdkJson.text, cdkJson.path) : NO_COMPOSE_RECORDS;
  const ownRecord = stack === undefined ? undefined : records.stacks.get(stack);
  const record = ownRecord ?? records.first;
  if (cdkJson === undefined || record === undefined) {
    const found = await chooseWithoutRecord(typed, local, search);
    return { ...found, notes: [...describeLostRecord(cdkJson), ...found.notes] };
  }

  const folders = { from: resolve(search.folder, dirname(cdkJson.path)), to: search.folder };
  const recorded = mapComposePaths(record, (path) => rebaseLocalPath(path, folders));
  const rival = findRivalOfRecord(recorded, local, { ...search, isSubfolder: folders.from !== folders.to });
  // The name of a recorded stack says more about what the user means than a variable or the current folder does.
  if (rival !== undefined && ownRecord === undefined) {
    const found = await chooseWithoutRecord(typed, local, search);
    const unused = `${rival}, so this command uses none of the options that ${cdkJson.path} records`;
    return { ...found, notes: [`${unused}: ${formatComposeOptions(recorded)}`, ...found.notes] };
  }
  await assertRecordedFilesExist(recorded, { ...cdkJson, key: ownRecord ? STACKS_KEY : COMPOSE_KEY }, search);
  const used = {
    files: recorded.files,
    envFiles: typed.envFiles.length > 0 ? [] : recorded.envFiles,
    profiles: typed.profiles.length > 0 ? [] : recorded.profiles,
  };
  return {
    files: used.files,
    envFiles: [...used.envFiles, ...typed.envFiles],
    profiles: [...used.profiles, ...typed.profiles],
    areEnvFilesRecorded: used.envFiles.length > 0,
    chosenBy: ownRecord ? 'stackRecord' : 'record',
    notes: [
      remark(
        'filesAreRecorded',
        `using ${formatComposeOptions(used)}, as ${cdkJson.path} records${ownRecord ? ` for ${stack}` : ''}`,
      ),
      ...describeUnreadVariable(used.files, local, search),
    ],
  };
}

/** Lists the further stacks that the project records. @throws ComposeRecordError */
export async function listRecordedStacks(search: ComposeSearch): Promise<readonly string[]> {
  const cdkJson = await search.findCdkJson();
  return cdkJson === undefined ? [] : [...readComposeRecords(cdkJson.text, cdkJson.path).stacks.keys()];
}

/** What the command's folder and variables offer if there is neither `-f` nor a record. */
interface FolderChoice {
  readonly defaultFile: string | undefined;
  /** The files that COMPOSE_FILE names. */
  readonly listed: readonly string[];
}

async function readFolderChoice({ envFiles }: TypedComposeOptions, search: ComposeSearch): Promise<FolderChoice> {
  const { folder, environment, read, inspect } = search;
  // The `.env` files are read here only to find COMPOSE_FILE. Their mistakes are collected but never shown, because
  // they are reported later, when the Compose files are read.
  const silentReader = { folder, read, inspect, problems: createComposeProblems(), notes: [] };
  const absolute = envFiles.map((name) => resolve(folder, name));
  const variables = await readVariables(await selectLocalEnvFiles(absolute, read), environment, silentReader);
  const { COMPOSE_FILE = '', COMPOSE_PATH_SEPARATOR } = variables;
  return {
    defaultFile: await findFirstExisting(DEFAULT_COMPOSE_FILES, search),
    listed: COMPOSE_FILE.split(COMPOSE_PATH_SEPARATOR || delimiter).filter((path) => path !== ''),
  };
}

async function findFirstExisting(names: readonly string[], { read }: ComposeSearch): Promise<string | undefined> {
  for (const name of names) if ((await read(name)) !== undefined) return name;
  return undefined;
}

/**
 * Beside a file with a default name such as `compose.yaml`, this ignores COMPOSE_FILE and `compose.override.yaml`, unlike
 * `docker compose`. Running stacks were deployed that way, and those further files often hold settings for a laptop.
 */
async function chooseWithoutRecord(
  typed: TypedComposeOptions,
  local: FolderChoice,
  search: ComposeSearch,
): Promise<FoundFiles> {
  const { defaultFile, listed } = local;
  const [first, ...others] = listed;
  if (defaultFile === undefined) {
    if (first !== undefined) return { ...typed, files: [first, ...others], chosenBy: 'variable', notes: [] };
    const found = `this directory has no ${DEFAULT_COMPOSE_FILES[0]}`;
    throw new NoComposeFileError(EXIT.usage, found, 'Name a Compose file with -f.');
  }
  const notes =
    first === undefined
      ? await describeUnreadOverride(defaultFile, search)
      : describeUnreadVariable([defaultFile], local, search);
  return { ...typed, files: [defaultFile], chosenBy: 'name', notes };
}

/** Says what chooses the Compose files in the place of the record, or returns `undefined` if the record counts. */
function findRivalOfRecord(
  { files }: ComposeOptions,
  { defaultFile, listed }: FolderChoice,
  search: ComposeSearch & { readonly isSubfolder: boolean },
): string | undefined {
  const { environment, isSubfolder } = search;
  if (defaultFile !== undefined) {
    // A subfolder with a Compose file of its own is another app, unless a recorded file lies in it or below it.
    const hasRecordedFile = files.some((path) => !path.startsWith('../') && !isAbsolute(path));
    return isSubfolder && !hasRecordedFile ? `this folder has its own ${defaultFile}` : undefined;
  }
  // A `.env` that names just the recorded files describes the same deployment, which still needs its env files.
  const repeatsRecord = !environment['COMPOSE_FILE'] && areSameFiles(listed, files, search);
  return listed.length > 0 && !repeatsRecord ? 'COMPOSE_FILE names the Compose files' : undefined;
}

/** A damaged `cdk.json` that shows no trace of a record, such as an empty file, may still have had one. */
function describeLostRecord(cdkJson: CdkJsonFile | undefined): readonly string[] {
  if (cdkJson === undefined || readJson(cdkJson.text) !== undefined) return [];
  return [`${cdkJson.path} is not valid JSON, so this command uses no recorded Compose files. Fix the file`];
}

/** An env file is not checked here, because it may be stored in Secrets Manager. */
async function assertRecordedFilesExist(
  { files }: ComposeOptions,
  cdkJson: CdkJsonFile & { readonly key: string },
  search: ComposeSearch,
) {
  for (const path of files) {
    if ((await search.read(resolve(search.folder, path))) !== undefined) continue;
    throw new ComposeRecordError(
      `${cdkJson.path} records the Compose file ${path}, but there is no such file`,
      `Restore the file, correct its name under "${cdkJson.key}"`,
    );
  }
}

function areSameFiles(some: readonly string[], others: readonly string[], { folder }: ComposeSearch): boolean {
  const inFolder = (path: string): string => resolve(folder, path);
  return haveSamePaths(some.map(inFolder), others.map(inFolder));
}

function describeUnreadVariable(files: readonly string[], { listed }: FolderChoice, search: ComposeSearch): string[] {
  if (listed.length === 0 || areSameFiles(listed, files, search)) return [];
  const found = `only ${files.join(', ')} ${files.length === 1 ? 'is' : 'are'} read, not the files of COMPOSE_FILE`;
  return [`${found}. To deploy those, add ${formatComposeOptions({ files: listed })}`];
}

/** Finds the file that `docker compose` reads on top of a Compose file with a default name. */
export function findOverrideFile(search: ComposeSearch): Promise<string | undefined> {
  return findFirstExisting(
    DEFAULT_COMPOSE_FILES.map((name) => name.replace('.', '.override.')),
    search,
  );
}

async function describeUnreadOverride(defaultFile: string, search: ComposeSearch): Promise<readonly string[]> {
  const override = await findOverrideFile(search);
  if (override === undefined) return [];
  const options = formatComposeOptions({ files: [defaultFile, override] });
  return [`${override} is not read, because it is often for a laptop. To deploy it, add ${options}`];
}
