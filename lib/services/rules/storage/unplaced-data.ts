import type { DiskUse } from '../../../aws/store/inventory.ts';
import { STACK_LABEL } from '../../../base/names.ts';
import { shortList } from '../../../base/text/few.ts';
import { isNamedAsScratch } from '../../compose/mounts/scratch-folders.ts';
import { shortName } from '../../docker/service-spec.ts';
import { isInTable } from '../../model/inventory.ts';
import { knownOutline, outlineOf, type VolumeMount, volumesOf } from '../../swarm/specs/mounts.ts';
import { isOfStack } from '../disks/services.ts';
import { asWarning, type PlanFindings } from '../findings.ts';
import { findDatabaseFolder } from '../inventory/database-folder.ts';
import { hasLeftFiles, mountsVolume } from '../inventory/owned-disks.ts';
import type { PlannedState } from '../result/planned-state.ts';
import type { PlannedService } from '../rule.ts';
import { isMadeForRefusedPath } from './expected-data.ts';
import { objectToLeftData } from './left-data.ts';
import { describeEditThatKeepsVolume } from './remedies.ts';

/**
 * Objects if a service gets an empty disk while the stack has another volume whose data no service uses, because the
 * volume may just have been renamed. If nothing is recorded about the stack, as after `cdk destroy`, not even a
 * terminal asks, and the plan is refused until the user decides.
 */
export function judgeUnplacedData(
  mount: VolumeMount,
  { service, judged }: { readonly service: PlannedService; readonly judged: ReadonlySet<string> },
  state: PlannedState,
): PlanFindings {
  const { stack, owned, inventory, before, intent } = state;
  const server = findDatabaseFolder({ spec: service.spec, image: state.evidence.images.get(service.name) })?.server;
  const isOfOtherServer = (volume: string): boolean =>
    server !== undefined && owned.remembered.get(volume)?.databases?.some((one) => one.server !== server) === true;
  const unused = listUnusedVolumes(state)
    .filter((volume) => !isOfOtherServer(volume))
    .filter((volume) => !judged.has(volume) && !intent.skip.includes(volume));
  if (unused.length === 0) return [];
  const found = `${service.name} starts with an empty ${mount.volume}, while no service in the files uses ${shortList(unused)}`;
  const warning = `${found}. If that is its data, mount a volume with \`name: ${unused[0]}\` at ${mount.target}`;
  const volume = unused.find((one) => !owned.unrecorded.includes(one) || mayBelongAnywhere(shortName(one, stack)));
  // A running service that already has this disk only waits for the controller to create it.
  if (volume === undefined || mountsVolume(service.current, mount.volume)) return [asWarning('unusedData', warning)];

  const keep = describeEditThatKeepsVolume({ former: { volume, target: mount.target }, next: mount }, service, state);
  const problem = {
    path: ['volumes', mount.index],
    found: `would start ${service.name} with an empty ${mount.volume}, while ${volume} has data that no service uses`,
    remedy: `${keep}, if it belongs there`,
  };
  const isStackKnown = isInTable(inventory) || before.services.length > 0;
  if (isStackKnown)
    return [
      {
        kind: 'emptyBesideData',
        problem,
        warning,
        consent: { volume, setting: `the data of ${service.name} to an empty disk` },
      },
    ];
  const unrecorded = `${problem.found}. The cluster has no record of where that data belongs`;
  return [
    objectToLeftData({ ...problem, found: unrecorded, volume }, service, state),
    asWarning('unusedData', warning),
  ];
}

/**
 * Whether a volume without a record could hold the data of any service. That is not so for the disk of an anonymous
 * volume or of a task's saved files, whose name says which service it belongs to, nor for the volume of a mounted folder
 * for logs or caches.
 * @param key the volume's name without the stack's prefix
 */
function mayBelongAnywhere(key: string): boolean {
  const [kind, ...folders] = key.split('.');
  return kind !== 'unnamed' && kind !== 'saved' && !(kind === 'folder' && isNamedAsScratch(folders.join('/')));
}

/** The stack's volumes with data that no service of the files mounts, and that are neither given up nor dropped. */
function listUnusedVolumes(state: PlannedState): readonly string[] {
  const { stack, owned, known, planned, results } = state;
  const staying = known.services
    .map(knownOutline)
    .filter((one) => !isOfStack(one, stack) || !hasLeftFiles(shortName(one.name, stack), state));
  const isAwaited = ({ service, isDropped }: DiskUse): boolean => !isDropped && !results.inactive?.includes(service);
  const used = volumesOf([...staying, ...planned.map(({ spec }) => outlineOf(spec))]);
  // `shop_eu_data` belongs to the stack `shop_eu`, and not to `shop`.
  const longerNames = staying
    .flatMap(({ labels }) => labels[STACK_LABEL] ?? [])
    .filter((one) => one.length > stack.length);
  const unrecorded = owned.unrecorded.filter((volume) => !longerNames.some((other) => volume.startsWith(`${other}_`)));
  const remembered = [...owned.remembered.values()].flatMap(({ volume, uses }) =>
    uses.some((use) => isAwaited(use) && !isMadeForRefusedPath({ volume, use }, stack)) ? [volume] : [],
  );
  return [...remembered, ...unrecorded].filter((volume) => owned.withData.has(volume) && !used.includes(volume));
}
