import { shortList } from '../../../base/text/few.ts';
import { counted } from '../../../base/text/words.ts';
import type { MachineProbe } from '../../../cluster/seen/observation.ts';
import { isFreeOfWorkloads, machineCount } from '../../../spec/groups/groups.ts';
import { hasRoles } from '../../../spec/settings/roles.ts';
import type { ClusterSpec } from '../../../spec/spec.ts';
import type { DoctorFacts } from '../facts.ts';
import type { CheckResult, Finding } from '../finding.ts';

/** A service with the label `everswarm.role`. */
export interface RoleUser {
  readonly name: string;
  readonly stack: string | undefined;
  readonly role: string;
  /** The IAM role for which the service's tasks ask, or `undefined` if they ask for none. */
  readonly iamName: string | undefined;
  /**
   * The name of an environment variable of the service from which AWS's SDKs would take other credentials, so that they
   * ignore the IAM role. It is `undefined` if the service has no such variable.
   */
  readonly rival: string | undefined;
  /** The instance IDs of the machines with the service's current and recent tasks. */
  readonly machines: readonly string[];
}

type Facts = Pick<DoctorFacts, 'cluster' | 'answers' | 'roleUsers' | 'isSessionDenied'>;

/**
 * Reports the services that can't get the credentials of their IAM role, and why.
 * @returns no result if neither `swarm.yaml` nor a service names a role
 */
export function checkCredentials(facts: Facts): readonly CheckResult[] {
  const { cluster, answers, roleUsers } = facts;
  const users = roleUsers ?? [];
  const isDeclared = hasRoles(cluster.committed.spec);
  if (!isDeclared && users.length === 0) return [];
  const findings = [
    ...users.flatMap((user) => judgeService(user, facts)),
    ...(isDeclared ? [...judgeMachines(facts), ...judgeFailures(facts)] : []),
  ];
  if (facts.isSessionDenied) {
    return [{ check: 'credentials', said: "you may not read the services' roles", looked: false, findings }];
  }
  const services =
    roleUsers === undefined ? 'no manager lists the services' : `${counted(users.length, 'service')} with a role`;
  return [
    {
      check: 'credentials',
      said: `${services}, and no machine reports a failure`,
      looked: answers.length > 0,
      findings,
    },
  ];
}

/**
 * Says how to replace machines that were launched before the cluster had IAM roles for services, and so can't give
 * containers credentials. The text lacks its last full stop.
 */
export function howToServeRoles(
  machines: readonly { readonly id: string; readonly isManager: boolean }[],
  spec: ClusterSpec | undefined,
): string {
  const groups = Object.entries(spec?.groups ?? {});
  const [rolledBackGroup] = groups.find(([, { flavor, servesRoles }]) => flavor !== 'vanilla' && !servesRoles) ?? [];
  if (rolledBackGroup !== undefined)
    return `The rollout of ${rolledBackGroup} was rolled back. Fix the cause, and run \`everswarm cluster apply\``;
  const [, managers] = groups.find(([, { flavor }]) => flavor === 'swarm-manager') ?? [];
  const onlyManager =
    managers && machineCount(managers) === 1 ? machines.find(({ isManager }) => isManager) : undefined;
  const other = machines.find((machine) => machine !== onlyManager);
  return [
    other && `\`everswarm status\` shows the rollout, and \`everswarm machine replace ${other.id}\` replaces a machine`,
    onlyManager &&
      `The only manager waits for your consent: run \`everswarm machine replace ${onlyManager.id}\`. ` +
        'It comes back with its address and data, and its services pause until then',
  ]
    .filter(Boolean)
    .join('. ');
}

const createWarning = (what: string, remedy: string): Finding => ({
  check: 'credentials',
  severity: 'warning',
  what,
  remedy,
});

