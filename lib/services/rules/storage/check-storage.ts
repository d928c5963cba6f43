/**
 * Does each service keep its data? This compares the data that belongs to a service with the mounts that the plan gives
 * it, whether the service runs, is stopped, was removed, or has a new name (Safety 21 and 28).
 */

import { readDeployedMounts } from '../../compose/mounts/labels.ts';
import { normalizeMountPath, volumeKeyOf } from '../../compose/mounts/paths.ts';
import { recogniseKnownImage } from '../../compose/mounts/unnamed/known-images.ts';
import { imageOf } from '../../docker/service-spec.ts';
import { isNotBuilt } from '../../docker/stand-in.ts';
import { knownOutline, outlineOf, type VolumeMount, volumesOf } from '../../swarm/specs/mounts.ts';
import { hasServerPort, runsDatabaseServer } from '../../swarm/specs/server-evidence.ts';
import { checkHiddenCode, findHiddenCode } from '../data/hidden-code.ts';
import { findUntouchedServices, isOfStack } from '../disks/services.ts';
import { asNews, asWarning, type PlanFinding, type PlanFindings } from '../findings.ts';
import { findDatabaseFolder, readProgramCommand } from '../inventory/database-folder.ts';
import { imageNameOf, listDataDiskMounts, subpathOf } from '../inventory/describe-service.ts';
import { mountsVolume } from '../inventory/owned-disks.ts';
import type { PlannedState } from '../result/planned-state.ts';
import type { PlannedService, RuleContext } from '../rule.ts';
import { mayHaveForgottenDisks } from '../unnamed/left-disks.ts';
import { findFixedMountAt } from '../unnamed/mounts.ts';
import { findCoveredData, judgeCoveredData } from './covered-data.ts';
import {
  type ExpectedData,
  findExpectedData,
  findMountForPath,
  isOwnKeptFolder,
  type UsedVolume,
  undoesRestore,
} from './expected-data.ts';
import { type FolderVolume, findFolderVolumes } from './folder-volumes.ts';
import { objectToLeftData } from './left-data.ts';
import { describeEditThatKeepsData, describeEditThatKeepsVolume, describeUnusedKeptFolder } from './remedies.ts';
import { judgeUnplacedData } from './unplaced-data.ts';

export function checkStorage(service: PlannedService, state: PlannedState): PlanFindings {
  const folders = findFolderVolumes(service, state).filter(({ volume }) => !mountsVolume(service.current, volume));
  const expected = findExpectedData(service, state).filter(
    (data) => !folders.some((one) => one.volume === data.volume),
  );
  const findings = [
    ...folders.flatMap((folder) => judgeFolderVolume(folder, service, state)),
    ...expected.flatMap((data) => judgeExpectedData(data, service, state)),
  ];
  // If it is known where a service's data is, guesses about its empty disks would only distract.
  const isExplained = findings.some(
    (one) => 'problem' in one && !state.intent.skip.includes(one.consent?.volume ?? ''),
  );
  const emptyDisks = isExplained ? [] : listEmptyDisks(service, state);
  const judged = new Set([...folders, ...expected].map(({ volume }) => volume));
  return [
    ...findings,
    ...findCoveredData(service, state),
    ...checkHiddenCode(service, state),
    ...emptyDisks.flatMap((mount) => judgeCoveredData(mount, service, state)),
    ...emptyDisks.flatMap((mount) => judgeUnplacedData(mount, { service, judged }, state)),
  ];
}

function listEmptyDisks({ spec }: PlannedService, { cluster, owned }: PlannedState): readonly VolumeMount[] {
  return cluster.volumes === undefined
    ? []
    : listDataDiskMounts(spec).filter(({ volume }) => !owned.withData.has(volume));
}

function judgeFolderVolume(
  { volume, target, remedy }: FolderVolume,
  service: PlannedService,
  state: PlannedState,
): PlanFindings {
  const uses = state.owned.remembered.get(volume)?.uses ?? [];
  if (uses[0] && uses.every(({ isDropped }) => isDropped)) return [noteDroppedData({ volume, use: uses[0] }, service)];
  const found = `would start ${service.name} without ${volume}, which has its data of ${target}`;
  return [objectToLeftData({ volume, path: ['volumes'], found, remedy }, service, state)];
}

function judgeExpectedData(data: ExpectedData, service: PlannedService, state: PlannedState): PlanFindings {
  const { volume, use, running } = data;
  const { name, spec, current = {} } = service;
  const { mounts } = outlineOf(spec);
  const next = mounts.find(({ target }) => normalizeMountPath(target) === use.path);
  if (next?.volume === volume && subpathOf(spec, next) === (use.subpath ?? '')) return [];
  if (running && undoesRestore(service, state, next !== undefined && hasNewerDisk(next.volume, volume, state))) {
    const since = `What it has written to ${use.path} since then stays in ${volume}`;
    return [
      asWarning('unusedData', `${name} gets the disks back that it had before the restore of the Swarm. ${since}`),
    ];
  }
  const formerTargets = outlineOf(current).mounts.flatMap((one) => (one.volume === volume ? one.target : []));
  const moved = mounts.find((one) => one.volume === volume && !formerTargets.includes(one.target));
  if (moved !== undefined && !(running && next)) return judgeMovedData({ ...data, to: moved.target }, service, state);
  return running ? judgeEndedMount({ ...data, running, next }, service, state) : judgeMissingData(data, service, state);
}

