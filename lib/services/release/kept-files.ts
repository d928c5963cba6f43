import { shortList } from '../../base/text/few.ts';
import { printableLine } from '../../base/text/printable.ts';
import { pathBelow } from '../compose/mounts/paths.ts';
import { KEPT_PREFIX, STEP_FOLDERS } from '../compose/mounts/writable/script.ts';
import type { StackPlan } from '../model/stack-plan.ts';
import { copiedFolderOf, isCopyStep, listConfigAndSecretPaths } from '../rules/disks/copy-steps.ts';
import { readLastLines } from '../swarm/service-logs.ts';
import { isTransientSessionError, type ManagerSession } from '../swarm/session.ts';
import { readServices } from '../swarm/stack-state.ts';

/**
 * The most log lines that are read from a service that copies project files into a volume. It prints at most one line
 * for each file that the project has, or had.
 */
const MAX_LINES = 1000;

/**
 * Warns about the project's files that were not copied onto a volume, because a service had changed them there. Call it
 * after the plan's copying services (copy steps) have run.
 */
export async function warnOfKeptFiles(session: ManagerSession, { stack, changes }: StackPlan): Promise<string[]> {
  const warnings: string[] = [];
  for (const { name, spec } of changes.filter(isCopyStep)) {
    const step = `${stack}_${name}`;
    const folder = copiedFolderOf(spec);
    const lines = await readCopyLog(session, stack, step);
    const skippedFiles = (lines ?? []).flatMap((line) =>
      line.startsWith(KEPT_PREFIX) ? [printableLine(line.slice(KEPT_PREFIX.length))] : [],
    );
    if (lines === undefined)
      warnings.push(`\`everswarm logs ${step}\` says whether all files of ${folder} have arrived`);
    if (skippedFiles.length === 0) continue;
    const { project, volume } = STEP_FOLDERS;
    const [first = ''] = skippedFiles;
    const file = skippedFiles.length === 1 && /^[\w./-]+$/.test(first) ? first : 'FILE';
    const projectFiles = listConfigAndSecretPaths(spec).flatMap((path) => pathBelow(project, path) ?? []);
    const isRemoved = !projectFiles.some((path) => skippedFiles.includes(path));
    const command = isRemoved ? `rm ${volume}/${file}` : `cp -p ${project}/${file} ${volume}/${file}`;
    warnings.push(
      `a service has changed ${shortList(skippedFiles)} in ${folder}, so your version was not copied there. ` +
        `To overwrite the service's version, run \`everswarm run ${step} ${command}\`, and restart the service`,
    );
  }
  return warnings;
}

/**
 * Reads the log of the one-off service that has copied project files into a volume.
 * @returns `undefined` if the Swarm doesn't answer
 */
async function readCopyLog(
  session: ManagerSession,
  stack: string,
  step: string,
): Promise<readonly string[] | undefined> {
  try {
    const { services } = await readServices(session, stack);
    const [task] = services.find(({ name }) => name === step)?.tasks ?? [];
    return task?.state === 'complete' && !task.isOutdated ? await readLastLines(session, task.id, MAX_LINES) : [];
  } catch (error) {
    if (isTransientSessionError(error)) return undefined;
    throw error;
  }
}
