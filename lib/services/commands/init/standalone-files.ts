/**
 * The files with secrets that Next.js copies into an image, and that `init` can't exclude, because the build needs them.
 * `deploy` refuses such a file, so `init` says which edits make the build independent of it.
 */

import type { CopiedSecret } from '../../compose/leaks/copied-secrets.ts';
import type { BuildCopies } from '../../compose/leaks/file-leaks.ts';
import { listPublicVariables, readTextAt } from '../../compose/leaks/secret-files.ts';
import type { LocalFiles } from '../../compose/local-files.ts';
import { normalizeMountPath, pathFromFolder } from '../../compose/mounts/paths.ts';

interface NeededFile extends CopiedSecret {
  readonly service: string;
  /** The public variables that the build gets only from this file. */
  readonly variables: readonly string[];
}

export async function findNeededStandaloneFiles(
  copies: readonly BuildCopies[],
  files: LocalFiles,
): Promise<readonly NeededFile[]> {
  const needed: NeededFile[] = [];
  for (const { build, secrets, settings } of copies) {
    for (const secret of secrets.filter(({ isStandalone }) => isStandalone)) {
      const passed = settings.find(({ path }) => path === secret.path)?.passed ?? [];
      const variables = listPublicVariables(await readTextAt(secret.path, files)).filter(
        (name) => !passed.includes(name),
      );
      if (variables.length > 0 || secret.isNamed) needed.push({ ...secret, service: build.owner, variables });
    }
  }
  return needed;
}

/** Returns a note whose first line is a paragraph, and whose other lines belong in the project's files. */
export function announceStandaloneRefusal(file: NeededFile, { folder }: LocalFiles): string {
  const { service, variables, line, isNamed } = file;
  const project = normalizeMountPath(folder);
  const name = pathFromFolder(project, file.path);
  const needsValues = name !== '.env' && variables.length > 0;
  const sentences = [
    `\`deploy\` refuses to build ${service} with ${name}, because Next.js copies that file into ` +
      '`.next/standalone`, and so puts its secrets into the image.',
    `The file is not excluded yet, because ${isNamed ? 'the Dockerfile names it' : 'your pages need its public values'}.`,
    `If the app reads the file while it runs, ${service} needs \`env_file: ${name}\`.`,
    ...(needsValues ? ['Copy the public values to the .env beside your Compose file.'] : []),
    isNamed ? 'Take the file out of the Dockerfile, and add these lines:' : 'Add these lines:',
  ];
  const argumentLines = [
    `# build.args of ${service}, beside build.context`,
    'args:',
    ...variables.map((variable) => `  ${variable}: \${${variable}?}`),
    '# the Dockerfile, before the RUN that builds the pages',
    ...variables.map((variable) => `ARG ${variable}`),
  ];
  return [
    sentences.join(' '),
    ...(variables.length > 0 ? argumentLines : []),
    `# ${pathFromFolder(project, file.ignoreFile)}`,
    line,
  ].join('\n');
}
