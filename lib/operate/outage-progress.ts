import { shortList } from '../base/text/few.ts';
import { findOutageConsent } from '../cluster/groups/only-manager.ts';
import type { HeldRule } from '../cluster/held-rules.ts';
import { hasBegunOperation } from '../cluster/operations.ts';
import type { ProposedOutage } from './machine-orders.ts';
import type { Operator } from './operator.ts';
import { buildClusterOverview } from './overview/overview.ts';
import type { ServiceOverview, ServicesOverview } from './services/services-overview.ts';
import { withServiceList } from './services/with-services.ts';
import { type ClusterSituation, readSituation } from './situation.ts';

/** A replacement of the cluster's only manager that a user has requested, accepting the outage. */
export interface OrderedOutage extends Pick<ProposedOutage, 'hash' | 'logicalId'> {
  /** The ID of the machine that is being replaced. */
  readonly instanceId: string;
  /**
   * The services that were already broken when the replacement was requested, so that the command doesn't wait for
   * them.
   */
  readonly broken: readonly string[];
}

export type OutageProgress =
  /** The replacement is under way, and `step` says what happens now. */
  | { readonly kind: 'working'; readonly step: string }
  /** The replacement can't continue without a person. */
  | { readonly kind: 'stuck'; readonly why: string }
  /**
   * The new manager works. If it was launched with the last working configuration instead of the requested one,
   * `failure` says why.
   */
  | { readonly kind: 'back'; readonly instanceId: string; readonly urls: readonly string[]; readonly failure?: string };

const isNotWorking = ({ condition }: ServiceOverview) => ['down', 'failing', 'starting'].includes(condition);

/**
 * Lists the services that don't work before the only manager is replaced. Returns none if the manager can't list them,
 * because that manager may be their only problem.
 */
export async function listServicesBrokenBeforeOutage(
  operator: Operator,
  situation: ClusterSituation,
): Promise<readonly string[]> {
  const { total, list } = await readServicesOverview(operator, situation);
  return total === undefined ? [] : list.filter(isNotWorking).map(({ name }) => name);
}

async function readServicesOverview(operator: Operator, situation: ClusterSituation): Promise<ServicesOverview> {
  return buildClusterOverview(await withServiceList(operator, situation)).services;
}

/** Says how far the only manager's replacement is. Only the new machine is probed, and only once it runs. */
export async function readOutageProgress(operator: Operator, ordered: OrderedOutage): Promise<OutageProgress> {
  const { cluster, status } = await readSituation(operator, { ask: false });
  const { instanceId, logicalId } = ordered;
  const machine = cluster.atLogicalIds.find((one) => one.logicalId === logicalId);
  const isOld = machine?.instance.id === instanceId;
  const needsPerson: readonly HeldRule[] = isOld ? ['outage-checks', 'ebs-key'] : ['outage-failed'];
  const hold = status?.held.find(
    ({ rule, subject }) =>
      needsPerson.some((one) => one === rule) || (isOld && rule === 'impact' && subject === logicalId),
  );
  if (hold !== undefined) return { kind: 'stuck', why: hold.reason };
  if (cluster.records.pause !== undefined) {
    return { kind: 'stuck', why: `${cluster.records.pause.by} paused the controller` };
  }
  if (machine === undefined) return reportStep('launching the new machine');
  if (!isOld) {
    const starting = reportStep(`starting ${machine.instance.id}`);
    return machine.instance.state === 'running' ? ((await askNewMachine(operator, ordered)) ?? starting) : starting;
  }
  if (machine.instance.state !== 'running') return reportStep(`terminating ${instanceId}`);
  if (findOutageConsent(cluster, machine) === undefined) {
    return { kind: 'stuck', why: 'the order was withdrawn, or the configuration has changed since' };
  }
  if (hasBegunOperation(cluster, instanceId, 'rolling')) return reportStep('stopping the services');
  return reportStep('checking that the new machine can launch, and taking a snapshot');
}

/** Checks the services on the new machine, or returns `undefined` until its Swarm works. */
async function askNewMachine(operator: Operator, ordered: OrderedOutage): Promise<OutageProgress | undefined> {
  const situation = await readSituation(operator, { ask: true });
  const { machine, health } =
    situation.cluster.managers.find((service) => service.logicalId === ordered.logicalId) ?? {};
  if (machine === undefined || machine.instance.id === ordered.instanceId || health?.kind !== 'healthy')
    return undefined;
  const { total, list } = await readServicesOverview(operator, situation);
  // The new manager doesn't count as ready while the controller still keeps its node drained. A drained node gets no
  // tasks, so a global service would want zero tasks and wrongly look healthy.
  const isDrained = situation.cluster.nodesOf(machine).some(({ drainedByUs }) => drainedByUs);
  if (total === undefined || isDrained) return undefined;
  const awaited = list.filter(({ name, isJob }) => !isJob && !ordered.broken.includes(name));
  const missing = awaited.filter(isNotWorking).map(({ name }) => name);
  if (missing.length > 0) return reportStep(`waiting for ${shortList(missing.toSorted())}`);
  const { instance, group } = machine;
  const failure = group.pause?.reason ?? 'see `everswarm cluster events`';
  const urls = awaited.flatMap((service) => service.urls);
  return { kind: 'back', instanceId: instance.id, urls, ...(instance.configHash !== ordered.hash && { failure }) };
}

function reportStep(step: string): OutageProgress {
  return { kind: 'working', step };
}
