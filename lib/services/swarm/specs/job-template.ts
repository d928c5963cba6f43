import { JOB_LABELS, RUN_LABEL } from '../../../base/names.ts';
import { parseRunDueTime } from '../../../spec/jobs/run-name.ts';
import type { ServiceSpec } from '../../docker/service-spec.ts';
import type { SpecDifference } from '../../docker/spec-parts.ts';

/** Whether a service is the template of a scheduled job, which the controller copies for each run. */
export function isScheduled(spec: ServiceSpec): boolean {
  return spec.Labels?.[JOB_LABELS.schedule] !== undefined && !isRun(spec);
}

/** Whether the controller has created a service for one run of a job. Updating such a service would run it again. */
export function isRun(spec: ServiceSpec): boolean {
  return spec.Labels?.[RUN_LABEL] !== undefined;
}

/**
 * Whether a service is one run of a scheduled job, judged only by its name, which is the name of a job among `others`
 * followed by a time. Use it instead of `isRun` if the service's labels are not known.
 */
export function isNamedAsRun(name: string, others: readonly { readonly name: string }[]): boolean {
  return /-\d{12}$/.test(name) && others.some((job) => parseRunDueTime(job.name, name) !== undefined);
}

/** The labels that describe a job; `undefined` for any other service. */
export function jobLabelsOf(spec: ServiceSpec): Readonly<Record<string, string>> | undefined {
  if (!isScheduled(spec)) return undefined;
  return Object.fromEntries(
    Object.values(JOB_LABELS).flatMap((label) => {
      const value = spec.Labels?.[label];
      return value === undefined ? [] : [[label, value]];
    }),
  );
}

const WORDS = [
  [JOB_LABELS.schedule, 'schedule'],
  [JOB_LABELS.timezone, 'time zone'],
  [JOB_LABELS.timeout, 'time limit'],
] as const;

/** How the labels of a job differ between two specs. */
export function listScheduleChanges(before: ServiceSpec, after: ServiceSpec): readonly SpecDifference[] {
  return WORDS.flatMap(([label, what]): readonly SpecDifference[] => {
    const [from, to] = [before, after].map((spec) => spec.Labels?.[label]);
    if (from === to) return [];
    if (from === undefined) return [{ kind: 'schedule', what, to: 'added' }];
    if (to === undefined) return [{ kind: 'schedule', what, to: 'removed' }];
    const quote = what === 'schedule' ? '"' : '';
    return [{ kind: 'schedule', what, from: `${quote}${from}${quote}`, to: `${quote}${to}${quote}` }];
  });
}
