import {
  type Alias,
  type Document,
  isAlias,
  isMap,
  isNode,
  isScalar,
  isSeq,
  type Node,
  type Pair,
  visit,
  type YAMLMap,
  type YAMLSeq,
} from 'yaml';
import type { SpecPath } from '../read/problems.ts';
import { isPrototypeKey } from '../read/prototype-keys.ts';
import { findTypedTextSurprise, removeChangedCharacters, type TextKind } from './typed-text.ts';

/** The maximum of values in a document, with aliases expanded. A few lines of aliases can expand to billions. */
const MAX_VALUES = 10_000;
export const MAX_DEPTH = 20;
const MERGE_KEY = '<<';

export interface NodeReport {
  /** Records the offset in the text at which the value of a path begins. */
  place(path: SpecPath, offset: number): void;
  problem(path: SpecPath, found: string, remedy: string): void;
}

interface Source {
  readonly document: Document;
  readonly text: string;
  readonly kindOf: (path: SpecPath) => TextKind | undefined;
  readonly report: NodeReport;
}

/**
 * Converts the parsed nodes to plain data. Resolves aliases and merge keys, then checks each value in the place where it
 * ends up. The parser's own `toJS` expands all aliases before it counts them.
 * @returns `undefined` if the document has to be refused as a whole
 */
export function readYamlNodes(source: Source): { readonly value: unknown } | undefined {
  const reader = new NodeReader(source);
  const value = reader.read(source.document.contents, [], 0);
  return reader.isBroken ? undefined : { value };
}

class NodeReader {
  isBroken = false;
  #values = 0;
  readonly #source: Source;
  readonly #targets: ReadonlyMap<Alias, Node>;

  constructor(source: Source) {
    this.#source = source;
    this.#targets = findAliasTargets(source.document);
  }

