import { JOB_LABELS } from '../../../base/names.ts';
import { labelsIn } from '../labels.ts';
import { hasHealthcheck } from '../order/once.ts';
import type { Translation } from '../translation.ts';
import {
  fieldAt,
  fieldsTree,
  mapServices,
  servicesOfTree,
  type TreeFields,
  textOf,
  textTree,
  withFields,
  withPath,
} from '../values/tree.ts';
import { describeMisspeltJobLabels, findJobProblems, findMisplacedJobLabels } from './check-job.ts';

/**
 * Turns each service with a cron schedule into a template that is copied for each scheduled run. A template has 0
 * replicas, so deploying it doesn't run the job.
 */
export const jobTemplates: Translation = {
  translate(tree) {
    const services = servicesOfTree(tree);
    const jobs = new Map(services.filter(([, service]) => hasSchedule(service)));
    return {
      tree: mapServices(tree, (service, name) => (jobs.has(name) ? asTemplate(service) : service)),
      problems: [
        ...services.flatMap(([name, service]) => findMisplacedJobLabels(name, service)),
        ...[...jobs].flatMap(([name, service]) => findJobProblems({ name, service })),
      ],
      notes: [
        ...services.flatMap(([name, service]) => describeMisspeltJobLabels(name, service)),
        ...[...jobs].flatMap(([name, service]) => [
          ...describeIgnoredRestart(name, service),
          ...describeIgnoredHealthcheck(name, service),
        ]),
      ],
      results: { jobs: new Set(jobs.keys()) },
    };
  },
};

function hasSchedule(service: TreeFields): boolean {
  return labelsIn(fieldAt(service, 'deploy', 'labels')).has(JOB_LABELS.schedule);
}

function asTemplate(service: TreeFields): TreeFields {
  const { place } = service;
  const idle = withPath(
    withFields(service, { healthcheck: undefined }),
    ['deploy', 'replicas'],
    textTree('0', place, true),
  );
  // A cron job gets the restart policy `none`. Otherwise, after `docker service scale`, Swarm would repeat its command
  // every few seconds.
  return withPath(idle, ['deploy', 'restart_policy'], fieldsTree([['condition', textTree('none', place)]], place));
}

function describeIgnoredRestart(name: string, service: TreeFields): readonly string[] {
  const policy = fieldAt(service, 'deploy', 'restart_policy');
  const [field, value] =
    policy === undefined
      ? ['restart', textOf(service.fields.get('restart')) ?? 'no']
      : ['deploy.restart_policy', textOf(fieldAt(policy, 'condition'))];
  if (value === 'no' || value === 'none') return [];
  return [`${name}: \`${field}\` is left out, because a job runs at most once for each due time`];
}

/**
 * Notes that a job's healthcheck is left out. A job often shares the fields of its application, and would fail that
 * server's check.
 */
function describeIgnoredHealthcheck(name: string, service: TreeFields): readonly string[] {
  return hasHealthcheck(service)
    ? [`${name}: \`healthcheck\` is left out, because only its exit code decides whether a run has succeeded`]
    : [];
}
