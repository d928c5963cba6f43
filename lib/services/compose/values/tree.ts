import type { VariableUse } from '../variables/use.ts';

/** Where something stands in a file. Line and column count from 1. */
export interface FilePlace {
  /** The file as the user named it. */
  readonly file: string;
  readonly line: number;
  readonly column: number;
}

/**
 * A Compose file after its aliases and merge keys were resolved. Scalars stay as typed (`0440`, `yes`, `1.10`), because
 * the Docker command line on the machine reads them by its own rules.
 */
export type Tree = TreeText | TreeList | TreeFields;

export interface TreeText {
  readonly kind: 'text';
  readonly text: string;
  /** Whether the scalar has no quotes. YAML then decides whether it is text, a number, true, false or null. */
  readonly plain: boolean;
  /** The variables that were substituted into this text, such as `TAG` in `app:${TAG}`. */
  readonly uses?: readonly VariableUse[];
  /**
   * Why the text's variables could not be replaced. It is set only below `build`, and reported only if the image is
   * built.
   */
  readonly mistake?: { readonly found: string; readonly remedy: string };
  readonly place: FilePlace;
  readonly merging?: MergeTag;
}

export interface TreeList {
  readonly kind: 'list';
  readonly items: readonly Tree[];
  readonly place: FilePlace;
  readonly merging?: MergeTag;
}

export interface TreeFields {
  readonly kind: 'fields';
  readonly fields: ReadonlyMap<string, Tree>;
  readonly place: FilePlace;
  readonly merging?: MergeTag;
}

/** Compose's tags for a file that overrides others: remove the field, or replace it as a whole. */
export type MergeTag = 'reset' | 'override';

export type TreePath = readonly (string | number)[];

export function textTree(text: string, place: FilePlace, plain = false): TreeText {
  return { kind: 'text', text, plain, place };
}

export function listTree(items: readonly Tree[], place: FilePlace): TreeList {
  return { kind: 'list', items, place };
}

export function fieldsTree(fields: Iterable<readonly [string, Tree]>, place: FilePlace): TreeFields {
  return { kind: 'fields', fields: new Map(fields), place };
}

/** Whether a value is missing or null in YAML, e.g. `TOKEN:` without a value. */
export function isNothing(tree: Tree | undefined): boolean {
  return tree === undefined || (tree.kind === 'text' && tree.plain && /^(~|null|Null|NULL)?$/.test(tree.text));
}

/** The text of a scalar; `undefined` for nothing, lists and mappings. */
export function textOf(tree: Tree | undefined): string | undefined {
  return tree?.kind === 'text' && !isNothing(tree) ? tree.text : undefined;
}

/** The fields of a mapping; none for everything else. */
export function fieldsOf(tree: Tree | undefined): ReadonlyMap<string, Tree> {
  return tree?.kind === 'fields' ? tree.fields : NO_FIELDS;
}
const NO_FIELDS: ReadonlyMap<string, Tree> = new Map();

export function itemsOf(tree: Tree | undefined): readonly Tree[] {
  return tree?.kind === 'list' ? tree.items : [];
}

/** The items of a field that takes a list, or one item alone. */
export function oneOrMany(tree: Tree | undefined): readonly Tree[] {
  if (tree === undefined || isNothing(tree)) return [];
  return tree.kind === 'list' ? tree.items : [tree];
}

/** The texts of a field that takes a list, or one text alone. */
export function textsOf(tree: Tree | undefined): readonly string[] {
  return oneOrMany(tree).flatMap((item) => textOf(item) ?? []);
}

/** All scalars in a value, in their order. */
export function textsIn(tree: Tree): readonly TreeText[] {
  if (tree.kind === 'text') return [tree];
  return (tree.kind === 'list' ? tree.items : [...tree.fields.values()]).flatMap(textsIn);
}

/**
 * Returns the names of the unset variables that were replaced by an empty text in this value, such as `TAG` in
 * `app:${TAG}`.
 */
