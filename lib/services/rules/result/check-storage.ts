/** Safety 21 and 28: no service starts on empty storage while the data that belongs there exists unused. */

import { STACK_LABEL } from '../../../base/names.ts';
import { shortList } from '../../../base/text/few.ts';
import { answerLine } from '../../compose/mounts/evidence/answers.ts';
import { readDeployedMounts } from '../../compose/mounts/labels.ts';
import { normalizeMountPath, pathBelow, volumeKeyOf } from '../../compose/mounts/paths.ts';
import { isNamedAsScratch } from '../../compose/mounts/scratch-folders.ts';
import { formatContainerPathLine, isKeyOf } from '../../compose/mounts/unnamed/names.ts';
import { shortName } from '../../docker/service-spec.ts';
import { isInTable } from '../../model/inventory.ts';
import {
  describeSeveralTasks,
  knownOutline,
  outlineOf,
  type VolumeMount,
  volumesOf,
} from '../../swarm/specs/mounts.ts';
import { describeEditThatKeepsVolume, describeMovedDisk, mayMoveDiskMount } from '../data/keep-disks.ts';
import { isOfStack } from '../disks/services.ts';
import { asWarning, objectToLeftData, type PlanFindings } from '../findings.ts';
import { findDatabaseFolder } from '../inventory/database-folder.ts';
import { listDataDiskMounts, subpathOf } from '../inventory/describe-service.ts';
import { mountsVolume } from '../inventory/owned-disks.ts';
import type { PlannedService } from '../rule.ts';
import { mayHaveForgottenDisks } from '../unnamed/left-disks.ts';
import { findFixedMountAt } from '../unnamed/mounts.ts';
import { type ExpectedData, findExpectedData, findMountForPath } from './expected-data.ts';
import { findFolderVolumes } from './folder-volumes.ts';
import type { PlannedState } from './planned-state.ts';

export function checkStorage(owners: readonly ExpectedData['owner'][]) {
  return (service: PlannedService, state: PlannedState) => checkDataOfOwners(service, state, owners);
}

function checkDataOfOwners(
  service: PlannedService,
  state: PlannedState,
  owners: readonly ExpectedData['owner'][],
): PlanFindings {
  const folders = findFolderVolumes(service, state);
  const expected = findExpectedData(service, state).filter(
    (data) => owners.includes(data.owner) && !folders.some((one) => one.volume === data.volume),
  );
  const judged = new Set([...folders, ...expected].map(({ volume }) => volume));
  const verdicts = [
    ...folders.map(({ volume, target, remedy }) => {
      const found = `would start ${service.name} without ${volume}, which has its data of ${target}`;
      return [objectToLeftData(volume, { path: ['volumes'], found, remedy })];
    }),
    ...expected.map((data) => judgeExpectedData(data, service, state)),
  ];
  const isRefused = verdicts
    .flat()
    .some((one) => 'problem' in one && !state.intent.skip.includes(one.consent?.volume ?? ''));
  const emptyDisks = isRefused ? [] : listEmptyDisks(service, state);
  return [
    ...verdicts,
    ...emptyDisks.map((mount) => judgeCoveredData(mount, service, state)),
    ...emptyDisks.map((mount) => judgeUnplacedData(mount, { service, judged }, state)),
  ].flat();
}

function listEmptyDisks({ spec }: PlannedService, { cluster, owned }: PlannedState): readonly VolumeMount[] {
  return cluster.volumes === undefined
    ? []
    : listDataDiskMounts(spec).filter(({ volume }) => !owned.withData.has(volume));
}

