/** Finds the folder in which a database server really looks for its data, and the volume that has this folder. */

import { posix } from 'node:path';
import { normalizeMountPath, pathBelow } from '../../compose/mounts/paths.ts';
import { recogniseKnownImage } from '../../compose/mounts/unnamed/known-images.ts';
import {
  findServerExecutable,
  joinDatabasePatterns,
  keepsDataIn,
  recogniseStoreImage,
  startsDatabase,
} from '../../docker/programs.ts';
import {
  findServerCommand,
  joinProgramCommand,
  namesDatabaseServer,
  startWordsOf,
} from '../../docker/server-command.ts';
import { imageOf, mountsOf, type ServiceSpec, variableOf } from '../../docker/service-spec.ts';
import { outlineOf, type VolumeMount } from '../../swarm/specs/mounts.ts';
import { readDatabaseImageVersion, type ServiceWithImage } from './image-version.ts';

export interface DatabaseFolder {
  /** The server's executable, such as `postgres`. */
  readonly server: string;
  /** The path of the database's folder in the container. */
  readonly path: string;
  /** The variable or option with which the service has chosen the folder. Absent if it uses the image's default. */
  readonly setting?: string;
  /** The named volume that holds the folder, or `undefined` if there is none. */
  readonly volume: string | undefined;
  /** The path of the database's folder from the top of its volume. */
  readonly folder: string;
}

/** The command-line options that set a database server's data folder. Sources: the manuals of these servers. */
const FOLDER_OPTIONS: Readonly<Record<string, RegExp>> = {
  postgres: /(?:^|[\s-])(data[_-]directory|-D)[ =]?(\/\S*)/,
  mysqld: /(?:^|\s)(--datadir)[ =](\/\S*)/,
  mongod: /(?:^|\s)(--dbpath)[ =](\/\S*)/,
  'redis-server': /(?:^|\s)(--dir) (\/\S*)/,
};

/** Describes the setting with which a person can tell a database server where its data is. */
export function describeDataFolderSetting(server: string, path: string): string {
  if (server === 'postgres') return `\`PGDATA: ${path}\` in its environment`;
  const option = FOLDER_OPTIONS[server]?.source.match(/--\w+/)?.[0];
  return `\`${option} ${path}\` in its command`;
}

/** Reads a service's command without the script that prepares the start. It is empty if the image's command counts. */
export function readProgramCommand(spec: ServiceSpec): string {
  return joinProgramCommand(startWordsOf(spec));
}

/** Whether a service keeps its image's command, or has a command that starts a database server. */
export function mayStartServer(spec: ServiceSpec): boolean {
  return findServerCommand(startWordsOf(spec)) !== undefined;
}

/**
 * Lists the places in named volumes where a service runs a database server. A backup job or a client has no such place,
 * even if it uses the server's image, or an image that is built on it.
 */
export function listServerDataPlaces(service: ServiceWithImage): readonly { volume: string; folder: string }[] {
  const { spec } = service;
  if (!mayRunServer(service)) return [];
  const isNamedAsServer = startsDatabase(imageOf(spec));
  const path = findDatabaseFolder(service)?.path ?? findKnownServerFolder(service);
  const writable = outlineOf(spec).mounts.filter(({ isReadOnly }) => !isReadOnly);
  const guessed = isNamedAsServer ? writable.map(({ target }) => target).filter((one) => DATA_FOLDER.test(one)) : [];
  return (path === undefined ? guessed : [path]).flatMap((one) => {
    const { volume, folder } = locateInVolume(normalizeMountPath(one), service);
    return volume !== undefined && writable.some((mount) => mount.volume === volume) ? [{ volume, folder }] : [];
  });
}

/** Lists the folders in which a database server or a well-known application keeps its data, whatever is mounted there. */
export function listKnownDataFolders(service: ServiceWithImage): readonly string[] {
  const { spec, image } = service;
  const knownImage = recogniseKnownImage(imageOf(spec), image);
  const command = readProgramCommand(spec);
  const isKnownServer = knownImage !== undefined && (command === '' || knownImage.server.test(command));
  if (!isKnownServer && !mayRunServer(service)) return [];
  const path = findDatabaseFolder(service)?.path ?? knownImage?.folder;
  if (path !== undefined) return [path];
  const targets = mountsOf(spec).map(({ Target }) => normalizeMountPath(Target ?? ''));
  return targets.filter((target) => (startsDatabase(imageOf(spec)) ? DATA_FOLDER : DATABASE_FOLDER).test(target));
}

/** Lists the volumes that hold a part of a server's folder, such as RabbitMQ's `mnesia` or PostgreSQL's `pg_wal`. */
export function listVolumesInServerFolder(service: ServiceWithImage): readonly VolumeMount[] {
  if (!mayRunServer(service)) return [];
  const folders = [findDatabaseFolder(service)?.path ?? [], findKnownServerFolder(service) ?? []].flat();
  return outlineOf(service.spec).mounts.filter(
    ({ target, isReadOnly }) => !isReadOnly && folders.some((folder) => pathBelow(folder, normalizeMountPath(target))),
  );
}

