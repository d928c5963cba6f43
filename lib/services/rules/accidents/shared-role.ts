/** One Compose file serves all environments, so a preview easily gets production's role, and with it the buckets. */

import { ROLE_LABEL, STACK_LABEL } from '../../../base/names.ts';
import { shortList } from '../../../base/text/few.ts';
import type { ServiceUse } from '../../compose/results.ts';
import type { LocalSecrets } from '../../compose/secret-source.ts';
import type { PlannedState, ResultCheck } from '../result/planned-state.ts';
import type { PlannedService } from '../rule.ts';
import { objectToAccident } from './accident.ts';
import { isFromProject } from './from-project.ts';
import { equalsFallback, readValuesOfFile } from './variable-sources.ts';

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
        'Previews may share a role that the shell names, if no local env file has that role and their own stored ' +
        'secrets name none (`everswarm docs ci`)',
      setting: `the role of ${stack}`,
      skip: `${role}:shared`,
      when: 'If these stacks should share the role',
    });
  });
};

/**
 * Whether a variable of the shell chooses the service's role. A workflow does that to give all previews one role, so
 * sharing that role is no accident. No env file counts, not even a named one, because it may be a copy of production's.
 */
function isRoleChosen({ name }: PlannedService, state: PlannedState): boolean {
  return (state.results.uses ?? []).some(
    (use) =>
      use.service === name && use.path.at(-1) === ROLE_LABEL && !equalsFallback(use) && isChosenInShell(use, state),
  );
}

/**
 * Whether somebody has set the role's variable in the shell on purpose. Tools such as direnv export production's `.env`.
 * So the answer is no if a local env file has the same value, or if this stack's own stored secrets set the variable.
 */
function isChosenInShell({ shell, value }: ServiceUse, { stack, results }: PlannedState): boolean {
  const { stored, local = [], hidden = [], fromStore = [] } = results.secrets ?? {};
  if (shell === undefined || value === undefined) return false;
  const findIn = (files: readonly LocalSecrets[]) =>
    files.flatMap((one) => (one.file?.hasVariables && readValuesOfFile(one).get(shell)) || []);
  return !findIn([...local, ...hidden]).includes(value) && (stored?.of !== stack || findIn(fromStore).length === 0);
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
