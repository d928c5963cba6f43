import { isDeepStrictEqual } from 'node:util';
import type { Json } from '../../../base/json-value.ts';
import { JOB_LABELS, PROJECT_LABEL, TRANSLATED_LABEL, VARIABLES_LABEL } from '../../../base/names.ts';
import { isObject } from '../../../spec/read/is-object.ts';
import { COPIED_LABEL_PREFIX, MOUNT_LABEL_PREFIX } from '../../compose/mounts/labels.ts';
import { containerOf, imageOf, type ServiceSpec } from '../../docker/service-spec.ts';
import {
  type DifferenceKind,
  FORCE_UPDATE,
  REPLICAS,
  replicasOf,
  type SpecDifference,
  serviceModeOf,
  withNamedNetworks,
  withoutDigest,
} from '../../docker/spec-parts.ts';
import { CHECK, hasStartMargin, ownStartPeriodOf } from './check-settings.ts';
import { listMountedFileChanges, splitFiles } from './compare-files.ts';
import { listScheduleChanges } from './job-template.ts';
import { lockPortOf, withoutLock } from './lock-port.ts';

/** Maps the paths in a service's spec to their names in Compose files. The first path that matches decides. */
const FIELDS: readonly (readonly [path: string, what: string])[] = [
  ['TaskTemplate.ContainerSpec.Command', 'entrypoint'],
  ['TaskTemplate.ContainerSpec.Args', 'command'],
  ['TaskTemplate.ContainerSpec.Mounts', 'volumes'],
  ['TaskTemplate.ContainerSpec.Secrets', 'secrets'],
  ['TaskTemplate.ContainerSpec.Configs', 'configs'],
  ['TaskTemplate.ContainerSpec.Healthcheck', 'healthcheck'],
  ['TaskTemplate.ContainerSpec.StopGracePeriod', 'stop_grace_period'],
  ['TaskTemplate.ContainerSpec.Labels', 'container labels'],
  ['TaskTemplate.ContainerSpec', 'container settings'],
  ['TaskTemplate.Resources', 'resources'],
  ['TaskTemplate.RestartPolicy', 'restart_policy'],
  ['TaskTemplate.Placement', 'placement'],
  ['TaskTemplate.Networks', 'networks'],
  ['TaskTemplate.LogDriver', 'logging'],
  ['TaskTemplate', 'task settings'],
  ['UpdateConfig', 'update_config'],
  ['RollbackConfig', 'rollback_config'],
  ['EndpointSpec', 'ports'],
  ['Labels', 'labels'],
  ['Mode', 'mode'],
];

/**
 * The fields of a service's spec that the general comparison skips, because they are compared separately, or only
 * follow from other fields.
 */
const COMPARED_SEPARATELY: ReadonlySet<string> = new Set([
  ...[REPLICAS, FORCE_UPDATE].map((path) => path.join('.')),
  'TaskTemplate.ContainerSpec.Image',
  'TaskTemplate.ContainerSpec.Env',
  'TaskTemplate.Placement.Platforms',
  'Labels.com.docker.stack.image',
  `Labels.${TRANSLATED_LABEL}`,
  `Labels.${PROJECT_LABEL}`,
  `Labels.${VARIABLES_LABEL}`,
  ...Object.values(JOB_LABELS).map((label) => `Labels.${label}`),
]);

/**
 * Lists what an update from one spec to another would change. The list is empty if the specs mean the same to Swarm,
 * which fills in defaults that the Docker command line leaves out.
 * @param networks names by ID, because the engine stores the IDs of the networks
 */
