import { shortList } from '../../../base/text/few.ts';
import { printableLine } from '../../../base/text/printable.ts';
import { deployedIn, STEP_LABEL } from '../../compose/mounts/labels.ts';
import { below } from '../../compose/mounts/paths.ts';
import { KEPT_PREFIX, STEP_FOLDERS } from '../../compose/mounts/writable/script.ts';
import type { Adjusted, PlannedService, Surroundings } from '../adjust-specs.ts';
import type { StackChange, StackPlan } from '../../model/stack-plan.ts';
import { readLastLines } from '../../swarm/service-logs.ts';
import {
  CONTAINER,
  containerOf,
  FILE_LISTS,
  fileOf,
  mountsOf,
  type Reference,
  type ServiceSpec,
  withValue,
} from '../../docker/service-spec.ts';
import { type ManagerSession, mayPass } from '../../swarm/session.ts';
import { readServices } from '../../swarm/stack-state.ts';
import { outlineOf, volumesOf } from '../../swarm/specs/mounts.ts';

/** The folder of the project that a service copies into a volume, if it is such a step. */
export function copiedBy(spec: ServiceSpec | undefined): string | undefined {
  return spec?.Labels?.[STEP_LABEL];
}

export function isCopyStep({ kind, verb, spec }: StackChange): boolean {
  return kind === 'service' && verb !== 'remove' && copiedBy(spec) !== undefined;
}

/** Where a container has its configs and secrets. */
function filesOf(spec: ServiceSpec | undefined): readonly string[] {
  return FILE_LISTS.flatMap((list) => containerOf(spec)[list]?.map(fileOf) ?? []);
}

/** For a service with a `writable` folder, and for its step. Its spec must have its disks already. */
export function adjustCopies(service: PlannedService, surroundings: Surroundings): Adjusted {
  return (copiedBy(service.spec) === undefined ? mountWithoutDisk : followRestore)(service, surroundings);
}

const RESTORED_LABEL = 'everswarm.restored';

/** A backup has the files of its time. A new label runs the step again. */
function followRestore({ spec, current }: PlannedService, { options }: Surroundings): Adjusted {
  const [volume] = volumesOf([outlineOf(spec)]);
  const id = options.volumes?.disks.find((one) => one.volume === volume && one.isCurrent && one.isRestored)?.id;
  const isOther = current !== undefined && current.Labels?.[RESTORED_LABEL] !== id;
  return {
    spec: withValue(spec, ['Labels', RESTORED_LABEL], id),
    lines: isOther ? [`because ${volume} has another disk now`] : [],
  };
}

/** Without a disk, the step fills only the volume of its own machine. So the service then mounts the files itself. */
function mountWithoutDisk({ name, spec: given }: PlannedService, { planned, tree }: Surroundings): Adjusted {
  const { mounts } = outlineOf(given);
  const lacking = deployedIn(given.Labels).filter(
    ({ kind, target }) => kind === 'writable' && mounts.some((one) => one.target === target && one.kind !== 'disk'),
  );
  // The spec of an earlier deployment has them already.
  if (tree === undefined || lacking.length === 0) return {};
  let spec = given;
  for (const { name: folder, target } of lacking) {
    const step = planned.find((one) => copiedBy(one.spec) === folder)?.spec;
    const targets = mountsOf(spec).map((mount) => mount.Target ?? '');
    const taken = [...targets, ...filesOf(spec)].filter((other) => below(target, other));
    const moved = (reference: Reference): readonly Reference[] => {
      const rest = below(STEP_FOLDERS.project, fileOf(reference));
      // The parts of a large file stay where its template names them.
      if (rest === undefined) return [reference];
      if (taken.some((other) => below(other, `${target}/${rest}`) !== undefined)) return [];
      return [withValue(reference, ['File', 'Name'], `${target}/${rest}`)];
    };
    for (const list of FILE_LISTS) {
      const all = [...(containerOf(spec)[list] ?? []), ...(containerOf(step)[list] ?? []).flatMap(moved)];
      const distinct = new Map(all.map((one) => [fileOf(one), one]));
      if (all.length > 0) spec = withValue(spec, [...CONTAINER, list], [...distinct.values()]);
    }
  }
  const folders = shortList(lacking.map((one) => one.name));
  return { spec, notes: [`${name} can't change the files from ${folders} while their volume has no disk`] };
}

/** A step prints at most one line for each file that the project has, or had. */
const MOST_LINES = 1000;

/** Names the files whose change has not arrived, after the steps of a plan have run. */
export async function keptFileWarnings(session: ManagerSession, { stack, changes }: StackPlan): Promise<string[]> {
  const warnings: string[] = [];
  for (const { name, spec } of changes.filter(isCopyStep)) {
    const [step, folder] = [`${stack}_${name}`, copiedBy(spec)];
    const lines = await outputOf(session, stack, step);
    const kept = (lines ?? []).flatMap((line) =>
      line.startsWith(KEPT_PREFIX) ? [printableLine(line.slice(KEPT_PREFIX.length))] : [],
    );
    if (lines === undefined)
      warnings.push(`\`everswarm logs ${step}\` says whether all files of ${folder} have arrived`);
    if (kept.length === 0) continue;
    const { project, volume } = STEP_FOLDERS;
    const [first = ''] = kept;
    const file = kept.length === 1 && /^[\w./-]+$/.test(first) ? first : 'FILE';
    const isRemoved = !filesOf(spec).some((one) => kept.includes(below(project, one) ?? ''));
    const command = isRemoved ? `rm ${volume}/${file}` : `cp -p ${project}/${file} ${volume}/${file}`;
    warnings.push(
      `a service has changed ${shortList(kept)} in ${folder}, so your change has not arrived. ` +
        `To give up the service's version, run \`everswarm run ${step} ${command}\`, and restart the service`,
    );
  }
  return warnings;
}

/** @returns `undefined` if the Swarm doesn't tell */
async function outputOf(session: ManagerSession, stack: string, step: string): Promise<readonly string[] | undefined> {
  try {
    const { services } = await readServices(session, stack);
    const [task] = services.find(({ name }) => name === step)?.tasks ?? [];
    return task?.state === 'complete' && !task.isOutdated ? await readLastLines(session, task.id, MOST_LINES) : [];
  } catch (error) {
    if (mayPass(error)) return undefined;
    throw error;
  }
}