function judgeExpectedData(data: ExpectedData, service: PlannedService, state: PlannedState): PlanFindings {
  const { volume, use, owner } = data;
  const volumeMounts = outlineOf(service.spec).mounts.filter((mount) => mount.volume === volume);
  const isInPlace = (mount: VolumeMount): boolean =>
    use.path === '' ||
    (normalizeMountPath(mount.target) === use.path && subpathOf(service.spec, mount) === (use.subpath ?? ''));
  if (volumeMounts.some(isInPlace) || isGivenUpByLine(data, service, state)) return [];
  if (volumeMounts[0] !== undefined) return judgeMovedDisk(data, volumeMounts[0], { service, state });
  if (owner === 'orphan') return [asWarning(describeOrphan(data, service))];
  if (mustHaveData(data, service, state)) {
    // If a service of another stack writes to the volume, starting without the volume gets only a warning. Demanding
    // the mount would not help, because `deploy` refuses a second stack that writes to one volume.
    const writer = findWriterInOtherStack(volume, state);
    if (writer !== undefined)
      return [asWarning(`${service.name} starts without ${volume}, which ${writer} still uses`)];
    return [objectToLeftData(volume, describeMissingData(data, service, state))];
  }
  const runsWithoutKeptFolder =
    isOwnKeptFolder(data, state) && findFixedMountAt(service, use.path, state) === undefined;
  return runsWithoutKeptFolder ? [asWarning(describeUnusedKeptFolder(data))] : [];
}

function isGivenUpByLine({ volume, use }: ExpectedData, { name }: PlannedService, state: PlannedState): boolean {
  const { stack, results } = state;
  const isOfFolder = (folder: string): boolean => volume === `${stack}_${volumeKeyOf({ name: folder })}`;
  return results.unnamed?.get(name)?.skipped.includes(use.path) === true || results.declined?.some(isOfFolder) === true;
}

function isOwnKeptFolder({ volume, use, owner }: ExpectedData, { stack }: PlannedState): boolean {
  return owner === 'itself' && isKeyOf(use.service, shortName(volume, stack));
}

/**
 * Whether the plan must be refused because the service would not mount a volume with its data. A service that already
 * runs without that volume may continue, so that an unchanged Compose file still deploys.
 */
function mustHaveData(data: ExpectedData, service: PlannedService, state: PlannedState): boolean {
  const { volume, use, owner } = data;
  const { name, current } = service;
  if (use.successors?.includes(name)) {
    return current === undefined || state.pruned.some(({ Name }) => Name === `${state.stack}_${use.service}`);
  }
  const storage = findMountForPath(use.path, service);
  const isEmptyDisk = storage?.kind === 'disk' && !state.owned.withData.has(storage.volume);
  if (isEmptyDisk && !mountsVolume(current, storage.volume)) return true;
  if (isWrittenByOthers(volume, service, state) && storage === undefined) return false;
  // A record without an image was only guessed from the volume's name. The name doesn't tell whether the user has
  // mounted something else at that path on purpose.
  const isKnownByNameOnly = use.image === undefined;
  if (isKnownByNameOnly && owner === 'itself' && findFixedMountAt(service, use.path, state) !== undefined) return false;
  return isOwnKeptFolder(data, state) ? mayHaveForgottenDisks(service, state) : current === undefined;
}

function findWriterInOtherStack(volume: string, { stack, known }: PlannedState): string | undefined {
  const others = known.services.map(knownOutline).filter((other) => !isOfStack(other, stack));
  return others.find(({ mounts }) => mounts.some((mount) => mount.volume === volume && !mount.isReadOnly))?.name;
}

function isWrittenByOthers(volume: string, service: PlannedService, { planned }: PlannedState): boolean {
  return planned.some(
    (other) => other !== service && listDataDiskMounts(other.spec).some((one) => one.volume === volume),
  );
}

function judgeMovedDisk(
  { volume, use }: ExpectedData,
  mount: VolumeMount,
  { service, state }: { readonly service: PlannedService; readonly state: PlannedState },
): PlanFindings {
  const database = findDatabaseFolder({ spec: service.spec, image: state.evidence.images.get(service.name) });
  const known = state.owned.remembered.get(volume)?.databases ?? [];
  // For a known database server, `checkDatabase` decides, because it knows where the server looks for its data.
  if (known.some(({ server }) => server === database?.server)) return [];
  const move = { from: use.path, to: mount.target };
  const { warning, problem } = describeMovedDisk(volume, move, service);
  const isCovered = findFixedMountAt(service, use.path, state) !== undefined;
  if (!isCovered && mayMoveDiskMount(move, service, state)) return [asWarning(warning)];
  const remedy = describeEditThatKeepsVolume({ former: { volume, target: use.path }, next: undefined }, service, state);
  return [objectToLeftData(volume, { ...problem, remedy }, warning)];
}

