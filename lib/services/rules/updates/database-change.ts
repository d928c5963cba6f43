import { posix } from 'node:path';
import type { InspectedImage } from '../../compose/mounts/evidence/image.ts';
import { normalizeMountPath, pathBelow } from '../../compose/mounts/paths.ts';
import { findKnownImage } from '../../compose/mounts/unnamed/known-images.ts';
import { DATA_FORMATS, type DataFormat } from '../../docker/data-formats.ts';
import { startsDatabase, startsServer } from '../../docker/programs.ts';
import { containerOf, imageOf, type ServiceSpec } from '../../docker/service-spec.ts';
import { withoutDigest } from '../../docker/spec-parts.ts';
import { type EngineEvidence, imageOfTasks, type TaskSeen } from '../../swarm/look.ts';
import { outlineOf } from '../../swarm/specs/mounts.ts';
import type { PlannedService } from '../rule.ts';

/**
 * The versions involved when a database service gets another image but keeps its volume: that of the data, of the
 * running image and of the new image. A version is `undefined` if it is unknown.
 */
export interface DatabaseChange {
  readonly format: DataFormat | undefined;
  readonly volume: string;
  /** The major version of the data, as a file such as `PG_VERSION` names it. */
  readonly data: string | undefined;
  /** The major versions of the running image (`from`) and of the new image (`to`). */
  readonly from: string | undefined;
  readonly to: string | undefined;
  /** False if the service's command may start something other than the database server, such as a backup. */
  readonly isServer: boolean;
}

/**
 * One side of an update of a database: the service's spec and its inspected image, either as they run now or as they
 * are planned.
 */
interface Side {
  readonly spec: ServiceSpec;
  readonly image: InspectedImage | undefined;
}

/** Describes a database's change of image. Returns `undefined` if the service is no database, or leaves its data. */
export function findDatabaseChange(
  { name, spec, current = {} }: PlannedService,
  evidence: EngineEvidence,
): DatabaseChange | undefined {
  const tasks = evidence.tasks.get(name) ?? [];
  const before = { spec: current, image: imageOfTasks(tasks) };
  const after = { spec, image: evidence.images.get(name) };
  const format = findDataFormat(after) ?? findDataFormat(before);
  const data = format && findData(format, tasks, { before, after });
  const keptMounts = listWritableMounts(current).filter(({ volume }) =>
    listWritableMounts(spec).some((one) => one.volume === volume),
  );
  const { volume } = keptMounts.find((one) => data === undefined || one.volume === data.volume) ?? {};

  const isServer = hasServerCommand(spec);
  const isDatabase =
    startsDatabase(imageOf(spec)) || (startsServer(after.image?.command.join(' ') ?? '') && format !== undefined);
  if (volume === undefined || (data === undefined && !(isServer && isDatabase))) return undefined;

  const formerTag = readVersionInTag(format, before);
  // Whether the image's tag can be taken for the database's version. A team's own image may be tagged with the version
  // of its app, so if the data's version is known, such a tag counts only if the previous tag matched that version.
  const isTagDatabaseVersion =
    data === undefined || formerTag === data.version || findKnownImage(imageOf(spec)) !== undefined;
  const from = readVersionInVariables(format, before) ?? formerTag;
  const to =
    readVersionInVariables(format, after) ?? (isTagDatabaseVersion ? readVersionInTag(format, after) : undefined);
  return { format, volume, data: data?.version, from, to, isServer };
}

/** Whether a service keeps its image's command, or has a command that starts a database server. */
function hasServerCommand(spec: ServiceSpec): boolean {
  const { Command, Args } = containerOf(spec);
  const command = [...(Command ?? []), ...(Args ?? [])].join(' ').replace(/^\S*entrypoint\S* /, '');
  return command === '' || startsServer(command);
}

const listWritableMounts = (spec: ServiceSpec) => outlineOf(spec).mounts.filter(({ isReadOnly }) => !isReadOnly);
const splitNameAndTag = ({ spec }: Side) => posix.basename(withoutDigest(imageOf(spec))).split(':');

/**
 * Reads the major version of the database in an image, from the image's variables or else from its tag. The tag of a
 * team's own image is ignored unless it has a form like `pg16`, because it may be the version of their app.
 */
export function readDatabaseImageVersion(side: Side): string | undefined {
  const format = findDataFormat(side);
  const [, tag = ''] = splitNameAndTag(side);
  const isTagDatabaseVersion = findKnownImage(imageOf(side.spec)) !== undefined || /pg\d/.test(tag);
  return readVersionInVariables(format, side) ?? (isTagDatabaseVersion ? readVersionInTag(format, side) : undefined);
}

export function findDataFormat(side: Side): DataFormat | undefined {
  const [name = ''] = splitNameAndTag(side);
  return (
    DATA_FORMATS.find((format) => readVersionInVariables(format, side) ?? findDataFolder(format, side)) ??
    DATA_FORMATS.find(({ names }) => names.test(name))
  );
}

function readVersionInVariables(format: DataFormat | undefined, { image }: Side): string | undefined {
  return format?.variables.map((key) => image?.versions?.[key]?.match(format.major)?.[0]).find(Boolean);
}

/**
 * Reads the database's major version from an image's tag, such as 17 from `17.2`. Images of PostgreSQL extensions have
 * tags such as `2.17-pg16`, in which the number after `pg` counts.
 */
function readVersionInTag(format: DataFormat | undefined, side: Side): string | undefined {
  const [, tag = ''] = splitNameAndTag(side);
  const [version] = tag.match(/(?<=pg)\d+/) ?? tag.match(/(?<=^v?)[\d.]+/) ?? [];
  return version?.match(format?.major ?? /\d+/)?.[0];
}

function findDataFolder({ folderVariable: key }: DataFormat, { spec, image }: Side): string | undefined {
  if (key === undefined) return undefined;
  const serviceVariable = containerOf(spec).Env?.findLast((one) => one.startsWith(`${key}=`));
  return serviceVariable?.slice(key.length + 1) ?? image?.paths[key];
}

/**
 * Finds the volume, folder and version of the database's data, from the version files that the tasks have. A disk may
 * hold copies of several versions, so the folder that the new server will open is preferred, and then the folder of the
 * running server.
 */
function findData(format: DataFormat, tasks: readonly TaskSeen[], { before, after }: Record<'before' | 'after', Side>) {
  const dataFolders = tasks
    .flatMap(({ container }) => Object.entries(container?.dataVersions ?? {}))
    .filter(([file]) => new RegExp(`/${format.file}$`).test(file))
    .map(([file, text]) => ({ ...locateFolder(posix.dirname(file), before), version: text.match(format.major)?.[0] }));
  const findDataUsedBy = (side: Side) => {
    const { volume, rest } = locateFolder(findDataFolder(format, side) ?? '/', side);
    return dataFolders.find((one) => volume !== undefined && one.volume === volume && one.rest === rest);
  };
  const isUnanimous = new Set(dataFolders.map(({ version }) => version)).size === 1;
  return findDataUsedBy(after) ?? findDataUsedBy(before) ?? (isUnanimous ? dataFolders[0] : undefined);
}

/** The volume that has a folder, and the folder's path in it. */
function locateFolder(folder: string, { spec }: Side) {
  const deepestFirst = outlineOf(spec).mounts.toSorted((a, b) => b.target.length - a.target.length);
  const places = deepestFirst.map(({ volume, target }) => ({
    volume,
    rest: pathBelow(normalizeMountPath(target), normalizeMountPath(folder)),
  }));
  return places.find(({ rest }) => rest !== undefined) ?? { volume: undefined, rest: undefined };
}
