import { mkdir } from 'node:fs/promises';
import { type Ended, Project } from './project.ts';

/** The part of a service that `changeVariable` changes. */
export const RELEASE = `RELEASE: "\${RELEASE:-1}"`;

export async function changeVariable(project: Project, release: number): Promise<void> {
  await project.write({ '.env': `RELEASE=${release}\n` });
}

/** Deploys the same files again, which must restart nothing. */
export async function deployUnchanged(project: Project, what = 'an unchanged deployment'): Promise<void> {
  const before = await project.tasks();
  const { transcript } = await project.correct(what);
  project.setting.score.expect((await project.tasks()) === before, `${what} restarts nothing`, transcript);
}

/** Deploys a new value of a variable, which must replace a task. */
export async function deployChanged(project: Project, release: number): Promise<Ended> {
  const before = await project.tasks();
  await changeVariable(project, release);
  const ended = await project.correct('a changed variable');
  const isReplaced = (await project.tasks()) !== before;
  project.setting.score.expect(isReplaced, 'a changed variable replaces a task', ended.transcript);
  return ended;
}

/** What people do each day with a stack that runs. */
export async function everydayDeployments(project: Project): Promise<void> {
  await deployUnchanged(project);
  await deployChanged(project, 2);
  await project.correct('a rollback', ['rollback', project.stack]);
  await changeVariable(project, 1);
}

/** Clones a project into a folder of the same name. @param options for `git clone` */
export async function cloneOf(project: Project, remote: string, ...options: readonly string[]): Promise<Project> {
  const clone = new Project(project.setting, project.stack, `clone${options.join('')}`);
  await mkdir(clone.folder, { recursive: true });
  await clone.git('clone', ...options, `file://${project.folder}`, '.');
  await clone.git('remote', 'set-url', 'origin', remote);
  return clone;
}

/** The texts in backticks. */
export function quotedIn({ text }: Ended): readonly string[] {
  return [...text.matchAll(/`([^`]+)`/g)].map(([, quoted = '']) => quoted);
}

/** Runs the one `volumes keep` command that a refusal names. @returns that command, if there is one */
export async function keepAsTold(project: Project, refusal: Ended): Promise<string | undefined> {
  const { score } = project.setting;
  if (refusal.code === 0) return undefined;
  const [command, ...others] = new Set(quotedIn(refusal).filter((one) => one.startsWith('everswarm volumes keep ')));
  score.expect(command !== undefined && others.length === 0, 'the refusal names one command', refusal.transcript);
  if (command === undefined) return undefined;
  const { code, transcript } = await project.everswarm(...command.split(' ').slice(1), '--yes');
  score.did.push(code === 0 ? 'kept' : `keep: exit code ${code}`);
  score.expect(code === 0, 'the named command succeeds', transcript);
  return command;
}
