import type { Damage } from '../../lab/machines/simulated/disk.ts';
import type { Volume } from '../../lab/region/ec2/model.ts';
import { dropVolume } from '../../lab/region/ec2/volumes.ts';
import { TAG } from '../../lib/base/names.ts';
import type { Dice } from './dice.ts';
import type { Strike } from './strikes.ts';
import { cut, isManager, isMember, mayLoseState, pickManagerWithVolume } from './victims.ts';
import type { World } from './world.ts';

const DAMAGES: readonly Damage[] = ['raft-garbage', 'certificate', 'raft-deleted'];

/**
 * Faults that destroy the state of one manager or member, by name. All together they happen at most once a run, so that
 * most disks stay whole.
 */
export const DISK_STRIKES = {
  /** A manager's volume is lost while no machine uses it. */
  'volume-lost': (world) => {
    const { ec2 } = world.region.internals;
    const state = ec2.volumes.filter(isManager);
    // A volume that was never used is not lost but missing: CloudFormation has just created it.
    const isUsed = ({ id }: Volume) => world.fleet.volumes.get(id)?.format !== 'blank';
    const [free] = state.filter((one) => one.attachment === undefined && one.state === 'available' && isUsed(one));
    if (free === undefined || state.length < world.truth.managerIds().length || !mayLoseState(world)) return undefined;
    const logicalId = free.tags.get(TAG.logicalId) ?? '';
    world.lostStates.push(logicalId);
    dropVolume(ec2, free);
    return `volume ${free.id} of ${logicalId} is lost`;
  },
  /** A member of the ensemble loses its volume while no machine uses it. */
  'member-volume-lost': (world) => {
    const { ec2 } = world.region.internals;
    const free = ec2.volumes.find((one) => isMember(one) && one.attachment === undefined && one.state === 'available');
    if (free === undefined || world.lostStates.length > 0) return undefined;
    if (world.fleet.volumes.get(free.id)?.format === 'blank') return undefined;
    const logicalId = free.tags.get(TAG.logicalId) ?? '';
    world.lostStates.push(logicalId);
    dropVolume(ec2, free);
    return `volume ${free.id} of the member ${logicalId} is lost`;
  },
  /** A manager's machine and its volume are lost together. */
  'manager-and-volume-lost': (world, dice) => {
    const robbed = pickManagerWithVolume(world, dice);
    if (robbed === undefined) return undefined;
    const { instance, volume } = robbed;
    world.lostStates.push(volume.tags.get(TAG.logicalId) ?? '');
    // An attached volume can't vanish, so EC2 must end this instance even where dead instances stay `running`.
    void world.region.ec2.switchOff(instance.id);
    volume.tags.clear();
    void dropWhenFree(world, volume);
    return `${instance.id} dies and its volume ${volume.id} is lost`;
  },
  /** A manager's machine dies, and its file system is damaged. */
  'disk-damaged': (world, dice) => {
    const damage = dice.pick(DAMAGES) ?? 'raft-garbage';
    return killAndDamage(world, dice, `its volume is damaged: ${damage}`, (volumeId) => {
      world.fleet.faults.damage(volumeId, damage);
    });
  },
  'swarm-directory-deleted': (world, dice) =>
    killAndDamage(world, dice, 'its swarm directory is gone', (volumeId) => world.fleet.faults.eraseSwarm(volumeId)),
  /** A manager was down for so long that its certificate has expired. */
  'certificate-expires': (world, dice) =>
    killAndDamage(world, dice, 'its certificate expires before it returns', (volumeId) => {
      const swarm = world.fleet.volumes.get(volumeId)?.swarm;
      if (swarm !== undefined) swarm.certificateEnds = 0;
    }),
} satisfies Readonly<Record<string, Strike>>;

async function dropWhenFree({ region, clock }: World, volume: Volume): Promise<void> {
  while (volume.attachment !== undefined) await clock.sleep(100);
  dropVolume(region.internals.ec2, volume);
}

function killAndDamage(world: World, dice: Dice, what: string, damage: (volumeId: string) => void): string | undefined {
  const robbed = pickManagerWithVolume(world, dice);
  if (robbed === undefined) return undefined;
  const { instance, volume } = robbed;
  world.lostStates.push(volume.tags.get(TAG.logicalId) ?? '');
  cut(world, instance);
  damage(volume.id);
  return `${instance.id} dies; ${what} (${volume.id})`;
}
