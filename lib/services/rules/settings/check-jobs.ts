import { JOB_LABELS } from '../../../base/names.ts';
import { JOB_LIMITS } from '../../../cluster/jobs/limits.ts';
import { isScheduled } from '../../swarm/specs/job-template.ts';
import { findUntouchedServices } from '../disks/services.ts';
import { asWarning } from '../findings.ts';
import { listEligibleGroups, listEligibleNodes } from '../places.ts';
import type { RuleContext, ServiceCheck } from '../rule.ts';

export const JOBS_PAUSED_WARNING =
  'no job runs while the controller is paused; `everswarm cluster resume` ends the pause';

/**
 * Reports what would keep a scheduled job from running. Deploying a job starts no task, so the problem would otherwise
 * stay unnoticed.
 */
export const checkJobs: ServiceCheck = ({ name, spec, current }, context) => {
  if (!isScheduled(spec)) return [];
  const { nodes, cluster } = context;
  const hasPlace = listEligibleNodes(spec, nodes).length > 0 || listEligibleGroups(spec, cluster.spec).length > 0;
  const count = countJobs(context);
  const isTooMany = count > JOB_LIMITS.inCluster && !(current !== undefined && isScheduled(current));
  const tooMany = {
    path: ['deploy', 'labels', JOB_LABELS.schedule],
    found: `would give the cluster ${count} jobs, and it can have ${JOB_LIMITS.inCluster}`,
    remedy: 'one job for several commands, or remove other jobs first',
  };
  const warnings = [
    ...(hasPlace ? [] : [`no machine meets the constraints of ${name}, so its runs would not start`]),
    ...(cluster.isPaused ? [JOBS_PAUSED_WARNING] : []),
  ].map((text) => asWarning('mayNotWork', text));
  return isTooMany ? [...warnings, { kind: 'cannotStart', problem: tooMany }] : warnings;
};

/** Counts the scheduled jobs that the cluster will have after the deployment. */
function countJobs(context: RuleContext): number {
  const { planned } = context;
  const others = findUntouchedServices(context).filter(({ labels }) => JOB_LABELS.schedule in labels);
  return others.length + planned.filter(({ spec }) => isScheduled(spec)).length;
}
