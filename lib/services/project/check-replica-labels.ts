import { REPLICA_LABELS, VOLUME_LABELS } from '../../base/names.ts';
import { REPLICA_LIMITS, type ReplicaProblem, readReplicaLabels } from '../../cluster/replicas/labels.ts';
import type { Bundle } from '../compose/bundle.ts';
import { labelsIn } from '../compose/labels.ts';
import type { LocalFiles } from '../compose/local-files.ts';
import { isSharedVolume, parseMountEntry } from '../compose/mounts/binds.ts';
import { parsePortEntry } from '../compose/ports.ts';
import {
  fieldAt,
  fieldsOf,
  itemsOf,
  servicesOfTree,
  type Tree,
  type TreeFields,
  textOf,
} from '../compose/values/tree.ts';
import type { ServiceProblem } from '../model/stack-plan.ts';
import { clampReplicas } from '../swarm/specs/scaling-of.ts';

const { range: RANGE, cpu: CPU } = REPLICA_LABELS;
const { disposable: DISPOSABLE, shared: SHARED } = VOLUME_LABELS;
const LABELS = ['deploy', 'labels'] as const;
const RESERVED = ['deploy', 'resources', 'reservations', 'cpus'] as const;
const LIMIT = ['deploy', 'resources', 'limits', 'cpus'] as const;
const REMOVE = `remove ${RANGE} and ${CPU}`;

type Files = Pick<Bundle, 'tree' | 'results'>;

/**
 * Checks the labels with which a service asks to autoscale by CPU, and reports what would prevent that, such as a
 * missing CPU reservation or a volume with a disk (docs/apps/replicas.md).
 */
export function checkReplicaLabels(files: Files, { problems, notes }: Pick<LocalFiles, 'problems' | 'notes'>): void {
  for (const [name, service] of servicesOfTree(files.tree)) {
    const labels = labelsIn(fieldAt(service, ...LABELS));
    const misplaced = [RANGE, CPU].filter((key) => labelsIn(fieldAt(service, 'labels')).has(key) && !labels.has(key));
    if (misplaced.length > 0) {
      notes.push(
        `${name}: the controller doesn't see labels of containers; move ${misplaced.join(' and ')} to deploy.labels`,
      );
    }
    const scaling = readScaling(service, labels);
    const label = labels.get(RANGE) ?? labels.get(CPU);
    if (scaling === undefined || label === undefined) continue;
    const all = [
      ...(scaling.problems ?? []).flatMap((problem) => describeReplicaProblem(problem, service) ?? []),
      ...(endsByItself(name, service, files) ? [ONCE] : []),
      ...findVolumesWithDisk(service, files.tree),
    ];
    for (const { path, value, found, remedy } of all) {
      const place = (valueAt(service, path) ?? label).place;
      problems.add(place, ['services', name, ...path], value, found, remedy);
    }
    if (scaling.wish !== undefined)
      notes.push(...describeReplicaRange(service, scaling.wish).map((note) => `${name}: ${note}`));
  }
}

function readScaling(service: TreeFields, labels: ReadonlyMap<string, Tree>) {
  const thousandths = (path: readonly string[]) => Math.round(Number(textOf(fieldAt(service, ...path))) * 1000) || 0;
  return readReplicaLabels({
    labels: Object.fromEntries([...labels].map(([key, value]) => [key, textOf(value) ?? ''])),
    mode: readMode(service),
    reserved: thousandths(RESERVED),
    limit: thousandths(LIMIT),
  });
}

function readMode(service: TreeFields): 'job' | 'global' | 'replicated' {
  const mode = textOf(fieldAt(service, 'deploy', 'mode')) ?? '';
  if (mode.endsWith('job')) return 'job';
  return mode === 'global' ? 'global' : 'replicated';
}

/** Finds a field of a service. It also finds a label in `deploy.labels` if that is written as a list. */
function valueAt(service: TreeFields, path: ServiceProblem['path']): Tree | undefined {
  return path[1] === 'labels' ? labelsIn(fieldAt(service, ...LABELS)).get(`${path[2]}`) : fieldAt(service, ...path);
}

