import type { Cluster } from '../../cluster/cluster.ts';
import { slotOfZone } from '../../cluster/groups/groups.ts';
import type { Plan } from './action.ts';
import { withoutNames } from './without-names.ts';

/**
 * Removes everything from a plan that concerns an availability zone whose instances EC2 can't describe now, and reports
 * that outage. The controller changes nothing there, because the state of those machines is unknown (Safety 7). Other
 * zones are repaired as usual.
 */
export function withoutOutages(cluster: Cluster, plan: Plan): Plan {
  const { outages = [] } = cluster.observation;
  if (outages.length === 0) return plan;
  const zones = new Set(outages.map(({ zone }) => zone));
  const untouched = listNamesInZones(cluster, zones);
  const isElsewhere = (name: string) => !untouched.has(name);
  const rest = withoutNames(plan, untouched);
  return {
    ...rest,
    held: [
      ...outages.map(({ zone, reason }) => ({
        rule: 'zone-outage' as const,
        subject: zone,
        reason: `EC2 can't describe its instances (${reason}); the controller changes nothing in ${zone} until it can`,
        until: undefined,
      })),
      ...rest.held,
    ],
    ask: plan.ask.filter(isElsewhere),
    ...(plan.askAboutNetwork && { askAboutNetwork: plan.askAboutNetwork.filter(isElsewhere) }),
  };
}

/**
 * The names by which a plan refers to things in these zones: instance ids, fixed IP addresses, groups' zones and node
 * ids.
 */
function listNamesInZones(
  { groups, instances, observation, swarm }: Cluster,
  zones: ReadonlySet<string>,
): ReadonlySet<string> {
  const ids = new Set(instances.flatMap(({ id, zone }) => (zones.has(zone) ? [id] : [])));
  const logicalIds = observation.interfaces.flatMap(({ logicalId, zone }) =>
    zones.has(zone) ? (logicalId ?? []) : [],
  );
  const machines = swarm.kind === 'quorum' ? [...swarm.machines] : [];
  const nodes = machines.flatMap(([node, instanceId]) => (ids.has(instanceId) ? [node] : []));
  const slots = groups.flatMap(({ name }) => [...zones].map((zone) => slotOfZone(name, zone)));
  return new Set([...ids, ...logicalIds, ...slots, ...nodes]);
}
