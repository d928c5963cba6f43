import { type AwsDelay, findAwsDelay } from '../../../cluster/aws-delays.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import { type Group, isLive, slotOfLogicalId } from '../../../cluster/groups/groups.ts';
import { findLogicalIdState, type LogicalIdState, listNeededLogicalIds } from '../../../cluster/groups/logical-ids.ts';
import { judgeLaunchOutcome } from '../../../cluster/launches/launches.ts';
import type { EbsVolumeSeen, InstanceSeen } from '../../../cluster/seen/observation.ts';
import { findStateVolumeHistory } from '../../../cluster/state-volumes/history.ts';
import { until } from '../../../cluster/waits/wait-kinds.ts';
import type { Draft } from '../draft.ts';
import { judgeLaunchReadiness } from './backoff.ts';
import { planLostStateVolume } from './lost-state-volumes.ts';

/**
 * Device name for the EBS volume with a machine's Docker data. Nitro instances ignore it and show the volume by its id.
 */
export const STATE_DEVICE = '/dev/sdf';

/** A machine's fixed IP address (logical ID), with the group of machines that it belongs to. */
export interface LogicalIdOfGroup {
  readonly group: Group;
  readonly logicalId: string;
}

/**
 * Gives every fixed IP address (logical ID) in `swarm.yaml` one machine, with its own network interface and its own EBS
 * volume (Safety 1, 3). This needs no answer from the Swarm, so it continues without a quorum.
 */
export function fillLogicalIds(cluster: Cluster, draft: Draft): void {
  for (const group of cluster.groups) {
    for (const logicalId of listNeededLogicalIds(cluster, group)) fillLogicalId(cluster, draft, { group, logicalId });
  }
}

export function fillLogicalId(cluster: Cluster, draft: Draft, target: LogicalIdOfGroup): void {
  const { logicalId } = target;
  const place = findLogicalIdState(cluster, logicalId);
  switch (place.kind) {
    case 'unusable':
      draft.hold('attachment', logicalId, place.reason);
      return;
    case 'contested': {
      const ids = place.machines.map((instance) => instance.id).join(', ');
      const reason = `several machines have this logical ID: ${ids}; terminate the wrong one`;
      draft.hold('duplicate', logicalId, reason);
      return;
    }
    case 'without-volume':
      planLostStateVolume(cluster, draft, { ...target, ...place });
      return;
    case 'stranded':
    case 'occupied':
    case 'vacant':
  }
  const missing = cluster.records.missingVolumes.get(logicalId);
  if (missing !== undefined) {
    const { id: volumeId, createdAt = 0, attachedTo } = place.volume;
    const predatesLoss = missing.madeVolumeId !== volumeId && createdAt < missing.since;
    if (missing.givenUp === true && predatesLoss && attachedTo === undefined) {
      const reason = `${volumeId} holds state that a recovery has given up`;
      draft.act({ kind: 'markVolume', volumeId, logicalId, mark: 'stale', reason });
      return;
    }
    draft.act({ kind: 'forgetMissingVolume', logicalId, reason: `${logicalId} has volume ${volumeId}` });
  }
  if (place.kind === 'stranded') planMachineWithLostVolume(cluster, draft, { ...target, ...place });
  else if (place.kind === 'occupied') planOccupied(cluster, draft, { ...target, ...place });
  else planVacant(cluster, draft, { ...target, ...place });
}

interface Occupied extends LogicalIdOfGroup {
  readonly instance: InstanceSeen;
  readonly volume: EbsVolumeSeen;
}

function planMachineWithLostVolume(
  { swarm, records }: Cluster,
  draft: Draft,
  { group, logicalId, instance, volume }: Occupied,
): void {
  const stranded = `${instance.id} waits for a lost volume`;
  // True once a rebuild of the Swarm (`everswarm rescue`) has begun and the managers have been asked for their state.
  // The rebuild discards the managers' earlier machines, so this machine may be terminated even without a quorum.
  const isDiscardedByRebuild = records.recovery?.begunAt !== undefined && swarm.kind !== 'notAsked';
  if (swarm.kind !== 'quorum' && !isDiscardedByRebuild && group.spec.flavor === 'swarm-manager') {
    draft.hold('volume-lost', logicalId, `${stranded}; the controller replaces it once the Swarm has a quorum`);
    return;
  }
  const reason = `${stranded}, and ${logicalId} now has ${volume.id}`;
  draft.act({ kind: 'terminate', instanceIds: [instance.id], reason });
}

