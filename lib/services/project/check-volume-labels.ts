import { DISK_LABEL_PREFIX, VOLUME_LABELS } from '../../base/names.ts';
import { suggest } from '../../base/text/suggest.ts';
import { labelsIn } from '../compose/labels.ts';
import type { LocalFiles } from '../compose/local-files.ts';
import { fieldAt, fieldsOf, type TreeFields, textOf } from '../compose/values/tree.ts';
import { readSize } from '../swarm/specs/disk-size.ts';

const { size, disposable, shared } = VOLUME_LABELS;
const KNOWN: readonly string[] = [size, disposable.key];
/**
 * The value of a volume's label that asks for the default, which is to keep the data. It exists so that a variable can
 * choose: `${DATA:-kept}`.
 */
const KEPT = 'kept';

type Reports = Pick<LocalFiles, 'problems' | 'notes'>;

/** Whether the files declare a named volume. */
export function hasVolumes(tree: TreeFields): boolean {
  return fieldsOf(tree.fields.get('volumes')).size > 0;
}

/** Reports labels for volumes that are invalid, or would have no effect. An empty label counts as none. */
export function checkVolumeLabels(tree: TreeFields, reports: Reports): void {
  checkVolumes(tree, reports);
  checkServices(tree, reports);
}

function checkVolumes(tree: TreeFields, { problems, notes }: Reports): void {
  for (const [name, volume] of fieldsOf(tree.fields.get('volumes'))) {
    for (const [label, value] of labelsIn(fieldAt(volume, 'labels'))) {
      const text = textOf(value) ?? '';
      const mistake = text === '' ? undefined : checkLabelValue(label, text);
      if (mistake !== undefined) {
        problems.add(value.place, ['volumes', name, 'labels', label], text, mistake.found, mistake.remedy);
      }
      const note = describeUnknownLabel(label);
      if (note !== undefined) notes.push(`volumes.${name}: ${note}`);
    }
  }
}

/** Returns a note if a volume's label looks like one of Everswarm's, but isn't. */
function describeUnknownLabel(label: string): string | undefined {
  if (KNOWN.includes(label) || !/^everswarm[._-]/i.test(label)) return undefined;
  const ending = withoutPrefix(label);
  const isKindOfData = [disposable, shared].some(({ value }) => value === ending);
  const meant = suggest(ending, KNOWN.map(withoutPrefix)) ?? (isKindOfData ? withoutPrefix(disposable.key) : undefined);
  const hint = meant === undefined ? `a volume can have ${KNOWN.join(' and ')}` : `did you mean everswarm.${meant}?`;
  return `the label ${label} has no effect; ${hint}`;
}

function withoutPrefix(label: string): string {
  return label.slice('everswarm.'.length);
}

function checkLabelValue(label: string, text: string): { readonly found: string; readonly remedy: string } | undefined {
  if (label === size) {
    const read = readSize(text);
    return 'found' in read ? read : undefined;
  }
  if (label !== disposable.key || [disposable.value, shared.value, KEPT].includes(text)) return undefined;
  return {
    found: 'is not a kind of data',
    remedy: `${disposable.value} if the data may be lost, ${shared.value} if several tasks may use it at once, or ${KEPT}`,
  };
}

function checkServices(tree: TreeFields, { problems, notes }: Reports): void {
  for (const [name, service] of fieldsOf(tree.fields.get('services'))) {
    const deployLabels = labelsIn(fieldAt(service, 'deploy', 'labels'));
    for (const [label, { place }] of deployLabels) {
      if (!label.startsWith(DISK_LABEL_PREFIX)) continue;
      const remedy = `the label ${size} on the volume to size its disk, or \`everswarm volumes move\` to move the disk`;
      problems.add(place, ['services', name, 'deploy', 'labels', label], undefined, 'is set by `deploy`', remedy);
    }
    const ofContainers = labelsIn(fieldAt(service, 'labels'));
    const misplaced = KNOWN.filter((label) => ofContainers.has(label) || (label === size && deployLabels.has(label)));
    for (const label of misplaced) {
      notes.push(`services.${name}: the label ${label} has no effect here; set it below the top-level \`volumes\``);
    }
  }
}
