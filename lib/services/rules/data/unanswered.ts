/** Safety 31 for tasks that can't be searched for data, because they have crashed or their machine doesn't answer. */

import { shortList } from '../../../base/text/few.ts';
import { printableLine } from '../../../base/text/printable.ts';
import { normalizeMountPath, pathBelow } from '../../compose/mounts/paths.ts';
import { mountsOf, type ServiceSpec } from '../../docker/service-spec.ts';
import { formatSkipFlags } from '../../model/skip-flags.ts';
import { asWarning, type PlanFindings } from '../findings.ts';
import { findDatabaseFolder } from '../inventory/database-folder.ts';
import type { RuleContext } from '../rule.ts';
import type { ServiceBeforeEnd } from '../task-change.ts';
import { nameAnonymousVolume } from '../unnamed/mounts.ts';
import { describeStoppedContainer, keepsContainers } from './saves.ts';

/** A folder that probably has data. `file` is missing if only the image suggests that. */
export interface SuspectedFolder {
  readonly path: string;
  readonly file?: string | undefined;
}

/** @param isGivenUp whether the person has agreed to lose a folder's data */
export function judgeUnansweredSearch(
  service: ServiceBeforeEnd,
  isGivenUp: (folder: SuspectedFolder) => boolean,
  context: RuleContext,
): PlanFindings {
  const { name } = service;
  const silent = (context.evidence.tasks.get(name) ?? []).filter(({ container }) => container === undefined);
  if (silent.length === 0) return [];
  const machines = shortList([...new Set(silent.map(({ machine }) => printableLine(machine)))]);
  const isKept = keepsContainers(service, context.intent);
  const wayToFiles = isKept
    ? describeStoppedContainer({ machine: silent[0]?.machine ?? '', container: silent[0]?.id ?? 'CONTAINER' })
    : 'Swarm deletes the container of each replica that this command removes';
  const warning = `${machines} did not answer, so ${name} may have data there. ${wayToFiles}`;
  const declared = (context.results.unnamed?.get(name)?.paths ?? []).filter(({ kind }) => kind === 'data');
  const foundBefore = silent.flatMap(({ foundBefore = [] }) => foundBefore).filter((one) => !isGivenUp(one));
  const suggested = listSuggestedFolders(service.current, declared).filter((one) => !isGivenUp(one));
  const paths = [...new Set([...foundBefore, ...suggested].map(({ path }) => path))];
  if (paths.length === 0) return [{ kind: 'unsearchedTask', text: warning }];

  const [example] = foundBefore;
  const sign = example === undefined ? 'its image keeps data there' : `an earlier command has found ${example.file}`;
  const flags = formatSkipFlags(paths.map((path) => nameAnonymousVolume(context.stack, name, path)));
  const problem = {
    path: [],
    found: `may lose data in ${paths.join(' and ')} with its task, because ${sign}, and ${machines} did not answer`,
    remedy: `this command again when the machine answers. If the data may be lost, add \`${flags}\` to the command`,
  };
  const isFinal = !isKept || foundBefore.some(({ isDatabase }) => isDatabase);
  const reason = `it ${problem.found}. Run ${problem.remedy}`;
  return [{ kind: isFinal ? 'mayLoseDataForGood' : 'mayLoseTaskData', problem, warning, reason }];
}

/** Says where the data of a crashed task is. A refusal would save nothing, and would block the fix for the crash. */
export function warnOfCrashedTasks(
  { name }: ServiceBeforeEnd,
  isGivenUp: (folder: SuspectedFolder) => boolean,
  { evidence }: RuleContext,
): PlanFindings {
  return (evidence.leftByCrashes?.get(name) ?? [])
    .filter(({ folder }) => !isGivenUp(folder))
    .map(({ folder: { container, path, file }, machine }) => {
      const found = `a task of ${name} has crashed with data in ${path}, such as ${file}, which no later task has`;
      return asWarning('unusedData', `${found}. ${describeStoppedContainer({ machine, container })}`);
    });
}

/**
 * Lists the folders in which the service's image keeps data, and that no named volume holds.
 * @param declared the `VOLUME` paths for data, which only a command with Compose files knows
 */
export function listSuggestedFolders(
  current: ServiceSpec,
  declared: readonly { readonly target: string }[] = [],
): readonly SuspectedFolder[] {
  const volumes = declared.map(({ target }) => target);
  const database = findDatabaseFolder({ spec: current, image: undefined })?.path ?? [];
  const chosen = mountsOf(current).flatMap(({ Type, Source, Target }) =>
    Source || Type === 'tmpfs' ? normalizeMountPath(Target ?? '') : [],
  );
  const isHeld = (path: string) => chosen.some((one) => (pathBelow(one, path) ?? pathBelow(path, one)) !== undefined);
  return volumes.concat(database).flatMap((path) => (isHeld(path) ? [] : { path }));
}
