import type { Tree } from '../values/tree.ts';

/** What happens to a field of a Compose file. */
export type FieldFate =
  | {
      readonly kind: 'works';
      /** For the manual; empty if it works as in Compose. */
      readonly how: string;
    }
  | {
      readonly kind: 'left out';
      /** A clause that follows `so`. */
      readonly follows: string;
      /** Values that a Swarm follows anyway. They get no note. */
      readonly usual?: RegExp;
      /** Another step reads it, leaves it out and says so. */
      readonly isForeign?: true;
    }
  | {
      readonly kind: 'refused';
      readonly found: string;
      /** Follows `Use`. */
      readonly remedy: string;
      /** Values that a Swarm follows anyway. They are left out. */
      readonly usual?: RegExp;
    };

export interface FieldFateRow {
  /** Such as `services.*.ports.*.name`. `*` stands for each name or item. */
  readonly paths: readonly string[];
  readonly fate: FieldFate;
}

/** Makes rows for the fields below one path. Each takes their names, separated by spaces. */
export function below(parent: string) {
  const row = (names: string, fate: FieldFate): FieldFateRow => ({
    paths: names.split(' ').map((name) => (parent === '' ? name : `${parent}.${name}`)),
    fate,
  });
  return {
    works: (names: string, how = '') => row(names, { kind: 'works', how }),
    /** With all that is below them. */
    leftOut: (names: string, follows: string, more: { usual?: RegExp; isForeign?: true } = {}) =>
      row(names, { kind: 'left out', follows, ...more }),
    /** With all that is below them. */
    refused: (names: string, found: string, remedy: string, more: { usual?: RegExp } = {}) =>
      row(names, { kind: 'refused', found, remedy, ...more }),
  };
}

/** Whether a value asks for nothing, such as `privileged: false` or `devices: []`. */
export function asksNothing(value: Tree, usual: RegExp | undefined): boolean {
  if (value.kind === 'text') return /^(false|null|~|)$/i.test(value.text) || usual?.test(value.text) === true;
  return (value.kind === 'list' ? value.items.length : value.fields.size) === 0;
}
