import { dirname, relative } from 'node:path';
import { SpecError } from '../../../spec/error.ts';
import type { LocalFiles } from '../../compose/local-files.ts';
import { findPathOrigin } from '../../compose/mounts/gather.ts';
import { assertNoProblems, createComposeProblems } from '../../compose/problems.ts';
import { mergeFiles } from '../../compose/read/merge.ts';
import { parseFiles } from '../../compose/read/parse-files.ts';
import { type ProjectOptions, readProject, readVariables } from '../../compose/read/project.ts';
import { chooseStackName, writtenName } from '../../compose/read/stack-name.ts';
import { servicesOfTree } from '../../compose/values/tree.ts';
import type { ServiceFacts } from '../../compose/visitors/service-facts.ts';
import { findExternalObjects } from '../../project/externals.ts';
import { chooseEntryService, type EntryServiceChoice } from './choose-service.ts';
import { type FileTakenFromBuild, findFilesTakenFromBuilds } from './excluded-files.ts';
import { findComposeTypos, findInvalidReferences } from './find-typos.ts';
import { type HostSpellings, readHostSpellings } from './host-variables.ts';
import type { ExternalNetwork } from './left-behind.ts';
import { readServiceFacts } from './read-services.ts';
import { chooseIgnoreLines, type IgnoreLines } from './secret-lines.ts';
import { findServerFolders, listDataFolders, type ServerFolder } from './server-folders.ts';

/** Texts by their paths in the project's folder. */
export type TextsByPath = ReadonlyMap<string, string>;

/** The project as `deploy` reads it, but without its checks. */
export interface SurveyedProject {
  /** The `name` in the Compose files, with its variables not yet replaced. */
  readonly name: string | undefined;
  /** The stack's name, as `deploy` finds it before `init` has changed the files. */
  readonly stack: string;
  /** What `docker compose` calls the project if it has no `name`. */
  readonly usualName: string;
  /** The services of all profiles. */
  readonly services: readonly ServiceFacts[];
  /** The services of the chosen profiles, or all services if the profiles leave none. */
  readonly deployed: readonly ServiceFacts[];
  /** The lines for ignore files that keep the secrets of all profiles out of Git and of images. */
  readonly secretLines: IgnoreLines;
  /** The files that builds would lose through `secretLines`. */
  readonly takenFromBuilds: readonly FileTakenFromBuild[];
  readonly choice: EntryServiceChoice;
  readonly hostSpellings: HostSpellings;
  /** The networks that the services of the chosen profiles use, but don't create. */
  readonly externalNetworks: readonly ExternalNetwork[];
  /** The old server's folders that the services of the chosen profiles write to. */
  readonly serverFolders: readonly ServerFolder[];
  /** The names of the project's own folders in which those services keep data. */
  readonly dataFolders: readonly string[];
  readonly notes: readonly string[];
  /** Reads the services of all profiles as they would be if these files had other texts. */
  servicesWith(texts: TextsByPath): Promise<readonly ServiceFacts[]>;
}

export interface ProjectToSurvey extends Pick<ProjectOptions, 'paths' | 'environment'>, Pick<LocalFiles, 'inspect'> {
  /** The folder in which `init` writes. */
  readonly root: string;
  readonly envFiles: readonly string[];
  readonly profiles: readonly string[];
  /** Whether the user has chosen a host with `--host`. @default false */
  readonly isHostTyped?: boolean;
  /** A file such as `compose.override.yaml`, which `docker compose` reads but `deploy` doesn't. @default none */
  readonly unreadOverride?: string | undefined;
  /** Reads this computer's files. */
  readonly read: LocalFiles['read'];
  /**
   * Returns a function for reading files that sees `texts` in the place of the real files at those paths. The function
   * also acts as if the first Compose file existed, even if `init` has not written that file yet.
   */
  readWith(texts: TextsByPath): LocalFiles['read'];
}

/**
 * Reads a project that `deploy` may still refuse, for example because a variable has no value on this computer.
 * @throws SpecError if a Compose file or a file of variables can't be read or has a typo, because `init` would have to
 * guess what the project needs
 */
export async function surveyProject({
  root,
  paths,
  profiles,
  isHostTyped = false,
  unreadOverride,
  readWith,
  ...local
}: ProjectToSurvey): Promise<SurveyedProject> {
  const readTree = async (texts: TextsByPath, wantedProfiles: readonly string[], files = paths) => {
    const options = { ...local, paths: files, profiles: wantedProfiles, stack: undefined, read: readWith(texts) };
    return (await readProject(options)).tree;
  };
  const namedFilesTree = mergeFiles(await parseFiles(paths, readWith(new Map())));
  const tree = await readTree(new Map(), ['*']);
  const chosenProfilesTree = await readTree(new Map(), profiles);
  const active = servicesOfTree(chosenProfilesTree).length > 0 ? chosenProfilesTree : tree;
  const problems = createComposeProblems();
  const reading = { ...local, folder: dirname(paths[0]), problems, notes: [], variableFiles: new Map() };
  const variables = await readVariables(local.envFiles, local.environment, reading);
  const typos = [...findComposeTypos(active), ...findInvalidReferences(namedFilesTree)];
  for (const { place, path, found, remedy } of typos) problems.add(place, path, undefined, found, remedy);
  assertNoProblems(problems);
  // The problems that the following steps collect, such as a missing `env_file`, are left to `deploy`.
  const files = { ...reading, variables };
  const services = await readServiceFacts(tree, files);
  const deployed = await readServiceFacts(active, files);
  const ignored = await chooseIgnoreLines(tree, files, root);
  const readOverride = async (path: string) => {
    const merged = await readTree(new Map(), ['*'], [...paths, path]).catch(unlessMistake);
    return { path: relative(root, path), services: merged && (await readServiceFacts(merged, files)) };
  };
  const origin = await findPathOrigin(files);
  const override = unreadOverride === undefined ? undefined : await readOverride(unreadOverride);
  return {
    services,
    deployed,
    secretLines: ignored.lines,
    takenFromBuilds: await findFilesTakenFromBuilds(ignored.lines, { tree, root, files }),
    name: writtenName(namedFilesTree),
    stack: chooseStackName([namedFilesTree], { ...files, notes: [] }),
    usualName: chooseStackName([], files),
    choice: chooseEntryService(deployed, { isHostTyped, override }),
    hostSpellings: await readHostSpellings(deployed, { read: readWith(new Map()), variables }),
    externalNetworks: findExternalObjects({ tree: active }).filter(({ section }) => section === 'networks'),
    serverFolders: findServerFolders(active, origin, deployed),
    dataFolders: listDataFolders(active, origin),
    notes: ignored.notes,
    async servicesWith(texts) {
      const edited = await readTree(texts, ['*']).catch(unlessMistake);
      return edited === undefined ? [] : await readServiceFacts(edited, files);
    },
  };
}

function unlessMistake(error: unknown): undefined {
  if (!(error instanceof SpecError)) throw error;
  return undefined;
}
