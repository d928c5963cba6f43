/** One Compose file serves all environments, so a preview easily gets production's role, and with it the buckets. */

import { ROLE_LABEL, STACK_LABEL } from '../../../base/names.ts';
import { shortList } from '../../../base/text/few.ts';
import type { ServiceUse } from '../../compose/results.ts';
import type { PlannedState, ResultCheck } from '../result/planned-state.ts';
import type { PlannedService } from '../rule.ts';
import { objectToAccident } from './accident.ts';
import { isFromProject } from './from-project.ts';
import { isNamedForStack } from './shared-secrets.ts';
import { equalsFallback, findFileBehindShell, isFromShell, readValuesOfFile } from './variable-sources.ts';

/** Objects when a stack first gets a role that another stack of its project has. */
export const checkSharedRoles: ResultCheck = (state) => {
  const { stack, planned, roles } = state;
  const unchosen = planned.filter((service) => !isRoleChosen(service, state));
  return [...new Set(unchosen.flatMap(({ spec }) => spec.Labels?.[ROLE_LABEL] ?? []))].flatMap((role) => {
    const others = findStacksWithRole(role, state);
    if (others.length === 0 || others.includes(stack)) return [];
    const buckets = [...(roles.get(role)?.buckets.values() ?? [])];
    const rights = buckets.length === 0 ? 'has the same rights' : `may delete the objects in ${buckets.join(' and ')}`;
    return objectToAccident('sharedRole', {
      found: `${stack} gets the same role as ${shortList(others)}: ${role}, so it ${rights}`,
      remedy:
        `a role of its own for ${stack}: write \`${ROLE_LABEL}: \${ROLE}\`, and give ROLE another value for it. ` +
        'Previews may share a role that comes from the shell or from `--env-file` (`everswarm docs ci`)',
      setting: `the role of ${stack}`,
      skip: `${role}:shared`,
      when: 'If these stacks should share the role',
    });
  });
};

/**
 * Whether a variable of the shell, or of an env file that is named for this stack, chooses the service's role. A workflow
 * does that to give all previews one role, so sharing that role is no accident.
 */
function isRoleChosen({ name }: PlannedService, state: PlannedState): boolean {
  return (state.results.uses ?? []).some(
    (use) =>
      use.service === name &&
      use.path.at(-1) === ROLE_LABEL &&
      !equalsFallback(use) &&
      (isChosenInShell(use, state) || isInNamedFile(use, state)),
  );
}

function isInNamedFile({ name, value }: ServiceUse, { results, settings }: PlannedState): boolean {
  if (value === undefined || settings === undefined) return false;
  const named = (results.secrets?.local ?? []).filter((file) => isNamedForStack(file, settings.files));
  return named.some((file) => readValuesOfFile(file).get(name) === value);
}

/**
 * Whether somebody has set the role's variable in the shell on purpose. If this stack's own stored secrets have that
 * variable, the shell doesn't count, because tools such as direnv may have exported production's `.env`. If the stack
 * borrows another stack's secrets with `--secrets-of`, the shell counts even with the same value as those secrets.
 */
function isChosenInShell(use: ServiceUse, { stack, results }: PlannedState): boolean {
  const { stored, fromStore = [] } = results.secrets ?? {};
  const behind = findFileBehindShell(use, results);
  const isStored = behind !== undefined && fromStore.includes(behind.file);
  return isStored ? stored?.of !== stack && use.value !== undefined : isFromShell(use, results);
}

/** Lists the project's running stacks that have the role. The planned stack is among them if it has the role already. */
function findStacksWithRole(role: string, { stack, known, results, planned }: PlannedState): readonly string[] {
  const project = { marks: results.origin?.marks, serviceNames: planned.map(({ name }) => name) };
  const stacks = known.services.flatMap((service) => {
    const other = service.labels[STACK_LABEL];
    if (other === undefined || service.labels[ROLE_LABEL] !== role) return [];
    return other === stack || isFromProject(service, project) ? other : [];
  });
  return [...new Set(stacks)];
}
