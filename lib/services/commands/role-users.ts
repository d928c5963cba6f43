import { ROLE_LABEL, STACK_LABEL } from '../../base/names.ts';
import type { RoleUser } from '../../operate/doctor/services/check-credentials.ts';
import { findVariableOverridingRole, iamNameOf } from '../swarm/specs/role-variables.ts';
import type { VolumeUser } from '../swarm/volume-users.ts';

/** Lists what `doctor` must know about the services that have an IAM role. The result contains no tokens. */
export function listRoleUsers(
  all: readonly Pick<VolumeUser, 'name' | 'service' | 'tasks' | 'ran'>[],
): readonly RoleUser[] {
  return all.flatMap(({ name, service: { Spec }, tasks, ran }) => {
    const role = Spec.Labels?.[ROLE_LABEL];
    if (role === undefined) return [];
    return {
      name,
      stack: Spec.Labels?.[STACK_LABEL],
      role,
      iamName: iamNameOf(Spec),
      rival: findVariableOverridingRole(Spec),
      // The list also has the machines of ended tasks (`ran`), because a task may have ended for lack of the role's
      // credentials, and because a cron job has no tasks of its own: they belong to its runs.
      machines: [...tasks.flatMap(({ machine }) => machine ?? []), ...ran.map(({ instanceId }) => instanceId)],
    };
  });
}
