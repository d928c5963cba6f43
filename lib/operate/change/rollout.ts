import type { Cluster } from '../../cluster/cluster.ts';
import { isLive, isOutdated } from '../../cluster/groups/groups.ts';
import type { RolloutPause, RolloutRecord } from '../../cluster/records.ts';
import { buildRolloutPausedNotice } from '../../cluster/swarm-events.ts';
import { withConfiguration } from '../../controller/act/earlier-configuration.ts';
import { machineCount } from '../../spec/groups/groups.ts';
import { checkChange } from '../../spec/json.ts';
import { OperateError } from '../errors.ts';
import { logDecision, type Operator } from '../operator.ts';
import { loadSpecAndRecords, readSituation } from '../situation.ts';
import { groupNamed } from './find-group.ts';
import { type ChangeProposal, proposeLaunchable, wakeController } from './proposal.ts';
import { repinImages } from './refresh.ts';

/**
 * How far the controller has got with replacing a group's machines by machines with a new configuration (a rollout).
 */
export interface RolloutStatus {
  readonly group: string;
  /**
   * The rollout's phase. While `settling`, all machines have the new configuration, but haven't been healthy long
   * enough.
   */
  readonly phase: 'done' | 'settling' | 'progressing' | 'paused';
  readonly version: number;
  readonly hash: string | undefined;
  readonly good: RolloutRecord['good'];
  readonly pause: RolloutPause | undefined;
  readonly declared: number;
  /** How many machines of the group exist. */
  readonly live: number;
  /** How many of the existing machines have another configuration than the declared one. */
  readonly outdated: number;
}

/**
 * Reads how far the replacement of each group's machines (its rollout) has got. It uses the machines' EC2 tags, and
 * doesn't contact the machines.
 * @throws OperateError `UnknownGroup`
 */
export async function readRolloutStatus(
  operator: Operator,
  names?: readonly string[],
): Promise<readonly RolloutStatus[]> {
  const { cluster } = await readSituation(operator, { ask: false });
  const groupNames = names ?? cluster.groups.map(({ name }) => name);
  return groupNames.map((name) => computeRolloutStatus(cluster, name));
}

/**
 * Works out how far the replacement of one group's machines (its rollout) has got. @throws OperateError `UnknownGroup`
 */
export function computeRolloutStatus({ committed, groups, instances }: Cluster, name: string): RolloutStatus {
  const { spec } = groupNamed(committed, name);
  const group = groups.find((candidate) => candidate.name === name);
  const machines = instances.filter((instance) => instance.group === name && isLive(instance));
  const outdated = group === undefined ? 0 : machines.filter((instance) => isOutdated({ group, instance })).length;
  const { hash, pause, rollout: { good } = {} } = group ?? {};
  const declared = machineCount(spec);
  const isUnfinished = outdated > 0 || machines.length !== declared;
  const isDone = outdated === 0 && good?.hash === hash;
  const runningPhase = isUnfinished ? 'progressing' : 'settling';
  const openPhase = pause === undefined ? runningPhase : 'paused';
  const phase = isDone ? 'done' : openPhase;
  return {
    group: name,
    phase,
    version: committed.version,
    hash,
    good,
    pause,
    declared,
    live: machines.length,
    outdated,
  };
}

/**
 * Pauses the replacement of a group's machines (its rollout). The controller then replaces only lost machines, which
 * get the last configuration that worked. The pause applies only to the current configuration, so a later change is
 * rolled out.
 * @throws OperateError `UnknownGroup`, `NothingToHalt`
 */
export async function pauseRollout(operator: Operator, group: string, reason: string): Promise<RolloutStatus> {
  const [status] = await readRolloutStatus(operator, [group]);
  if (status?.hash === undefined || status.phase === 'done') {
    const found = `${group} has no rollout to pause`;
    throw new OperateError(
      'NothingToHalt',
      found,
      'Its last rollout is complete. See `everswarm cluster rollout status`.',
    );
  }
  const { store, clock, by } = operator;
  const pause = { hash: status.hash, by, reason, at: clock.now() };
  await store.setRolloutPause(group, pause);
  const notice = buildRolloutPausedNotice({ group, pause });
  await logDecision(operator, { name: 'pause-rollout', subject: group, reason, notice });
  await wakeController(operator);
  return { ...status, phase: 'paused', pause };
}

/**
 * Resumes the paused replacement of a group's machines (its rollout). New machines that failed before the pause no
 * longer count against the rollout.
 * @throws OperateError `UnknownGroup`, `NotHalted`
 */
export async function resumeRollout(operator: Operator, group: string): Promise<RolloutStatus> {
  const [status] = await readRolloutStatus(operator, [group]);
  if (status?.pause === undefined) {
    const found = `the rollout of ${group} is not paused`;
    throw new OperateError('NotHalted', found, 'See `everswarm cluster rollout status`.');
  }
  await operator.store.setRolloutPause(group, undefined);
  const reason = `paused by ${status.pause.by}: ${status.pause.reason}`;
  await logDecision(operator, { name: 'resume-rollout', subject: group, reason });
  await wakeController(operator);
  return { ...status, phase: status.outdated > 0 ? 'progressing' : 'settling', pause: undefined };
}

/**
 * Proposes to return a group to the last configuration with which all of its machines were healthy. The group's size
 * and its `update` settings in `swarm.yaml` stay as they are now.
 * @throws OperateError `UnknownGroup`, `NoGoodVersion`, `NothingToUndo`; see also `proposeLaunchable`
 */
export async function proposeUndo(
  operator: Operator,
  group: string,
  options: { readonly ask: boolean },
): Promise<ChangeProposal> {
  const { committed } = await loadSpecAndRecords(operator);
  const newest = groupNamed(committed, group);
  const situation = await readSituation(operator, options);
  const { good, hash } = computeRolloutStatus(situation.cluster, group);
  if (good?.hash !== undefined && good.hash === hash) {
    const found = `${group} already has its last good configuration, from version ${good.version}`;
    const remedy =
      'For an earlier one, see `everswarm cluster history` and use `everswarm cluster rollback <version>`.';
    throw new OperateError('NothingToUndo', found, remedy);
  }
  const lastGood = good === undefined ? undefined : await operator.store.version(good.version);
  if (lastGood === undefined) {
    const found = `${group} never finished a rollout, so it has no last good configuration`;
    const remedy =
      'See `everswarm cluster history`, and return to a version with `everswarm cluster rollback <version>`.';
    throw new OperateError('NoGoodVersion', found, remedy);
  }
  const { spec, image } = groupNamed(lastGood, group);
  const reverted = withConfiguration(situation.cluster.committed, group, newest.spec, { spec, image });
  checkChange(committed.spec, reverted.spec, `the spec with group "${group}" of version ${lastGood.version}`);
  const images = repinImages(reverted.images, committed.images, operator.clock.now());
  return proposeLaunchable(operator, situation, { spec: reverted.spec, images });
}
