import type { Home } from '../../../cluster/disks/homes.ts';
import { DISK_LIMITS } from '../../../cluster/disks/labels.ts';
import { findUnmetConstraint } from '../../../controller/plan/services/constraints.ts';
import { architectureOf } from '../../../spec/groups/instance-type.ts';
import type { HomeNow } from '../../model/volume-facts.ts';

/** What a group of volumes needs from the one machine that gets all their disks (their home). */
export interface HomeRequirements {
  /** The placement constraints of all services that use the volumes. */
  readonly constraints: readonly string[];
  /** For each service, the architectures of its image as Docker names them. The list is empty if they are unknown. */
  readonly architectures: readonly (readonly string[])[];
  /** The number of disks that the machine would get. */
  readonly disks: number;
}

/**
 * Whether a machine that could get the disks (a home) has a processor that can run the images of all their services.
 * @param reported the architecture that the node reports, which is more reliable than the name of an instance type
 */
export function runsImages({ spec }: Home, { architectures }: HomeRequirements, reported?: string): boolean {
  const arm = ['arm64', 'aarch64'];
  const machineArchitectures = arm.includes(reported || architectureOf(spec.instanceType)) ? arm : ['amd64', 'x86_64'];
  // For a 32-bit ARM image, Docker records an empty architecture, and Swarm then takes any node. So `''` fits every
  // machine.
  return architectures.every(
    (imageArchitectures) =>
      imageArchitectures.length === 0 ||
      imageArchitectures.some((one) => one === '' || machineArchitectures.includes(one)),
  );
}

/**
 * Lists the machines that meet the placement constraints and can attach the new disks, the best first. Workers are
 * preferred to managers, and then machines with fewer disks.
 * @param diskAddresses for each disk in the cluster, the fixed IP address of its machine
 */
export function listMachinesForDisks(
  machines: readonly HomeNow[],
  requirements: HomeRequirements,
  diskAddresses: readonly string[],
): readonly HomeNow[] {
  const countDisks = ({ logicalId }: Home): number => diskAddresses.filter((home) => home === logicalId).length;
  const isManager = ({ spec }: Home): boolean => spec.flavor === 'swarm-manager';
  return machines
    .filter((home) => findUnmetConstraint(requirements.constraints, home) === undefined)
    .filter((home) => countDisks(home) + requirements.disks <= DISK_LIMITS.atOneHome)
    .toSorted(
      (a, b) =>
        Number(runsImages(b, requirements)) - Number(runsImages(a, requirements)) ||
        Number(isManager(a)) - Number(isManager(b)) ||
        Number(a.instanceId === undefined) - Number(b.instanceId === undefined) ||
        countDisks(a) - countDisks(b),
    );
}

/** The message for services that together need more disks than one machine can have. Adding machines would not help. */
export const TOO_MANY_TOGETHER = {
  found: `services that share volumes must run on one machine, which can have at most ${DISK_LIMITS.atOneHome} disks`,
  remedy: 'put several folders into one volume, or let fewer services share one',
} as const;

/** Explains why no machine can take these disks, and what would help. */
export function explainWhyNoMachineFits(
  machines: readonly Home[],
  { constraints, disks }: HomeRequirements,
): { found: string; remedy: string } {
  const group = 'a group of workers with `logicalIds`';
  if (machines.length === 0)
    return { found: 'no logical ID runs services on a Nitro instance type', remedy: `add ${group} to swarm.yaml` };
  const unmet = machines.map((machine) => findUnmetConstraint(constraints, machine));
  if (unmet.includes(undefined)) {
    if (disks > DISK_LIMITS.atOneHome) return TOO_MANY_TOGETHER;
    return {
      found: `one machine can have at most ${DISK_LIMITS.atOneHome} disks`,
      remedy: `add ${group} to swarm.yaml`,
    };
  }
  const found = `no machine that can have its disk meets ${[...new Set(unmet)].join(' and ')}`;
  const isOneMachine = unmet.some((one) => one !== undefined && /^\s*node\.(id|hostname)\s*==/.test(one));
  return { found, remedy: isOneMachine ? 'remove that constraint' : `add ${group} that meets it to swarm.yaml` };
}
