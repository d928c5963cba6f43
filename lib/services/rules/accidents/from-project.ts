import { PROJECT_LABEL, STACK_LABEL } from '../../../base/names.ts';
import { compareMarks, type OriginMarks, readMarks } from '../../compose/read/origin.ts';
import type { SwarmInventory } from '../../swarm/answers.ts';

interface Project {
  /** The Git remotes, first commits and folder that identify the project, or `undefined` to compare only names. */
  readonly marks: OriginMarks | undefined;
  /** The names of the project's services, without a stack's prefix. */
  readonly serviceNames: readonly string[];
}

/**
 * Whether a running service of any stack may have been deployed from this project. If the service's project label
 * doesn't settle that, the service counts when the project has a service with the same name.
 */
export function isFromProject({ name, labels }: SwarmInventory['services'][number], project: Project): boolean {
  const marks = readMarks(labels[PROJECT_LABEL]);
  const relation = marks && project.marks && compareMarks(marks, project.marks);
  const hasSameName = project.serviceNames.some((own) => name === `${labels[STACK_LABEL]}_${own}`);
  return relation === 'same' || (relation !== 'other' && hasSameName);
}
