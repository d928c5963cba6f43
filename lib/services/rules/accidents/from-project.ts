import { PROJECT_LABEL, STACK_LABEL } from '../../../base/names.ts';
import { compareMarks, type OriginMarks, readMarks } from '../../compose/read/origin.ts';
import type { SwarmInventory } from '../../swarm/answers.ts';

interface Project {
  /** @default the project's origin is unknown */
  readonly marks: OriginMarks | undefined;
  /** The names of the project's services, without a stack's prefix. */
  readonly serviceNames: readonly string[];
}

/**
 * Whether a running service may come from this project, in whichever stack. If the marks of their origins can't tell,
 * an equal name of the service decides.
 */
export function isFromProject({ name, labels }: SwarmInventory['services'][number], project: Project): boolean {
  const marks = readMarks(labels[PROJECT_LABEL]);
  const relation = marks && project.marks && compareMarks(marks, project.marks);
  const hasSameName = project.serviceNames.some((own) => name === `${labels[STACK_LABEL]}_${own}`);
  return relation === 'same' || (relation !== 'other' && hasSameName);
}
