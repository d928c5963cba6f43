import { createHash, scryptSync } from 'node:crypto';
import { resolve } from 'node:path';
import { type LocalFiles, readNamed } from './local-files.ts';
import { FILE_LABEL, PART_BYTES, PART_LABEL } from './mounts/labels.ts';
import {
  fieldsOf,
  fieldsTree,
  isNothing,
  itemsOf,
  type TreeFields,
  type TreePath,
  textOf,
  textTree,
  withFields,
} from './values/tree.ts';

/** Files that travel to the manager, by their name there. */
export type BundleFiles = Map<string, Uint8Array>;

/** The label of a secret or config whose name contains a version. Its value is the name in the Compose file. */
export const VERSION_LABEL = 'everswarm.versioned';

/** SwarmKit refuses this size and larger ones: api/validation/secrets.go and manager/controlapi/config.go */
const TOO_MANY_BYTES = { secrets: 500 * 1024, configs: 1000 * 1024 } as const;
/** SwarmKit refuses longer names. */
const MOST_CHARACTERS = 64;
const VERSION_CHARACTERS = 8;
/** What `echo "$MISSING" > file` writes. It is no mistake in itself, because Swarm refuses an empty secret. */
const LINE_ENDS: ReadonlySet<number> = new Set([0x0a, 0x0d]);
/** Where the content comes from, as Compose files say it. */
const SOURCES = ['file', 'environment', 'content'] as const;

export interface PackedObjects {
  /** What the manager gets: each content is a file of the cargo. */
  readonly sent: TreeFields;
  /** The same without the contents of secrets and files, for people. */
  readonly shown: TreeFields;
}

/**
 * Adds the contents of `secrets` and `configs` to the cargo.
 *
 * Swarm can't change the content of a secret or config. So each content gets a name of its own, and the services get the
 * new one with an ordinary update, which can be rolled back. An entry with a `name` of the user's own keeps it.
 */
export async function packObjects(
  tree: TreeFields,
  stack: string,
  files: LocalFiles,
  cargo: BundleFiles,
): Promise<PackedObjects> {
  let sent = tree;
  let shown = tree;
  for (const section of ['secrets', 'configs'] as const) {
    const all = tree.fields.get(section);
    if (all?.kind !== 'fields') continue;
    const packed = new Map(all.fields);
    const named = new Map(all.fields);
    for (const [key, entry] of all.fields) {
      const content = entry.kind === 'fields' ? await contentOf(entry, [section, key], files) : undefined;
      if (entry.kind !== 'fields' || content === undefined) continue;
      checkContent(content, { section, key, entry }, files);
      const own = `${section}-${key}`;
      cargo.set(own, content);
      const name = entry.fields.has('name')
        ? entry
        : versioned(entry, key, versionedName(stack, key, section, content));
      named.set(key, withPath(section === 'secrets' ? withFields(name, { content: undefined }) : name, files));
      const onManager = { file: textTree(`./${own}`, entry.place), environment: undefined, content: undefined };
      packed.set(key, withFields(name, onManager));
    }
    sent = withFields(sent, { [section]: { ...all, fields: packed } });
    shown = withFields(shown, { [section]: { ...all, fields: named } });
  }
  return { sent, shown };
}

/** Reports a content that Swarm would refuse, or that is probably a mistake. */
function checkContent(
  content: Uint8Array,
  {
    section,
    key,
    entry,
  }: { readonly section: 'secrets' | 'configs'; readonly key: string; readonly entry: TreeFields },
  files: LocalFiles,
): void {
  const path = [section, key];
  if (content.length === 0) {
    files.problems.add(entry.place, path, undefined, `is empty${originOf(entry)}`, 'a content of at least one byte');
  } else if (content.length >= TOO_MANY_BYTES[section]) {
    const found = `has ${Math.ceil(content.length / 1024)} KB`;
    const remedy = `less than ${TOO_MANY_BYTES[section] / 1024} KB, or a volume`;
    files.problems.add(entry.place, path, undefined, found, remedy);
  } else if (section === 'secrets' && content.every((byte) => LINE_ENDS.has(byte))) {
    files.notes.push(`the secret ${key} is only an empty line${originOf(entry)}. Check the variable that wrote it`);
  }
}