export function findUnsetVariables(tree: Tree): readonly string[] {
  const uses = (tree.kind === 'text' && tree.uses) || [];
  return uses.flatMap(({ name, gives, isBare }) => (gives === 'unset' && !isBare ? [name] : []));
}

/** A copy with only some of the fields. */
export function filterFields(tree: TreeFields, keeps: (name: string) => boolean): TreeFields {
  return { ...tree, fields: new Map([...tree.fields].filter(([name]) => keeps(name))) };
}

export function fieldAt(tree: Tree | undefined, ...path: TreePath): Tree | undefined {
  let found = tree;
  for (const part of path) {
    found = typeof part === 'number' ? itemsOf(found)[part] : fieldsOf(found).get(part);
  }
  return found;
}

/** A copy with other fields; a field that is `undefined` is removed. */
export function withFields(tree: TreeFields, changes: Readonly<Record<string, Tree | undefined>>): TreeFields {
  const fields = new Map(tree.fields);
  for (const [name, value] of Object.entries(changes)) {
    if (value === undefined) fields.delete(name);
    else fields.set(name, value);
  }
  return { ...tree, fields };
}

/** A copy in which `change` has replaced each value of a mapping. */
export function mapFields(tree: TreeFields, change: (value: Tree, name: string) => Tree): TreeFields {
  return { ...tree, fields: new Map([...tree.fields].map(([name, value]) => [name, change(value, name)])) };
}

/** The services that are mappings, by name. */
export function servicesOfTree(tree: TreeFields): readonly (readonly [string, TreeFields])[] {
  return [...fieldsOf(tree.fields.get('services'))].flatMap(([name, service]) =>
    service.kind === 'fields' ? [[name, service] as const] : [],
  );
}

/** A copy in which `change` has replaced each service that is a mapping. */
export function mapServices(tree: TreeFields, change: (service: TreeFields, name: string) => Tree): TreeFields {
  const services = tree.fields.get('services');
  if (services?.kind !== 'fields') return tree;
  const changed = mapFields(services, (service, name) => (service.kind === 'fields' ? change(service, name) : service));
  return withFields(tree, { services: changed });
}

/** A copy with a value at a path. It creates the mappings on the way. */
export function withPath(tree: TreeFields, [first, ...rest]: readonly [string, ...string[]], value: Tree): TreeFields {
  const [next, ...further] = rest;
  if (next === undefined) return withFields(tree, { [first]: value });
  const inner = tree.fields.get(first);
  const parent = inner?.kind === 'fields' ? inner : fieldsTree([], value.place);
  return withFields(tree, { [first]: withPath(parent, [next, ...further], value) });
}

/** A copy in which `change` has replaced each scalar. */
export function mapTexts(tree: TreeFields, change: (value: TreeText, path: TreePath) => TreeText): TreeFields {
  const visit = (value: Tree, path: TreePath): Tree => {
    if (value.kind === 'text') return change(value, path);
    if (value.kind === 'fields') return mapFields(value, (inner, name) => visit(inner, [...path, name]));
    return { ...value, items: value.items.map((item, index) => visit(item, [...path, index])) };
  };
  return mapFields(tree, (value, name) => visit(value, [name]));
}

/** A copy without the value at a path. */
export function withoutPath(tree: Tree, [first, ...rest]: TreePath): Tree {
  if (tree.kind === 'fields' && typeof first === 'string') {
    const inner = tree.fields.get(first);
    if (inner === undefined) return tree;
    return withFields(tree, { [first]: rest.length === 0 ? undefined : withoutPath(inner, rest) });
  }
  if (tree.kind !== 'list' || typeof first !== 'number') return tree;
  const items = tree.items.flatMap((item, index) => {
    if (index !== first) return [item];
    return rest.length === 0 ? [] : [withoutPath(item, rest)];
  });
  return { ...tree, items };
}
