/** Docker's health checks of a container that is not ready yet. Source: moby's daemon/health.go */

import { containerOf } from '../../../../lib/services/docker/service-spec.ts';
import type { ContainerFacts } from '../../../../lib/services/swarm/terminal/examine.ts';
import type { Task } from './task.ts';

/** Lists a task's checks so far, with their times in seconds since its start. Failures count after the start period. */
export function listHealthChecks({ spec, age, program }: Task) {
  const { Interval, StartPeriod, StartInterval } = containerOf(spec).Healthcheck ?? {};
  const period = (StartPeriod ?? 0) / 1e9;
  const pauseAt = (time: number) => (time < period ? StartInterval || 5e9 : Interval || 30e9) / 1e9;
  const duration = program?.checkSeconds ?? 0;
  const checks = [];
  for (let start = pauseAt(0); start + duration <= age; start += duration + pauseAt(start + duration)) {
    checks.push({ start, end: start + duration, counts: start >= period });
  }
  return checks;
}

/** What a machine says about the checks of a starting task. Docker keeps the last five results. */
export function describeFailingChecks(task: Task, now: number): Partial<ContainerFacts> {
  const { Test, ...healthSettings } = containerOf(task.spec).Healthcheck ?? {};
  if (task.phase !== 'starting' || !Test?.length || Test[0] === 'NONE') return {};
  const timeAt = (seconds: number) => new Date(now + (seconds - task.age) * 1000).toISOString();
  const exitCodeAt = (seconds: number) => (seconds >= (task.program?.healthyAt ?? Infinity) ? 0 : 1);
  const healthChecks = listHealthChecks(task)
    .slice(-5)
    .map(({ start, end }) => ({
      exitCode: exitCodeAt(start),
      output: 'not ready',
      startedAt: timeAt(start),
      endedAt: timeAt(end),
    }));
  return { healthCommand: [...Test], healthSettings, healthChecks, startedAt: timeAt(0) };
}
