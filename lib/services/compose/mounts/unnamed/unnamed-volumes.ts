import { labelsIn } from '../../labels.ts';
import type { LocalFiles } from '../../local-files.ts';
import type { ComposeProblem } from '../../problems.ts';
import type { StorageEvidence, TranslationResults, UnnamedData } from '../../results.ts';
import type { Translation } from '../../translation.ts';
import {
  type FilePlace,
  fieldAt,
  fieldsOf,
  itemsOf,
  listTree,
  mapServices,
  servicesOfTree,
  type Tree,
  type TreeFields,
  textOf,
  withFields,
  withPath,
} from '../../values/tree.ts';
import { toMapping } from '../as-objects.ts';
import { type ComposeMount, isDisposable, parseMountEntry } from '../binds.ts';
import { parseContainerPathKey } from '../evidence/answers.ts';
import { type BuildEvidence, readBuildEvidence } from '../evidence/built.ts';
import type { InspectedImage } from '../evidence/image.ts';
import { findLocalDataInImage } from '../evidence/local-data.ts';
import { MOUNT_LABEL_PREFIX } from '../labels.ts';
import { pathBelow } from '../paths.ts';
import { findUnnamedData } from './find-data.ts';
import { unnamedKey } from './names.ts';

type BuildsByService = ReadonlyMap<string, BuildEvidence & Pick<StorageEvidence, 'localData'>>;

interface ContainerPathLine {
  readonly key: string;
  readonly service: string;
  readonly target: string;
  readonly value: Tree;
}

/**
 * Finds the data in anonymous volumes, which Compose hands to the next container and Swarm would lose
 * (docs/apps/mounts.md). Disks are assigned later, because only the deployment's plan knows whether a service is new
 * and has a machine for a disk.
 */
export const unnamedVolumes: Translation<BuildsByService> = {
  gather,
  translate(original, project, built) {
    const lines = readPathLines(original);
    const unusedLines = lines.filter(
      (line) => fieldAt(original, 'services', line.service) === undefined || isMounted(original, line),
    );
    const linesWithAnswer = (answer: string) =>
      lines.filter((line) => textOf(line.value) === answer && !unusedLines.includes(line));
    const tree = linesWithAnswer('volume').reduce(withVolume, mapServices(original, withoutRepeatedVolumes));
    const storage = servicesOfTree(tree).map(([name, service]): [string, StorageEvidence] => {
      const skipped = linesWithAnswer('skip').flatMap((line) => (line.service === name ? [line.target] : []));
      const { image, localData = [] } = built.get(name) ?? {};
      const evidence = { service, ...splitAnonymousMounts(name, service, project.results), built: image };
      return [name, { evidence, skipped, localData }];
    });
    const unnamed = storage.map(
      ([name, serviceStorage]) => [name, findUnnamedPaths(tree, name, serviceStorage)] as const,
    );
    return {
      tree: withFields(tree, Object.fromEntries(lines.map(({ key }) => [key, undefined]))),
      lines: linesWithAnswer('volume').map(({ service, target }) => {
        const key = unnamedKey(service, target);
        const volume = textOf(fieldAt(tree, 'volumes', key, 'name')) ?? `${project.stack}_${key}`;
        return { service, line: `${target} is the volume ${volume}` };
      }),
      notes: unusedLines.map(({ key, service, target }) => {
        const why = fieldAt(original, 'services', service)
          ? `${service} mounts ${target}`
          : `no service is named ${service}`;
        return `the line \`${key}\` has no effect, because ${why}`;
      }),
      problems: lines.flatMap(checkPathLine),
      results: {
        storage: new Map(storage),
        unnamed: new Map(unnamed.filter(([, { paths, skipped }]) => paths.length + skipped.length > 0)),
      },
    };
  },
};

function readPathLines(tree: TreeFields): readonly ContainerPathLine[] {
  return [...tree.fields].flatMap(([key, value]): ContainerPathLine[] => {
    const path = parseContainerPathKey(key, tree);
    return path === undefined ? [] : [{ key, ...path, value }];
  });
}

async function gather(tree: TreeFields, files: LocalFiles, results: TranslationResults): Promise<BuildsByService> {
  const all = await readBuildEvidence(results.builds, [...(results.builds?.keys() ?? [])], files);
  const gathered = servicesOfTree(tree).map(async ([name, service]) => {
    const built = all.get(name);
    if (built === undefined) return [];
    const { nameless, others } = splitAnonymousMounts(name, service, results);
    const targets = new Set([
      ...others.flatMap(({ type, source, target }) => (type === 'volume' && source !== '' ? [target] : [])),
      ...readPathLines(tree).flatMap((line) => (line.service === name ? [line.target] : [])),
      ...nameless,
      ...(built.image?.volumes ?? []),
    ]);
    const volumes = [...targets].map((target) => ({ target, isFolder: isLocalBindMount(service, target) }));
    return [[name, { ...built, localData: await findLocalDataInImage(built, volumes, files) }] as const];
  });
  return new Map((await Promise.all(gathered)).flat());
}

