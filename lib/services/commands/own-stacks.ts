import { resolve } from 'node:path';
import type { LocalFiles } from '../compose/local-files.ts';
import { createComposeProblems } from '../compose/problems.ts';
import { compareMarks, type OriginMarks } from '../compose/read/origin.ts';
import { parseFiles } from '../compose/read/parse-files.ts';
import { readVariables, selectLocalEnvFiles } from '../compose/read/project.ts';
import { chooseStackName, findRivalName, isNamedByFolder } from '../compose/read/stack-name.ts';
import { fieldAt } from '../compose/values/tree.ts';
import type { ComposeFiles } from '../model/options.ts';
import type { ServicesRead } from '../swarm/stack-state.ts';

/** What Compose files say about their stack, also if they have mistakes. */
export interface ProjectIdentity {
  /** The stack that `deploy` would change. */
  readonly stack: string;
  /**
   * Whether the Compose files or COMPOSE_PROJECT_NAME give the stack its name. If not, the stack is named after the
   * project's folder.
   */
  readonly isNamed: boolean;
  /** COMPOSE_PROJECT_NAME, if it contradicts the name in the files. */
  readonly rivalName: string | undefined;
  readonly folder: string;
  mayHave(service: string): boolean;
}

type ChosenFiles = Pick<ComposeFiles, 'paths' | 'envFiles' | 'environment'> & Pick<LocalFiles, 'read' | 'inspect'>;

/** Finds out which stack these Compose files deploy. @throws SpecError if a file is not valid YAML */
export async function identifyProject({
  paths,
  envFiles = [],
  environment,
  ...local
}: ChosenFiles): Promise<ProjectIdentity> {
  const files = await parseFiles(paths, local.read);
  const context = { ...local, folder: resolve(paths[0], '..'), problems: createComposeProblems(), notes: [] };
  const variables = await readVariables(await selectLocalEnvFiles(envFiles, local.read), environment, context);
  const stack = chooseStackName(files, { ...context, variables });
  const mayHave = (service: string) =>
    files.some((file) => fieldAt(file, 'services', service) ?? fieldAt(file, 'include'));
  const rivalName = findRivalName(files, variables);
  return { stack, rivalName, folder: context.folder, mayHave, isNamed: !isNamedByFolder(files, variables) };
}

/**
 * Lists the stacks that were deployed from a project, and the stacks that `deploy` would change by their names.
 * @param project `own`: the identifiers of the project's folder, which are compared with those that each deployment has
 * stored. `recorded`: the further stacks in `cdk.json`
 */
export function findStacksOfProject(
  project: {
    readonly stack: string | undefined;
    readonly recorded?: readonly string[];
    readonly own: OriginMarks | undefined;
  },
  { projects }: ServicesRead,
): readonly string[] {
  const { own: localMarks } = project;
  const compareWithLocal = (marks: readonly OriginMarks[]) =>
    marks.flatMap((deployedMarks) => (localMarks ? compareMarks(deployedMarks, localMarks) : []));
  return [...projects].flatMap(([stack, marks]) => {
    // Checks whether the stack was certainly deployed from this project, by the project identifiers (`marks`) that each
    // deployment stores. Outside Git, only deployments from this computer count, because nothing shows whether folders
    // on two computers are the same project.
    const isCertain = compareWithLocal(marks.filter(({ computer }) => computer === localMarks?.computer)).includes(
      'same',
    );
    const isOther =
      compareWithLocal(marks).length > 0 && compareWithLocal(marks).every((verdict) => verdict === 'other');
    const isNamedHere = stack === project.stack || project.recorded?.includes(stack);
    return isCertain || (isNamedHere && !isOther) ? [stack] : [];
  });
}
