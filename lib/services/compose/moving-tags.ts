import { parseImageName } from '../docker/image-name.ts';
import { joinDatabasePatterns } from '../docker/programs.ts';
import { findServerCommand } from '../docker/server-command.ts';
import { parseMountEntry } from './mounts/binds.ts';
import type { TranslationResults } from './results.ts';
import { readStartWords } from './values/start-words.ts';
import { fieldAt, itemsOf, type Tree, textOf } from './values/tree.ts';

/**
 * Matches the data folders of databases. Another major version of the database refuses the files there, or converts
 * them for good.
 */
const DATABASE_FOLDER = new RegExp(`^${joinDatabasePatterns('folders')}(/|$)`);
/** Matches the last part of a database image's name, for databases whose folder is just `/data` or `/config`. */
const DATABASE_IMAGE_NAME = new RegExp(`^${joinDatabasePatterns('names')}$`);
/**
 * Matches a database server anywhere in a command. It omits names that a client may use as its host, such as
 * `cassandra`.
 */
const SERVER_COMMAND = /\b(postgres|mysqld|mariadbd|mongod|\w+-server|start(-single-node)?)\b/;
/**
 * Matches the operating system or processor in a tag, such as `alpine3.20`, whose number is not the database's version.
 */
const PLATFORM_IN_TAG = /(alpine|ubi|oraclelinux|debian|ubuntu|centos|arm|amd|ltsc)-?[\d.]+/g;

/**
 * Returns the image of a service if it is a database with lasting data and its tag, such as `latest`, names no major
 * version.
 * @param volumes the `VOLUME` paths of the image, if Docker has inspected it
 */
export function findUnversionedDatabaseImage(
  name: string,
  service: Tree | undefined,
  { results, volumes = [] }: { readonly results: TranslationResults; readonly volumes?: readonly string[] | undefined },
): string | undefined {
  const base = results.storage?.get(name)?.evidence.built?.base;
  const image = base ?? (results.builds?.has(name) ? '' : (textOf(fieldAt(service, 'image')) ?? ''));
  const { name: program, tag = '' } = parseImageName(image);
  if (image === '' || /[@$]/.test(image) || /\d/.test(tag.replace(PLATFORM_IN_TAG, ''))) return undefined;
  const mounts = itemsOf(fieldAt(service, 'volumes')).map(parseMountEntry);
  const persistentPaths = [
    ...mounts.flatMap(({ type, source, target, isReadOnly }) =>
      type !== 'tmpfs' && source && !isReadOnly ? [target] : [],
    ),
    ...(results.unnamed?.get(name)?.paths ?? []).flatMap(({ target, kind }) => (kind === 'cache' ? [] : [target])),
  ];
  const signs = [
    DATABASE_IMAGE_NAME.test(program),
    [...persistentPaths, ...volumes].some((path) => DATABASE_FOLDER.test(path)),
    hasServerCommand(service),
  ];
  return persistentPaths.length > 0 && signs.filter(Boolean).length >= 2 ? image : undefined;
}

/** Clients and backup jobs may have a server's image or mount, but they run another command. */
function hasServerCommand(service: Tree | undefined): boolean {
  const words = readStartWords(service);
  if (findServerCommand(words)?.isMainProcess) return true;
  return words.entrypoint.length === 0 && SERVER_COMMAND.test(words.command.join(' '));
}

export function describeUnversionedDatabaseImage(name: string, image: string, { builds }: TranslationResults): string {
  const place = builds?.has(name) ? 'the tag after FROM in its Dockerfile' : 'the tag';
  const occasion = builds?.has(name) ? 'A later build' : 'A new stack or cluster';
  return (
    `${name} is a database, and ${image} names no major version. ` +
    `${occasion} may get another one, which can refuse the data. Name one in ${place}`
  );
}