function planOccupied(
  cluster: Cluster,
  draft: Draft,
  { logicalId, ...place }: LogicalIdOfGroup & Extract<LogicalIdState, { kind: 'occupied' }>,
): void {
  const { instance, volume } = place;
  const attachedMachine = cluster.instancesById.get(volume.attachedTo ?? '');
  if (
    instance.state === 'running' &&
    attachedMachine !== undefined &&
    attachedMachine.id !== instance.id &&
    isLive(attachedMachine)
  ) {
    const reason = `volume ${volume.id} is attached to the wrong machine, ${attachedMachine.id}; detach it`;
    draft.hold('attachment', logicalId, reason);
    return;
  }
  const delay = findAwsDelay(place);
  if (delay !== undefined) {
    waitBriefly(draft, delay, logicalId);
    return;
  }
  if (volume.attachedTo === instance.id) return;
  draft.act({
    kind: 'attachVolume',
    logicalId,
    instanceId: instance.id,
    volumeId: volume.id,
    deviceName: STATE_DEVICE,
    reason: `${instance.id} runs at ${logicalId} without its volume`,
  });
}

type Vacant = LogicalIdOfGroup & Extract<LogicalIdState, { kind: 'vacant' }>;

function planVacant(cluster: Cluster, draft: Draft, vacant: Vacant): void {
  const { logicalId, machines } = vacant;
  const stopped = machines.find((instance) => instance.state === 'stopped');
  if (stopped !== undefined) {
    const reason = `${stopped.id} is stopped and blocks the address and volume of ${logicalId}`;
    draft.act({ kind: 'terminate', instanceIds: [stopped.id], reason });
    return;
  }
  const delay = findAwsDelay(vacant);
  if (delay === undefined) planLaunch(cluster, draft, vacant);
  else waitBriefly(draft, delay, logicalId);
}

/** Waits for a step of AWS that usually ends within seconds, and after which the next step must follow at once. */
function waitBriefly(draft: Draft, delay: AwsDelay, logicalId: string): void {
  if (draft.waitForAws(delay, logicalId)) draft.hurry();
}

function planLaunch(cluster: Cluster, draft: Draft, { logicalId, group, networkInterface, volume }: Vacant): void {
  // Launch nothing if this plan pauses the group's rollout. The next plan launches the last configuration that worked.
  if (draft.actions.some((action) => action.kind === 'pauseRollout' && action.record.group === group.name)) return;
  const slot = slotOfLogicalId(logicalId);
  const launch = { kind: 'launch' as const, slot, group: group.name, version: group.version };
  const volumeHistory = findStateVolumeHistory(cluster, logicalId, volume);
  const order = {
    kind: 'interface' as const,
    logicalId,
    interfaceId: networkInterface.id,
    volumeId: volume.id,
    ...(volumeHistory !== undefined && { volumeHistory }),
  };
  const outcome = judgeLaunchOutcome(cluster, slot);
  if (outcome.kind === 'never') {
    const reason = `${logicalId} has no machine yet`;
    draft.act({ ...launch, generation: 1, replay: false, failures: 0, order, reason });
    return;
  }
  if (outcome.kind === 'settled') {
    const { record, failures } = outcome;
    const readiness = judgeLaunchReadiness(cluster, group, outcome);
    if (!readiness.ready) {
      draft.hold(readiness.rule, logicalId, readiness.reason, readiness.until);
      return;
    }
    const why = failures > 0 && record.lastError !== undefined ? ` (${record.lastError})` : '';
    const was =
      record.instanceIds.length > 0 ? `${record.instanceIds.join(', ')} is gone${why}` : 'the last launch failed';
    const reason = `${logicalId} has no machine: ${was}`;
    draft.act({ ...launch, ...readiness.next, replay: false, order, reason });
    return;
  }
  if (outcome.kind === 'unseen' && !outcome.replay) {
    draft.wait(until('launchListed', outcome.missing.join(', ')), logicalId);
    draft.hurry();
    return;
  }
  const { generation, failures } = outcome.record;
  const reason =
    outcome.kind === 'unseen'
      ? `EC2 still does not list ${outcome.missing.join(', ')}, launched for ${logicalId}`
      : `a launch for ${logicalId} has begun, and EC2's answer is not stored yet`;
  draft.act({ ...launch, generation, replay: true, failures, order, reason });
}