function judgeService({ name, stack, role, iamName, rival }: RoleUser, { cluster }: Facts): readonly Finding[] {
  const currentIamName = new Map(Object.entries(cluster.committed.deployment.roles ?? {})).get(role);
  const deploy = `\`everswarm deploy ${stack ?? 'STACK'}\``;
  const warnOfNoCredentials = (why: string, remedy: string) => [
    createWarning(`${name} gets no credentials: ${why}`, remedy),
  ];
  if (currentIamName === undefined) {
    const remedy = `Add it to \`roles\` and run \`npx cdk deploy\`, or change the label. Then run ${deploy}.`;
    return warnOfNoCredentials(`the cluster has no role ${role}`, remedy);
  }
  if (iamName === undefined)
    return warnOfNoCredentials(`it has the label of the role ${role}, but not its token`, `Run ${deploy}.`);
  if (iamName !== currentIamName)
    return warnOfNoCredentials(`its role ${role} was created again, with a new token`, `Run ${deploy}.`);
  if (rival === undefined) return [];
  return [
    createWarning(`${name} has the variable ${rival}, so AWS's SDKs ignore its role`, `Remove it, and run ${deploy}.`),
  ];
}

function judgeMachines({ cluster, answers, roleUsers = [] }: Facts): readonly Finding[] {
  const { spec } = cluster.committed;
  const probes = new Map(answers.map((probe) => [probe.instanceId, probe]));
  const working = cluster.machines.flatMap(({ instance: { id }, group: { spec: group } }) => {
    const probe = probes.get(id);
    if (probe?.boot.state !== 'done' || group.flavor === 'vanilla' || isFreeOfWorkloads(spec, group)) return [];
    return [{ id, isManager: group.flavor === 'swarm-manager', state: probe.roles?.state }];
  });
  const report = (machines: typeof working, what: string, remedy: string): readonly Finding[] => {
    if (machines.length === 0) return [];
    const ids = machines.map(({ id }) => id);
    const names = roleUsers.filter((user) => user.machines.some((id) => ids.includes(id))).map(({ name }) => name);
    const effect = names.length === 0 ? '' : `, so the tasks of ${shortList(names)} get no credentials there`;
    return [createWarning(`${shortList(ids)} ${what}${effect}`, remedy)];
  };
  const [old, down] = [working.filter(({ state }) => !state), working.filter(({ state }) => state === 'down')];
  const restart = `Read \`journalctl -u everswarm-roles\` there, or run \`everswarm machine replace ${down[0]?.id}\`.`;
  return [
    ...report(old, "can't serve roles yet", `${howToServeRoles(old, spec)}.`),
    ...report(down, "can't serve roles, because its credentials service everswarm-roles is down", restart),
  ];
}

/**
 * Reports containers that failed to get the credentials of an IAM role. Only the cluster's own roles count, because a
 * container can ask for any role name.
 */
function judgeFailures({ cluster, answers, roleUsers }: Facts): readonly Finding[] {
  return Object.entries(cluster.committed.deployment.roles ?? {}).flatMap(([role, iamName]) => {
    const failed = answers.flatMap((probe) => listRoleFailures(probe, iamName));
    const [first] = failed;
    if (first === undefined) return [];
    const ids = failed.map(({ id }) => id);
    const names = roleUsers
      ?.filter((user) => user.iamName === iamName && user.machines.some((id) => ids.includes(id)))
      .map(({ name }) => name);
    const who = names?.length ? `a task of ${shortList(names)}` : 'a container';
    const what = `${who} got no credentials for the role ${role} on ${shortList(ids)}: ${first.reason}`;
    if (first.reason !== 'AccessDenied') {
      return [createWarning(what, 'Check that the machines reach STS in their Region: `everswarm docs roles`.')];
    }
    const remedy =
      names?.length === 0
        ? 'No service with this role ran there. Find the container that asks for it with a wrong token.'
        : 'STS refuses the token. Run `everswarm deploy STACK` again. ' +
          'If that changes nothing, see `everswarm docs roles`.';
    return [createWarning(what, remedy)];
  });
}

function listRoleFailures({ instanceId: id, roles }: MachineProbe, iamName: string) {
  const failures = roles?.state === 'up' ? roles.failures.filter(({ role }) => role === iamName) : [];
  return failures.map(({ reason }) => ({ id, reason }));
}
