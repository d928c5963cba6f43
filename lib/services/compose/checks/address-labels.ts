import { ADDRESS_LABELS, BALANCER_CHECK_LABELS, HOST_LABELS, PRIVATE_LABELS } from '../../../base/names.ts';
import { labelsIn } from '../labels.ts';
import { fieldAt, fieldsOf, type Tree, type TreeFields } from '../values/tree.ts';

export const ADDRESS_LABEL_NAMES: readonly string[] = [
  ...Object.values({ ...ADDRESS_LABELS, ...PRIVATE_LABELS }),
  BALANCER_CHECK_LABELS.balancerCheck,
];

/** Returns the labels below `deploy.labels` that give a service a URL. Labels of its containers don't count. */
export function addressLabelsOf(service: Tree | undefined): ReadonlyMap<string, Tree> {
  return new Map(
    [...labelsIn(fieldAt(service, 'deploy', 'labels'))].filter(([name]) => ADDRESS_LABEL_NAMES.includes(name)),
  );
}

/** Whether a service asks for a URL, with a label for a public or a private host name such as `everswarm.host`. */
export function wantsAddress(service: Tree | undefined): boolean {
  const labels = addressLabelsOf(service);
  return HOST_LABELS.some((name) => labels.has(name));
}

/** Whether any service of the Compose files asks for a URL, with a label for a public or a private host name. */
export function hasServiceWithHost(tree: TreeFields): boolean {
  return [...fieldsOf(tree.fields.get('services')).values()].some(wantsAddress);
}
