import type { Cluster } from '../../../cluster/cluster.ts';
import { isLive, ownEntry, slotOfLogicalId, sortedLogicalIdsOf } from '../../../cluster/groups/groups.ts';
import { openRecords } from '../../../cluster/open-records.ts';
import { isMemberOf } from '../../../cluster/swarm/node-owner.ts';
import { settingsHash } from '../../../spec/groups/settings-hash.ts';
import { zoneOf } from '../../../spec/settings/network.ts';
import type { CommittedSpec } from '../../../spec/spec.ts';
import { healthyNode } from './answers.ts';
import { asDown, asReady, type ClusterModel, electModelLeader } from './model.ts';
import { freeInterface, freeStateVolume } from './parts.ts';

/**
 * Creates a simulated cluster from the real one, to preview a change. It assumes that broken machines are repaired, and
 * that machines of unknown state work.
 * @param before the configuration that gives the settings of machines whose nodes the Swarm does not list
 */
export function createClusterModel(cluster: Cluster, before: CommittedSpec = cluster.committed): ClusterModel {
  const { committed, observation, records, lastGoodGroups: former, now } = cluster;
  const undeployed = simulateUndeployedResources(cluster);
  const ids = Object.fromEntries(undeployed.map(({ volume }) => [volume.logicalId, volume.id]));
  const deployment = { ...committed.deployment, volumes: { ...committed.deployment.volumes, ...ids } };
  const model: ClusterModel = {
    cluster: {
      committed: withoutTrials(undeployed.length === 0 ? committed : { ...committed, deployment }),
      instances: observation.instances.map((one) => (one.state === 'unknown' ? { ...one, state: 'running' } : one)),
      interfaces: [...observation.interfaces, ...undeployed.map(({ networkInterface }) => networkInterface)],
      volumes: [
        ...observation.volumes.filter(({ disk }) => disk === undefined),
        ...undeployed.map(({ volume }) => volume),
      ],
      agentsOnline: observation.agentsOnline,
      probes: undefined,
      records: openRecords({
        ...records,
        // The simulated cluster leaves out the cron jobs, because their runs only delay the draining of machines.
        jobs: undefined,
        launches: new Map([...records.launches].map(([slot, record]) => [slot, { ...record, failures: 0 }])),
        suspicions: new Map(),
        watch: undefined,
        startRepairs: new Map(),
        rollouts: new Map([...records.rollouts].map(([name, record]) => [name, { ...record, resumedAt: now }])),
        pause: undefined,
        retry: undefined,
      }),
      former: new Map(former),
      unbuildable: cluster.unbuildable,
      now,
    },
    nodes: [],
    machines: new Map(),
    disks: new Map(),
    history: collectSpecVersions(cluster),
    launched: new Map(),
    doomed: new Set(),
    serial: 2 ** 32,
  };
  addLiveMachines(model, cluster, { ...committed.spec.groups, ...before.spec.groups });
  addMissingManagers(model, cluster);
  for (const { id, logicalId } of cluster.volumes) {
    const node = model.nodes.find((one) => logicalId !== undefined && isMemberOf(one, logicalId));
    if (node !== undefined) model.disks.set(id, node.id);
  }
  electModelLeader(model);
  return model;
}

/**
 * True if the real Swarm exists but can't list its nodes, because it has no known quorum. The simulated cluster then
 * assumes that every machine is in the Swarm.
 */
function mustAssumeNodes({ swarm, records }: Cluster): boolean {
  return swarm.kind !== 'quorum' && records.genesis?.clusterId !== undefined;
}

/** Adds each live machine to the model, with a ready node if the machine is in the Swarm. */
function addLiveMachines(model: ClusterModel, cluster: Cluster, groups: CommittedSpec['spec']['groups']): void {
  for (const instance of cluster.instances.filter(isLive)) {
    const group = ownEntry(groups, instance.group ?? '');
    const settings = group && settingsHash(group);
    const role = group?.flavor === 'swarm-manager' ? 'manager' : 'worker';
    const listed = cluster.nodesOn(instance.id);
    const isAssumed = mustAssumeNodes(cluster) && instance.state === 'running' && group?.flavor !== 'vanilla';
    const assumed = isAssumed ? healthyNode(instance, { id: `node-${instance.id}`, role, settings }) : undefined;
    const node = listed.find(({ state }) => state === 'ready') ?? listed[0] ?? assumed;
    if (node !== undefined) model.nodes.push(asReady(node));
    const engine = node === undefined ? 'booting' : 'active';
    model.machines.set(instance.id, { engine, nodeId: node?.id, settings: node?.settings ?? settings ?? '' });
  }
}

/** Adds the nodes of managers whose machines are gone, because the Swarm still lists them as down. */
function addMissingManagers(model: ClusterModel, cluster: Cluster): void {
  for (const logicalId of cluster.managerIds.all) {
    if (model.nodes.some((node) => isMemberOf(node, logicalId))) continue;
    const gone = { id: `gone-${logicalId}`, privateIp: logicalId, logicalId };
    const assumed = healthyNode(gone, { id: `node-${logicalId}`, role: 'manager', settings: undefined });
    const isAssumed = mustAssumeNodes(cluster) && cluster.records.launches.has(slotOfLogicalId(logicalId));
    model.nodes.push(...(isAssumed ? [assumed] : cluster.nodesAt(logicalId)).map(asDown));
  }
}

/**
 * Simulates the network interfaces and volumes that `cdk deploy` will create for newly declared fixed IP addresses
 * (logical IDs).
 */
function simulateUndeployedResources({ committed, observation, groups }: Cluster) {
  const { deployment, spec } = committed;
  const existing = new Set(observation.interfaces.map(({ logicalId }) => logicalId));
  const missing = groups
    .flatMap((group) => sortedLogicalIdsOf(group.spec))
    .filter((logicalId) => !existing.has(logicalId));
  return missing.flatMap((logicalId) => {
    const subnet = deployment.subnets[zoneOf(spec.network, logicalId) ?? -1];
    if (subnet === undefined) return [];
    const place = { logicalId, zone: subnet.zone };
    return [{ networkInterface: freeInterface(place, subnet.id), volume: freeStateVolume(place) }];
  });
}

/**
 * The versions of `swarm.yaml` from which the simulated controller may launch machines, by version number: the current
 * one, and each group's last working one.
 */
function collectSpecVersions({ committed, lastGoodGroups: former }: Cluster): Map<number, CommittedSpec> {
  const history = new Map([[committed.version, committed]]);
  for (const [name, { version, spec, image }] of former) {
    const known = history.get(version) ?? { ...committed, version };
    const groups = { ...known.spec.groups, [name]: spec };
    history.set(version, { ...known, spec: { ...known.spec, groups }, images: { ...known.images, [name]: image } });
  }
  return history;
}

/**
 * Removes the marks on new AMIs that have yet to prove that they work (trials), because every machine works in the
 * simulated cluster.
 */
function withoutTrials(committed: CommittedSpec): CommittedSpec {
  const pins = Object.entries(committed.images).map(([name, { refresh: _, ...pin }]) => [name, pin] as const);
  return { ...committed, images: Object.fromEntries(pins) };
}