/** Judges a volume that the service gets at another path than the one at which its data was written. */
function judgeMovedData(
  data: ExpectedData & { readonly to: string },
  service: PlannedService,
  state: PlannedState,
): PlanFindings {
  const { volume, use, running, to } = data;
  const from = use.path;
  if (from === '' || use.isDropped) return [];
  const server = findDatabaseFolder({ spec: service.spec, image: state.evidence.images.get(service.name) })?.server;
  // `checkDatabase` knows where a server that returns to its disk looks for the data.
  if (!running && state.owned.remembered.get(volume)?.databases?.some((one) => one.server === server)) return [];
  const warning = `${service.name} finds the data of ${volume} at ${to} from now on, not at ${from}`;
  const isCovered = !running && findFixedMountAt(service, from, state) !== undefined;
  const isHarmless = running?.kind === 'local' || (!isCovered && mayMoveDiskMount({ from, to }, service, state));
  if (isHarmless || isGivenUpByLine(data, service, state)) return [asWarning('unusedData', warning)];
  const problem = {
    path: ['volumes'],
    found: `would move ${volume} with its data from ${from} to ${to}, and ${service.name} must look for it there`,
    remedy: describeEditThatKeepsVolume({ former: { volume, target: from }, next: undefined }, service, state),
  };
  return [objectToLeftData({ ...problem, volume, warning, consent: `If its program looks at ${to}` }, service, state)];
}

/** Judges a mount that the running service has, and that the plan ends or replaces with the mount `next`. */
function judgeEndedMount(
  data: ExpectedData & { readonly running: VolumeMount; readonly next: VolumeMount | undefined },
  service: PlannedService,
  state: PlannedState,
): PlanFindings {
  const { volume, use, running, next } = data;
  const all = [...state.planned.map(({ spec }) => outlineOf(spec)), ...findUntouchedServices(state)];
  if (next === undefined && running.isReadOnly && volumesOf(all).includes(volume)) return [];
  const warning = `${service.name} no longer sees its data at ${use.path}, which stays in ${volume}`;
  const mayEnd = next === undefined && (running.kind === 'local' || staysWithItsApp(data, service, state));
  if (mayEnd || isGivenUpByLine(data, service, state)) return [asWarning('unusedData', warning)];
  const isNewer = next !== undefined && hasNewerDisk(next.volume, volume, state);
  const problem = {
    path: next === undefined ? ['volumes'] : ['volumes', next.index],
    found: `would give ${service.name} ${describeReplacement(next, volume)} at ${use.path}, where it has its data in ${volume}`,
    remedy: describeEditThatKeepsData(data, service, state),
    ...(isNewer && { consent: `If its data is on the newer disk of ${next.volume}` }),
  };
  return [objectToLeftData({ ...problem, volume, warning }, service, state)];
}

/** Judges data that belongs to a service, which neither has the volume now nor gets it. */
function judgeMissingData(data: ExpectedData, service: PlannedService, state: PlannedState): PlanFindings {
  const { volume, use, owner } = data;
  if (isGivenUpByLine(data, service, state)) return [];
  const isNeeded = mustHaveData(data, service, state);
  if (use.isDropped) return isNeeded ? [noteDroppedData(data, service)] : [];
  if (!isNeeded) {
    const lacksKeptFolder = isOwnKeptFolder(data, state) && findFixedMountAt(service, use.path, state) === undefined;
    return lacksKeptFolder ? [asWarning('unusedData', describeUnusedKeptFolder(data, state))] : [];
  }
  // Demanding the mount would not help here, because `deploy` refuses a second stack that writes to one volume.
  const writer = findWriterInOtherStack(volume, state);
  if (writer !== undefined)
    return [asWarning('unusedData', `${service.name} starts without ${volume}, which ${writer} still uses`)];
  const edit = describeEditThatKeepsData(data, service, state);
  const problem = owner === 'itself' ? { whose: 'which has', remedy: edit } : describeRename(data, service, edit);
  const { whose, ...advice } = problem;
  const found = `would start ${service.name} without ${volume}, ${whose} its data of ${use.path || 'a folder'}`;
  return [objectToLeftData({ volume, path: ['volumes'], found, ...advice }, service, state)];
}

function describeRename({ use, owner }: ExpectedData, { name }: PlannedService, edit: string) {
  const prune = owner === 'orphan' ? ', and `--prune` in the command' : '';
  return {
    whose: `where ${use.service} has`,
    remedy:
      `${edit}${prune}, if you have renamed ${use.service}. ` +
      `To keep both services, put ${use.service} back into the files, or add the \`-f\` of its file`,
    consent: `To start ${name} without that data`,
  };
}

