import { ADDRESS_LABELS, HOST_LABELS, PRIVATE_LABELS } from '../../../base/names.ts';
import { labelsIn } from '../labels.ts';
import { fieldAt, fieldsOf, type Tree, type TreeFields } from '../values/tree.ts';

export const ADDRESS_LABEL_NAMES: readonly string[] = Object.values({ ...ADDRESS_LABELS, ...PRIVATE_LABELS });

/** The labels of a service that give it an address, by name. Not those of its containers. */
export function addressLabelsOf(service: Tree | undefined): ReadonlyMap<string, Tree> {
  return new Map(
    [...labelsIn(fieldAt(service, 'deploy', 'labels'))].filter(([name]) => ADDRESS_LABEL_NAMES.includes(name)),
  );
}

/** Whether a service has a public or a private host. */
export function wantsAddress(service: Tree | undefined): boolean {
  const labels = addressLabelsOf(service);
  return HOST_LABELS.some((name) => labels.has(name));
}

/** Whether a service of the files wants an address. */
export function wantAddresses(tree: TreeFields): boolean {
  return [...fieldsOf(tree.fields.get('services')).values()].some(wantsAddress);
}
