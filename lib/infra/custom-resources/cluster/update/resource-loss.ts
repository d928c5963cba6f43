import { DeploymentError } from '../../../../aws/deployment-error.ts';
import { shortList } from '../../../../base/text/few.ts';
import { findLostHomes } from '../../../../cluster/disks/homes-in-use.ts';
import { slotOfLogicalId } from '../../../../cluster/groups/groups.ts';
import type { Records } from '../../../../cluster/records.ts';
import { declaredLogicalIds, declaredSizes } from '../../../../spec/groups/groups.ts';
import { zoneOf } from '../../../../spec/settings/network.ts';
import type { ClusterSpec, Deployment } from '../../../../spec/spec.ts';
import type { LaunchedSlots } from '../stored.ts';

interface SpecWithDeployment {
  readonly spec: ClusterSpec;
  readonly deployment: Deployment;
}

/**
 * Refuses a change of `swarm.yaml` that would take the interface, volume or role from a machine that stays: if it moves
 * a fixed IP address (logical ID) to another subnet, makes a manager something else, or changes a group from `size` to
 * `logicalIds`.
 *
 * CloudFormation replaces such resources. It deletes the old ones as soon as the custom resource has succeeded, even if
 * a machine still uses them. If the custom resource fails, CloudFormation rolls back and deletes nothing. For logical
 * IDs and groups that are removed, the function waits until their machines are gone (`await-removal.ts`).
 *
 * @throws DeploymentError `MachinesUprooted`
 */
export function refuseResourceLoss(
  before: SpecWithDeployment,
  after: SpecWithDeployment,
  launches: LaunchedSlots,
): void {
  const uprooted = [
    ...declaredLogicalIds(before.spec)
      .filter(({ logicalId }) => launches.has(slotOfLogicalId(logicalId)))
      .flatMap(({ logicalId, group }) => {
        const why = explainLoss(logicalId, before, after);
        return why === undefined ? [] : [`${logicalId} (group "${group}") ${why}`];
      }),
    ...listChangedAllocations(before.spec, after.spec, launches),
  ];
  if (uprooted.length === 0) return;
  throw new DeploymentError(
    'MachinesUprooted',
    `CloudFormation would delete resources that machines still use: ${uprooted.join('; ')}. Nothing was changed. ` +
      'Undo this change in swarm.yaml. Instead, declare a new address or group, and remove the old one.',
  );
}

/** Refuses a change of `network.overlay`, which Docker reads only when it creates the Swarm. @throws DeploymentError */
export function refuseOverlayChange(
  { spec: before }: Pick<SpecWithDeployment, 'spec'>,
  { spec: after }: Pick<SpecWithDeployment, 'spec'>,
): void {
  const [from, to] = [before, after].map(({ network: { overlay } }) => `${overlay.cidr} with /${overlay.subnetMask}`);
  if (from === to) return;
  const found = `network.overlay can't change from ${from} to ${to}, because the Swarm exists`;
  throw new DeploymentError(
    'OverlayFixed',
    `${found}. Nothing was changed. Undo this change, or deploy a new cluster.`,
  );
}

/**
 * Why a change would take the network interface, volume or role from the machine at this fixed IP address. Returns
 * `undefined` if the machine keeps them, or is removed anyway.
 */
function explainLoss(logicalId: string, before: SpecWithDeployment, after: SpecWithDeployment): string | undefined {
  const flavorNow = flavorOf(logicalId, after.spec);
  if (flavorNow === undefined) return undefined;
  if (flavorOf(logicalId, before.spec) === 'swarm-manager' && flavorNow !== 'swarm-manager') {
    return 'is no longer a manager';
  }
  const from = subnetOf(logicalId, before);
  const to = subnetOf(logicalId, after);
  return from === to ? undefined : `would move from ${from ?? 'no subnet'} to ${to ?? 'no subnet'}`;
}

/**
 * Names the groups that change from a `size` to fixed IP addresses (`logicalIds`). The controller would no longer
 * recognise their machines.
 */
function listChangedAllocations(before: ClusterSpec, after: ClusterSpec, launches: LaunchedSlots): string[] {
  const launched = new Set([...launches.values()].map(({ group }) => group));
  return declaredSizes(before)
    .filter(({ group }) => launched.has(group) && after.groups[group]?.allocation.kind === 'logicalIds')
    .map(({ group }) => `group "${group}" changes from size to logicalIds`);
}

function flavorOf(logicalId: string, spec: ClusterSpec) {
  const declared = declaredLogicalIds(spec).find((candidate) => candidate.logicalId === logicalId);
  return declared === undefined ? undefined : spec.groups[declared.group]?.flavor;
}

function subnetOf(logicalId: string, { spec, deployment }: SpecWithDeployment): string | undefined {
  const index = zoneOf(spec.network, logicalId);
  return index === undefined ? undefined : deployment.subnets[index]?.id;
}

/**
 * Refuses a `swarm.yaml` that removes the machine to which a service's disk is attached (its home), or keeps services
 * off that machine. The controller would postpone that change forever, and the deployment would fail only at its
 * timeout.
 * @throws DeploymentError `HomeInUse`
 */
export function refuseHomeLoss(
  before: SpecWithDeployment,
  after: SpecWithDeployment,
  records: Pick<Records, 'disks'>,
): void {
  const lost = findLostHomes(before, after, records).map(
    ({ logicalId, volumes }) => `${logicalId} has ${shortList(volumes)}`,
  );
  if (lost.length === 0) return;
  throw new DeploymentError(
    'HomeInUse',
    `The new swarm.yaml removes machines that hold the disks of volumes, or keeps services off those machines: ` +
      `${lost.join('; ')}. Nothing was changed. ` +
      'First run `everswarm volumes move NAME IP_ADDRESS`, or `everswarm volumes delete NAME`. ' +
      'Then run `npx cdk deploy` again.',
  );
}
