/**
 * Checks that each database server of a plan would look for its data in the folder where its disk has that data, and
 * that the server's version can open the data.
 */

import { posix } from 'node:path';
import type { DatabaseOnDisk } from '../../../aws/store/inventory.ts';
import { normalizeMountPath, pathBelow, shortHash } from '../../compose/mounts/paths.ts';
import { imageOf } from '../../docker/service-spec.ts';
import { imageOfTasks } from '../../swarm/look.ts';
import type { VolumeMount } from '../../swarm/specs/mounts.ts';
import { asWarning, type PlanFinding, type PlanFindings } from '../findings.ts';
import {
  type DatabaseFolder,
  describeDataFolderSetting,
  findDatabaseFolder,
  locateInVolume,
} from '../inventory/database-folder.ts';
import { listDataDiskMounts, readVersionFiles, subpathOf } from '../inventory/describe-service.ts';
import { mountsVolume } from '../inventory/owned-disks.ts';
import type { PlannedService } from '../rule.ts';
import { objectToLeftData } from '../storage/left-data.ts';
import { describeEditThatKeepsVolume } from '../storage/remedies.ts';
import { judgeVersionChange } from '../updates/check-database-versions.ts';
import { getsImage } from '../updates/check-processor.ts';
import { findDataFormat, readDatabaseImageVersion } from '../updates/database-change.ts';
import type { PlannedState } from './planned-state.ts';

/** A database server, and one of its disks that has data. */
interface ServerOnDisk {
  readonly service: PlannedService;
  /** The folder in which the planned server will look for its data. */
  readonly looksAt: DatabaseFolder;
  readonly mount: VolumeMount;
}

export function checkDatabase(service: PlannedService, state: PlannedState): PlanFindings {
  const { evidence, owned } = state;
  const mounts = listDataDiskMounts(service.spec).filter(({ volume }) => owned.withData.has(volume));
  if (mounts.length === 0) return [];
  const looksAt = findDatabaseFolder({ spec: service.spec, image: evidence.images.get(service.name) });
  if (looksAt === undefined) return [];
  const onePerVolume = [...new Map(mounts.map((mount) => [mount.volume, mount])).values()];
  return onePerVolume.flatMap((mount) => checkDatabaseOnDisk({ service, looksAt, mount }, state));
}

function checkDatabaseOnDisk(server: ServerOnDisk, state: PlannedState): PlanFindings {
  const { service, looksAt, mount } = server;
  const recordedDatabases = (state.owned.remembered.get(mount.volume)?.databases ?? []).filter(
    (one) => one.server === looksAt.server,
  );
  const isItsDisk = looksAt.volume === mount.volume;
  const databaseInFolder = recordedDatabases.find(({ folder }) => isItsDisk && folder === looksAt.folder);
  const data = databaseInFolder ?? recordedDatabases[0];
  // If the service keeps its disk, the version is checked against the running task (`check-database-versions.ts`).
  const keepsDisk = mountsVolume(service.current, mount.volume);
  if (data === undefined) return isItsDisk && !keepsDisk ? judgeUnknownData(server, state) : [];
  if (databaseInFolder === undefined && data.isAbandoned) return [];
  if (databaseInFolder === undefined && hasDatabaseThere(server, state)) return warnOfSecondDatabase(server, state);

  const version = readDatabaseImageVersion({ spec: service.spec, image: state.evidence.images.get(service.name) });
  const isOtherVersion = data.version !== undefined && version !== undefined && version !== data.version;
  if (databaseInFolder === undefined && !isOtherVersion) return judgeHiddenData(server, data, state);
  return keepsDisk ? [] : checkDataVersion(server, data, state);
}

/**
 * Whether the folder that the planned server will use is on the same disk and already has a database, for example
 * because the user has moved or copied the data there.
 */
function hasDatabaseThere({ service, looksAt, mount }: ServerOnDisk, { evidence }: PlannedState): boolean {
  if (looksAt.volume !== mount.volume) return false;
  const running = { spec: service.current ?? {}, image: undefined };
  return Object.keys(readVersionFiles(evidence.tasks.get(service.name) ?? []) ?? {})
    .map((file) => locateInVolume(posix.dirname(file), running))
    .some(({ volume, folder }) => volume === looksAt.volume && folder === looksAt.folder);
}

/**
 * Warns if a server is pointed at another folder of its disk that has a second database, which lacks the latest writes.
 * There is no warning if the image changes too, because a manual upgrade leaves the old folder behind on purpose, and
 * `check-database-versions.ts` checks that case.
 */