function describeMissingData(data: ExpectedData, service: PlannedService, state: PlannedState) {
  const { volume, use, owner } = data;
  const whose = owner === 'itself' ? 'which has its data' : `where ${use.service} has its data`;
  const found = `would start ${service.name} without ${volume}, ${whose} of ${use.path || 'a folder'}`;
  const remedy = findRemedy(data, service, state);
  // A rename can take two deployments: the first adds the new service, and the second removes the old one. By then the
  // new service has its own volume with data at that path. Only one volume can be mounted there, so the advice says how
  // to give up the newer one.
  const newerVolume = use.successors?.includes(service.name) ? findMountForPath(use.path, service)?.volume : undefined;
  const hasOwnData = newerVolume !== undefined && state.owned.withData.has(newerVolume);
  const consent = hasOwnData
    ? `, and \`--skip ${newerVolume}\` in the command, which gives up what ${service.name} has written`
    : '';
  return { path: ['volumes'], found, remedy: `${remedy}${consent}` };
}

function findRemedy(data: ExpectedData, service: PlannedService, state: PlannedState): string {
  const { volume, use } = data;
  const { name, spec } = service;
  if (use.path === '')
    return `the line ${formatContainerPathLine(name, '/PATH', 'volume')} at the top level, with the path of that folder`;
  const next = outlineOf(spec).mounts.find(({ target }) => normalizeMountPath(target) === use.path);
  const folder = readDeployedMounts(spec.Labels).find(({ target }) => target === use.path);
  if (next === undefined && isOwnKeptFolder(data, state) && describeSeveralTasks(spec))
    return `one replica: it ${describeSeveralTasks(spec)}`;
  if (folder?.kind === 'files') {
    const entry = `\`${volumeKeyOf(folder)}: { name: ${volume} }\` below the top-level \`volumes\``;
    return `${entry}, and the line ${answerLine(folder.name, 'both')}`;
  }
  return describeEditThatKeepsVolume({ former: { volume, target: use.path }, next }, service, state);
}

function describeOrphan({ volume, use }: ExpectedData, { name }: PlannedService): string {
  return (
    `${name} doesn't have the data that ${use.service} has at ${use.path}, and ${use.service} is no longer in the ` +
    `files. If you have renamed the service, mount a volume with \`name: ${volume}\` at ${use.path}, and add --prune`
  );
}

function describeUnusedKeptFolder({ volume, use: { service, path } }: ExpectedData): string {
  const line = `the line ${formatContainerPathLine(service, path || '/PATH', 'volume')} at the top level`;
  const remedy = `To use that data, add ${line}. Or else run \`everswarm volumes delete ${volume}\``;
  return `${service} runs without ${volume}, which has its data of ${path || 'a folder'}. ${remedy}`;
}

/**
 * Refuses to mount a new, empty disk at a path inside another disk that has data, because it could hide files there.
 * The outer disk is not mounted yet, so there is no running task in which `deploy` could look for such files.
 */
