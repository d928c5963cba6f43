/** Compares two versions of a service by what people have written, without what Everswarm adds by itself. */

import {
  ADDRESS_LABELS,
  BALANCER_CHECK_LABELS,
  JOB_LABELS,
  KEEPALIVE_LABEL,
  NOTIFY_LABEL,
  PRIVATE_LABELS,
  REPLICA_LABELS,
  ROLE_LABEL,
} from '../../../base/names.ts';
import { parseDiskConstraint } from '../../../cluster/disks/labels.ts';
import { MOUNT_LABEL_PREFIX } from '../../compose/mounts/labels.ts';
import { withTaskSuffix } from '../../docker/host-names.ts';
import {
  CONSTRAINTS,
  CONTAINER,
  constraintsOf,
  containerOf,
  HOSTNAME,
  MOUNTS,
  mountsOf,
  nameOf,
  type ServiceSpec,
  shortName,
  withValue,
} from '../../docker/service-spec.ts';
import type { DifferenceKind } from '../../docker/spec-parts.ts';
import type { StackNow } from '../../model/stack-plan.ts';
import { withStart } from '../../swarm/specs/check-settings.ts';
import { compareSpecs } from '../../swarm/specs/compare-specs.ts';
import { withoutLock } from '../../swarm/specs/lock-port.ts';
import { toPlainHostName } from '../start/disk-host-name.ts';
import { withCheckOnLoopback } from '../start/own-host-name.ts';
import { withAvoidedMachines } from '../updates/avoid-full-machines.ts';

/** Our labels with which people choose how a service runs. */
const CHOSEN_LABELS: ReadonlySet<string> = new Set([
  ...[ADDRESS_LABELS, JOB_LABELS, REPLICA_LABELS].flatMap((labels) => Object.values(labels)),
  PRIVATE_LABELS.privateHost,
  BALANCER_CHECK_LABELS.balancerCheck,
  KEEPALIVE_LABEL.key,
  NOTIFY_LABEL.key,
  ROLE_LABEL,
]);

/** The defaults for updates come and go with a disk, and have no effect on the running service. */
const IGNORED_KINDS: ReadonlySet<DifferenceKind> = new Set(['image', 'tasks', 'updateConfig', 'rollbackConfig']);

/** Names the settings, besides the image and the volumes, in which two versions differ. The names contain no values. */
export function listNewerSettings(
  present: ServiceSpec,
  former: ServiceSpec,
  { stack, networks }: Pick<StackNow, 'stack' | 'networks'>,
): readonly string[] {
  // Both sides get the same labels of mounts, with which the comparison can name a changed file.
  const mountLabels = pickLabels({ ...former.Labels, ...present.Labels }, (key) => key.startsWith(MOUNT_LABEL_PREFIX));
  const asWritten = (spec: ServiceSpec): ServiceSpec => ({
    ...withoutDefaults(withoutVolumes(spec), shortName(nameOf({ Spec: spec }), stack)),
    Labels: { ...pickLabels(spec.Labels, isChosenLabel), ...mountLabels },
  });
  const isAutoscaled = present.Labels?.[REPLICA_LABELS.range] !== undefined;
  return compareSpecs(asWritten(present), asWritten(former), networks)
    .filter(({ kind }) => !IGNORED_KINDS.has(kind) && !(kind === 'replicas' && isAutoscaled))
    .map(({ what }) => what);
}

const isChosenLabel = (key: string): boolean => !key.startsWith('everswarm.') || CHOSEN_LABELS.has(key);

function pickLabels(labels: ServiceSpec['Labels'], isWanted: (key: string) => boolean): Record<string, string> {
  return Object.fromEntries(Object.entries(labels ?? {}).filter(([key]) => isWanted(key)));
}

function withoutVolumes(given: ServiceSpec): ServiceSpec {
  const mounts = mountsOf(given).filter(({ Type }) => Type !== 'volume');
  const constraints = constraintsOf(withAvoidedMachines(given, [])).filter(
    (one) => parseDiskConstraint(one) === undefined,
  );
  const spec = withValue(withValue(withoutLock(given), MOUNTS, mounts), CONSTRAINTS, constraints);
  return withValue(spec, ['TaskTemplate', 'Placement', 'MaxReplicas'], undefined);
}

function withoutDefaults(given: ServiceSpec, name: string): ServiceSpec {
  const { Hostname, Labels } = containerOf(given);
  const defaultHostNames = [name, toPlainHostName(name)].flatMap((one) => [one, withTaskSuffix(one)]);
  const { MaxAttempts: _, Condition, ...policy } = given.TaskTemplate?.RestartPolicy ?? {};
  let spec = withCheckOnLoopback(withStart(given, undefined, undefined), name);
  spec = withValue(spec, HOSTNAME, defaultHostNames.includes(Hostname ?? '') ? undefined : Hostname);
  spec = withValue(spec, [...CONTAINER, 'Labels'], pickLabels(Labels, isChosenLabel));
  return withValue(spec, ['TaskTemplate', 'RestartPolicy'], {
    ...policy,
    Condition: Condition === 'none' ? 'none' : 'any',
  });
}
