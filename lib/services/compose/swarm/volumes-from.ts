import type { ComposeProblem } from '../problems.ts';
import type { Translation } from '../translation.ts';
import { mountTarget, splitMount } from '../values/mount-entry.ts';
import {
  fieldAt,
  itemsOf,
  listTree,
  mapServices,
  oneOrMany,
  type Tree,
  type TreeFields,
  textOf,
  textTree,
  withFields,
} from '../values/tree.ts';

const NAMED = 'a named volume that both services mount';

/** Gives a service the mounts of the services in its `volumes_from`. */
export const volumesFrom: Translation = {
  translate(original) {
    const problems: ComposeProblem[] = [];
    const known = new Map<string, readonly Tree[]>();
    const collectMounts = (name: string): readonly Tree[] => {
      const service = fieldAt(original, 'services', name);
      const ownMounts = itemsOf(fieldAt(service, 'volumes'));
      if (known.has(name)) return known.get(name) ?? [];
      // Stores the service's own mounts before `volumes_from` is followed, so that the recursion ends if two services
      // refer to each other.
      known.set(name, ownMounts);
      const shared = oneOrMany(fieldAt(service, 'volumes_from')).flatMap((entry, index) => {
        const value = textOf(entry) ?? '';
        const [other = '', mode] = value.split(':');
        const mounts = collectMounts(other).filter((mount) => textOf(fieldAt(mount, 'type')) !== 'tmpfs');
        const found = whyNotShareable(original, other, mounts);
        if (found === undefined) return mode === 'ro' ? mounts.map(readOnly) : mounts;
        problems.push({
          place: entry.place,
          path: ['services', name, 'volumes_from', index],
          value,
          found,
          remedy: NAMED,
        });
        return [];
      });
      const all = [...new Map([...shared, ...ownMounts].map((mount) => [mountTarget(mount), mount])).values()];
      known.set(name, all);
      return all;
    };
    const tree = mapServices(original, (service, name) =>
      service.fields.has('volumes_from')
        ? withFields(service, { volumes: listTree(collectMounts(name), service.place) })
        : service,
    );
    return { tree, problems };
  },
};

function whyNotShareable(tree: TreeFields, other: string, mounts: readonly Tree[]): string | undefined {
  if (fieldAt(tree, 'services', other) === undefined) return 'is not a service of this stack';
  const sourceOf = (mount: Tree) => textOf(fieldAt(mount, 'source')) ?? splitMount(textOf(mount) ?? '').source;
  const isShared = mounts.length > 0 && mounts.every((mount) => sourceOf(mount) !== undefined);
  return isShared ? undefined : "has volumes without a name, or only those of its image, and Swarm can't share those";
}

function readOnly(mount: Tree): Tree {
  if (mount.kind === 'fields') return withFields(mount, { read_only: textTree('true', mount.place, true) });
  const { source, target } = splitMount(textOf(mount) ?? '');
  return textTree(`${source}:${target}:ro`, mount.place);
}