function judgeCoveredData(inner: VolumeMount, service: PlannedService, state: PlannedState): PlanFindings {
  const { name, spec, current } = service;
  const path = normalizeMountPath(inner.target);
  const [outer] = listDataDiskMounts(spec)
    .filter(({ target }) => pathBelow(normalizeMountPath(target), path))
    .toSorted((a, b) => b.target.length - a.target.length);
  if (outer === undefined || !state.owned.withData.has(outer.volume) || mountsVolume(current, outer.volume)) return [];
  const uses = state.owned.remembered.get(outer.volume)?.uses ?? [];
  const use = uses.find((one) => one.path === normalizeMountPath(outer.target));
  const isMoved = use === undefined && uses.length > 0;
  if (isMoved || use?.covered?.includes(path) || mountsVolume(current, inner.volume)) return [];
  const isOfImage = isKeyOf(name, shortName(inner.volume, state.stack));
  const moveBack = describeEditThatKeepsVolume(
    { former: { volume: outer.volume, target: path }, next: undefined },
    service,
    state,
  );
  const imageRemedy = use === undefined ? `${moveBack}, if the disk was there before` : 'the former image';
  const problem = {
    path: ['volumes', inner.index],
    found: `would give ${name} the empty ${inner.volume} at ${path}, which covers a part of ${outer.volume}`,
    remedy: isOfImage ? imageRemedy : `no mount at ${path}`,
    consent: `If ${outer.volume} has no data there`,
  };
  return [objectToLeftData(outer.volume, problem)];
}

/**
 * Warns if a service gets an empty disk while the stack has another volume whose data no service uses, because the
 * volume may just have been renamed. If nothing is recorded about the stack, as after `cdk destroy`, the plan is
 * refused until the user decides.
 */
function judgeUnplacedData(
  mount: VolumeMount,
  { service, judged }: { readonly service: PlannedService; readonly judged: ReadonlySet<string> },
  state: PlannedState,
): PlanFindings {
  const { stack, owned, inventory, before, intent } = state;
  const unused = listUnusedVolumes(state).filter((volume) => !judged.has(volume) && !intent.skip.includes(volume));
  if (unused.length === 0) return [];
  const found = `${service.name} starts with an empty ${mount.volume}, while no service in the files uses ${shortList(unused)}`;
  const warnings = [`${found}. If that is its data, mount a volume with \`name: ${unused[0]}\` at ${mount.target}`];
  const volume = unused.find((one) => owned.unrecorded.includes(one) && mayBelongAnywhere(shortName(one, stack)));
  const isStackKnown = isInTable(inventory) || before.services.length > 0;
  if (isStackKnown || volume === undefined) return warnings.map(asWarning);
  const keep = describeEditThatKeepsVolume({ former: { volume, target: mount.target }, next: mount }, service, state);
  const problem = {
    path: ['volumes', mount.index],
    found:
      `would start ${service.name} with an empty ${mount.volume}, while ${volume} has data that ` +
      `no service uses. The cluster has no record of where that data belongs`,
    remedy: `${keep}, if it belongs there`,
  };
  return [objectToLeftData(volume, problem), ...warnings.map(asWarning)];
}

/**
 * Whether a volume without a record could hold the data of any service. That is not so for the disk of an anonymous
 * volume, whose name says which service and path it belongs to, nor for the volume of a mounted folder for logs or
 * caches.
 * @param key the volume's name without the stack's prefix
 */
function mayBelongAnywhere(key: string): boolean {
  const [kind, ...folders] = key.split('.');
  return kind !== 'unnamed' && !(kind === 'folder' && isNamedAsScratch(folders.join('/')));
}

/** The stack's volumes with data that no service mounts after the plan, and that no person has given up. */
function listUnusedVolumes({ stack, owned, known, planned, pruned }: PlannedState): readonly string[] {
  const staying = known.services.filter(({ name }) => !pruned.some(({ Name }) => Name === name)).map(knownOutline);
  const used = volumesOf([...staying, ...planned.map(({ spec }) => outlineOf(spec))]);
  // `shop_eu_data` belongs to the stack `shop_eu`, and not to `shop`.
  const longerNames = staying
    .flatMap(({ labels }) => labels[STACK_LABEL] ?? [])
    .filter((one) => one.length > stack.length);
  const unrecorded = owned.unrecorded.filter((volume) => !longerNames.some((other) => volume.startsWith(`${other}_`)));
  const remembered = [...owned.remembered.values()].flatMap(({ volume, uses }) => (uses.length > 0 ? [volume] : []));
  return [...remembered, ...unrecorded].filter((volume) => owned.withData.has(volume) && !used.includes(volume));
}