function warnOfSecondDatabase(server: ServerOnDisk, state: PlannedState): PlanFindings {
  const { service, looksAt } = server;
  if (getsImage(service) || !leavesRunningData(server, state)) return [];
  return [
    asWarning(
      `${service.name} opens the database in ${looksAt.path} from now on, which lacks all later writes to its present one`,
    ),
  ];
}

function checkDataVersion({ service, mount }: ServerOnDisk, data: DatabaseOnDisk | undefined, state: PlannedState) {
  const { name, spec } = service;
  if (data?.image === shortHash(imageOf(spec))) return [];
  const side = { spec, image: state.evidence.images.get(name) };
  const versions = { data: data?.version, from: data?.version, to: readDatabaseImageVersion(side) };
  const isKnown = versions.data !== undefined && versions.to !== undefined;
  const change = { format: findDataFormat(side), volume: mount.volume, isServer: true, ...versions };
  return judgeVersionChange(name, change, state).map(
    (finding): PlanFinding => (isKnown || 'problem' in finding ? finding : { ...finding, kind: 'unknownVersion' }),
  );
}

function judgeUnknownData(server: ServerOnDisk, state: PlannedState): PlanFindings {
  const { service, looksAt, mount } = server;
  const warning =
    `${service.name} looks for its data in ${looksAt.path} because of ${looksAt.setting}, and the cluster has no ` +
    `record of the folder in which ${mount.volume} has it. If that setting is new, ${service.name} starts empty`;
  return [checkDataVersion(server, undefined, state), looksAt.setting ? [asWarning(warning)] : []].flat();
}

function judgeHiddenData(server: ServerOnDisk, data: DatabaseOnDisk, state: PlannedState): PlanFindings {
  const { service, looksAt, mount } = server;
  const { name } = service;
  if (mountsVolume(service.current, mount.volume) && !leavesRunningData(server, state)) return [];
  const place = data.folder === '/' ? `at the top of ${mount.volume}` : `in ${data.folder} of ${mount.volume}`;
  const warning = `${name} looks for its database in ${looksAt.path} from now on, and no longer sees the one ${place}`;
  const problem = {
    path: [looksAt.setting === 'PGDATA' ? 'environment' : 'volumes'],
    found: `would make ${name} look for its database in ${looksAt.path}, but its data is ${place}`,
    remedy: describeHowToReachData(server, data, state),
  };
  return [objectToLeftData({ ...problem, volume: mount.volume, warning }, service, state)];
}

/**
 * Whether a running database server gets another folder, although its current folder may have data. Changes to its
 * mounts are checked in `keep-disks.ts`.
 */
function leavesRunningData({ service, looksAt }: ServerOnDisk, { evidence }: PlannedState): boolean {
  const tasks = evidence.tasks.get(service.name) ?? [];
  const present = findDatabaseFolder({
    spec: service.current ?? {},
    image: imageOfTasks(tasks) ?? evidence.images.get(service.name),
  });
  if (present === undefined || present.path === looksAt.path) return false;
  const files = readVersionFiles(tasks);
  return present.server !== 'postgres' || files === undefined || Object.hasOwn(files, `${present.path}/PG_VERSION`);
}

function describeHowToReachData(
  { service, looksAt, mount }: ServerOnDisk,
  data: DatabaseOnDisk,
  state: PlannedState,
): string {
  const { name, spec } = service;
  const { volume } = mount;
  const inMount = pathBelow(normalizeMountPath(`/${subpathOf(spec, mount)}`), data.folder);
  const path = posix.join(mount.target, inMount ?? '');
  const visible = locateInVolume(path, { spec, image: state.evidence.images.get(name) });
  const uses = state.owned.remembered.get(volume)?.uses ?? [];
  const targets = listDataDiskMounts(spec).flatMap((one) =>
    one.volume === volume ? [normalizeMountPath(one.target)] : [],
  );
  const [previous] = uses;
  if (previous !== undefined && !uses.some((use) => targets.includes(use.path))) {
    return describeEditThatKeepsVolume({ former: { volume, target: previous.path }, next: undefined }, service, state);
  }
  if (inMount === undefined) return `a mount of ${volume} without \`subpath\``;
  return visible.volume === volume ? describeDataFolderSetting(looksAt.server, path) : `no other mount above ${path}`;
}