function describeReplicaProblem({ about }: ReplicaProblem, service: TreeFields): ServiceProblem | undefined {
  const labels = labelsIn(fieldAt(service, ...LABELS));
  const at = (path: readonly string[], found: string, remedy: string): ServiceProblem => {
    const value = textOf(valueAt(service, path));
    return { path, ...(value !== undefined && { value }), found, remedy };
  };
  const label = (key: string, found: string, remedy: string): ServiceProblem =>
    at([...LABELS, key], labels.has(key) ? found : `is missing, and ${key === CPU ? RANGE : CPU} needs it`, remedy);
  switch (about) {
    case 'range':
      return label(
        RANGE,
        'is not a range of replicas',
        `the fewest and then the most, from 1 to ${REPLICA_LIMITS.replicas}, such as 2-10`,
      );
    case 'cpu':
      return label(
        CPU,
        'is not a percentage',
        'the share of its reservation that a task should use, from 1% to 100%, such as 60%',
      );
    case 'reservation': {
      const found = fieldAt(service, ...RESERVED) === undefined ? 'is missing' : 'is too little';
      const remedy = `what one task needs, at least ${REPLICA_LIMITS.leastReserved / 1000}, such as '0.5'`;
      return at(RESERVED, `${found}, and ${CPU} is a share of it`, remedy);
    }
    case 'limit':
      return at(
        LIMIT,
        `is so low that a task can't use much more than ${CPU}, so the service would never grow`,
        `a higher limit, or a lower ${CPU}`,
      );
    case 'mode':
      return at(['deploy', 'mode'], 'has no number of replicas that could autoscale', `replicated, or ${REMOVE}`);
    case 'schedule':
      return at([...LABELS, RANGE], 'is for a service that stays up, but this is a job', `no schedule, or ${REMOVE}`);
    case 'volume':
      // Nothing to report here: this problem means that the Compose file sets a disk's label by hand, which
      // `checkVolumeLabels` already refuses.
      return undefined;
  }
}

const ONCE: ServiceProblem = {
  path: [...LABELS, RANGE],
  found: 'is for a service that stays up, but this one runs once',
  remedy: `a service that Swarm restarts and for whose end no other one waits, or ${REMOVE}`,
};

function endsByItself(name: string, service: TreeFields, { results }: Files): boolean {
  const policy = fieldAt(service, 'deploy', 'restart_policy');
  const once = results.order?.once.get(name);
  if (policy === undefined) return once !== undefined;
  return once?.isAwaited === true || textOf(fieldAt(policy, 'condition')) === 'none';
}

/**
 * Reports the volumes with a disk that an autoscaled service mounts. A volume with its own driver or options can be
 * shared, as NFS is.
 */
function findVolumesWithDisk(service: TreeFields, tree: TreeFields): readonly ServiceProblem[] {
  const mayLose = (labels: Tree | undefined) => textOf(labelsIn(labels).get(DISPOSABLE.key)) === DISPOSABLE.value;
  if (mayLose(fieldAt(service, ...LABELS))) return [];
  const entries = itemsOf(service.fields.get('volumes'));
  const shares = entries.some((entry) => isSharedVolume(fieldAt(tree, 'volumes', parseMountEntry(entry).source)));
  return entries.flatMap((entry, index) => {
    const { type, source, isReadOnly } = parseMountEntry(entry);
    const volume = fieldAt(tree, 'volumes', source);
    const isLocal = (textOf(fieldAt(volume, 'driver')) ?? 'local') === 'local';
    const hasDriver = !isLocal || fieldsOf(fieldAt(volume, 'driver_opts')).size > 0;
    if (type !== 'volume' || source === '' || hasDriver || mayLose(fieldAt(volume, 'labels'))) return [];
    if (isSharedVolume(volume) || (shares && isReadOnly)) return [];
    return {
      path: ['volumes', index],
      value: source,
      found: `is a volume with a disk, which only one task may use, but ${RANGE} adds and removes tasks`,
      remedy:
        `another service for the data, or the volume's label \`${DISPOSABLE.key}: ${DISPOSABLE.value}\`. ` +
        `For files such as uploads, use \`${SHARED.key}: ${SHARED.value}\``,
    };
  });
}

function describeReplicaRange(
  service: TreeFields,
  range: { readonly min: number; readonly max: number },
): readonly string[] {
  const { min, max } = range;
  const declared = Number(textOf(fieldAt(service, 'deploy', 'replicas')) ?? min);
  const port = itemsOf(service.fields.get('ports'))
    .flatMap((entry) => parsePortEntry(entry) ?? [])
    .find(({ mode, published }) => mode === 'host' && published !== undefined);
  const first = clampReplicas(declared, range);
  return [
    ...(declared > 0 && first !== declared
      ? [`replicas: ${declared} is outside ${min}-${max}, so a new service starts with ${first}`]
      : []),
    ...(port === undefined || max === 1
      ? []
      : [
          `port ${port.published} has mode: host, so each replica needs a machine of its own; ` +
            `remove the mode to share machines`,
        ]),
  ];
}
