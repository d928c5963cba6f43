import type { TaskRecord } from '../../../lab/machines/simulated/swarm/log.ts';
import type { Instance } from '../../../lab/region/ec2/model.ts';
import { TAG } from '../../../lib/base/names.ts';
import { withGroup } from '../changes.ts';
import { isWholeWithin, run } from '../planted/scenario.ts';
import { takers } from '../starts/ordeal.ts';
import { MINUTE, viaLeader } from '../stories/story.ts';
import { isManager } from '../victims.ts';
import type { World } from '../world.ts';
import { RETURN_LIMIT } from './rules.ts';

const STREAM = 640;
const KEY = 'arn:aws:kms:us-east-1:123456789012:key/1234abcd';
/** The service that must stay up while it could not start again. */
export const FRAGILE = 'fragile';

/** Faults that do no harm until the controller stops something. Each function returns the fault's cure. */
export const LATENT_FAULTS = {
  'launches-denied'({ troubles }: World) {
    troubles.areLaunchesDenied = true;
    return () => {
      troubles.areLaunchesDenied = false;
    };
  },
  'key-denied'({ region }: World) {
    const setAccess = (isAllowed: boolean) =>
      void Object.assign(region.internals.ec2, { defaultKey: KEY, mayUseKey: () => isAllowed });
    setAccess(false);
    return () => setAccess(true);
  },
  'image-deleted'({ fleet }: World) {
    const { deletedImages } = fleet.world.startFaults;
    deletedImages.add(FRAGILE);
    return () => void deletedImages.delete(FRAGILE);
  },
} as const;

export type LatentFault = keyof typeof LATENT_FAULTS;

export function hasLatentFaults(seed: number): boolean {
  return seed % 5 === 3;
}

/** Lets the fault strike, and waits so long that no later decision can be older. @returns its cure */
export async function strikeLatentFault(world: World, fault: LatentFault): Promise<() => void> {
  const cure = LATENT_FAULTS[fault](world);
  world.coverage.fault(fault);
  world.timeline.add('fault', fault);
  await run(world, 2 * MINUTE);
  return cure;
}

/** Deploys a service with one task. @param home the only machine on which it may run. @default any machine */
export async function deployFragile(world: World, home?: string): Promise<void> {
  const { fleet, truth } = world;
  const nodeId = truth.engine(home ?? '')?.disk.swarm?.nodeId;
  if (nodeId !== undefined) void fleet.swarm.labelNode(viaLeader(world), nodeId, FRAGILE, 'here');
  await run(world, 5_000);
  const nodeLabels = nodeId === undefined ? undefined : { [FRAGILE]: 'here' };
  void fleet.swarm.createService(viaLeader(world), { name: FRAGILE, replicas: 1, nodeLabels });
  await run(world, MINUTE);
}

/** The machine on which the fragile service runs now. */
export function findFragileMachine({ truth }: World): Instance | undefined {
  const { services, tasks } = truth.state() ?? {};
  const isRunning = ({ serviceId, state }: TaskRecord) =>
    state === 'running' && services?.get(serviceId)?.name === FRAGILE;
  const task = [...(tasks?.values() ?? [])].find(isRunning);
  return truth.instance(truth.holderOf(task?.nodeId ?? '') ?? '');
}

/**
 * Resumes the group's rollout if failed launches have paused it. The manual says that three failed launches pause a
 * rollout until a person resumes it. The person of `resumeHaltedRollouts` may have given up while the launches were
 * still denied. Like a real person, this one learns the cause from the reason that `everswarm status` shows.
 */
async function resumeAfterFailedLaunches({ store, timeline }: World, group: string): Promise<void> {
  const reason = (await store.load()).records.rollouts.get(group)?.pause?.reason ?? '';
  if (!reason.includes('launches in a row failed')) return;
  timeline.add('user', `resumes the rollout of ${group}`);
  await store.setRolloutPause(group, undefined);
}

/**
 * In a cluster at rest, something that a replacement needs goes missing, and then a person declares new machines.
 * The rollout must stop nothing for good, and must finish once the fault is cured. Only a pause after failed launches
 * may need a person.
 */
export async function rollOutAfterLatentFault(world: World): Promise<void> {
  const { truth } = world;
  const dice = world.dice(STREAM);
  if (!(await isWholeWithin(world, RETURN_LIMIT))) return;
  const managers = truth.live().filter((one) => isManager(one) && takers(world).includes(one.id));
  await deployFragile(world, dice.chance(0.5) ? dice.pick(managers)?.id : undefined);
  const machine = findFragileMachine(world);
  // The replacement of an only manager needs consent, which `../outages/people.ts` gives.
  if (machine === undefined || (isManager(machine) && truth.managerIds().length === 1)) return;
  const fault = dice.pick(['launches-denied', 'key-denied', 'image-deleted'] as const) ?? 'image-deleted';
  const cure = await strikeLatentFault(world, fault);
  const group = machine.tags.get(TAG.group) ?? '';
  await world.commit((spec) => withGroup(spec, group, { instanceType: 'm7g.large' }));
  if (await run(world, 2 * RETURN_LIMIT)) return;
  cure();
  world.timeline.add('user', `cures ${fault}`);
  if (fault !== 'image-deleted') void resumeAfterFailedLaunches(world, group);
  if (await isWholeWithin(world, 60 * MINUTE)) return;
  if (world.violations.length === 0) world.report('held-work-continues', truth.flaws().join('; '));
}
