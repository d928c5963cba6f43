import { explainBoot } from '../../../../aws/boot/boot-console.ts';
import { errorCode } from '../../../../aws/errors.ts';
import type { ClusterStatus } from '../../../../aws/store/status.ts';
import { awaitAtMost } from '../../../../base/clock.ts';
import { SECOND } from '../../../../base/time.ts';
import type { InstanceSeen } from '../../../../cluster/seen/observation.ts';
import { readInstances } from '../../../../controller/observe/ec2/instances.ts';
import type { DeploymentTools } from '../tools.ts';

/** Machines mostly fail alike, and the response to CloudFormation has room for little. */
const MAX_MACHINES = 2;
const TIMEOUT = 5 * SECOND;

/**
 * Reads the consoles of machines that have never worked, before CloudFormation's rollback deletes them. Those that the
 * status names as silent come first, because the others may only be waiting for them.
 */
export async function explainUnfinishedBoots(
  { machines, held, waiting }: ClusterStatus,
  tools: DeploymentTools,
): Promise<readonly string[]> {
  const { ec2, cluster, clock } = tools;
  if (machines === undefined) return [];
  const silences = [
    ...held.filter(({ rule }) => rule === 'silent'),
    ...waiting.filter(({ kind }) => kind === 'agentAnswered'),
  ];
  const isSilent = ({ id, logicalId }: InstanceSeen) =>
    silences.some(({ subject }) => subject === id || subject === logicalId);
  try {
    const { instances = [] } = (await awaitAtMost(readInstances(ec2, cluster), { clock, timeout: TIMEOUT })) ?? {};
    const unfinished = instances
      .filter(({ id, state }) => state === 'running' && !machines.inService.includes(id))
      .sort((a, b) => Number(isSilent(b)) - Number(isSilent(a)) || a.launchedAt - b.launchedAt);
    return await Promise.all(unfinished.slice(0, MAX_MACHINES).map(({ id }) => explainBoot(id, tools, TIMEOUT)));
  } catch (error) {
    return [`the machines' consoles can't be read (${errorCode(error)})`];
  }
}
