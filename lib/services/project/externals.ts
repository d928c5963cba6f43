import { shellWord } from '../../base/text/shell-words.ts';
import type { Bundle } from '../compose/bundle.ts';
import { isNetworkUsed } from '../compose/swarm/networks.ts';
import { fieldsOf, type Tree, type TreeFields, textOf } from '../compose/values/tree.ts';

/** The networks that each engine has, so that nobody needs to create them in the Swarm. */
const BUILT_IN: ReadonlySet<string> = new Set(['bridge', 'host', 'none', 'default']);

interface External {
  readonly section: 'secrets' | 'configs' | 'networks';
  readonly key: string;
  readonly name: string;
  readonly entry: Tree;
}

/**
 * Finds the secrets, configs and networks that the files use, but don't create. A network that no service joins is left
 * out, because Compose and `docker stack deploy` ignore it too.
 */
export function findExternalObjects({ tree }: Pick<Bundle, 'tree'>): readonly External[] {
  return (['secrets', 'configs', 'networks'] as const).flatMap((section) =>
    [...fieldsOf(tree.fields.get(section))].flatMap(([key, entry]) => {
      const external = fieldsOf(entry).get('external');
      if (external === undefined || textOf(external) === 'false') return [];
      const name = textOf(fieldsOf(entry).get('name')) ?? textOf(fieldsOf(external).get('name')) ?? key;
      const isNeedless = section === 'networks' && (BUILT_IN.has(name) || !isNetworkUsed(tree, key));
      return isNeedless ? [] : [{ section, key, name, entry }];
    }),
  );
}

/** Writes the command that creates an external network. @param options Everswarm's own options, already quoted */
export function formatNetworkCreation(name: string, options: readonly string[] = []): string {
  return ['everswarm docker', ...options, '-- network create --driver overlay', shellWord(name)].join(' ');
}

/**
 * Writes the advice to create an external network. It adds that the network starts empty, because people who move from
 * a single server may expect its other containers in it.
 */
export function adviseCreatingNetwork(name: string): string {
  return (
    `\`${formatNetworkCreation(name)}\`. It starts empty: a proxy or a database that is ` +
    'in it on another server stays behind (`everswarm docs proxies`)'
  );
}

/**
 * Returns a note for each external network of the Compose files, which says that the network must exist before
 * `deploy`. It is for commands that don't connect to the Swarm, and so can't check that themselves.
 */
export function externalNetworkNotes(tree: TreeFields): readonly string[] {
  const networks = findExternalObjects({ tree }).filter(({ section }) => section === 'networks');
  return [...new Set(networks.map(({ name }) => name))].map(describeExternalNetwork);
}

export function describeExternalNetwork(name: string): string {
  return `${name} is an external network, so it must exist before \`deploy\`: ${adviseCreatingNetwork(name)}`;
}
