import { compareText } from '../base/text/text-order.ts';
import type { PlanInput } from './input.ts';
import type { InstanceSeen, ZoneOutage } from './seen/observation.ts';

/**
 * Adds the machines in zones that EC2 can't describe now, because they count as existing (Safety 7). Their details are
 * taken from their network interfaces, volumes and launch records.
 */
export function withUnknownMachines(input: PlanInput): PlanInput {
  const { observation } = input;
  const { outages = [], instances } = observation;
  if (outages.length === 0) return input;
  const unknown = outages.flatMap((outage) => outage.instanceIds.map((id) => reconstructMachine(input, outage, id)));
  return { ...input, observation: { ...observation, instances: [...instances, ...unknown] } };
}

function reconstructMachine({ observation, records }: PlanInput, { zone }: ZoneOutage, id: string): InstanceSeen {
  const networkInterface = observation.interfaces.find(
    (candidate) => candidate.attachedTo === id && candidate.logicalId !== undefined,
  );
  const volumes = observation.volumes.filter(({ attachedTo }) => attachedTo === id);
  const launch = [...records.launches.values()]
    .sort((a, b) => compareText(a.slot, b.slot))
    .find(({ instanceIds }) => instanceIds.includes(id));
  return {
    id,
    state: 'unknown',
    group: launch?.group ?? volumes.find(({ group }) => group !== undefined)?.group,
    logicalId: networkInterface?.logicalId,
    generation: launch?.generation,
    configHash: undefined,
    zone,
    subnetId: networkInterface?.subnetId,
    privateIp: networkInterface?.privateIp,
    launchedAt: launch?.launchedAt ?? Math.min(observation.at, ...volumes.flatMap(({ createdAt }) => createdAt ?? [])),
  };
}
