import { HOST, type Image, SHORT_HOST } from './images.ts';

/** What a database has. */
export interface Database {
  imported: 'nothing' | 'half' | 'all';
  /** The seeds and migrations that have run on it. */
  readonly work: string[];
}

/** A place for files. `own`, `memory` and `unnamed` end with their task, and `local` stays on its machine. */
export interface Store {
  readonly kind: 'disk' | 'local' | 'unnamed' | 'memory' | 'own';
  /** Empty unless it is a named volume. */
  readonly name: string;
  /** The numbers of the writes that each file has, by its path in the store. */
  readonly files: Map<string, Set<number>>;
  readonly database: Database;
}

export interface Mounted {
  readonly target: string;
  readonly store: Store;
  readonly isReadOnly: boolean;
}

export interface Container {
  readonly id: string;
  readonly machine: string;
  readonly hostname: string;
  readonly image: Image;
  /** The deepest first. The last one is its own files, with an empty target. */
  readonly mounts: readonly Mounted[];
}

/** How many writes each of a container's own files had when its program had started. */
const writesAtStart = new WeakMap<Container, ReadonlyMap<string, number>>();

export function noteStart(container: Container): void {
  const { files } = mountFor(container, '/').store;
  writesAtStart.set(container, new Map([...files].map(([path, writes]) => [path, writes.size])));
}

export function isAsAtStart(container: Container, path: string): boolean {
  return writesAtStart.get(container)?.get(path) === read(container, path)?.size;
}

export function newStore(kind: Store['kind'], name = ''): Store {
  return { kind, name, files: new Map(), database: { imported: 'nothing', work: [] } };
}

export function isInside(folder: string, path: string): boolean {
  return path === folder || path.startsWith(`${folder}/`);
}

export const overlaps = (a: string, b: string): boolean => isInside(a, b) || isInside(b, a);

/** All folders above a file, without the root. */
export function foldersOf(path: string): readonly string[] {
  const parts = path.split('/');
  return parts.slice(2).map((_, index) => parts.slice(0, index + 2).join('/'));
}

export function mountFor({ mounts }: Container, path: string): Mounted {
  const found = mounts.find(({ target }) => isInside(target, path));
  if (found === undefined) throw new Error(`${path} is not absolute`);
  return found;
}

/** @param file as in `Image.data` */
export function pathOf({ hostname }: Container, file: string): string {
  return file.replace(SHORT_HOST, hostname.replace(/\..*/, '')).replace(HOST, hostname);
}

export function read(container: Container, path: string): ReadonlySet<number> | undefined {
  const { target, store } = mountFor(container, path);
  return store.files.get(path.slice(target.length));
}

/** @returns whether the mount took it */
export function write(container: Container, path: string, number: number): boolean {
  const { target, store, isReadOnly } = mountFor(container, path);
  const inner = path.slice(target.length);
  if (!isReadOnly) store.files.set(inner, (store.files.get(inner) ?? new Set()).add(number));
  return !isReadOnly;
}

/** The paths of the files in a mount, also those that a deeper mount hides. */
export function pathsIn({ target, store }: Mounted): readonly string[] {
  return [...store.files.keys()].map((inner) => target + inner);
}

/** Whether its program accepts what it finds. */
export function serves(container: Container): boolean {
  const { data, refuses = [] } = container.image;
  const has = (path: string): boolean =>
    read(container, path) !== undefined || container.mounts.some(({ target }) => target === path);
  return data.some(has) || !refuses.some(has);
}
