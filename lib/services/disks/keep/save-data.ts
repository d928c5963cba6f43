/**
 * Safety 31: saves the data of tasks that a rollback or `remove` ends. Each machine copies the folders to local volumes,
 * and the controller then gives those volumes disks. The command waits for neither the task's end nor the disks.
 */

import { STACK_LABEL } from '../../../base/names.ts';
import { shellWord } from '../../../base/text/shell-words.ts';
import { shortHash } from '../../../base/text/text-hash.ts';
import { giveDiskOrders } from '../../../operate/disks/disk-orders.ts';
import { OperateError } from '../../../operate/errors.ts';
import type { Operator } from '../../../operate/operator.ts';
import { normalizeMountPath } from '../../compose/mounts/paths.ts';
import { mountsOf, nameOf, shortName } from '../../docker/service-spec.ts';
import { paragraph } from '../../model/dialogue.ts';
import { resultOrError, SIDE_WORK_MS } from '../../model/side-work.ts';
import { formatSkipFlags } from '../../model/skip-flags.ts';
import type { DataSave } from '../../model/stack-plan.ts';
import type { CommandTools } from '../../model/tools.ts';
import { collectVolumesWithData, type VolumeFacts } from '../../model/volume-facts.ts';
import { describeStoppedContainer } from '../../rules/data/saves.ts';
import { nameAnonymousVolume } from '../../rules/unnamed/mounts.ts';
import { diskWishOf, outlineOf } from '../../swarm/specs/mounts.ts';
import { readVolumeFacts } from '../read-facts.ts';
import { awaitCopy } from './folders.ts';
import { planKeep } from './plan-keep.ts';

type Saver = CommandTools & { readonly operator: Operator };

interface SavedFolder {
  readonly path: string;
  readonly volume: string;
  /** The volume has the name by which `volumes keep` and `deploy` know that its disk belongs at this path. */
  readonly hasUsualName: boolean;
}

interface NamedSave extends DataSave {
  readonly folders: readonly SavedFolder[];
}

/**
 * Call this just before the tasks end, because a container that Swarm will delete is frozen until then.
 * @returns the services that must not change, because Swarm would delete a container whose files could not be copied.
 * Each has its name in the stack, and the reason as a clause.
 */
export async function saveDataOfTasks(
  saver: Saver,
  saves: readonly DataSave[] = [],
  knownFacts?: VolumeFacts,
): Promise<ReadonlyMap<string, string>> {
  const unsaved = new Map<string, string>();
  if (saves.length === 0) return unsaved;
  const facts = knownFacts ?? (await readVolumeFacts(saver.operator, saver.prices()));
  const named = nameVolumes(saves, facts);
  const failures = await Promise.all(named.map((save) => beginCopy(saver, save)));
  for (const [index, save] of named.entries()) {
    const failure = failures[index];
    if (failure === undefined) {
      for (const folder of save.folders) await orderDisk(saver, { save, folder }, facts);
    } else if (save.keepsContainer) {
      const warning = `${save.service.Name}: ${describeFailure(save, failure)}. ${describeStoppedContainer(save)}`;
      saver.person.tell({ kind: 'warnings', warnings: [warning] });
    } else unsaved.set(namesOf(save).name, `${describeFailure(save, failure)}. ${adviseOnFailure(save)}`);
  }
  return unsaved;
}

/**
 * Saves the data for a command that can't leave a single service out.
 * @throws OperateError `UnfitDisk` if Swarm would delete a container whose files could not be copied
 */
export async function saveDataOrRefuse(...request: Parameters<typeof saveDataOfTasks>): Promise<void> {
  const unsaved = [...(await saveDataOfTasks(...request))];
  if (unsaved.length === 0) return;
  const problems = unsaved.map(([name, reason]) => `${name} would lose data, because ${reason}`);
  throw new OperateError('UnfitDisk', problems.join('; '), 'No service was changed.');
}

function namesOf({ service }: DataSave) {
  const stack = service.Labels?.[STACK_LABEL] ?? '';
  return { stack, name: shortName(nameOf({ Spec: service }), stack) };
}

/**
 * Names the volume into which each folder is saved. Further copies of the same folder get other names, so that no copy
 * overwrites an earlier copy.
 */
