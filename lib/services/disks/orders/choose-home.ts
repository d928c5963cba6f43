import { RELEASE_LABEL, STACK_LABEL } from '../../../base/names.ts';
import { shortList } from '../../../base/text/few.ts';
import { compareText } from '../../../base/text/text-order.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import { liveMachineAt } from '../../../cluster/disks/disks.ts';
import { type Home, listHomes } from '../../../cluster/disks/homes.ts';
import { listTakenHomes } from '../../../cluster/disks/homes-in-use.ts';
import { DISK_LIMITS, findTiedVolumes, parseDiskConstraint } from '../../../cluster/disks/labels.ts';
import { findUnmetConstraint } from '../../../controller/plan/services/constraints.ts';
import { listServicesUsingVolume } from '../../../operate/disks/volume-overview.ts';
import { OperateError } from '../../../operate/errors.ts';
import type { Operator } from '../../../operate/operator.ts';
import { ONE_COMMAND_LABEL } from '../../docker/service-spec.ts';
import { copiedFolderOf } from '../../rules/disks/copy-steps.ts';
import { explainWhyNoMachineFits, listMachinesForDisks } from '../../rules/disks/fit.ts';
import type { SwarmInventory } from '../../swarm/answers.ts';
import { readSwarmInventory } from '../../swarm/manager.ts';
import { withSession } from '../../swarm/session.ts';
import { runsOnce } from '../../swarm/specs/condition.ts';

/**
 * Volumes whose disks must be on the same machine, because a service mounts several of them, or a chain of such
 * services links them.
 */
export interface ConnectedVolumes {
  /** The names of the volumes. The volume that the person has named comes first. */
  readonly volumes: readonly string[];
  /** The services that must run on the machine with these disks. */
  readonly services: readonly { readonly name: string; readonly constraints: readonly string[] }[];
  /**
   * The migrations in the stacks that use these volumes, and the services there that run a command before each update
   * (a release step). @default none
   */
  readonly steps?: readonly { readonly name: string; readonly runsOnce: boolean }[];
  /**
   * The stacks that use these volumes, and in which a migration or a command before an update (a release step) may be
   * running. @default none
   */
  readonly migratingStacks?: readonly string[];
}

/**
 * Reads which volumes and services are connected to a volume. It asks a manager only if a service uses the volume.
 * @throws OperateError `NoWorkingManager`
 */
export async function readConnectedVolumes(
  operator: Operator,
  cluster: Cluster,
  volume: string,
): Promise<ConnectedVolumes> {
  if (listServicesUsingVolume(cluster, volume)?.length === 0) return { volumes: [volume], services: [] };
  const { services } = await withSession(operator, readSwarmInventory);
  const connected = findConnectedVolumes(services, volume);
  const stacks = services.flatMap(({ name, labels }) =>
    connected.services.some((one) => one.name === name) ? (labels[STACK_LABEL] ?? []) : [],
  );
  const migratingStacks = stacks.filter((stack) => services.some(({ labels }) => mayMigrate(labels, stack)));
  return { ...connected, steps: listStepsNearVolume(services, volume), migratingStacks };
}

function mayMigrate(Labels: Readonly<Record<string, string>>, stack: string): boolean {
  return Labels[ONE_COMMAND_LABEL] === stack || (Labels[STACK_LABEL] === stack && runsOnce({ Labels }));
}

/**
 * Lists the migrations, and the services that run a command before each update (a release step), in the stacks that use
 * this volume.
 */
export function listStepsNearVolume(
  all: SwarmInventory['services'],
  volume: string,
): NonNullable<ConnectedVolumes['steps']> {
  const users = all.filter(({ constraints }) => constraints.some((one) => parseDiskConstraint(one) === volume));
  return all
    .filter(({ labels }) => users.some((user) => user.labels[STACK_LABEL] === labels[STACK_LABEL]))
    .filter(({ labels: Labels }) => RELEASE_LABEL in Labels || (runsOnce({ Labels }) && !copiedFolderOf({ Labels })))
    .map(({ name, labels: Labels }) => ({ name, runsOnce: runsOnce({ Labels }) }));
}

export function findConnectedVolumes(all: ConnectedVolumes['services'], volume: string): ConnectedVolumes {
  const listDiskVolumes = ({ constraints }: ConnectedVolumes['services'][number]) =>
    constraints.flatMap((one) => parseDiskConstraint(one) ?? []);
  const volumes = findTiedVolumes(volume, all.map(listDiskVolumes));
  const services = all
    .filter((service) => listDiskVolumes(service).some((one) => volumes.has(one)))
    .map(({ name, constraints }) => ({ name, constraints }));
  return { volumes: [...volumes], services: services.sort((a, b) => compareText(a.name, b.name)) };
}

/**
 * Checks the machine that a person has named for these volumes.
 * @throws OperateError `UnfitHome` if that machine can't take them
 */
export function requireNamedHome(cluster: Cluster, logicalId: string, connected: ConnectedVolumes): Home {
  const homes = listHomes(cluster.committed);
  const home = homes.find((one) => one.logicalId === logicalId);
  const fitting = listFittingHomes(cluster, connected).map((one) => `${one.logicalId} (${one.zone})`);
  const remedy =
    fitting.length === 0 ? explainNoFittingHome(homes, connected) : `These homes fit: ${shortList(fitting)}.`;
  const refuse = (found: string) => new OperateError('UnfitHome', found, remedy);
  if (home === undefined) throw refuse(`"${logicalId}" is not the logical ID of a machine that runs services`);
  for (const { name, constraints } of connected.services) {
    const unmet = findUnmetConstraint(constraints, home);
    if (unmet !== undefined) throw refuse(`${name} can't run at ${logicalId}, because of its constraint ${unmet}`);
  }
  const disks =
    listTakenHomes(cluster.records, connected.volumes).filter((one) => one === logicalId).length +
    connected.volumes.length;
  if (disks > DISK_LIMITS.atOneHome) {
    throw refuse(`${logicalId} would have ${disks} disks, but one machine can have at most ${DISK_LIMITS.atOneHome}`);
  }
  return home;
}

/** Lists the machines that can take these volumes' disks, the best first. */
export function listFittingHomes(cluster: Cluster, connected: ConnectedVolumes): readonly Home[] {
  const homes = listHomes(cluster.committed).map((home) => ({
    ...home,
    instanceId: liveMachineAt(cluster, home.logicalId)?.id,
  }));
  return listMachinesForDisks(
    homes,
    describeMachineNeeds(connected),
    listTakenHomes(cluster.records, connected.volumes),
  );
}

/** Explains why no machine can take these volumes, as the remedy of an error. */
export function explainNoFittingHome(homes: readonly Home[], connected: ConnectedVolumes): string {
  const { found, remedy } = explainWhyNoMachineFits(homes, describeMachineNeeds(connected));
  return `No home fits: ${found}. First ${remedy}.`;
}

function describeMachineNeeds({ volumes, services }: ConnectedVolumes) {
  return { constraints: services.flatMap(({ constraints }) => constraints), architectures: [], disks: volumes.length };
}

/** Warns if the services could not start on this machine now. */
export function warnOfAbsentMachine(cluster: Cluster, { logicalId }: Home): readonly string[] {
  const machine = liveMachineAt(cluster, logicalId);
  if (machine !== undefined && cluster.healthy.has(machine.id)) return [];
  if (machine !== undefined && cluster.answerOf(machine.id)?.kind === 'silent') {
    return [`${logicalId} has not answered in time. The services stay down until it does.`];
  }
  return [`${logicalId} has no healthy machine now. The services stay down until it has one.`];
}
