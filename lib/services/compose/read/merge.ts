import { posix } from 'node:path';
import { compareText } from '../../../base/text/text-order.ts';
import { longPort, parsePortEntry, portKey } from '../ports.ts';
import { mountTarget } from '../values/mount-entry.ts';
import {
  fieldAt,
  fieldsTree,
  isNothing,
  itemsOf,
  listTree,
  type Tree,
  type TreeFields,
  type TreeList,
  textOf,
  textTree,
  withFields,
} from '../values/tree.ts';

/** Merges the values that two files give to one field. Neither value is missing or null. */
type Merge = (base: Tree, over: Tree) => Tree;
interface Rules {
  /**
   * How the values of each Compose field are merged when two files set it, by the field's name. `*` stands for every
   * other name.
   */
  readonly [name: string]: Merge | Rules;
}

const replace: Merge = (_, over) => over;

/**
 * Merges a field such as `environment` or `labels` from two Compose files, name by name. Each file may write the field
 * as a mapping, or as a list of `NAME=value`. A name without a value in the later file keeps the value from the earlier
 * file.
 */
const byName: Merge = (base, over) => mergeFields(asFields(base, '='), asFields(over, '='), {});

/** Merges a build's arguments by name. A name alone takes its value from the variables. */
const byArgument: Merge = (base, over) => mergeFields(asFields(base, '=', true), asFields(over, '=', true), {});

const append: Merge = (base, over) => {
  const first = asList(base);
  const second = asList(over);
  return { ...second, items: [...first.items, ...second.items] };
};

/** Appends only new entries, for lists in which Docker refuses one that is there twice. */
const appendNew: Merge = (base, over) => {
  const list = asList(append(base, over));
  const seenTexts = new Set<string>();
  const items = list.items.filter((item) => {
    const text = textOf(item) ?? '';
    if (seenTexts.has(text)) return false;
    seenTexts.add(text);
    return true;
  });
  return { ...list, items };
};

/**
 * Merges lists so that the later entry with the same key wins. The result is sorted as Docker sorts it, so that a
 * running service doesn't change.
 */
function byKey(keyOf: (entry: Tree) => string, compare = compareText): Merge {
  return (base, over) => {
    const entries = new Map([...itemsOf(base), ...itemsOf(over)].map((entry) => [keyOf(entry), entry]));
    const sorted = [...entries].sort(([a], [b]) => compare(a, b)).map(([, entry]) => entry);
    return listTree(sorted, over.place);
  };
}

const bySource = byKey((entry) => textOf(entry.kind === 'fields' ? entry.fields.get('source') : entry) ?? '');

const ports: Merge = (base, over) => {
  const keyOf = (entry: Tree): string => {
    const [port] = parsePortEntry(entry) ?? [];
    if (port === undefined) return textOf(entry) ?? '';
    return port.published === undefined ? `0 ${port.target}/${port.protocol}` : portKey(port);
  };
  const merge = byKey(keyOf, (a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10));
  return merge(withLongPorts(base), withLongPorts(over));
};

function withLongPorts(list: Tree): Tree {
  const entries = itemsOf(list).flatMap((entry) => {
    if (entry.kind === 'fields') return [entry];
    return parsePortEntry(entry)?.map((port) => longPort(port, entry)) ?? [entry];
  });
  return listTree(entries, list.place);
}

const logging: Merge = (base, over) => {
  if (base.kind !== 'fields' || over.kind !== 'fields') return over;
  const driver = textOf(base.fields.get('driver'));
  const other = textOf(over.fields.get('driver'));
  if (driver !== undefined && other !== undefined && driver !== other) return over;
  return mergeFields(base, over, {});
};

const LISTS_WITHOUT_DUPLICATES = [
  ...['cap_add', 'cap_drop', 'devices', 'dns', 'dns_search', 'expose', 'external_links', 'links'],
  ...['dns_opt', 'group_add', 'label_file', 'profiles', 'security_opt', 'tmpfs', 'volumes_from'],
] as const;
const BUILD: Rules = { args: byArgument, labels: byName, additional_contexts: byName };
const networksWith =
  (network: Rules): Merge =>
  (base, over) =>
    mergeFields(asFields(base), asFields(over), { '*': network });
const SERVICE_FIELDS: Rules = {
  build: (base, over) => mergeFields(asBuild(base), asBuild(over), BUILD),
  depends_on: (base, over) =>
    base.kind === 'list' && over.kind === 'list'
      ? appendNew(base, over)
      : mergeFields(asFields(base), asFields(over), {}),
  command: replace,
  entrypoint: replace,
  healthcheck: { test: replace },
  annotations: byName,
  labels: byName,
  environment: byName,
  sysctls: byName,
  extra_hosts: (base, over) => appendNew(asHosts(base), asHosts(over)),
  ...Object.fromEntries(LISTS_WITHOUT_DUPLICATES.map((name) => [name, appendNew])),
  ports,
  volumes: byKey((entry) => mountTarget(entry) ?? ''),
  secrets: bySource,
  configs: bySource,
  logging,
  ulimits: { '*': replace },
  networks: networksWith({ aliases: replace }),
  deploy: { labels: byName },
};
const SORTED_LISTS = ['ports', 'volumes', 'secrets', 'configs'] as const;

/**
 * An internal field that keeps a service's `environment` and `env_file` from each Compose file apart while the files
 * are merged. It is removed when `env_file` is read.
 */