/** Others may read the printed file in another folder. */
function withPath(entry: TreeFields, { folder }: LocalFiles): TreeFields {
  const file = entry.fields.get('file');
  if (file?.kind !== 'text') return entry;
  return withFields(entry, { file: { ...file, text: resolve(folder, file.text) } });
}

function originOf({ fields }: TreeFields): string {
  const file = textOf(fields.get('file'));
  return file === undefined ? '' : ` (${file})`;
}

/** `undefined` if the entry is external, or after a problem. */
async function contentOf(
  { fields, place }: TreeFields,
  path: TreePath,
  files: LocalFiles,
): Promise<Uint8Array | undefined> {
  const given = SOURCES.filter((name) => !isNothing(fields.get(name)) || (name === 'content' && fields.has(name)));
  const [source, other] = given;
  if (source === undefined) {
    if (!fields.has('external') && !fields.has('driver')) {
      files.problems.add(place, path, undefined, 'has no content', '`file`, `environment`, or `external: true`');
    }
    return undefined;
  }
  if (other !== undefined) {
    files.problems.add(place, path, undefined, `has both \`${source}\` and \`${other}\``, 'one of them');
    return undefined;
  }
  const value = fields.get(source);
  const text = value?.kind === 'text' ? value.text : '';
  if (source === 'file') {
    if (path[0] === 'secrets' && !fieldsOf(fields.get('labels')).has(FILE_LABEL))
      files.onSecrets?.(resolve(files.folder, text), 'secret');
    const content = await readNamed(files, text, value?.place ?? place, [...path, 'file']);
    const part = Number(textOf(fieldsOf(fields.get('labels')).get(PART_LABEL)));
    return Number.isNaN(part) ? content : content?.subarray(part * PART_BYTES, (part + 1) * PART_BYTES);
  }
  if (source === 'content') return Buffer.from(text);
  const found = Object.hasOwn(files.variables, text) ? files.variables[text] : undefined;
  if (found !== undefined) return Buffer.from(found);
  const remedy = `${text}=… before the command, or a line in .env`;
  files.problems.add(value?.place ?? place, [...path, source], text, 'is a variable without a value', remedy);
  return undefined;
}

/** A command reads the files several times. */
const SLOW_HASHES = new Map<string, string>();

/**
 * A name that changes with the content. Everybody who may list secrets sees it, so a secret's hash is slow: it can't be
 * used to try many passwords.
 */
export function versionedName(stack: string, key: string, section: 'secrets' | 'configs', content: Uint8Array): string {
  const name = `${stack}_${key}`;
  const quick = createHash('sha256').update(name).update(content).digest('hex');
  const id = `${section} ${name} ${quick}`;
  if (section === 'secrets' && !SLOW_HASHES.has(id)) SLOW_HASHES.set(id, scryptSync(content, name, 8).toString('hex'));
  const version = (SLOW_HASHES.get(id) ?? quick).slice(0, VERSION_CHARACTERS);
  return namePrefix(stack, key) + version;
}

/** What the names of all versions begin with. */
export function namePrefix(stack: string, key: string): string {
  return `${`${stack}_${key}`.slice(0, MOST_CHARACTERS - VERSION_CHARACTERS - 1)}_`;
}

function versioned(entry: TreeFields, key: string, name: string): TreeFields {
  const { place } = entry;
  const label = textTree(key, place);
  const labels = entry.fields.get('labels');
  const withLabel =
    labels?.kind === 'list'
      ? { ...labels, items: [...itemsOf(labels), textTree(`${VERSION_LABEL}=${key}`, place)] }
      : fieldsTree([...fieldsOf(labels), [VERSION_LABEL, label]], place);
  return withFields(entry, { name: textTree(name, place), labels: withLabel });
}
