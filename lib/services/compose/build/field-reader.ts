import { resolve } from 'node:path';
import type { ComposeProblem } from '../problems.ts';
import type { TranslationContext } from '../translation.ts';
import { isNothing, itemsOf, type Tree, type TreeFields, type TreePath, textOf } from '../values/tree.ts';
import type { NameValuePairs } from './recipe.ts';

/** Reads the fields below one `build`, and collects their mistakes. */
export class FieldReader {
  readonly problems: ComposeProblem[] = [];
  readonly build: TreeFields;
  readonly project: Pick<TranslationContext, 'folder' | 'variables'>;
  readonly #path: TreePath;

  constructor(service: string, build: TreeFields, project: Pick<TranslationContext, 'folder' | 'variables'>) {
    this.build = build;
    this.project = project;
    this.#path = ['services', service, 'build'];
    this.#reportVariables(build, []);
  }

  #reportVariables(tree: Tree, path: TreePath): void {
    if (tree.kind === 'list') for (const [at, item] of tree.items.entries()) this.#reportVariables(item, [...path, at]);
    if (tree.kind === 'fields') for (const [name, one] of tree.fields) this.#reportVariables(one, [...path, name]);
    if (tree.kind !== 'text' || tree.mistake === undefined) return;
    this.problems.push({ place: tree.place, path: [...this.#path, ...path], ...tree.mistake });
  }

  refuse(path: TreePath, found: string, remedy: string, value?: string): void {
    const { place } = this.build.fields.get(String(path[0])) ?? this.build;
    this.problems.push({ place, path: [...this.#path, ...path], value, found, remedy });
  }

  /** Returns a field of `build`, or `undefined` if the field is missing or has no value. */
  field(name: string): Tree | undefined {
    const tree = this.build.fields.get(name);
    return isNothing(tree) ? undefined : tree;
  }

  /** Returns a field that must be text, or `undefined` if the field is missing or empty. */
  text(name: string): string | undefined {
    const tree = this.field(name);
    if (tree === undefined || tree.kind === 'text') return this.#textWithoutNul(tree, [name]) || undefined;
    this.refuse([name], 'is not text', 'one value');
    return undefined;
  }

  flag(name: string): boolean {
    const text = this.text(name) ?? 'false';
    if (/^(true|y|yes|on)$/i.test(text)) return true;
    if (!/^(false|n|no|off)$/i.test(text)) this.refuse([name], 'is neither true nor false', 'true or false', text);
    return false;
  }

  /** Returns a field that must be a list of texts. A single text counts as a list with one item. */
  list(name: string): readonly string[] {
    const tree = this.field(name);
    const items = tree?.kind === 'text' ? [tree] : itemsOf(tree);
    if (tree?.kind !== 'fields' && items.every(({ kind }) => kind === 'text')) {
      return items.flatMap((item, index) => this.#textWithoutNul(item, [name, index]) || []);
    }
    this.refuse([name], 'is not a list of texts', 'a list such as `[a, b]`');
    return [];
  }

  /**
   * Reads a mapping, or a list of `name=value`, and sorts the pairs by name.
   * @param unset gives the value for a name that has none; `undefined` leaves the name out
   */
  pairs(name: string, unset: (key: string) => string | undefined): NameValuePairs {
    const tree = this.field(name);
    if (tree === undefined) return [];
    const entries = tree.kind === 'fields' ? [...tree.fields] : this.#parseListEntries(name, tree);
    const pairs = entries.flatMap(([key, value]) => {
      if (key === '' || /[=\0]/.test(key) || (value !== undefined && value.kind !== 'text')) {
        this.refuse([name, key], 'is not a name with a text', '`NAME: value`');
        return [];
      }
      const text = isNothing(value) ? unset(key) : this.#textWithoutNul(value, [name, key]);
      return text === undefined ? [] : [[key, text] as const];
    });
    return [...new Map(pairs)].sort(([a], [b]) => (a < b ? -1 : 1));
  }

  #parseListEntries(name: string, tree: Tree): readonly (readonly [string, Tree | undefined])[] {
    return this.list(name).map((item) => {
      const [key = '', ...rest] = item.split('=');
      return [
        key,
        rest.length === 0 ? undefined : { kind: 'text', text: rest.join('='), plain: false, place: tree.place },
      ];
    });
  }

  /** Returns a text unless it contains NUL, which no program can get in an argument or a variable. */
  #textWithoutNul(tree: Tree | undefined, path: TreePath): string | undefined {
    const text = textOf(tree);
    if (!text?.includes('\0')) return text;
    this.refuse(path, 'contains the character NUL', 'text without that character');
    return undefined;
  }

  variable(name: string): string | undefined {
    const { variables } = this.project;
    return Object.hasOwn(variables, name) ? variables[name] : undefined;
  }

  /** The absolute form of a path on this computer. */
  local(path: string): string {
    const home = this.variable('HOME') ?? this.variable('USERPROFILE') ?? '~';
    return resolve(
      this.project.folder,
      path.replace(/^~(?=$|[/\\])/, () => home),
    );
  }
}