export function compareSpecs(
  from: ServiceSpec,
  to: ServiceSpec,
  networks: ReadonlyMap<string, string>,
): readonly SpecDifference[] {
  const oldParts = splitFiles(from);
  const newParts = splitFiles(to);
  const before = withNamedNetworks(oldParts.rest, networks);
  const after = withNamedNetworks(newParts.rest, networks);
  const differences: SpecDifference[] = [];
  const oldImage = imageOf(before);
  const newImage = imageOf(after);
  // The image counts as unchanged if the new spec has the same name but no digest. That only means that the registry
  // did not answer, which is no reason to replace the tasks.
  if (oldImage !== newImage && withoutDigest(oldImage) !== newImage) {
    differences.push({ kind: 'image', what: 'image', ...describeImageChange(oldImage, newImage) });
  }
  const oldMode = serviceModeOf(before);
  const newMode = serviceModeOf(after);
  if (oldMode !== newMode) differences.push({ kind: 'mode', what: 'mode', from: oldMode, to: newMode });
  const oldReplicas = replicasOf(before);
  const newReplicas = replicasOf(after);
  if (oldReplicas !== undefined && newReplicas !== undefined && oldReplicas !== newReplicas) {
    differences.push({ kind: 'replicas', what: 'replicas', from: `${oldReplicas}`, to: `${newReplicas}` });
  }
  differences.push(...listVariableChanges(before, after));
  differences.push(...listMountedFileChanges(oldParts, newParts), ...listScheduleChanges(before, after));
  const old = flatten(withoutLock(before));
  const fresh = flatten(withoutLock(after));
  const changed = [...new Set([...old.keys(), ...fresh.keys()])].filter(
    (path) => !isDeepStrictEqual(old.get(path), fresh.get(path)),
  );
  if (changed.includes(FORCE_UPDATE.join('.'))) differences.push({ kind: 'tasks', what: 'tasks', to: 'start again' });
  const marginPaths = differsByStartMargin(before, after) ? START_PATHS : [];
  const isShown = (path: string): boolean =>
    COMPARED_SEPARATELY.has(path) || marginPaths.includes(path) || (oldMode !== newMode && path.startsWith('Mode.'));
  for (const path of changed.filter((one) => !isShown(one))) {
    const what = nameComposeField(path);
    if (!differences.some((one) => one.what === what)) differences.push({ kind: classifyField(path), what });
  }
  // The margin in the start period comes with a service's first update. Nobody has edited the health check, so the
  // margin is listed as a difference only if nothing else changes.
  if (differences.length === 0 && marginPaths.length > 0) return [{ kind: 'other', what: 'healthcheck' }];
  // A service with a disk publishes a host port that keeps a second task off the disk. That port comes and goes with
  // the disk, so it is listed as a difference only if nothing else changes.
  const isOnlyLock = differences.length === 0 && lockPortOf(before) !== lockPortOf(after);
  return isOnlyLock ? [{ kind: 'other', what: 'the port that guards its disk' }] : differences;
}

const START_PATHS = ['StartPeriod', 'StartInterval'].map((field) => [...CHECK, field].join('.'));

/** Whether only one spec has the margin in its start period, and the other spec sets no other start period. */
function differsByStartMargin(a: ServiceSpec, b: ServiceSpec): boolean {
  const [withMargin, other] = hasStartMargin(a) ? [a, b] : [b, a];
  if (!hasStartMargin(withMargin) || hasStartMargin(other)) return false;
  return [0, ownStartPeriodOf(withMargin)].includes(ownStartPeriodOf(other));
}

function nameComposeField(path: string): string {
  if (path.startsWith(`Labels.${MOUNT_LABEL_PREFIX}`)) return 'volumes';
  const [, folder] = path.split(`TaskTemplate.ContainerSpec.Labels.${COPIED_LABEL_PREFIX}`);
  if (folder !== undefined) return `files in ${folder}`;
  return FIELDS.find(([prefix]) => path === prefix || path.startsWith(`${prefix}.`))?.[1] ?? path;
}

const KINDS_OF_FIELDS: ReadonlyMap<string, DifferenceKind> = new Map([
  ['UpdateConfig', 'updateConfig'],
  ['RollbackConfig', 'rollbackConfig'],
  ['EndpointSpec', 'ports'],
  ['Mode', 'mode'],
]);

function classifyField(path: string): DifferenceKind {
  const [field = ''] = path.split('.');
  return KINDS_OF_FIELDS.get(field) ?? 'other';
}

