import { PROJECT_LABEL, STACK_LABEL } from '../../../base/names.ts';
import { compareMarks, describeProjectMarks, mergeMarks, readMarks } from '../../compose/read/origin.ts';
import { stackLine } from '../../compose/read/stack-name.ts';
import { withValue } from '../../docker/service-spec.ts';
import type { SkipConsent } from '../findings.ts';
import type { ServiceRule } from '../rule.ts';

/** How a person agrees to a deployment from another folder than the project's previous one. */
export const OTHER_FOLDER_CONSENT: SkipConsent = {
  volume: 'other-folder',
  when: 'To continue anyway',
  setting: "the project's folder",
};

/**
 * Safety 29: labels each service with the project that it comes from. It refuses the plan if the stack's name is only
 * taken from the project's folder, and the running stack of that name came from another project.
 */
export const checkSameProject: ServiceRule = ({ name, spec }, { stack, results, known, planned }) => {
  if (results.origin === undefined) return {};
  const { marks, isNamedByFolder } = results.origin;
  // The project labels of all the stack's services are read, and not just of one, because an unchanged service keeps
  // the label of an earlier deployment.
  const projectLabels = known.services.flatMap(({ labels }) =>
    labels[STACK_LABEL] === stack ? labels[PROJECT_LABEL] : [],
  );
  // Equal labels are parsed once, because this rule runs for each of a stack's services.
  const runningProjects = [...new Set(projectLabels)].flatMap((label) => readMarks(label) ?? []);
  const same = runningProjects.filter((former) => compareMarks(former, marks) === 'same');
  const merged = same.reduce((own, former) => mergeMarks(former, own), marks);
  const isNamed = (!isNamedByFolder && same.every((former) => former.isNamed)) || undefined;
  const labelled = { spec: withValue(spec, ['Labels', PROJECT_LABEL], JSON.stringify({ ...merged, isNamed })) };
  const [former] = runningProjects;
  if (former === undefined || same.length > 0 || !isNamedByFolder || name !== planned[0]?.name) return labelled;
  const another = `a name of its own: \`everswarm deploy NAME\`, or \`${stackLine('NAME')}\` in the file`;
  const cause = `would go into the stack ${stack}, only because the folder has that name. That stack came from`;
  const remedy = `${another}. If it is the same project, run \`everswarm deploy ${stack}\``;
  if (compareMarks(former, marks) === 'moved') {
    const problem = { path: [], found: `${cause} another folder, and without Git the two can't be compared`, remedy };
    const warning = `${stack} came from another folder. If this is another project, use ${another}`;
    return { ...labelled, findings: [{ kind: 'unsureStack', problem, warning, consent: OTHER_FOLDER_CONSENT }] };
  }
  const found = `${cause} ${describeProjectMarks(former)}, and this is ${describeProjectMarks(marks)}`;
  return { ...labelled, findings: [{ kind: 'mistakeInFiles', problem: { path: [], found, remedy } }] };
};
