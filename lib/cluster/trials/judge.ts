import { machineCount } from '../../spec/groups/groups.ts';
import type { ClusterWithQuorum } from '../cluster.ts';
import { countInService } from '../groups/in-service.ts';
import { machinesWithWrongNames } from '../health/tasks-network.ts';
import { LIMITS } from '../limits.ts';
import { MESH_NETWORK, type OverlayReach, type PlacedService, type TrialSeen } from '../seen/trial-seen.ts';
import { deadAddressesOf, symptomOf } from '../services/symptoms.ts';
import { hasProvenFault } from '../starts/faults.ts';
import type { TrialBaseline, TrialCandidate, TrialFinding } from './records.ts';

/** Each pass reads the baseline, so it must stay small. */
const MOST = { services: 1_000, networks: 200 } as const;
/** Swarm avoids a node after five failures, so a service that can't run there may work all the same. */
const REPEATED_FAILURES = 3;

/** The answers about the machine on trial. */
export interface TrialEvidence {
  readonly baseline: TrialBaseline;
  readonly candidate: TrialCandidate;
  readonly services: readonly PlacedService[];
  readonly reach: OverlayReach;
}

export function baselineOf(cluster: ClusterWithQuorum, { services = [], reach }: TrialSeen): TrialBaseline {
  const hasDeadAddress = deadAddressesOf(cluster);
  const working = services.filter((one) => isSteady(one) && symptomOf(one, hasDeadAddress(one.name)) === undefined);
  const answers = [...reach.values()];
  const suspects = new Set(answers.flatMap((one) => cutNetworksOf(cluster, one)));
  const cut = [...suspects].filter((network) => answers.every((one) => one.get(network) !== true));
  return {
    services: working.slice(0, MOST.services).map(({ version }) => version),
    cutNetworks: cut.sort().slice(0, MOST.networks),
    hadWrongNames: machinesWithWrongNames(cluster).some(({ wrong }) => wrong.lastFor >= LIMITS.names),
  };
}

function isSteady({ mode, follows, running, failures }: PlacedService): boolean {
  return mode !== 'job' && follows !== 'clock' && running > 0 && failures.length < REPEATED_FAILURES;
}

/** A machine that knows no other one in the routing mesh is cut off, too. */
function cutNetworksOf({ swarm }: ClusterWithQuorum, reach: OverlayReach): readonly string[] {
  if (swarm.nodes.filter(({ state }) => state === 'ready').length < 2) return [];
  return [...new Set([MESH_NETWORK, ...reach.keys()])].filter((network) => reach.get(network) !== true);
}

/** Compares the machine on trial and the services with the baseline. */
export function findingOf(cluster: ClusterWithQuorum, evidence: TrialEvidence): TrialFinding {
  const finding =
    networkFinding(cluster, evidence) ?? serviceFinding(cluster, evidence) ?? machineFinding(cluster, evidence);
  const { instanceId } = evidence.candidate;
  if (finding === undefined) return { kind: 'works', why: `${instanceId} works, and so do the services` };
  if (!isAnotherMachineBroken(cluster, instanceId)) return finding;
  return { kind: 'unclear', why: `${finding.why}, but another machine is missing or unhealthy` };
}

function isAnotherMachineBroken(cluster: ClusterWithQuorum, candidate: string): boolean {
  if (!cluster.healthy.has(candidate)) return false;
  return cluster.groups.some(
    (group) => group.spec.flavor !== 'vanilla' && countInService(cluster, group) < machineCount(group.spec),
  );
}

/** Services work again when their tasks have left a bad machine. That must not count for it. */
function machineFinding(cluster: ClusterWithQuorum, evidence: TrialEvidence): TrialFinding | undefined {
  const { baseline, candidate, services } = evidence;
  const { instanceId } = candidate;
  if (hasProvenFault(cluster, instanceId)) return { kind: 'fails', why: `tasks can't start on ${instanceId}` };
  const hasFailures = services.some(({ version, failedHere }) => failedHere > 0 && baseline.services.includes(version));
  const hasOnlyFailures = hasFailures && services.every(({ runningHere }) => runningHere === 0);
  if (hasOnlyFailures) return { kind: 'fails', why: `all tasks have failed on ${instanceId}` };
  return cluster.healthy.has(instanceId) ? undefined : { kind: 'unclear', why: `${instanceId} is not healthy` };
}

function networkFinding(cluster: ClusterWithQuorum, evidence: TrialEvidence): TrialFinding | undefined {
  const { baseline, candidate, reach } = evidence;
  const { instanceId } = candidate;
  const cut = cutNetworksOf(cluster, reach).find((network) => !baseline.cutNetworks.includes(network));
  if (cut !== undefined) {
    const why = `${instanceId} reaches no other machine through the overlay network ${cut}`;
    // Another network may have only one other machine, which may be the broken one.
    return { kind: 'fails', why, isConclusive: cut === MESH_NETWORK };
  }
  // Names are wrong for a moment whenever a task starts or ends.
  const wrongFor = cluster.observation.network?.get(instanceId)?.wrongNames?.lastFor ?? 0;
  if (wrongFor < LIMITS.names || baseline.hadWrongNames) return undefined;
  return { kind: 'fails', why: `the tasks on ${instanceId} don't find all services by name` };
}

function serviceFinding(cluster: ClusterWithQuorum, evidence: TrialEvidence): TrialFinding | undefined {
  const worked = new Set(evidence.baseline.services);
  const hasDeadAddress = deadAddressesOf(cluster);
  const findings = evidence.services
    .filter(({ version, wanted }) => worked.has(version) && wanted > 0)
    .flatMap((service) => {
      const symptom = symptomOf(service, hasDeadAddress(service.name))?.why;
      return judgeService(cluster, evidence.candidate, { service, symptom }) ?? [];
    });
  const first = (kind: TrialFinding['kind']) => findings.find((one) => one.kind === kind);
  // Services may fail until the one that they need has started.
  return first('starting') ?? first('fails') ?? first('unclear');
}

function judgeService(
  cluster: ClusterWithQuorum,
  { instanceId, since }: TrialCandidate,
  { service, symptom }: { readonly service: PlacedService; readonly symptom: string | undefined },
): TrialFinding | undefined {
  const { name, running, runningHere, failedHere, isStarting, troubledNodes } = service;
  if (runningHere === 0 && failedHere >= REPEATED_FAILURES) {
    return { kind: 'fails', why: `the tasks of ${name} fail on ${instanceId}` };
  }
  if (symptom === undefined) return undefined;
  const machines = troubledNodes.map((nodeId) => cluster.swarm.machines.get(nodeId) ?? nodeId);
  const isHere = machines.includes(instanceId);
  const onlyGrows = isStarting && running > 0 && !isHere;
  if (onlyGrows) return undefined;
  const why = `${name} worked before, but now ${symptom}`;
  const [only, another] = machines;
  if (isHere || only === undefined || another !== undefined || cluster.trustedManagers.has(only)) {
    return { kind: isStarting ? 'starting' : 'fails', why };
  }
  // The word of one other worker must not end this machine (Safety 17). Swarm soon tries the service elsewhere.
  return cluster.now - since < LIMITS.trialDoubt ? { kind: 'unclear', why: `${why}, only on ${only}` } : undefined;
}
