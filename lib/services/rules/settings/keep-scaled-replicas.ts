import { REPLICA_LABELS } from '../../../base/names.ts';
import { counted } from '../../../base/text/words.ts';
import { replicasOf } from '../../docker/spec-parts.ts';
import { runsOnce, STOPPED_AT_LABEL } from '../../swarm/specs/condition.ts';
import { clampReplicas, parseScalingLabels, scalingOf, withReplicasInBounds } from '../../swarm/specs/scaling-of.ts';
import { asLine } from '../findings.ts';
import type { ServiceCheck, ServiceRule } from '../rule.ts';

/** Leaves the number of replicas of an autoscaling service to the controller (docs/apps/replicas.md). */
export const keepAutoscaledReplicas: ServiceRule = ({ spec, current }) => {
  const currentScaling = scalingOf(current);
  const plannedScaling = scalingOf(spec);
  const present = current && replicasOf(current);
  const declared = replicasOf(spec);
  if (declared === undefined || (currentScaling === undefined && plannedScaling === undefined)) return {};
  const fixed = { min: declared, max: declared };
  if (plannedScaling === undefined) {
    return { bounds: fixed, findings: [asLine(`no longer follows CPU, and stays at ${counted(declared, 'replica')}`)] };
  }
  if (declared === 0) return { bounds: fixed, findings: [asLine("doesn't follow CPU while it has replicas: 0")] };
  const { min, max, target } = plannedScaling;
  // The fewest replicas that the service gets with this update. A service that begins to autoscale gets at least the
  // `replicas` of its Compose file, and a service that `rollback --restore` has stopped gets the number that it had.
  // Neither must drop to the minimum of its range.
  const least = currentScaling === undefined ? declared : Number(current?.Labels?.[STOPPED_AT_LABEL]) || min;
  const bounds = { min: clampReplicas(least, plannedScaling), max };
  const rule = `autoscales by CPU with ${min}-${max} replicas, target ${target}% of the reservation`;
  if (present === undefined) {
    return {
      spec: withReplicasInBounds(spec, declared, bounds),
      findings: [asLine(`${rule}; starts with ${bounds.min}`)],
    };
  }
  const isSame = currentScaling?.min === min && currentScaling.max === max && currentScaling.target === target;
  return { spec: withReplicasInBounds(spec, present, bounds), bounds, findings: isSame ? [] : [asLine(rule)] };
};

/**
 * Refuses autoscaling for a service that has a disk or runs once. The Compose files may show neither, because both can
 * come from the running service.
 */
export const checkScaling: ServiceCheck = ({ spec }) => {
  const reading = parseScalingLabels(spec);
  const hasDisk = reading?.problems?.some(({ about }) => about === 'volume') === true;
  if (reading === undefined || !(hasDisk || runsOnce(spec))) return [];
  const path = ['deploy', 'labels', REPLICA_LABELS.range];
  const [found, remedy] = hasDisk
    ? ['is for a service without a disk, because a disk serves one task', 'another service for the data']
    : ['is for a service that stays up, but this one was deployed to run once', '`restart: always`'];
  return [{ kind: 'cannotStart', problem: { path, found, remedy: `${remedy}, or remove the labels` } }];
};
