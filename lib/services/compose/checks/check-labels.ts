import {
  ADDRESS_LABELS,
  KEEPALIVE_LABEL,
  NOTIFY_LABEL,
  PRIVATE_LABELS,
  RELEASE_LABEL,
  ROLE_LABEL,
} from '../../../base/names.ts';
import { NAME } from '../../../spec/read/fields.ts';
import { labelsIn } from '../labels.ts';
import type { ComposeProblems } from '../problems.ts';
import { splitCommandWords } from '../values/command-words.ts';
import { fieldAt, fieldsOf, type Tree, type TreeFields, textOf } from '../values/tree.ts';
import { ADDRESS_LABEL_NAMES, addressLabelsOf, wantsAddress } from './address-labels.ts';

type Service = readonly [name: string, service: Tree];

/**
 * Reports Everswarm's labels that are misplaced or have an invalid value, so that they would not do what their author
 * expects.
 */
export function checkLabels(tree: TreeFields, problems: ComposeProblems): void {
  for (const check of [checkAddress, checkRelease, checkNotify, checkKeepalive, checkRole]) {
    for (const service of fieldsOf(tree.fields.get('services'))) check(service, problems);
  }
}

function checkAddress([name, service]: Service, problems: ComposeProblems): void {
  const labels = { keys: ADDRESS_LABEL_NAMES, effect: "the load balancer doesn't see it" };
  const addressLabels = addressLabelsOf(service);
  if (reportMisplaced([name, service], labels, problems) || wantsAddress(service)) return;
  for (const [label, { place }] of addressLabels) {
    const isPrivate = label === PRIVATE_LABELS.key || label === PRIVATE_LABELS.allow;
    const found = `has no effect without the label ${isPrivate ? PRIVATE_LABELS.privateHost : ADDRESS_LABELS.host}`;
    problems.add(place, ['services', name, 'deploy', 'labels', label], undefined, found, 'both, or remove it');
  }
}

function checkRelease([name, service]: Service, problems: ComposeProblems): void {
  reportMisplaced([name, service], { keys: [RELEASE_LABEL], effect: '`deploy` would not run it' }, problems);
  const label = labelsIn(fieldAt(service, 'deploy', 'labels')).get(RELEASE_LABEL);
  if (label === undefined) return;
  const path = ['services', name, 'deploy', 'labels', RELEASE_LABEL];
  const text = textOf(label) ?? '';
  const split = splitCommandWords(text);
  if ('found' in split) problems.add(label.place, path, text || undefined, split.found, split.remedy);
}

function checkNotify(service: Service, problems: ComposeProblems): void {
  reportMisplaced(service, { keys: [NOTIFY_LABEL.key], effect: 'the controller would not see it' }, problems);
  checkSwitch(service, { ...NOTIFY_LABEL, purpose: 'to get no messages about this service' }, problems);
}

function checkKeepalive(service: Service, problems: ComposeProblems): void {
  const label = { ...KEEPALIVE_LABEL, purpose: "to keep Linux's own TCP settings" };
  checkSwitch(service, label, problems);
  // The machines read this label from the containers, so it works there too.
  checkSwitch(service, { ...label, field: ['labels'] }, problems);
}

/** A label that is either on or off. */
interface SwitchLabel {
  readonly key: string;
  readonly on: string;
  readonly off: string;
  /** Why somebody would turn the label off, for error messages. */
  readonly purpose: string;
  /** The service's field that has the label. @default `deploy.labels` */
  readonly field?: readonly string[];
}

function checkSwitch([name, service]: Service, switchLabel: SwitchLabel, problems: ComposeProblems): void {
  const { key, on, off, purpose, field = ['deploy', 'labels'] } = switchLabel;
  const label = labelsIn(fieldAt(service, ...field)).get(key);
  const text = label && textOf(label);
  if (label === undefined || text === on || text === off) return;
  const path = ['services', name, ...field, key];
  const remedy = `"${off}" ${purpose}, or "${on}"`;
  problems.add(label.place, path, text || undefined, `is neither "${on}" nor "${off}"`, remedy);
}

function checkRole([name, service]: Service, problems: ComposeProblems): void {
  reportMisplaced([name, service], { keys: [ROLE_LABEL], effect: 'the service would get no role' }, problems);
  const label = labelsIn(fieldAt(service, 'deploy', 'labels')).get(ROLE_LABEL);
  const text = (label && textOf(label)) ?? '';
  if (label === undefined || NAME.test(text)) return;
  const path = ['services', name, 'deploy', 'labels', ROLE_LABEL];
  const remedy = 'one name from `roles` in swarm.yaml, such as `shop` (`everswarm docs roles`)';
  problems.add(label.place, path, text || undefined, 'is not the name of a role', remedy);
}

/**
 * Reports the labels in `keys` that are below `labels` instead of `deploy.labels`, and returns whether it found any.
 */
function reportMisplaced(
  [name, service]: Service,
  { keys, effect }: { readonly keys: readonly string[]; readonly effect: string },
  problems: ComposeProblems,
): boolean {
  const deployLabels = labelsIn(fieldAt(service, 'deploy', 'labels'));
  const misplaced = [...labelsIn(fieldAt(service, 'labels'))].filter(
    ([key]) => keys.includes(key) && !deployLabels.has(key),
  );
  for (const [key, { place }] of misplaced) {
    const found = `is a label of the containers, so ${effect}`;
    problems.add(place, ['services', name, 'labels', key], undefined, found, 'it under `deploy: labels:`');
  }
  return misplaced.length > 0;
}
