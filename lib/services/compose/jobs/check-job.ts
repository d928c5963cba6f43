import { HOST_LABELS, JOB_LABELS, RUN_LABEL } from '../../../base/names.ts';
import { suggest } from '../../../base/text/suggest.ts';
import { readSchedule } from '../../../spec/jobs/schedule.ts';
import { labelsIn } from '../labels.ts';
import type { ComposeProblem } from '../problems.ts';
import { fieldAt, itemsOf, type TreeFields, type TreePath, textOf } from '../values/tree.ts';

const JOB_LABEL_NAMES: readonly string[] = Object.values(JOB_LABELS);

/** A service with a schedule. */
export interface DeclaredJob {
  readonly name: string;
  readonly service: TreeFields;
}

/** Finds the labels and fields that keep a service with a schedule from being a job. */
export function findJobProblems(job: DeclaredJob): readonly ComposeProblem[] {
  return [...findInvalidLabels(job), ...findServerOnlyFields(job)];
}

function findServerOnlyFields({ name, service }: DeclaredJob): readonly ComposeProblem[] {
  const at = (path: TreePath, found: string, remedy: string): ComposeProblem => {
    const field = fieldAt(service, ...path) ?? service;
    return { place: field.place, path: ['services', name, ...path], value: textOf(field), found, remedy };
  };
  const mode = textOf(fieldAt(service, 'deploy', 'mode')) ?? 'replicated';
  const replicas = Number(textOf(fieldAt(service, 'deploy', 'replicas')));
  const oneTask = "doesn't fit a job, whose run is one task on one machine";
  const noPorts = "can't be published by a job, which runs only now and then";
  return [
    ...(mode === 'replicated' ? [] : [at(['deploy', 'mode'], oneTask, 'the job without `mode`')]),
    ...(replicas > 1 ? [at(['deploy', 'replicas'], oneTask, 'the job without `replicas`')] : []),
    ...(itemsOf(service.fields.get('ports')).length > 0 ? [at(['ports', 0], noPorts, 'the job without `ports`')] : []),
  ];
}

function findInvalidLabels({ name, service }: DeclaredJob): readonly ComposeProblem[] {
  const labels = labelsIn(fieldAt(service, 'deploy', 'labels'));
  const at = (label: string, found: string, remedy: string): ComposeProblem => {
    const value = labels.get(label) ?? service;
    return { place: value.place, path: labelPath(name, label), value: textOf(value), found, remedy };
  };
  const { problems = [] } = readSchedule(Object.fromEntries([...labels].map(([key, one]) => [key, textOf(one) ?? ''])));
  const host = HOST_LABELS.find((label) => labels.has(label));
  const noAddress = "can't give a URL to a job, which runs only now and then";
  return [
    ...problems.map(({ label, why, use }) => at(label, why, use)),
    ...(host !== undefined ? [at(host, noAddress, `either ${host} or ${JOB_LABELS.schedule}`)] : []),
  ];
}

function labelPath(name: string, label: string): TreePath {
  return ['services', name, 'deploy', 'labels', label];
}

/**
 * Finds the labels for cron jobs that are misplaced, such as under `labels` instead of `deploy.labels`, or on a service
 * without a schedule.
 */
export function findMisplacedJobLabels(name: string, service: TreeFields): readonly ComposeProblem[] {
  const deployLabels = labelsIn(fieldAt(service, 'deploy', 'labels'));
  const ofContainers = labelsIn(fieldAt(service, 'labels'));
  const hasSchedule = deployLabels.has(JOB_LABELS.schedule) || ofContainers.has(JOB_LABELS.schedule);
  const misplaced = [...ofContainers].flatMap(([label, value]) => {
    if (!JOB_LABEL_NAMES.includes(label) || deployLabels.has(label)) return [];
    const found = 'is a label of the containers, so the controller would not see it';
    const path = ['services', name, 'labels', label];
    return [{ place: value.place, path, value: textOf(value), found, remedy: 'it under `deploy: labels:`' }];
  });
  const useless = [...deployLabels].flatMap(([label, value]) => {
    const at = { place: value.place, path: labelPath(name, label), value: textOf(value) };
    if (label === RUN_LABEL) {
      return [
        { ...at, found: 'would mark the service as a run of that job', remedy: `${JOB_LABELS.schedule} for a job` },
      ];
    }
    if (hasSchedule || !JOB_LABEL_NAMES.includes(label)) return [];
    return [{ ...at, found: `has no effect without the label ${JOB_LABELS.schedule}`, remedy: 'both, or remove it' }];
  });
  return [...misplaced, ...useless];
}

/**
 * Returns a note for each label that resembles a job's label. With a typo in `everswarm.schedule`, the command would
 * run at once, and again and again.
 */
export function describeMisspeltJobLabels(name: string, service: TreeFields): readonly string[] {
  const withoutPrefix = (label: string): string => label.replace(/^everswarm[._-]/i, '');
  return [...labelsIn(fieldAt(service, 'deploy', 'labels')).keys()].flatMap((label) => {
    if (JOB_LABEL_NAMES.includes(label) || withoutPrefix(label) === label) return [];
    const meant = /^cron(tab)?$/.test(withoutPrefix(label))
      ? 'schedule'
      : suggest(withoutPrefix(label), JOB_LABEL_NAMES.map(withoutPrefix));
    return meant === undefined ? [] : [`${name}: the label ${label} has no effect; did you mean everswarm.${meant}?`];
  });
}
