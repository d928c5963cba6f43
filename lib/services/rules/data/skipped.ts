import { MOUNT_LABEL_PREFIX } from '../../compose/mounts/labels.ts';
import { below } from '../../compose/mounts/paths.ts';
import { withValue } from '../../docker/service-spec.ts';
import { runsOnce } from '../../swarm/specs/condition.ts';
import { isScheduled } from '../../swarm/specs/job-template.ts';
import type { PlannedService, Surroundings } from '../adjust-specs.ts';
import type { Default } from '../defaults.ts';
import { risksOf, SKIPPED, skippedIn } from './at-risk.ts';

function withSkipped({ name, spec }: PlannedService, { results }: Surroundings, counts: (path: string) => boolean) {
  const paths = runsOnce(spec) || isScheduled(spec) ? [] : (results?.storage?.get(name)?.skipped ?? []).filter(counts);
  return { spec: paths.reduce((own, path) => withValue(own, ['Labels', MOUNT_LABEL_PREFIX + path], SKIPPED), spec) };
}

/** `doctor` has no files, so labels tell it of the `skip` lines. Alone, a new label is worth a write only for data. */
export const skipLabels: Default = {
  waitsFor: 'tasks',
  keep: (service, around) => withSkipped(service, around, (path) => skippedIn(service.current).includes(path)).spec,
  add: (service, _, around) => withSkipped(service, around, () => true),
  meanwhile(service, { tasks }, around) {
    const files = risksOf(service.current ?? {}, tasks).map(({ path, file = path }) => file);
    return withSkipped(service, around, (path) => files.some((file) => below(path, file) !== undefined));
  },
};
