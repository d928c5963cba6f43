import type { Bundle } from '../compose/bundle.ts';
import { fieldAt, type TreeFields, type TreePath, withoutPath } from '../compose/values/tree.ts';

/**
 * Records the problem that Docker's error message names, and deletes that field from the Compose files, so that the
 * next attempt finds the next problem.
 * @returns the Compose files without the field, or `undefined` if the message names no field of them
 */
export function reportAndRemoveField(
  tree: TreeFields,
  { problems }: Pick<Bundle, 'problems'>,
  message: string,
): TreeFields | undefined {
  const unknown = /^(\S+) Additional property (\S+) is not allowed$/.exec(message);
  const invalid = /^(\S+) (must .+)$/.exec(message);
  const [, place = '', rest = ''] = unknown ?? invalid ?? [];
  const parent = place === '(root)' ? [] : parseFieldPath(place);
  const path = unknown === null ? parent : [...parent, rest];
  const value = path.length === 0 ? undefined : fieldAt(tree, ...path);
  if (value === undefined) return undefined;
  if (unknown === null) {
    const shown = value.kind === 'text' ? value.text : undefined;
    problems.add(value.place, path, shown, 'has the wrong type', rest.replace(/^must be an? /, 'a value of type '));
  } else {
    problems.add(
      value.place,
      path,
      undefined,
      'is not known to Swarm',
      'the fields in `everswarm docs compose`, or remove it',
    );
  }
  const remainingTree = withoutPath(tree, path);
  return remainingTree.kind === 'fields' ? remainingTree : undefined;
}

function parseFieldPath(place: string): TreePath {
  return place.split('.').map((part) => (/^\d+$/.test(part) ? Number(part) : part));
}
