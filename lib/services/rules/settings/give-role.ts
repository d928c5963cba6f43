import { ROLE_LABEL, SERVES_ROLES_LABEL } from '../../../base/names.ts';
import { shortList } from '../../../base/text/few.ts';
import { suggest } from '../../../base/text/suggest.ts';
import { howToServeRoles } from '../../../operate/doctor/services/check-credentials.ts';
import { asFields } from '../../compose/read/merge.ts';
import { fieldAt, textOf } from '../../compose/values/tree.ts';
import { networksOf, portsOf, variableOf } from '../../docker/service-spec.ts';
import type { ServiceProblem } from '../../model/stack-plan.ts';
import {
  CREDENTIALS_VARIABLE,
  findVariableOverridingRole,
  type RoleAccess,
  withRole,
} from '../../swarm/specs/role-variables.ts';
import { asLine, asWarning, type Objection } from '../findings.ts';
import { listEligibleNodes } from '../places.ts';
import type { PlannedService, RuleContext, ServiceCheck, ServiceRule } from '../rule.ts';

const path = ['deploy', 'labels', ROLE_LABEL];

/**
 * Gives a service with the label `everswarm.role` the variables of that role. A rollback gets the current values,
 * because the role may have been created again since.
 */
export const giveRole: ServiceRule = (service, context) => {
  const { name, spec, current } = service;
  const role = spec.Labels?.[ROLE_LABEL];
  if (role === undefined) return {};
  const access = context.roles.get(role);
  if (access === undefined)
    return {
      findings: [{ kind: 'cannotStart', problem: { path, value: role, ...describeUnknownRole(role, context) } }],
    };
  const buckets = [...access.buckets].map(([variable, bucket]) => `${variable}=${bucket}`);
  const line = `gets the role ${role}${buckets.length === 0 ? '' : `, with ${buckets.join(' and ')}`}`;
  const overridingVariable = findVariableOverridingRole(spec);
  const ignored = `${name} has the variable ${overridingVariable}, so AWS's SDKs ignore its role ${role}. Remove the variable`;
  return {
    spec: withRole(spec, access),
    findings: [
      ...(current?.Labels?.[ROLE_LABEL] === role ? [] : [asLine(line)]),
      ...(overridingVariable === undefined ? [] : [asWarning('mayNotWork', ignored)]),
    ],
  };
};

/** Checks whether the Compose files undo the effect of a service's role. */
export const checkRoleInFiles: ServiceCheck = (service, context) => {
  const role = service.spec.Labels?.[ROLE_LABEL];
  const access = role === undefined ? undefined : context.roles.get(role);
  if (role === undefined || access === undefined) return [];
  const asked = context.asked.find(({ name }) => name === service.name) ?? service;
  return [
    ...warnOfOverwrittenVariables(asked, access).map((text) => asWarning('ignoredSetting', text)),
    ...findNetworkProblems(service, context).map((problem): Objection => ({ kind: 'mistakeInFiles', problem })),
  ];
};

/**
 * Objects to an IAM role for a service while a machine that may get its task is too old to hand out the role's
 * credentials.
 */
export const checkRoleMachines: ServiceCheck = ({ name, spec }, { nodes, roles, cluster }) => {
  const role = spec.Labels?.[ROLE_LABEL];
  if (role === undefined || !roles.has(role)) return [];
  const old = listEligibleNodes(spec, nodes).filter((one) => one.isReady && !(SERVES_ROLES_LABEL in one.engineLabels));
  if (old.length === 0) return [];
  const machines = old.map(({ hostname, role }) => ({ id: hostname, isManager: role === 'manager' }));
  const which = `${shortList(machines.map(({ id }) => id))} can't serve roles yet`;
  const how = howToServeRoles(machines, cluster.spec);
  const warning = `${which}, so ${name} gets no credentials there. ${how}`;
  const remedy = `the label when ${old.length === 1 ? 'that machine is' : 'these machines are'} replaced. ${how}`;
  const problem = { path, value: role, found: `needs newer machines: ${which}`, remedy };
  return [{ kind: 'lacksCredentials', problem, warning }];
};

function describeUnknownRole(role: string, { cluster }: RuleContext) {
  const known = Object.keys(cluster.spec.roles ?? {});
  const near = suggest(role, known);
  const found = `is no role of this cluster${near === undefined ? '' : ` (did you mean \`${near}\`?)`}`;
  const declared = 'a role that you have added to `roles` in swarm.yaml, after `npx cdk deploy`';
  return { found, remedy: known.length === 0 ? declared : `one of ${known.join(', ')}, or ${declared}` };
}

function warnOfOverwrittenVariables({ name, spec }: PlannedService, access: RoleAccess): readonly string[] {
  const given = withRole(spec, access);
  return [CREDENTIALS_VARIABLE, ...access.buckets.keys()]
    .filter((variable) => variableOf(spec, variable) && variableOf(spec, variable) !== variableOf(given, variable))
    .map((variable) => `${name} gets ${variable} from its role, and not the value in your files`);
}

/**
 * Refuses an IAM role for a service whose tasks couldn't fetch the role's credentials. A machine serves them only over
 * one of Docker's bridge networks, so they don't reach a task in the `host` network, or one that has only `internal`
 * networks.
 */
function findNetworkProblems({ spec, entry }: PlannedService, { tree }: RuleContext): readonly ServiceProblem[] {
  if (networksOf(spec).some(({ Target }) => Target === 'host')) {
    const found = "has no effect in the machine's network, where only the machine's own role is offered";
    return [{ path, found, remedy: 'a network of the stack, with `ports` in the mode `host` if you need them' }];
  }
  const named = fieldAt(entry, 'networks');
  const own = named === undefined ? [] : [...asFields(named).fields.keys()];
  const isInternal = (key: string): boolean => textOf(fieldAt(tree, 'networks', key, 'internal')) === 'true';
  // A task gets its role's credentials over a Docker bridge. A published port connects even a service with only
  // internal networks to a bridge.
  if (portsOf(spec).length > 0 || !(own.length === 0 ? ['default'] : own).every(isInternal)) return [];
  return [
    {
      path,
      found: "has no effect, because the service's networks don't reach AWS",
      remedy: 'a network that is not `internal`',
    },
  ];
}