export const LAYERS = 'x-everswarm layers';

/** Merges secrets or configs by their target. @param folder where an entry without an absolute target is mounted */
function byTarget(folder: string): Merge {
  return byKey((entry) => {
    const target = textOf(fieldAt(entry, 'target')) ?? textOf(fieldAt(entry, 'source')) ?? textOf(entry) ?? '';
    return posix.resolve(folder, target);
  });
}

/**
 * The merge rules of `docker compose`, used for `extends` and `include`. Files from several `-f` options keep the rules
 * of `docker stack deploy`, because services already run with their results.
 */
const AS_COMPOSE: Rules = {
  ...SERVICE_FIELDS,
  secrets: byTarget('/run/secrets'),
  configs: byTarget('/'),
  networks: networksWith({ aliases: appendNew }),
};

export function mergeServices(base: TreeFields, over: TreeFields): TreeFields {
  return mergeService(base, over, SERVICE_FIELDS);
}

/** Merges a service over its base for `extends` and `include`, by the rules of `docker compose`. */
export function extendService(base: TreeFields, over: TreeFields): TreeFields {
  return mergeService(base, over, AS_COMPOSE);
}

function mergeService(base: TreeFields, over: TreeFields, rules: Rules): TreeFields {
  const empty = SORTED_LISTS.filter((name) => base.fields.has(name) && !over.fields.has(name));
  const lists = Object.fromEntries(empty.map((name) => [name, listTree([], over.place)]));
  return mergeFields(base, withFields(over, lists), rules);
}

const SECTIONS: Rules = {
  networks: { '*': { labels: byName, ipam: replace } },
  volumes: { '*': { labels: byName } },
  // A later file replaces the whole entry, because it can take the content from another kind of source.
  secrets: { '*': replace },
  configs: { '*': replace },
};

/**
 * Merges several Compose files. Later ones override earlier ones. docs/reference/compose-files.md has the rules.
 * @param merge merges a service that two of the files have
 */
export function mergeFiles(
  [first, ...others]: readonly [TreeFields, ...TreeFields[]],
  merge = mergeServices,
): TreeFields {
  const service: Merge = (base, over) => (base.kind === 'fields' && over.kind === 'fields' ? merge(base, over) : over);
  return others.reduce((base, over) => mergeFields(base, over, { ...SECTIONS, services: { '*': service } }), first);
}

function mergeFields(base: TreeFields, over: TreeFields, rules: Rules): TreeFields {
  const fields = new Map(base.fields);
  for (const [name, value] of over.fields) {
    const rule = Object.hasOwn(rules, name) ? rules[name] : rules['*'];
    if (value.merging === 'reset') fields.delete(name);
    else fields.set(name, mergeValues(fields.get(name), value, rule));
  }
  return { ...over, fields, place: base.place };
}

function mergeValues(base: Tree | undefined, over: Tree, rule: Merge | Rules | undefined): Tree {
  if (base === undefined || over.merging === 'override') return over;
  if (isNothing(over)) return base;
  if (isNothing(base)) return over;
  if (typeof rule === 'function') return rule(base, over);
  if (base.kind === 'fields' && over.kind === 'fields') return mergeFields(base, over, rule ?? {});
  return base.kind === 'list' || over.kind === 'list' ? append(base, over) : over;
}

/**
 * Reads a list of names, or of names with values, as a mapping.
 * @param separator between names and values. A list without one has names only.
 * @param aloneIsNothing whether a name alone has no value, instead of an empty text
 */
export function asFields(tree: Tree, separator?: string, aloneIsNothing = separator === undefined): TreeFields {
  if (tree.kind === 'fields') return tree;
  const entries = itemsOf(tree).map((item): readonly [string, Tree] => {
    const text = textOf(item) ?? '';
    const at = separator === undefined ? -1 : text.indexOf(separator);
    if (at === -1) return [text, textTree('', item.place, aloneIsNothing)];
    const uses = item.kind === 'text' && item.uses;
    return [text.slice(0, at), { ...textTree(text.slice(at + 1), item.place), ...(uses && { uses }) }];
  });
  return fieldsTree(entries, tree.place);
}

function asBuild(tree: Tree): TreeFields {
  return tree.kind === 'fields' ? tree : fieldsTree([['context', tree]], tree.place);
}

function asList(tree: Tree): TreeList {
  return tree.kind === 'list' ? tree : listTree([tree], tree.place);
}

function asHosts(tree: Tree): Tree {
  if (tree.kind !== 'fields') return tree;
  const entries = [...tree.fields].flatMap(([name, value]) =>
    asList(value).items.map((address) => textTree(`${name}:${textOf(address) ?? ''}`, value.place)),
  );
  return listTree(entries, tree.place);
}

/** Leaves out fields that a file removes with the tag `!reset`. */
export function withoutResets(tree: TreeFields): TreeFields {
  const keptFields = [...tree.fields].filter(([, { merging }]) => merging !== 'reset');
  return {
    ...tree,
    fields: new Map(keptFields.map(([name, value]) => [name, name === LAYERS ? value : withoutNestedResets(value)])),
  };
}

function withoutNestedResets(tree: Tree): Tree {
  if (tree.kind === 'fields') return withoutResets(tree);
  return tree.kind === 'list' ? { ...tree, items: tree.items.map(withoutNestedResets) } : tree;
}
