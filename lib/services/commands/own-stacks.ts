import { resolve } from 'node:path';
import type { LocalFiles } from '../compose/local-files.ts';
import { createComposeProblems } from '../compose/problems.ts';
import { compareMarks, type OriginMarks } from '../compose/read/origin.ts';
import { parseFiles } from '../compose/read/parse-files.ts';
import { readVariables } from '../compose/read/project.ts';
import { chooseStackName, findRivalName, isNamedByFolder } from '../compose/read/stack-name.ts';
import { fieldAt } from '../compose/values/tree.ts';
import type { ComposeFiles } from '../model/options.ts';
import type { ServicesRead } from '../swarm/stack-state.ts';

/** What Compose files say about their stack, also if they have mistakes. */
export interface ProjectIdentity {
  /** The stack that `deploy` would change. */
  readonly stack: string;
  /** The files or their variables name the stack. Otherwise it has the folder's name. */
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
  const variables = await readVariables(envFiles, environment, context);
  const stack = chooseStackName(files, { ...context, variables });
  const mayHave = (service: string) =>
    files.some((one) => fieldAt(one, 'services', service) ?? fieldAt(one, 'include'));
  const rivalName = findRivalName(files, variables);
  return { stack, rivalName, folder: context.folder, mayHave, isNamed: !isNamedByFolder(files, variables) };
}

/**
 * Lists the stacks that were deployed from a project, and the stack that `deploy` would change.
 * @param project `own`: the identifiers of the project's folder, which are compared with those that each deployment has
 * stored
 */
export function findStacksOfProject(
  project: { readonly stack: string | undefined; readonly own: OriginMarks | undefined },
  { projects }: ServicesRead,
): readonly string[] {
  const { own } = project;
  const verdicts = (marks: readonly OriginMarks[]) => marks.flatMap((one) => (own ? compareMarks(one, own) : []));
  return [...projects].flatMap(([stack, marks]) => {
    // Each deployment has stored identifiers of the folder that it came from (`marks`). A match is certain only if that
    // deployment was made from this computer, because without Git there is no way to tell that folders on two computers
    // are the same project.
    const isCertain = verdicts(marks.filter(({ computer }) => computer === own?.computer)).includes('same');
    const isOther = verdicts(marks).length > 0 && verdicts(marks).every((verdict) => verdict === 'other');
    return isCertain || (stack === project.stack && !isOther) ? [stack] : [];
  });
}