/**
 * Finds the container paths at which a service has data in an anonymous volume, or in no volume, except those whose
 * loss the user has allowed.
 * @param storage includes `image` once a machine's Docker has inspected the service's image
 */
export function findUnnamedPaths(
  tree: Tree,
  name: string,
  storage: StorageEvidence & { readonly image?: InspectedImage | undefined },
): UnnamedData {
  const { evidence, skipped, image } = storage;
  const paths = findUnnamedData({ ...evidence, image }).filter(
    ({ target }) => !mayBeLost(tree, { name, target, skipped }),
  );
  return { paths, skipped };
}

/**
 * Whether the user allows a service's data at this path to be lost, with an `x-everswarm …: skip` line or the label for
 * disposable data.
 */
export function mayBeLost(
  tree: Tree,
  { name, target, skipped }: { readonly name: string; readonly target: string } & Pick<StorageEvidence, 'skipped'>,
): boolean {
  return (
    skipped.some((path) => pathBelow(path, target) !== undefined) ||
    isDisposable(fieldAt(tree, 'services', name, 'deploy')) ||
    isDisposable(fieldAt(tree, 'volumes', unnamedKey(name, target)))
  );
}

function checkPathLine({ key, value }: ContainerPathLine): readonly ComposeProblem[] {
  if (['volume', 'skip'].includes(textOf(value) ?? '')) return [];
  const remedy = 'volume for a lasting volume, or skip if the data may be lost';
  return [
    { place: value.place, path: [key], value: textOf(value), found: 'is not valid for a path in a container', remedy },
  ];
}

function isAnonymousVolume({ type, source, isReadOnly }: ComposeMount): boolean {
  return type === 'volume' && source === '' && !isReadOnly;
}

/**
 * Keeps only the last of several anonymous volumes at one path, such as `/data` and `/data/` from two Compose files.
 * They mean one volume, as under `docker compose`, but Swarm would refuse them.
 */
function withoutRepeatedVolumes(service: TreeFields): TreeFields {
  const volumes = service.fields.get('volumes');
  if (volumes?.kind !== 'list') return service;
  const targets = volumes.items.map(parseMountEntry).map((one) => (isAnonymousVolume(one) ? one.target : undefined));
  const items = volumes.items.filter((_, index) => !targets[index] || targets.lastIndexOf(targets[index]) === index);
  return withFields(service, { volumes: { ...volumes, items } });
}

/**
 * Whether a container path is a bind mount from this computer. The anonymous volume that Everswarm puts below such
 * uploaded files is not meant for data.
 */
function isLocalBindMount(service: Tree | undefined, target: string): boolean {
  return labelsIn(fieldAt(service, 'deploy', 'labels')).has(`${MOUNT_LABEL_PREFIX}${target}`);
}

function isMounted(tree: TreeFields, { service, target, value }: ContainerPathLine): boolean {
  const declaredService = fieldAt(tree, 'services', service);
  const mounts = itemsOf(fieldAt(declaredService, 'volumes')).map(parseMountEntry);
  // An `x-everswarm SERVICE:PATH` line normally has no effect on a bind mount from this computer. The exception is a
  // `skip` line for a mount that becomes an uploaded copy and not a named volume: that line allows losing the files
  // that a task adds there.
  if (isLocalBindMount(declaredService, target))
    return textOf(value) !== 'skip' || mounts.some((mount) => mount.target === target && mount.source);
  return mounts.some((mount) => mount.target === target && !isAnonymousVolume(mount));
}

function splitAnonymousMounts(name: string, service: TreeFields, { additions = [] }: TranslationResults) {
  // A `tmpfs` with `exec` was translated into an anonymous volume. Its paths are collected here so that they aren't
  // mistaken for data to keep.
  const inMemory = additions.flatMap((one) => (one.service === name && one.kind === 'mount' ? [one.target] : []));
  const mounts = itemsOf(service.fields.get('volumes')).map(parseMountEntry);
  const anonymous = mounts.filter(
    (one) => isAnonymousVolume(one) && !isLocalBindMount(service, one.target) && !inMemory.includes(one.target),
  );
  return { nameless: anonymous.map(({ target }) => target), others: mounts.filter((one) => !anonymous.includes(one)) };
}

function withVolume(tree: TreeFields, { service, target, value }: ContainerPathLine): TreeFields {
  const place: FilePlace = value.place;
  const key = unnamedKey(service, target);
  const others = itemsOf(fieldAt(tree, 'services', service, 'volumes')).filter(
    (entry) => parseMountEntry(entry).target !== target,
  );
  const mounts = listTree([...others, toMapping({ type: 'volume', source: key, target }, place)], place);
  const mounted = withPath(tree, ['services', service, 'volumes'], mounts);
  return fieldsOf(tree.fields.get('volumes')).has(key)
    ? mounted
    : withPath(mounted, ['volumes', key], toMapping({}, place));
}
