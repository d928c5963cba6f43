import { nameOf, shortName } from '../../docker/service-spec.ts';
import { takesDiskOf } from '../../swarm/specs/mounts.ts';
import { copiedFolderOf } from '../disks/copy-steps.ts';
import type { ServiceCheck } from '../rule.ts';
import { judgeHostName } from './before-task-ends.ts';

/** Checks the host name of a renamed service, whose program may have stored its data under the old host name. */
export const keepHostNameAfterRename: ServiceCheck = ({ spec, current }, context) => {
  if (current !== undefined || copiedFolderOf(spec) !== undefined) return [];
  const replaced = context.pruned.filter((former) => takesDiskOf(spec, former));
  return replaced.flatMap((former) => {
    const name = shortName(nameOf({ Spec: former }), context.stack);
    const change = { tasks: context.evidence.tasks.get(name) ?? [], endsTasks: true };
    return judgeHostName({ name, current: former, spec }, change, context);
  });
};