function mayRunServer({ spec, image }: ServiceWithImage): boolean {
  if (!mayStartServer(spec)) return false;
  const hasOtherCommand =
    readProgramCommand(spec) === '' && !findServerCommand({ entrypoint: [], command: image?.command ?? ['-'] })?.text;
  return !hasOtherCommand || startsDatabase(imageOf(spec));
}

function findKnownServerFolder({ spec, image }: ServiceWithImage): string | undefined {
  const knownImage = recogniseKnownImage(imageOf(spec), image);
  return knownImage && findServerExecutable(knownImage) ? knownImage.folder : undefined;
}

const DATABASE_FOLDER = new RegExp(`^${joinDatabasePatterns('folders')}(/|$)`);
const DATA_FOLDER = new RegExp(`${DATABASE_FOLDER.source}|[/_-]data/?$`);

/** Whether a service runs a database or a broker, judged by its spec alone. A client in the same image doesn't. */
export function runsDatabaseOrBroker(spec: ServiceSpec): boolean {
  const writable = mountsOf(spec).flatMap(({ Target, ReadOnly }) => (ReadOnly ? [] : (Target ?? [])));
  const store = recogniseStoreImage(imageOf(spec));
  if (store !== undefined) {
    return !store.hasKnownServer || mayStartServer(spec) || writable.some((path) => DATA_FOLDER.test(path));
  }
  if (namesDatabaseServer(findServerCommand(startWordsOf(spec))?.text ?? '')) return true;
  return mayStartServer(spec) && writable.some((path) => DATABASE_FOLDER.test(path));
}

/** @returns `undefined` if the service runs no database server that we know, or if its folder is unknown */
export function findDatabaseFolder(service: ServiceWithImage): DatabaseFolder | undefined {
  const command = findServerCommand(startWordsOf(service.spec))?.text;
  const server = findServer(service);
  if (command === undefined || server === undefined) return undefined;
  const chosen = findChosenFolder(server, command, service.spec);
  const path = chosen?.path ?? findDefaultFolder(server, service);
  if (path === undefined) return undefined;
  return { server, ...chosen, path: normalizeMountPath(path), ...locateInVolume(normalizeMountPath(path), service) };
}

/**
 * Decides by the image alone which database server a service runs. Variables would mislead, because an app may get
 * `PGDATA` from its database's `env_file`.
 */
function findServer({ spec, image }: ServiceWithImage): string | undefined {
  const knownImage = recogniseKnownImage(imageOf(spec), image);
  const isNamedAs = (server: string): boolean => keepsDataIn(server, '', { image: imageOf(spec), command: undefined });
  const server = (knownImage && findServerExecutable(knownImage)) ?? Object.keys(FOLDER_OPTIONS).find(isNamedAs);
  if (server !== undefined) return Object.hasOwn(FOLDER_OPTIONS, server) ? server : undefined;
  return image?.paths['PGDATA'] === undefined ? undefined : 'postgres';
}

function findChosenFolder(server: string, command: string, spec: ServiceSpec) {
  const [, option, path] = FOLDER_OPTIONS[server]?.exec(command) ?? [];
  if (option !== undefined && path !== undefined) return { setting: option, path };
  const variable = server === 'postgres' ? variableOf(spec, 'PGDATA') : undefined;
  return variable?.startsWith('/') ? { setting: 'PGDATA', path: variable } : undefined;
}

function findDefaultFolder(server: string, service: ServiceWithImage): string | undefined {
  const knownImage = recogniseKnownImage(imageOf(service.spec), service.image);
  if (server !== 'postgres') return knownImage?.folder;
  const declared = service.image?.paths['PGDATA'];
  if (declared !== undefined || knownImage?.inner === undefined) return declared ?? knownImage?.folder;
  // The image doesn't say where its data is, so the folder is derived from the version. From PostgreSQL 18 on, each
  // major version has its own folder, such as `/var/lib/postgresql/18/docker`.
  const version = readDatabaseImageVersion(service);
  return version === undefined ? undefined : `${knownImage.folder}/${version}/docker`;
}

/**
 * Finds the named volume that holds a path of the container, and the path within that volume. The deepest mount
 * decides, so an image's `VOLUME` hides a disk that is mounted above it.
 */
export function locateInVolume(path: string, { spec, image }: ServiceWithImage) {
  const mounts = [...mountsOf(spec), ...(image?.volumes ?? []).map((Target) => ({ Target }))];
  const [deepest] = mounts
    .flatMap((mount) => {
      const rest = pathBelow(normalizeMountPath(mount.Target ?? ''), path);
      return rest === undefined ? [] : [{ mount, rest }];
    })
    .toSorted((a, b) => a.rest.length - b.rest.length);
  const named = mountsOf(spec).find((mount) => mount === deepest?.mount && mount.Type === 'volume');
  const folder = posix.join('/', named?.VolumeOptions?.Subpath ?? '', deepest?.rest ?? '');
  return { volume: named?.Source || undefined, folder };
}
