import { sourceOfObjectEntry } from '../build/read-recipe.ts';
import { labelsIn } from '../labels.ts';
import { parseMountEntry } from '../mounts/binds.ts';
import { LAYERS } from '../read/merge.ts';
import type { ServiceUse } from '../results.ts';
import {
  fieldAt,
  fieldsOf,
  isNothing,
  itemsOf,
  type Tree,
  type TreeFields,
  type TreePath,
  type TreeText,
  textOf,
  textsIn,
} from '../values/tree.ts';
import { describeBareVariableUse, type Variables } from './use.ts';

/** A marker for the beginning and the end of a text, in `ServiceUse.around`. */
export const EDGE = '\0';
const CONTEXT_LENGTH = 12;

/** Removes the spaces, quotes and backslashes that Docker drops when it splits a command into words. */
export const withoutQuoting = (text: string): string => text.replace(/[\s"'\\]+/g, '');

/** Lists the variables in texts that a service gets as one value, such as the words of a command. */
export function usesAt(service: string, path: TreePath, texts: readonly TreeText[]): readonly ServiceUse[] {
  let joinedText = '';
  const positionedUses = texts.flatMap(({ text, place, uses = [] }) => {
    joinedText += text;
    return uses.map((use) => ({
      use: { ...use, service, path, place },
      at: joinedText.length - Math.min(use.rest, text.length),
    }));
  });
  const gaps = positionedUses.filter(({ use }) => use.gives !== 'value').sort((a, b) => a.at - b.at);
  const values = positionedUses.flatMap(({ use }) => (use.gives === 'value' ? [use] : []));
  if (gaps.length === 0) return values;
  const pieces = [...gaps, { at: joinedText.length }].map(({ at }, index) =>
    withoutQuoting(joinedText.slice(gaps[index - 1]?.at, at)),
  );
  const collectContexts = (all: readonly string[], cut: (text: string, edge: string) => string): readonly string[] => {
    let last = '';
    return all.map((piece, index) => {
      last = cut(piece, index === 0 ? EDGE : '') || last;
      return last;
    });
  };
  const before = collectContexts(pieces, (text, edge) => `${edge}${text}`.slice(-CONTEXT_LENGTH));
  const after = collectContexts(pieces.toReversed(), (text, edge) =>
    `${text}${edge}`.slice(0, CONTEXT_LENGTH),
  ).toReversed();
  return [
    ...values,
    ...gaps.map(({ use }, at) => ({ ...use, around: [before[at] ?? '', after[at + 1] ?? ''] as const })),
  ];
}

/**
 * Finds the entries of the top-level sections `secrets`, `configs` and `volumes` that a service or its `build` refers
 * to. Each result also has the path of the reference below that service or `build`.
 */
export function findReferencedObjects(user: Tree | undefined, tree: TreeFields) {
  return (['secrets', 'configs', 'volumes'] as const).flatMap((section) =>
    itemsOf(fieldAt(user, section)).flatMap((item, index) => {
      const key = section === 'volumes' ? parseMountEntry(item).source : sourceOfObjectEntry(item);
      const entry = fieldAt(tree, section, key);
      return entry === undefined ? [] : [{ path: [section, index], section, key, entry }];
    }),
  );
}

const COMMANDS = /^(command|entrypoint|healthcheck\/test)$/;
const MAPPINGS = /^(labels|deploy\/labels)$/;

/**
 * Lists the variables that a service uses, except in its `environment`, whose variables depend on which syntax
 * `env_file` is parsed with.
 */
export function listServiceVariableUses(
  service: string,
  tree: TreeFields,
  variables: Variables,
): readonly ServiceUse[] {
  const listBareUses = (name: string, { place }: Tree, path: TreePath): readonly ServiceUse[] =>
    describeBareVariableUse(variables, name).map((use) => ({ ...use, service, path, place }));
  const listArgumentUses = (value: Tree, key: string | number, path: TreePath): readonly ServiceUse[] => {
    const isAlone = typeof key === 'string' ? isNothing(value) : textOf(value)?.includes('=') === false;
    return isAlone
      ? listBareUses(typeof key === 'string' ? key : (textOf(value) ?? ''), value, path)
      : visit(value, path);
  };
  const visit = (value: Tree, path: TreePath): readonly ServiceUse[] => {
    const where = path.join('/');
    if (where === 'environment' || where === LAYERS) return [];
    if (value.kind === 'text' || COMMANDS.test(where)) return usesAt(service, path, textsIn(value));
    const fields = MAPPINGS.test(where) ? labelsIn(value) : fieldsOf(value);
    const inner = fields.size > 0 ? [...fields] : [...itemsOf(value).entries()];
    return inner.flatMap(([key, child]) =>
      where === 'build/args' ? listArgumentUses(child, key, [...path, key]) : visit(child, [...path, key]),
    );
  };
  const listUsesInObjects = (...below: TreePath): readonly ServiceUse[] =>
    findReferencedObjects(fieldAt(tree, 'services', service, ...below), tree).flatMap(({ path, entry }) => {
      const variable = textOf(fieldAt(entry, 'environment'));
      const at = [...below, ...path];
      return [
        ...usesAt(service, at, textsIn(entry)),
        ...(variable === undefined ? [] : listBareUses(variable, entry, at)),
      ];
    });
  const definition = fieldAt(tree, 'services', service);
  return definition === undefined
    ? []
    : [...visit(definition, []), ...listUsesInObjects(), ...listUsesInObjects('build')];
}
