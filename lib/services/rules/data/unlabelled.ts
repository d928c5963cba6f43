import { markedIn } from '../../compose/mounts/labels.ts';
import { imageOf, type ServiceSpec } from '../../docker/service-spec.ts';
import { isBuiltFor } from '../../docker/stand-in.ts';
import type { ReleaseRecord } from '../../swarm/answers.ts';
import { MOST_RELEASES } from '../../swarm/history.ts';
import type { TaskSeen } from '../../swarm/look.ts';
import type { RuleContext } from '../rule.ts';

/**
 * Safety 31: earlier versions of Everswarm left out `.:/app` without a label. If neither a label nor the files tell of
 * such a mount, their services may still have had one. So evident data in the working folder counts as mounted.
 */
export function withUnlabelledSources(
  { name, current }: { readonly name: string; readonly current: ServiceSpec },
  tasks: readonly TaskSeen[],
  { stack, before, results }: RuleContext,
): readonly TaskSeen[] {
  const isTold = markedIn(current.Labels, 'image').length > 0 || results.leftOut?.some((one) => one.service === name);
  if (isTold || !isBuiltFor(imageOf(current), `${stack}_${name}`) || hasGotLabels(name, before.kept)) return tasks;
  return tasks.map((task) => {
    const { container: { folder = '/' } = {}, roots = [] } = task;
    return folder === '/' ? task : { ...task, roots: [...roots, folder] };
  });
}

/** The versions that write these labels also record the `files` of a deployment. */
function hasGotLabels(name: string, kept: readonly ReleaseRecord[]): boolean {
  const releases = kept.flatMap(({ about }) => (about?.order || about?.isByHand ? about : []));
  const isNewTask = (change: string): boolean => change.startsWith(`${name}: `) && /[:,] (added|image)/.test(change);
  const deployments = releases.filter(({ files }) => files !== undefined);
  // A full history no longer shows how the service began.
  if (releases.length >= MOST_RELEASES) return true;
  return deployments.some(({ number, changes }) => number === 1 || changes.some(isNewTask));
}