  read(node: unknown, path: SpecPath, depth: number): unknown {
    this.#values += 1;
    if (this.isBroken) return null;
    if (this.#values > MAX_VALUES) {
      return this.#stop(
        [],
        'the document has too many values after its aliases are expanded',
        `at most ${MAX_VALUES} values`,
      );
    }
    if (depth > MAX_DEPTH) {
      return this.#stop(path, 'is nested too deeply, or an alias contains itself', `at most ${MAX_DEPTH} levels`);
    }
    // Errors about a mapping or a list point to its key, because the value may begin on the next line, or elsewhere
    // with an anchor. So only scalars and list items record their own position.
    if (isNode(node) && (isScalar(node) || typeof path.at(-1) !== 'string')) this.#place(path, node);
    if (isAlias(node)) {
      const target = this.#targets.get(node);
      if (target !== undefined) return this.read(target, path, depth + 1);
      const remedy = 'an anchor that is defined before it, or quotes if `*` belongs to the text';
      return this.#stop(path, `refers to the undefined anchor "${node.source}"`, remedy);
    }
    if (isSeq(node) || isMap(node)) return this.#readCollection(node, path, depth);
    return isScalar(node) ? this.#readScalar(node, path) : null;
  }

  #readCollection(node: YAMLMap | YAMLSeq, path: SpecPath, depth: number): unknown {
    if (this.#source.kindOf(path) === 'command') return this.#refuseStructure(node, path);
    if (isMap(node)) return this.#readMap(node.items, path, depth);
    return node.items.map((item, index) => this.read(item, [...path, index], depth + 1));
  }

  #readScalar(node: Parameters<typeof findTypedTextSurprise>[0], path: SpecPath): unknown {
    const { report, text, kindOf } = this.#source;
    const surprise = findTypedTextSurprise(node, kindOf(path), text);
    if (surprise !== undefined) {
      if (node.range) report.place(path, node.range[0] + (surprise.offset ?? 0));
      report.problem(path, surprise.found, surprise.remedy);
      return removeChangedCharacters(node.source ?? '');
    }
    if (node.value === null || ['string', 'number', 'boolean'].includes(typeof node.value)) return node.value;
    return this.#stop(path, `has the YAML type ${node.tag ?? 'unknown'}`, 'text, a number, true or false');
  }

  /**
   * Reads a mapping. Its own keys replace merged keys, and the first merged mapping wins over later ones.
   * Source: https://yaml.org/type/merge.html
   */
  #readMap(items: readonly Pair[], path: SpecPath, depth: number): Record<string, unknown> {
    const isMerge = ({ key }: Pair) => isScalar(key) && key.value === MERGE_KEY && key.type === 'PLAIN';
    this.#refuseDuplicateKeys(items, path);
    const merged = items.filter(isMerge).flatMap(({ value }) => this.#readMergedMaps(value, path, depth));
    const ownEntries = items.filter((pair) => !isMerge(pair)).flatMap((pair) => this.#readPair(pair, path, depth));
    return Object.assign({}, ...merged.reverse(), Object.fromEntries(ownEntries));
  }

  #refuseDuplicateKeys(items: readonly Pair[], path: SpecPath): void {
    const seen = new Set<unknown>();
    for (const { key } of items) {
      if (!isScalar(key)) continue;
      if (!seen.has(key.value)) {
        seen.add(key.value);
        continue;
      }
      const place = [...path, String(key.value)];
      const remedy = key.value === MERGE_KEY ? 'one merge key with a list: `<<: [*one, *other]`' : 'each key once';
      this.#place(place, key);
      this.#source.report.problem(place, 'is there twice, but keys must be unique', remedy);
    }
  }

  #readMergedMaps(value: unknown, path: SpecPath, depth: number): object[] {
    const target = isAlias(value) ? this.#targets.get(value) : value;
    const maps = isSeq(target) ? target.items : [value];
    // Read the merged mappings in reverse order. If several have the same key, YAML uses the value of the first
    // mapping. Reading that mapping last makes error messages point to its value, because each read overwrites the
    // key's recorded position.
    return maps
      .toReversed()
      .map((mergedNode) => {
        if (isMap(isAlias(mergedNode) ? this.#targets.get(mergedNode) : mergedNode))
          return Object(this.read(mergedNode, path, depth + 1));
        if (isNode(mergedNode)) this.#place([...path, MERGE_KEY], mergedNode);
        const remedy = 'an alias of a mapping, such as `<<: *defaults`, or a list of them';
        this.#source.report.problem([...path, MERGE_KEY], 'merges something that is no mapping', remedy);
        return {};
      })
      .reverse();
  }

  #readPair({ key: node, value }: Pair, path: SpecPath, depth: number): [string, unknown][] {
    const { report, text } = this.#source;
    const key = isScalar(node) ? node.value : undefined;
    if (!isScalar(node) || typeof key !== 'string') {
      const remedy = isScalar(node)
        ? 'numbers, true and false in quotes'
        : 'quotes around text that begins with `{` or `[`';
      report.problem(path, 'has a key that is not text', remedy);
      return [];
    }
    const keyPath = [...path, key];
    this.#place(keyPath, node);
    if (isPrototypeKey(key)) {
      report.problem(keyPath, 'is a name that JavaScript reserves', 'another name');
      return [];
    }
    const surprise = findTypedTextSurprise(node, undefined, text);
    if (surprise !== undefined) {
      // Stop here, because an invisible character that looks like indentation would cause many other errors.
      this.#stop(keyPath, surprise.found, surprise.remedy);
      return [];
    }
    const [, name] = /^([A-Za-z][\w-]*):[^\s/]/.exec(key) ?? [];
    if (name !== undefined && value === null && node.type === 'PLAIN') {
      report.problem(keyPath, 'has no space after the colon', `a space after \`${name}:\``);
      return [];
    }
    return [[key, this.read(value, keyPath, depth + 1)]];
  }

  /** Refuses a command that YAML has read as a mapping or a list, which happens if the command has no quotes. */
  #refuseStructure(node: Node, path: SpecPath): string {
    const start = node.range?.[0] ?? 0;
    const first = this.#source.text.charAt(start);
    const blockReason = isSeq(node) ? 'begins with `- `' : 'contains `: `, which separates a key from its value';
    const why = '[{'.includes(first) ? `begins with \`${first}\`` : blockReason;
    this.#place(path, node);
    this.#source.report.problem(path, `is no text for YAML, because it ${why}`, 'quotes around the whole command');
    return 'refused';
  }

  #place(path: SpecPath, node: Node): void {
    if (node.range) this.#source.report.place(path, node.range[0]);
  }

  #stop(path: SpecPath, found: string, remedy: string): null {
    this.isBroken = true;
    this.#source.report.problem(path, found, remedy);
    return null;
  }
}

/** Finds the node that each alias stands for, which is the last node before the alias that has its anchor. */
function findAliasTargets(document: Document): ReadonlyMap<Alias, Node> {
  const anchors = new Map<string, Node>();
  const targets = new Map<Alias, Node>();
  visit(document, {
    Node(_, node) {
      if (!isAlias(node)) {
        if (node.anchor !== undefined) anchors.set(node.anchor, node);
        return;
      }
      const target = anchors.get(node.source);
      if (target !== undefined) targets.set(node, target);
    },
  });
  return targets;
}
