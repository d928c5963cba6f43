import { asFields } from '../read/merge.ts';
import type { SpecAddition } from '../results.ts';
import { type Translation, withSpecAdditions } from '../translation.ts';
import {
  fieldAt,
  fieldsTree,
  itemsOf,
  listTree,
  mapFields,
  mapServices,
  servicesOfTree,
  type Tree,
  type TreeFields,
  textOf,
  textsOf,
  textTree,
  withFields,
  withPath,
} from '../values/tree.ts';
import { isBuiltIn } from './networks.ts';

/** Lets services find each other under `container_name`, `hostname`, and the names in `links`. */
export const aliases: Translation = {
  translate(original, project) {
    const services = new Map(servicesOfTree(original));
    const requestedAliases = [...services].flatMap(([service, { fields }]) => [
      ...['container_name', 'hostname'].map((field) => ({ service, field, name: textOf(fields.get(field)) ?? '' })),
      ...textsOf(fields.get('links')).map((link) => {
        const [other = '', name = ''] = link.split(':');
        return { service: other, field: 'links', name };
      }),
    ]);
    const additions: SpecAddition[] = [];
    const tree = mapServices(original, (service, serviceName) => {
      let changed = service;
      for (const { field, name } of requestedAliases.filter((one) => one.service === serviceName)) {
        // No alias is added for the service's own name, or for a name with special characters, such as the template
        // `{{.Node.Hostname}}`. Swarm fills in such a template in `hostname`, but not in an alias.
        const next = name === serviceName || !/^[\w.-]+$/.test(name) ? changed : withAlias(changed, name, original);
        if (next !== changed) additions.push({ service: serviceName, field, kind: 'alias', name });
        changed = next;
      }
      return withFields(changed, { container_name: undefined, links: undefined });
    });
    return { tree, ...withSpecAdditions(project, additions) };
  },
};

/**
 * Adds an alias in each network of a service. Returns the service unchanged if it has the alias already, or has no
 * network with DNS names.
 */
export function withAlias(service: TreeFields, alias: string, tree: TreeFields): TreeFields {
  const { place } = service;
  const written = asFields(service.fields.get('networks') ?? listTree([], place));
  const networks = written.fields.size > 0 ? written : fieldsTree([['default', textTree('', place, true)]], place);
  const hasIt = [...networks.fields.values()].some((one) => textsOf(fieldAt(one, 'aliases')).includes(alias));
  if (hasIt || [...networks.fields.keys()].every((key) => isBuiltIn(tree, key))) return service;
  const add = (attachment: Tree, key: string): Tree => {
    if (isBuiltIn(tree, key)) return attachment;
    const all = listTree([...itemsOf(fieldAt(attachment, 'aliases')), textTree(alias, place)], place);
    return withPath(attachment.kind === 'fields' ? attachment : fieldsTree([], attachment.place), ['aliases'], all);
  };
  return withFields(service, { networks: mapFields(networks, add) });
}
