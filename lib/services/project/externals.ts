import type { Bundle } from '../compose/bundle.ts';
import { fieldsOf, type Tree, textOf } from '../compose/values/tree.ts';

/** Networks of each engine. They need no declaration in the Swarm. */
const BUILT_IN: ReadonlySet<string> = new Set(['bridge', 'host', 'none', 'default']);

interface External {
  readonly section: 'secrets' | 'configs' | 'networks';
  readonly key: string;
  readonly name: string;
  readonly entry: Tree;
}

/** Secrets, configs and networks that the files use, but don't create. */
export function externalsOf({ tree }: Pick<Bundle, 'tree'>): readonly External[] {
  return (['secrets', 'configs', 'networks'] as const).flatMap((section) =>
    [...fieldsOf(tree.fields.get(section))].flatMap(([key, entry]) => {
      const external = fieldsOf(entry).get('external');
      if (external === undefined || textOf(external) === 'false') return [];
      const name = textOf(fieldsOf(entry).get('name')) ?? textOf(fieldsOf(external).get('name')) ?? key;
      return section === 'networks' && BUILT_IN.has(name) ? [] : [{ section, key, name, entry }];
    }),
  );
}
