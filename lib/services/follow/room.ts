import type { Operator } from '../../operate/operator.ts';
import { startPass } from '../../operate/reconcile-now.ts';
import { loadSpecAndRecords } from '../../operate/situation.ts';
import { rangeOf } from '../../spec/groups/groups.ts';
import { resultOrError, SIDE_WORK_MS } from '../model/side-work.ts';
import { createDiskWaitFinder } from './disk-waits.ts';

/** What the controller does for tasks that no machine has room for. */
export interface RoomOutlook {
  readonly why: string;
  /** True if the controller can't make room for the tasks, not even by launching a machine. */
  readonly isHopeless: boolean;
  /** True if the controller can't provide the task's disk until a person steps in. */
  readonly isFinal?: boolean;
  /** True if a volume of the task has no disk yet. */
  readonly lacksDisk?: boolean;
}

/**
 * Looks up whether a service's waiting tasks will get a machine, by the service's name. Returns `undefined` if
 * swarm.yaml fixes the number of machines, so that waiting doesn't help.
 */
export type RoomLookup = (service: string) => RoomOutlook | undefined;

/** A service whose tasks may have to wait for a machine or a disk. */
export interface WaitingService {
  readonly name: string;
  /** The volumes whose disks the service's machine must have. */
  readonly disks?: readonly string[];
}

export type FindRoom = (services: readonly WaitingService[]) => Promise<RoomLookup>;

const COMING: RoomOutlook = { why: 'waiting for a new machine', isHopeless: false };
const UNKNOWN: RoomOutlook = {
  why: "waiting for room or a disk; the controller's status is unknown",
  isHopeless: false,
};

/**
 * Creates a function that finds out whether tasks without a machine will get one. Its first call wakes the controller,
 * because nothing else tells the controller about those tasks.
 */
export function createRoomFinder(operator: Operator): FindRoom {
  const findMachines = createMachineFinder(operator);
  const findDisks = createDiskWaitFinder(operator);
  const find: FindRoom = async (services) => {
    const lookUpMachine = services.every(({ disks }) => disks !== undefined) ? undefined : await findMachines();
    const lookUpDiskWait = services.some(({ disks }) => disks !== undefined) ? await findDisks() : undefined;
    return (service) => {
      const { disks } = services.find(({ name }) => name === service) ?? {};
      if (disks === undefined) return lookUpMachine?.(service);
      // For a service with a disk, only the state of its disks matters, because its task can't move to a new machine.
      const wait = lookUpDiskWait?.(disks);
      return wait && { ...wait, isHopeless: wait.isFinal };
    };
  };
  return async (services) => {
    const lookup = await resultOrError(operator.clock, () => find(services), SIDE_WORK_MS);
    return lookup instanceof Error ? () => UNKNOWN : lookup;
  };
}

function createMachineFinder(operator: Operator): () => Promise<RoomLookup> {
  let isElastic: boolean | undefined;
  return async () => {
    if (isElastic === undefined) {
      const { groups } = (await loadSpecAndRecords(operator)).committed.spec;
      isElastic = Object.values(groups).some((group) => rangeOf(group) !== undefined);
      if (isElastic) await startPass(operator);
    }
    if (!isElastic) return () => undefined;
    const unplaced = (await operator.store.status())?.loads?.unplaced ?? [];
    return (service) => unplaced.find((one) => one.service === service) ?? COMING;
  };
}
