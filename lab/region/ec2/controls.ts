import { notFound } from './action.ts';
import { failHost, powerCut, stop, switchOff } from './lifecycle.ts';
import type { Instance, InstanceState, ScheduledEvent } from './model.ts';
import { type Ec2World, remembered } from './world.ts';

/** What the lab can do without EC2's API: cause failures for a demo, and read instances without an API call. */
export interface Ec2Controls {
  /**
   * Stops a machine at once, like a hardware failure. Resolves when it is off. The instance stays `running`, unless
   * the region has `terminatesDeadInstances`. @throws ServiceError
   */
  powerCut(instanceId: string): Promise<void>;
  /** Stops a machine at once, as if it had switched itself off. EC2 terminates it later. @throws ServiceError */
  switchOff(instanceId: string): Promise<void>;
  /**
   * Fails the instance's host. The instance stays `running`, with failed status checks, until EC2 moves it to another
   * host. @param recoversAfter milliseconds; `undefined`: never @throws ServiceError
   */
  failHost(instanceId: string, recoversAfter?: number): Promise<void>;
  /**
   * Cuts the machine's network for some milliseconds. Resolves when it is cut. @throws ServiceError, or Error if the
   * machine doesn't run
   */
  cutNetwork(instanceId: string, milliseconds: number): Promise<void>;
  /** Schedules an event, e.g. the retirement of the instance. @throws ServiceError */
  schedule(instanceId: string, event: ScheduledEvent): void;
  /** Stops the instance cleanly, as a user would. @throws ServiceError */
  stopByHand(instanceId: string): void;
  /**
   * Limits how many more instances the zone has room for. `undefined` removes the limit. Each terminated instance makes
   * room for another.
   */
  setRoom(zone: string, instances: number | undefined): void;
  /** Takes away all capacity for an instance type, or gives it back. Its machines continue to run. */
  setSoldOut(type: string, isSoldOut: boolean): void;
  /** Begins or ends an outage of the zone. Its machines continue to run. */
  setOutage(zone: string, isOut: boolean): void;
  /** Gives the VPC to another account, which shares its subnets with this one. */
  shareVpc(vpcId: string, owner: string): void;
  /** Returns every instance that EC2 still lists. */
  instances(): readonly InstanceSummary[];
}

export interface InstanceSummary {
  readonly instanceId: string;
  readonly state: InstanceState;
  readonly privateIp: string;
  readonly zone: string;
  /** Milliseconds since the epoch. */
  readonly launchedAt: number;
  readonly tags: Readonly<Record<string, string>>;
}

export function ec2Controls(world: Ec2World): Ec2Controls {
  function find(instanceId: string): Instance {
    const instance = world.instances.get(instanceId);
    if (instance === undefined) throw notFound('InvalidInstanceID.NotFound', 'instance', instanceId);
    return instance;
  }
  return {
    powerCut: (instanceId) => powerCut(world, find(instanceId)),
    switchOff: (instanceId) => switchOff(world, find(instanceId)),
    failHost: (instanceId, recoversAfter) => failHost(world, find(instanceId), recoversAfter),
    async cutNetwork(instanceId, milliseconds) {
      const { id } = find(instanceId);
      await world.fleet.setNetwork(id, 'down');
      const restored = world.context.clock.sleep(milliseconds).then(async () => {
        // A terminated machine has no network to restore.
        if (world.instances.get(id)?.machine === 'on') await world.fleet.setNetwork(id, 'up');
      });
      world.background.run(`restore the network of ${id}`, restored);
    },
    schedule(instanceId, event) {
      const instance = find(instanceId);
      instance.scheduled = [...instance.scheduled, event];
    },
    stopByHand: (instanceId) => stop(world, find(instanceId), 'clean'),
    setRoom(zone, instances) {
      if (instances === undefined) world.room.delete(zone);
      else world.room.set(zone, instances);
    },
    setSoldOut(type, isSoldOut) {
      if (isSoldOut) world.soldOut.add(type);
      else world.soldOut.delete(type);
    },
    setOutage(zone, isOut) {
      if (isOut) world.outages.add(zone);
      else world.outages.delete(zone);
    },
    shareVpc(vpcId, owner) {
      world.sharedVpcs.set(vpcId, owner);
    },
    instances: () =>
      world.instances
        .filter((instance) => remembered(world, instance))
        .map(({ id, state, privateIp, zone, launchedAt, tags }) => ({
          instanceId: id,
          state,
          privateIp,
          zone,
          launchedAt,
          tags: Object.fromEntries(tags),
        })),
  };
}
