import { isAbsolute, join, normalize, sep } from 'node:path';
import { boundFolder } from '../mounts/binds.ts';
import { ANSWER_PREFIX, isAboutSource, parseSentVariable } from '../mounts/evidence/answers.ts';
import { splitMount } from '../values/mount-entry.ts';
import {
  fieldAt,
  mapServices,
  mapTexts,
  type TreeFields,
  type TreePath,
  type TreeText,
  textOf,
  textTree,
  withPath,
} from '../values/tree.ts';

/** Matches what is no local path: URLs of Git, HTTP and registries, and contexts such as `service:base`. */
export const REMOTE = /^([a-z][\w+.-]*:\/\/|git@|github\.com\/|service:)/i;

const PATHS = [
  /^services\/[^/]+\/build(\/context|\/additional_contexts\/\D[^/]*|\/ssh\/\D[^/]*)?$/,
  /^services\/[^/]+\/env_file\/\d+\/path$/,
  /^services\/[^/]+\/label_file(\/\d+)?$/,
  /^(secrets|configs)\/[^/]+\/file$/,
];
const NAMED_PATHS = /^services\/[^/]+\/build\/(additional_contexts|ssh)\/\d+$/;
const DEVICE = /^volumes\/[^/]+\/driver_opts\/device$/;
const MOUNT = /^services\/[^/]+\/volumes\/\d+(\/source)?$/;

/**
 * Makes the relative paths of an included or extended file start at the project's folder.
 * @param folder the folder at which the paths start now, relative to the project's folder
 */
export function rebaseRelativePaths(file: TreeFields, folder: string): TreeFields {
  if (normalize(folder) === '.') return file;
  const rebasePath = (path: string): string => {
    if (isAbsolute(path) || path.startsWith('~') || REMOTE.test(path)) return path;
    const joined = join(folder, path).replaceAll(sep, '/');
    return /^\.\.?(\/|$)/.test(joined) || isAbsolute(joined) ? joined : `./${joined}`;
  };
  const moveMountSource = (text: string, path: TreePath): string => {
    const isLongForm = path.at(-1) === 'source';
    if (isLongForm) return textOf(fieldAt(file, ...path.slice(0, -1), 'type')) === 'bind' ? rebasePath(text) : text;
    const { source } = splitMount(text);
    return source?.startsWith('.') ? rebasePath(source) + text.slice(source.length) : text;
  };
  const change = (value: TreeText, path: TreePath): string => {
    const text = textOf(value);
    const where = path.join('/');
    if (text === undefined) return value.text;
    if (PATHS.some((pattern) => pattern.test(where))) return rebasePath(text);
    if (NAMED_PATHS.test(where)) return text.replace(/(?<==).+/s, rebasePath);
    if (DEVICE.test(where)) return boundFolder(fieldAt(file, ...path.slice(0, 2))) ? rebasePath(text) : text;
    return MOUNT.test(where) ? moveMountSource(text, path) : text;
  };
  const rebaseKey = (key: string): string =>
    isAboutSource(key, file) && parseSentVariable(key, file) === undefined
      ? ANSWER_PREFIX + rebasePath(key.slice(ANSWER_PREFIX.length).trim())
      : key;
  const changed = mapTexts(file, (value, path) => ({ ...value, text: change(value, path) }));
  return { ...changed, fields: new Map([...changed.fields].map(([key, value]) => [rebaseKey(key), value])) };
}

/**
 * Gives each `build` without a context the folder of its own project, which after an `include` is not the main folder.
 */
export function withContexts(project: TreeFields, folder: string): TreeFields {
  return mapServices(project, (service) => {
    const build = service.fields.get('build');
    if (build?.kind !== 'fields' || build.fields.has('context')) return service;
    return withPath(service, ['build', 'context'], textTree(folder || '.', build.place));
  });
}
