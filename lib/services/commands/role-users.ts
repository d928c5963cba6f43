import { ROLE_LABEL, STACK_LABEL } from '../../base/names.ts';
import type { RoleUser } from '../../operate/doctor/services/check-credentials.ts';
import { iamNameOf, rivalOfRole } from '../swarm/specs/role-variables.ts';
import type { VolumeUser } from '../swarm/volume-users.ts';

/** What `doctor` must know about the services with a role. It has no token. */
export function roleUsersOf(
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
      rival: rivalOfRole(Spec),
      // A task may have ended for lack of credentials, and those of a job belong to its runs.
      machines: [...tasks.flatMap(({ machine }) => machine ?? []), ...ran.map(({ instanceId }) => instanceId)],
    };
  });
}
