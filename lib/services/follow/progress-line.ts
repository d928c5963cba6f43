import { shortName } from '../docker/service-spec.ts';
import { describeRunProgress, hasServiceEnded, type ServiceState } from '../swarm/stack-state.ts';
import type { ServiceProgress } from './progress.ts';

/** Describes the progress of a service, e.g. `web: 1 of 2 running; waiting for the new version`. */
export function describeServiceProgress(service: ServiceState, progress: ServiceProgress, stack: string): string {
  const { name, running, desired, mode, surplus } = service;
  const verb = mode === 'job' ? 'completed' : 'running';
  const reason = progress.kind === 'running' ? surplus && `no machine has room for ${surplus} more` : progress.reason;
  const tasks = hasServiceEnded(service) ? 'ended' : `${Math.min(running, desired)} of ${desired} ${verb}`;
  const state = service.runsOnce ? describeRunProgress(service) : tasks;
  const count = `${shortName(name, stack)}: ${service.jobLabels && desired === 0 ? 'scheduled' : state}`;
  return reason === undefined ? count : `${count}; ${reason}`;
}