/** Describes a change of image by the two names without digests, or in words if only the digest differs. */
function describeImageChange(from: string, to: string): Pick<SpecDifference, 'from' | 'to' | 'digestChange'> {
  const oldName = withoutDigest(from);
  const newName = withoutDigest(to);
  if (oldName !== newName) return { from: oldName, to: newName };
  if (from === oldName) return { from: oldName, to: 'the build that the registry has now', digestChange: 'pinned' };
  return { from: oldName, to: 'a newer build of it', digestChange: 'newerBuild' };
}

/** Lists the changed variables by name only, because a value can be a secret. */
function listVariableChanges(from: ServiceSpec, to: ServiceSpec): readonly SpecDifference[] {
  const old = parseVariables(from);
  const fresh = parseVariables(to);
  return [...new Set([...old.keys(), ...fresh.keys()])]
    .filter((name) => old.get(name) !== fresh.get(name))
    .map((name) => {
      if (!old.has(name)) return { kind: 'variable', what: `variable ${name}`, to: 'added' };
      return { kind: 'variable', what: `variable ${name}`, to: fresh.has(name) ? 'changed' : 'removed' };
    });
}

function parseVariables(spec: ServiceSpec): ReadonlyMap<string, string> {
  return new Map(containerOf(spec).Env?.map((one) => /^([^=]*)=?(.*)$/s.exec(one)?.slice(1) as [string, string]));
}

/** The values that Swarm uses for missing fields: github.com/moby/swarmkit, api/defaults/service.go */
const DEFAULTS: Readonly<Record<string, Json>> = {
  'Mode.Replicated.Replicas': 1,
  'TaskTemplate.Runtime': 'container',
  'TaskTemplate.ContainerSpec.Isolation': 'default',
  'TaskTemplate.ContainerSpec.StopGracePeriod': 10_000_000_000,
  'TaskTemplate.RestartPolicy.Condition': 'any',
  'TaskTemplate.RestartPolicy.Delay': 5_000_000_000,
  'EndpointSpec.Mode': 'vip',
  'EndpointSpec.Ports.Protocol': 'tcp',
  'EndpointSpec.Ports.PublishMode': 'ingress',
  'UpdateConfig.Parallelism': 1,
  'UpdateConfig.FailureAction': 'pause',
  'UpdateConfig.Order': 'stop-first',
  'RollbackConfig.Parallelism': 1,
  'RollbackConfig.FailureAction': 'pause',
  'RollbackConfig.Order': 'stop-first',
};

/** Flattens a spec into values by dotted path, and leaves out default values. A list counts as one value. */
function flatten(spec: ServiceSpec): ReadonlyMap<string, Json> {
  const values = new Map<string, Json>();
  const add = (value: Json, path: string): void => {
    if (isObject(value)) {
      for (const [key, inner] of Object.entries(value)) add(inner, path === '' ? key : `${path}.${key}`);
    } else if (!isDefault(value, path)) {
      values.set(path, compact(value, path));
    }
  };
  add(spec, '');
  return values;
}

/** Whether a value means the same as a missing field. Go omits zero values, except for the fields in `DEFAULTS`. */
function isDefault(value: Json, path: string): boolean {
  if (value === null || value === '') return true;
  if (path in DEFAULTS) return value === DEFAULTS[path];
  return value === false || value === 0 || (Array.isArray(value) && value.length === 0);
}

/** Removes the fields with default values, also from the objects in a list. */
function compact(value: Json, path: string): Json {
  if (Array.isArray(value)) return value.map((item) => compact(item, path));
  if (!isObject(value)) return value;
  const fields = Object.entries(value).flatMap(([key, inner]) => {
    const compacted = compact(inner, `${path}.${key}`);
    const isEmpty = isObject(compacted) && Object.keys(compacted).length === 0;
    return isEmpty || isDefault(compacted, `${path}.${key}`) ? [] : [[key, compacted] as const];
  });
  return Object.fromEntries(fields);
}
