import type { Cluster } from '../../cluster/cluster.ts';
import type { Observation } from '../../cluster/seen/observation.ts';
import { askMachines, type MachineQuestions } from '../observe/addresses.ts';
import type { Plan } from '../plan/action.ts';
import { awaitAgents, bootingWorkers } from './booting-workers.ts';
import type { Pass } from './pass.ts';
import { ALL_TARGETS, BALANCER, hasPostponed, NOT_READ, seeBalancer } from './see-balancer.ts';

/** Finds out more for the observation. The signal aborts if something else becomes urgent. */
type Question = (signal: AbortSignal) => Promise<Partial<Observation>>;

interface Planned {
  readonly cluster: Cluster;
  readonly plan: Plan;
}

const ADDRESSES = 'listing the addresses';
const NETWORK = 'checking the overlay networks';
const TRIAL = 'trying the new AMI';
const LOADS = 'listing the reservations';
const KEY = 'reading the default key for EBS';
const AGENTS = 'awaiting the agents of new workers';

/** Asks machines for their own reports. */
export function probeOf({ deps, side }: Pass, { cluster, plan }: Planned, unanswered: readonly string[]): Question {
  const listAddresses: MachineQuestions['listAddresses'] = async (managers, signal) => {
    if (side.mustWait(ADDRESSES, cluster, plan)) return new Map();
    return (await side.timed(ADDRESSES, () => deps.listAddresses?.(managers, signal), signal)) ?? new Map();
  };
  return async (signal) => {
    const answers = await askMachines(
      { probe: deps.probe.bind(deps), listAddresses: deps.listAddresses && listAddresses },
      {
        // SSM refuses a whole command if one of its machines lacks the cluster's tag.
        instanceIds: unanswered.filter((id) => cluster.instancesById.get(id)?.untagged !== true),
        witnesses: cluster.trustedManagers,
        hasIngress: cluster.committed.deployment.ingress !== undefined,
        signal,
      },
    );
    const probes = new Map([...(cluster.observation.probes ?? []), ...answers]);
    for (const id of unanswered.filter((one) => !answers.has(one))) {
      probes.set(id, { kind: 'silent', why: 'failed', reason: 'no answer was collected' });
    }
    return { probes };
  };
}

/** Asks which key encrypts new volumes, if the plan depends on that. */
export function keyQuestionOf(
  { deps, side }: Pass,
  { cluster, plan }: Planned,
): (() => ReturnType<Question>) | undefined {
  if (!plan.askAboutKey || cluster.observation.ebsKey !== undefined || deps.askAboutKey === undefined) return undefined;
  return async () => {
    const { volumeKeyArn } = cluster.committed.deployment;
    if (volumeKeyArn !== undefined) return { ebsKey: { seen: true, value: volumeKeyArn } };
    const key = side.mustWait(KEY, cluster, plan) ? undefined : await side.timed(KEY, () => deps.askAboutKey?.());
    if (key?.seen === false) side.fail(KEY, key.reason);
    return { ebsKey: key ?? { seen: false, reason: `${KEY} failed` } };
  };
}

/**
 * The next question that no repair needs: about the load balancer, new agents, networks, a new AMI, or reservations.
 * @param asked the questions of this pass so far, which it adds to
 */
export function sideQuestionOf(pass: Pass, { cluster, plan }: Planned, asked: Set<string>): Question | undefined {
  const { deps, side } = pass;
  const { swarm, observation, committed } = cluster;
  const { askAboutNetwork: instanceIds = [], askAboutLoads: types = [], askAboutTrial: question } = plan;
  const takes = (work: string) => !asked.has(work) && !side.mustWait(work, cluster, plan) && asked.add(work);
  const { ingress } = committed.deployment;
  if (observation.balancer === NOT_READ && takes(BALANCER)) {
    return async () => ({ balancer: await seeBalancer(pass, ingress) });
  }
  // Nothing else is to do, so there is time to wait for AWS's rate limit.
  if (hasPostponed(observation.balancer) && plan.actions.length === 0 && takes(ALL_TARGETS)) {
    return async (urgent) => ({ balancer: await seeBalancer(pass, ingress, urgent) });
  }
  if (swarm.kind !== 'quorum') return undefined;
  const booting = bootingWorkers(cluster, plan);
  if (booting.length > 0 && takes(AGENTS)) return (signal) => awaitAgents(deps, { cluster, booting }, signal);
  if (deps.askAboutNetwork !== undefined && instanceIds.length > 0 && takes(NETWORK)) {
    return async (signal) => {
      const network = await side.timed(NETWORK, () => deps.askAboutNetwork?.(swarm.via, instanceIds, signal), signal);
      return { network: network ?? new Map() };
    };
  }
  if (question !== undefined && takes(TRIAL)) {
    return async (signal) => ({
      trial: await side.timed(TRIAL, () => deps.askAboutTrial?.(swarm.via, question, signal), signal),
    });
  }
  if (deps.askAboutLoads === undefined || types.length === 0 || !takes(LOADS)) return undefined;
  return async (signal) => {
    const loads = await side.timed(LOADS, () => deps.askAboutLoads?.(swarm.via, types, signal), signal);
    if (loads?.seen === false && !signal.aborted) side.fail(LOADS, loads.reason);
    return { loads: loads ?? { seen: false, reason: `${LOADS} failed` } };
  };
}
