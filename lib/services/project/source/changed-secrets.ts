/** Finds out what today's secrets change in a stored release, or why only a deployment of the files can apply them. */

import { posix, resolve } from 'node:path';
import type { Mask } from '../../../base/text/mask.ts';
import { SpecError } from '../../../spec/error.ts';
import { inspectByReading } from '../../compose/local-files.ts';
import { readDeployedMounts } from '../../compose/mounts/labels.ts';
import { pathBelow } from '../../compose/mounts/paths.ts';
import { versionedName } from '../../compose/objects.ts';
import { compareMarks } from '../../compose/read/origin.ts';
import { fieldAt, type Tree, textOf, textsIn } from '../../compose/values/tree.ts';
import { valueIn } from '../../compose/variables/use.ts';
import type { ServiceSpec } from '../../docker/service-spec.ts';
import type { LocalProject } from '../../model/options.ts';
import { maskFiles } from '../secrets/mask-files.ts';
import { overlayStoredSecrets, type SecretsOverlay } from '../secrets/overlay.ts';
import type { StoredFiles } from '../secrets/stored-files.ts';
import {
  hashComposeField,
  type InterpolatedFiles,
  listVariablesWithoutValue,
  parseFieldPath,
  readComposeFields,
  type SettableField,
  toSettableField,
  UNRECORDED_VALUE,
} from './read-fields.ts';
import type { ReleaseSource, SourceObject } from './release-source.ts';

export interface TodaysSecrets {
  readonly stack: string;
  /** The stack's stored files. The map is empty if the stack has none. */
  readonly stored: StoredFiles;
  readonly project: LocalProject;
  /** The service specs that the release has deployed. */
  readonly specs: readonly ServiceSpec[];
  readonly mask?: Mask | undefined;
}

export interface FieldValue {
  readonly field: SettableField;
  /** `undefined` removes a variable. */
  readonly value: Tree | undefined;
}

export interface ObjectContent {
  readonly object: SourceObject;
  readonly name: string;
  readonly content: Uint8Array;
}

export interface ChangedSecrets {
  readonly kind: 'changes';
  /** The values that differ from those of the deployment, or that have differed since then. */
  readonly values: readonly FieldValue[];
  readonly contents: readonly ObjectContent[];
  /** The source to store with the release that applies these changes. */
  readonly source: ReleaseSource;
}

/** Why the secrets can't be applied to the stored release, as a clause. */
export interface SecretsObstacle {
  readonly kind: 'obstacle';
  readonly reason: string;
}

const obstacle = (reason: string): SecretsObstacle => ({ kind: 'obstacle', reason });

export async function findChangedSecrets(
  source: ReleaseSource,
  today: TodaysSecrets,
): Promise<ChangedSecrets | SecretsObstacle> {
  const { stack, project, mask } = today;
  const folder = resolve(project.root, source.folder);
  const overlay = await openTodaysFiles(source, today, folder);
  const misfit = (await findMissingFile(source, overlay, folder)) ?? findNewMountedFile(source, today);
  if (misfit !== undefined) return obstacle(misfit);
  let read: InterpolatedFiles;
  try {
    read = await readComposeFields(source, { stack, folder, root: project.root, read: overlay.read, mask });
  } catch (error) {
    if (error instanceof SpecError) return obstacle("the release's Compose files can't be read with them");
    throw error;
  }
  const problem = read.problems.all.length > source.problemCount ? read.problems.all.at(-1) : undefined;
  if (problem !== undefined) return obstacle(`they cause a mistake in ${problem.path || 'a file of variables'}`);

  const paths = listChangedFields(source, read);
  const contents = await readChangedContents(source, { stack, folder, overlay, read });
  const reasons = [...paths.map((path) => whyNotSettable(path, source, { read, today })), ...contents.map(whyFixed)];
  const reason = reasons.find((one) => one !== undefined);
  if (reason !== undefined) return obstacle(reason);
  const values = paths.flatMap((path) => {
    const field = toSettableField(path);
    return field === undefined ? [] : { field, value: read.fields.get(path) };
  });
  const objects = source.objects.map((object) => {
    const name = contents.find((one) => one.object === object)?.name;
    return name === undefined ? object : { ...object, names: [...new Set([...object.names, name])] };
  });
  return { kind: 'changes', values, contents, source: { ...source, objects, applied: paths } };
}

/**
 * Creates a reader for the files as the release had them, except for its secrets. This computer only gives the files
 * that the release also took from a computer, so that a laptop's `.env` never replaces what CI had in its shell.
 */
async function openTodaysFiles(source: ReleaseSource, today: TodaysSecrets, folder: string): Promise<SecretsOverlay> {
  const { project, stored, mask } = today;
  const contents = new Map<string, Uint8Array>(
    Object.entries(source.contents).map(([key, text]) => [resolve(folder, key), Buffer.from(text, 'base64')]),
  );
  const localKeys = source.localFiles.filter((key) => !stored.has(key));
  if (localKeys.length > 0 && (await isProjectOfSource(source, project, folder))) {
    for (const key of localKeys) {
      const content = await project.read(resolve(folder, key));
      if (content === undefined) continue;
      contents.set(resolve(folder, key), content);
      if (mask !== undefined) maskFiles(mask, [{ content, hasVariables: !isObjectFile(source, key) }]);
    }
  }
  if (mask !== undefined) maskFiles(mask, stored.values());
  const read = async (path: string) => contents.get(path);
  return await overlayStoredSecrets({ read, inspect: inspectByReading(read) }, folder, stored);
}

