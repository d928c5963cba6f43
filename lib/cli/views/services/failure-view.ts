import { foldRepeatedLines } from '../../../base/text/fold-lines.ts';
import { shortName } from '../../../services/docker/service-spec.ts';
import { isLeftOver, isRolledBack } from '../../../services/follow/progress.ts';
import type { ServiceExplanation, WhatRuns } from '../../../services/model/outcome.ts';
import { describeRunProgress, type ServiceState, type TaskState } from '../../../services/swarm/stack-state.ts';
import { table, wrapAfterLead } from '../../terminal/layout.ts';
import type { Paint } from '../../terminal/style.ts';

/** Formats a program's output as a quotation, with repeated lines folded. */
export function quotedLines(outputLines: readonly string[], paint: Paint): readonly string[] {
  return foldRepeatedLines(outputLines).map((line) => `  ${paint('faint', '│')} ${line}`);
}

/**
 * Formats why a service has failed in a deployment: the reason, the output of its task and of its health check, and the
 * likely causes.
 */
export function failureLines(
  explanation: ServiceExplanation,
  paint: Paint,
  columns: number | undefined,
): readonly string[] {
  const { service, reason, causes = [], healthCheck, lines, unexamined } = explanation;
  const quoted = (title: string, outputLines: readonly string[]) =>
    outputLines.length === 0 ? [`  ${title} nothing.`] : [`  ${title}:`, ...quotedLines(outputLines, paint)];
  const check = `The health check ended with exit code ${healthCheck?.exitCode}, and wrote`;
  return [
    '',
    ...wrapAfterLead(`${paint('bad', 'error:')} `, `${service}: ${reason}`, columns),
    ...(lines === undefined ? [] : quoted('The task wrote', lines)),
    ...(healthCheck === undefined ? [] : quoted(check, healthCheck.lines)),
    ...causes.flatMap((cause) => wrapAfterLead('  ', cause, columns)),
    ...(unexamined === undefined
      ? []
      : wrapAfterLead('  ', `The task's machine gave no details: ${unexamined}`, columns)),
  ];
}

/**
 * Formats the table "What runs now" after a failed deployment, which shows whether each service runs its new version or
 * a previous one.
 */
export function whatRunsLines({ stack, services, held, rolledBack }: WhatRuns, paint: Paint): readonly string[] {
  const rows = services.flatMap((service) => {
    const name = shortName(service.name, stack);
    if (held.includes(name)) return [[name, describeTaskCount(service), 'not updated', service.image]];
    const isBack = isRolledBack(service) && !rolledBack?.has(service.id);
    return versionRows(service, isBack, paint).map((row, index) => [index === 0 ? name : '', ...row]);
  });
  const present = new Set(services.map(({ name }) => shortName(name, stack)));
  const absent = held.filter((name) => !present.has(name)).map((name) => [name, '', 'not started', '']);
  const [header = [], ...rest] = [...rows, ...absent];
  return ['', 'What runs now:', ...table(header, rest, '  '), ''];
}

function describeTaskCount(service: ServiceState): string {
  if (service.jobLabels) return 'scheduled';
  return service.runsOnce ? describeRunProgress(service) : `${service.running} of ${service.desired}`;
}

/**
 * Returns a service's rows in the table "What runs now". Each row has the number of running tasks, their version and
 * their image. There is a second row if tasks of another version are still running.
 */
function versionRows(service: ServiceState, isBack: boolean, paint: Paint): readonly (readonly string[])[] {
  const { tasks, running, desired, image, mode } = service;
  if (service.jobLabels) return [[paint('good', 'scheduled'), 'as deployed', image]];
  if (service.runsOnce) {
    const state = describeRunProgress(service);
    return [[paint(state === 'failed' ? 'bad' : 'good', state), 'as deployed, runs once', image]];
  }
  const leftoverTasks = tasks.filter((task) => isLeftOver(task) && task.state === 'running');
  const currentCount = running - leftoverTasks.length;
  const row = (count: number, what: string, task?: TaskState) => [
    paint(count >= desired ? 'good' : 'bad', `${count} of ${desired}`),
    what,
    task?.image ?? image,
  ];
  const back =
    currentCount >= desired && leftoverTasks.length === 0 ? 'the previous version is back' : 'the previous version';
  const deployed = mode === 'job' ? 'as deployed, completed' : 'as deployed';
  const present = isBack ? back : deployed;
  return [
    row(currentCount, present),
    ...(leftoverTasks.length === 0
      ? []
      : [row(leftoverTasks.length, isBack ? 'as deployed' : 'an earlier version', leftoverTasks[0])]),
  ];
}
