import { type PublishedPort, parsePortEntry, portKey } from '../ports.ts';
import type { ComposeProblems } from '../problems.ts';
import { fieldsOf, itemsOf, type Tree, type TreeFields, type TreePath, textOf } from '../values/tree.ts';

/** A port of a service of the Compose files, with its place. */
export interface DeclaredPort extends PublishedPort {
  readonly published: number;
  readonly service: string;
  readonly entry: Tree;
  readonly path: TreePath;
}

/**
 * The maximum number of ports that a stack may publish, which is all ports of TCP, UDP and SCTP together. A few ranges
 * such as 1-65535 could otherwise expand to far more.
 */
const MAX_PORTS = 3 * 65_535;

/** Lists the fixed ports that the services publish, and reports the entries of `ports` that Docker can't read. */
export function readDeclaredPorts(tree: TreeFields, problems: ComposeProblems): readonly DeclaredPort[] {
  let portsLeft = MAX_PORTS;
  return [...fieldsOf(tree.fields.get('services'))].flatMap(([service, fields]) => {
    const entries = itemsOf(fieldsOf(fields).get('ports'));
    return entries.flatMap((entry, index) => {
      const path = ['services', service, 'ports', index];
      const ports = parsePortEntry(entry);
      if (ports === undefined) {
        problems.add(entry.place, path, textOf(entry), 'is not a port', 'a form such as 8080:80, 8080:80/udp or 80');
        return [];
      }
      portsLeft -= ports.length;
      if (portsLeft < 0) {
        problems.add(entry.place, path, textOf(entry), 'publishes more ports than there are', 'a smaller range');
        return [];
      }
      return ports.flatMap((port) =>
        port.published === undefined ? [] : [{ ...port, published: port.published, service, entry, path }],
      );
    });
  });
}

/** Whether two services can't publish the same port. They can only if both publish it with `mode: host`. */
export function portModesClash(a: Pick<PublishedPort, 'mode'>, b: Pick<PublishedPort, 'mode'>): boolean {
  return a.mode !== 'host' || b.mode !== 'host';
}

/** Reports ports that two services of the files publish. For a range of ports, only the first conflict is reported. */
export function checkPorts(ports: readonly DeclaredPort[], problems: ComposeProblems): void {
  const owners = new Map<string, DeclaredPort>();
  const reported = new Set<Tree>();
  for (const port of ports) {
    const key = portKey(port);
    const owner = owners.get(key);
    if (owner === undefined) owners.set(key, port);
    else if (owner.service !== port.service && portModesClash(owner, port) && !reported.has(port.entry)) {
      reported.add(port.entry);
      const found = `publishes port ${key}, which \`${owner.service}\` publishes too`;
      problems.add(port.entry.place, port.path, undefined, found, 'a port of its own for each service');
    }
  }
}