const isObjectFile = ({ objects }: ReleaseSource, key: string) => objects.some(({ file }) => file === key);

/** Whether the command runs in the release's project, and not in another one that has a `.env` too. */
async function isProjectOfSource({ marks }: ReleaseSource, { marksOf }: LocalProject, folder: string) {
  const own = await marksOf?.(folder);
  if (marks === undefined || own === undefined) return true;
  return marks.computer === own.computer && compareMarks(marks, own) === 'same';
}

/** A local file of a secret may be missing, because the services can keep that secret as it is. */
async function findMissingFile(source: ReleaseSource, { read }: SecretsOverlay, folder: string) {
  for (const key of source.storedFiles) {
    if ((await read(resolve(folder, key))) === undefined) return `the store no longer has ${key}`;
  }
  for (const key of source.localFiles.filter((one) => !isObjectFile(source, one))) {
    if ((await read(resolve(folder, key))) === undefined)
      return `the release has read ${key}, which is neither stored nor in this folder's project`;
  }
  return undefined;
}

function findNewMountedFile(source: ReleaseSource, { stored, specs }: TodaysSecrets): string | undefined {
  const mounts = specs.flatMap(({ Labels }) => readDeployedMounts(Labels));
  const folders = mounts.filter(({ kind }) => kind === 'files' || kind === 'empty').map(({ name }) => name);
  const known = new Set([...source.storedFiles, ...source.localFiles, ...source.objects.map(({ file }) => file)]);
  const isMounted = (key: string) => folders.some((name) => pathBelow(posix.normalize(name), key) !== undefined);
  const key = [...stored.keys()].find((one) => !known.has(one) && isMounted(one));
  return key && `${key} is a new file in a mounted folder`;
}

/** A field that was applied before is always listed, because its value may have returned to that of the deployment. */
function listChangedFields(
  { fields: hashes, applied }: ReleaseSource,
  { fields }: InterpolatedFiles,
): readonly string[] {
  const isChanged = (path: string): boolean => {
    const field = fields.get(path);
    return (field && hashComposeField(field)) !== hashes[path];
  };
  return [...new Set([...applied, ...[...Object.keys(hashes), ...fields.keys()].filter(isChanged)])];
}

function whyNotSettable(
  path: string,
  source: ReleaseSource,
  { read, today }: { readonly read: InterpolatedFiles; readonly today: TodaysSecrets },
): string | undefined {
  const parts = parseFieldPath(path);
  const [section, service, field] = parts;
  if (section === 'services' && field === 'build') return `they change the build of ${service}`;
  const [name, value] = [parts.join('.'), read.fields.get(path)];
  const settable = toSettableField(path);
  if (settable === undefined || source.rewritten.includes(path)) return `they change ${name}`;
  if (value === undefined) {
    // A line can leave the store only by a command, while a local file may just be another person's incomplete copy.
    const readsLocalVariables = source.localFiles.some((key) => !today.stored.has(key) && !isObjectFile(source, key));
    const isRemoved = settable.kind === 'environment' && today.stored.size > 0 && !readsLocalVariables;
    return isRemoved ? undefined : `${name} would lose its value`;
  }
  if (textsIn(value).some(({ text }) => text.includes(UNRECORDED_VALUE)))
    return `${name} also needs a value that came from the shell`;
  const lost = listVariablesWithoutValue(value).find((variable) => !source.gaps[path]?.includes(variable));
  const existed = Object.hasOwn(source.fields, path);
  return lost !== undefined && existed ? `${lost} no longer has a value, and ${service} uses it` : undefined;
}

interface ContentSources {
  readonly stack: string;
  readonly folder: string;
  readonly overlay: SecretsOverlay;
  readonly read: InterpolatedFiles;
}

async function readChangedContents(source: ReleaseSource, sources: ContentSources): Promise<readonly ObjectContent[]> {
  const contents: ObjectContent[] = [];
  for (const object of source.objects) {
    const content = await readTodaysContent(object, sources);
    if (content === undefined) continue;
    const name = versionedName(sources.stack, object.key, object.section, content);
    if (object.names.some((former) => former !== name)) contents.push({ object, name, content });
  }
  return contents;
}

/** Returns `undefined` for a content that stays as it is, because no secret of today gives it. */
async function readTodaysContent(
  { section, key, file }: SourceObject,
  { folder, overlay, read: { tree, variables } }: ContentSources,
): Promise<Uint8Array | undefined> {
  if (file !== undefined) return await overlay.read(resolve(folder, file));
  const variable = textOf(fieldAt(tree, section, key, 'environment'));
  const text = variable === undefined ? textOf(fieldAt(tree, section, key, 'content')) : valueIn(variables, variable);
  return text === undefined || text === UNRECORDED_VALUE ? undefined : Buffer.from(text);
}

function whyFixed({ object: { key, file, hasOwnName }, content }: ObjectContent): string | undefined {
  if (hasOwnName) return `${key} has a \`name\` of its own, under which Swarm can't change it`;
  if (content.length === 0) return `${file ?? key} is empty`;
  return Buffer.from(content).includes(UNRECORDED_VALUE) ? `${key} also needs a value from the shell` : undefined;
}
