import * as z from 'zod';
import { type Group, slotOfLogicalId, slotOfZone } from './groups/groups.ts';
import type { InstanceSeen } from './seen/observation.ts';
import type { Stored } from './stored.ts';

/** A machine with its group. */
export interface Machine {
  readonly group: Group;
  readonly instance: InstanceSeen;
  /** The machine's fixed IP address (logical ID), or `undefined` in a group that declares only a number of machines. */
  readonly logicalId: string | undefined;
  /**
   * False if the machine is not running yet, lacks its EBS volume with Docker's data, or is in a zone with an outage.
   */
  readonly isUsable: boolean;
  /**
   * False if `swarm.yaml` no longer lists the machine's IP address. The machine stays until the Swarm can do without
   * it.
   */
  readonly declared: boolean;
}

/** A machine with a fixed IP address (logical ID), which its replacement inherits. All managers have one. */
export interface MachineAtLogicalId extends Machine {
  readonly logicalId: string;
}

export function isAtLogicalId(machine: Machine): machine is MachineAtLogicalId {
  return machine.logicalId !== undefined;
}

/** The machine's name in messages. */
export function machineNameOf({ logicalId, instance }: Machine): string {
  return logicalId ?? instance.id;
}

/** The key (slot) under which the machine's launch is recorded: its fixed IP address, or else its group and zone. */
export function slotOf({ group, instance, logicalId }: Machine): string {
  return logicalId === undefined ? slotOfZone(group.name, instance.zone) : slotOfLogicalId(logicalId);
}

export type LostMachine = Stored<typeof LOST_MACHINE>;
const LOST_MACHINE = z.object({
  instanceId: z.string(),
  group: z.string(),
  /** The machine's fixed IP address (logical ID), if it had one. */
  logicalId: z.string().optional(),
  /** The reason that EC2 gives for the machine's end. */
  reason: z.string(),
});

/**
 * What the controller's status record remembers about working and lost machines, so that each lost machine is reported
 * only once.
 */
export type MachinesNoted = Stored<typeof MACHINES_NOTED>;
export const MACHINES_NOTED = z.object({
  /** Ids of the machines that have been in service and still run. */
  inService: z.array(z.string()),
  /** Machines that were in service, ended without the controller's intention, and are still missing. Oldest first. */
  lost: z.array(LOST_MACHINE),
});