function nameVolumes(saves: readonly DataSave[], facts: VolumeFacts): readonly NamedSave[] {
  const taken = new Set([...collectVolumesWithData(facts), ...facts.records.keys()]);
  return saves.map((save) => {
    const { stack, name } = namesOf(save);
    const folders = save.paths.map((path): SavedFolder => {
      const usual = nameAnonymousVolume(stack, name, path);
      const order = facts.orders.get(usual);
      // An interrupted command may have begun to save this very container.
      const isFree = order?.what === 'copy' ? order.container === save.container : !taken.has(usual);
      const isCovered = mountsOf(save.next).some(
        ({ Source, Target }) => Source && normalizeMountPath(Target ?? '') === path,
      );
      const hasUsualName = isFree && !isCovered && !save.pathsWithCode.includes(path);
      const volume = hasUsualName ? usual : `${stack}_saved.${name}.${shortHash(save.container + path)}`;
      taken.add(volume);
      return { path, volume, hasUsualName };
    });
    return { ...save, folders };
  });
}

/** @returns why the files can't be copied; `undefined` if the machine has copied them, or will do so after the task */
async function beginCopy({ operator, clock }: Saver, save: NamedSave): Promise<string | undefined> {
  const { machine, container, paths, keepsContainer } = save;
  if (paths.includes('/')) return 'no disk can hold the folder /';
  const folders = Object.fromEntries(save.folders.map(({ volume, path }) => [volume, path]));
  const copy = () =>
    awaitCopy(
      operator,
      { machine, container, folders, onlyAfterEnd: keepsContainer, guardsEarlierCopy: true },
      'copied',
    );
  const result = await resultOrError(clock, copy, keepsContainer ? SIDE_WORK_MS : undefined);
  return result instanceof Error ? result.message : result;
}

function describeFailure({ paths }: DataSave, why: string): string {
  return `the files in ${paths.join(' and ')} can't be copied (${why})`;
}

function adviseOnFailure(save: DataSave): string {
  const { stack, name } = namesOf(save);
  const flags = formatSkipFlags(save.paths.map((path) => nameAnonymousVolume(stack, name, path)));
  return `Repeat the command, or save the files with \`everswarm exec --stdout\`, and add \`${flags}\` to the command`;
}

async function orderDisk(
  { operator, person, clock }: Saver,
  { save, folder }: { readonly save: DataSave; readonly folder: SavedFolder },
  facts: VolumeFacts,
): Promise<void> {
  const { service, next = service, machine, container } = save;
  const { volume, path } = folder;
  // The new disk joins the service's other disks, because a service can only mount disks that are on one machine.
  const outline = outlineOf(next);
  const [home] = outline.mounts.flatMap((mount) => diskWishOf(outline, mount.volume)?.home ?? []);
  const order = () => {
    const { fresh } = planKeep({ volume, from: machine, home }, [], facts);
    const drafts = fresh.map(
      ({ from, copies: _, ...wish }) => ({ ...wish, what: 'copy', from: from?.lasting, container }) as const,
    );
    return giveDiskOrders(operator, drafts);
  };
  const result = await resultOrError(clock, order, SIDE_WORK_MS);
  const files = `files in ${path} of ${service.Name}`;
  if (result instanceof Error) {
    const warning =
      `the ${files} are copied to the local volume ${volume}, which got no disk: ${result.message}. ` +
      `Run \`everswarm volumes keep ${volume} --from ${machine}\` soon, because the volume is lost with its machine`;
    person.tell({ kind: 'warnings', warnings: [warning] });
  }
  const condition = result instanceof Error ? ' That volume needs its disk first.' : '';
  person.tell(paragraph(`The ${files} are saved in ${volume}.${condition} ${describeWayBack(save, folder)}.`));
}

function describeWayBack(save: DataSave, { path, volume, hasUsualName }: SavedFolder): string {
  if (!hasUsualName) {
    return (
      'To get them, deploy the service `saved: { image: busybox, command: [sleep, 1d], volumes: ["saved:/saved"] }` ' +
      `with the volume \`saved: { name: ${volume} }\`, and run ` +
      `\`everswarm exec --stdout saved.tar ${namesOf(save).stack}_saved tar c -C /saved .\``
    );
  }
  if (save.next === undefined)
    return `The service gets them back when \`everswarm deploy ${namesOf(save).stack}\` creates it again`;
  return `To give them back to the service, run \`everswarm volumes keep ${shellWord(`${save.service.Name}:${path}`)}\``;
}
