/** Finds out what fills the disk of a machine's engine, and frees that disk. */
import type { MachineDiskUse } from '../../cluster/resources/findings.ts';
import { ManagerTimeouts } from '../../operate/manager-timeouts.ts';
import type { Operator } from '../../operate/operator.ts';
import { askForDiskUse, pruneDisk } from '../swarm/manager.ts';
import { onMachine, unlessRefused } from '../swarm/session.ts';

type PruneResult = Awaited<ReturnType<typeof pruneDisk>>;

/** Runs the cleanup on a machine. @returns `undefined` if the machine doesn't confirm it */
export function pruneMachine(operator: Operator, instanceId: string): Promise<PruneResult | undefined> {
  // Waits for the machine as long as possible, by treating it like a Swarm's only manager, which gets the longest
  // timeout. A machine with a full disk is often slow, and no other machine can do the cleanup for it.
  const timeouts = new ManagerTimeouts(operator.clock);
  timeouts.noteManagers([instanceId]);
  return onMachine({ ...operator, timeouts }, instanceId, pruneDisk);
}

/** Returns what fills the disk of each machine that answers, by its instance id. It changes nothing. */
export async function readDiskUse(
  operator: Operator,
  instanceIds: readonly string[],
): Promise<ReadonlyMap<string, MachineDiskUse>> {
  const answers = await Promise.all(
    instanceIds.map(async (id) => {
      const use = await onMachine(operator, id, askForDiskUse).catch(unlessRefused);
      return use === undefined ? [] : [[id, use] as const];
    }),
  );
  return new Map(answers.flat());
}
