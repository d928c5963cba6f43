import { ADDRESS_LABELS } from '../../../base/names.ts';
import { labelsIn } from '../labels.ts';
import { fieldAt, fieldsOf, type Tree, type TreeFields } from '../values/tree.ts';

const NAMES: readonly string[] = Object.values(ADDRESS_LABELS);

/** The labels of a service that give it an address, by name. Not those of its containers. */
export function addressLabelsOf(service: Tree): ReadonlyMap<string, Tree> {
  return new Map([...labelsIn(fieldAt(service, 'deploy', 'labels'))].filter(([name]) => NAMES.includes(name)));
}

/** Whether a service of the files wants an address. */
export function wantAddresses(tree: TreeFields): boolean {
  return [...fieldsOf(tree.fields.get('services')).values()].some((service) =>
    addressLabelsOf(service).has(ADDRESS_LABELS.host),
  );
}
