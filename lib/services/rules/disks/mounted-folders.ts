import { deployedIn } from '../../compose/mounts/labels.ts';
import { MOUNTS, type Mount, mountsOf, withValue } from '../../docker/service-spec.ts';
import type { PlannedService, RuleResult } from '../rule.ts';

/** Sets what `docker stack deploy` can't say about the folder below mounted files: it starts empty, with a usual mode. */
export function adjustFolders({ spec }: PlannedService): RuleResult {
  const targets = deployedIn(spec.Labels).map(({ target }) => target);
  const adjust = (mount: Mount): Mount => {
    if (!targets.includes(mount.Target ?? '') || mount.Source) return mount;
    if (mount.Type === 'volume') return withValue(mount, ['VolumeOptions', 'NoCopy'], true);
    return withValue(mount, ['TmpfsOptions', 'Mode'], mount.ReadOnly ? 0o755 : 0o777);
  };
  const mounts = mountsOf(spec);
  return mounts.length === 0 ? {} : { spec: withValue(spec, MOUNTS, mounts.map(adjust)) };
}