function noteDroppedData({ volume, use }: UsedVolume, { name }: PlannedService): PlanFinding {
  return asNews(`${name} starts without the data that ${use.service} once had, which stays in ${volume}`);
}

/**
 * Whether a service must mount a volume with its data. A service that already runs without that volume may continue, so
 * that an unchanged Compose file still deploys.
 */
function mustHaveData(data: ExpectedData, service: PlannedService, state: PlannedState): boolean {
  const { use, owner } = data;
  const storage = findMountForPath(use.path, service);
  const isEmptyDisk = storage?.kind === 'disk' && !state.owned.withData.has(storage.volume);
  if (isEmptyDisk && !mountsVolume(service.current, storage.volume)) return true;
  if (storage === undefined && staysWithItsApp(data, service, state)) return false;
  // A record without an image was only guessed from the volume's name. The name doesn't tell whether the user has
  // mounted something else at that path on purpose.
  const isKnownByNameOnly = use.image === undefined;
  if (isKnownByNameOnly && owner === 'itself' && findFixedMountAt(service, use.path, state) !== undefined) return false;
  return isOwnKeptFolder(data, state) ? mayHaveForgottenDisks(service, state) : service.current === undefined;
}

/** Matches the images that only pass on the files which an app behind them writes. */
export const WEB_SERVER = /nginx|caddy|httpd|openresty/;

/**
 * Whether a helper, such as a worker or a backup job, only stops mounting a volume that its app keeps. The reverse is no
 * excuse, because the app or the database would write its next data into its container.
 */
function staysWithItsApp(
  { volume, use }: ExpectedData,
  service: PlannedService,
  { planned, evidence }: PlannedState,
): boolean {
  const keepers = planned.filter(
    (other) => other !== service && listDataDiskMounts(other.spec).some((one) => one.volume === volume),
  );
  if (use.image === undefined) return keepers.length > 0;
  const isDatabase = ({ name, spec }: PlannedService): boolean =>
    runsDatabaseServer(spec) || findDatabaseFolder({ spec, image: evidence.images.get(name) }) !== undefined;
  const isSite = ({ spec }: PlannedService): boolean => hasServerPort(spec) && !WEB_SERVER.test(imageNameOf(spec));
  // Behind a proxy, the app has no port. It is the service that runs the command of their common image.
  const runsImageAsItIs = ({ spec }: PlannedService): boolean =>
    imageNameOf(spec) === imageNameOf(service.spec) &&
    !readProgramCommand(spec) &&
    readProgramCommand(service.spec) !== '';
  if (isDatabase(service) || hasServerPort(service.spec)) return false;
  return keepers.some((keeper) => isDatabase(keeper) || isSite(keeper) || runsImageAsItIs(keeper));
}

/** Whether a line in the Compose files allows the data to be lost, by naming its folder or its path. */
function isGivenUpByLine(
  { volume, use }: ExpectedData,
  { name, current }: PlannedService,
  state: PlannedState,
): boolean {
  const { stack, results } = state;
  const mountedFolder = readDeployedMounts(current?.Labels).find(({ target }) => target === use.path)?.name;
  const isItsFolder = (folder: string): boolean =>
    folder === mountedFolder || volume === `${stack}_${volumeKeyOf({ name: folder })}`;
  return (
    results.unnamed?.get(name)?.skipped.includes(use.path) === true || results.declined?.some(isItsFolder) === true
  );
}

/**
 * Whether a service may mount its disk at another path in the container without the user's consent (`--skip`). It may
 * if the new path is a `VOLUME` of the image: `postgres:18`, for example, expects the disk at /var/lib/postgresql and
 * no longer at /var/lib/postgresql/data. It also may if the disk hides the image's source code at the old path.
 */
function mayMoveDiskMount({ from, to }: { from: string; to: string }, service: PlannedService, context: RuleContext) {
  const { name, spec } = service;
  const image = context.evidence.images.get(name);
  const volumes = image?.volumes ?? [recogniseKnownImage(imageOf(spec), undefined)?.folder];
  return volumes.includes(to) || isNotBuilt(imageOf(spec)) || findHiddenCode(from, service, context) !== undefined;
}

function hasNewerDisk(volume: string, former: string, { cluster: { volumes } }: RuleContext): boolean {
  const [next, before] = [volumes?.records.get(volume), volumes?.records.get(former)];
  return next?.state === 'used' && next.since > (before?.since ?? Infinity);
}

function findWriterInOtherStack(volume: string, { stack, known }: PlannedState): string | undefined {
  const others = known.services.map(knownOutline).filter((other) => !isOfStack(other, stack));
  return others.find(({ mounts }) => mounts.some((mount) => mount.volume === volume && !mount.isReadOnly))?.name;
}

function describeReplacement(next: VolumeMount | undefined, formerVolume: string): string {
  if (next === undefined) return 'no volume';
  return next.volume === formerVolume ? 'another `subpath`' : next.volume;
}
