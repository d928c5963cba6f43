import { RELEASE_LABEL } from '../../../base/names.ts';
import { findMarkedPaths, MOUNT_LABEL_PREFIX, type PathMark } from '../../compose/mounts/labels.ts';
import { pathBelow } from '../../compose/mounts/paths.ts';
import { type ServiceSpec, withValue } from '../../docker/service-spec.ts';
import { runsOnce } from '../../swarm/specs/condition.ts';
import { isScheduled } from '../../swarm/specs/job-template.ts';
import type { ServiceDefault } from '../defaults.ts';
import type { PlannedService, RuleContext } from '../rule.ts';
import { predictTaskChange } from '../task-change.ts';
import { risksOf } from './at-risk.ts';

/**
 * Records a fact about each of these container paths in a service label, whose key ends with the path. The value `skip`
 * means that the data at the path may be lost, and `image` that `deploy` has left out the path's bind mount.
 * One path can need several labels, so the key gets a final slash for `image`. It also gets one for `skip` if another
 * label has the plain key, as for a folder that is copied from the project.
 */
function withPathLabels(originalSpec: ServiceSpec, mark: PathMark, paths: readonly string[]): ServiceSpec {
  return paths.reduce((spec, path) => {
    const key = MOUNT_LABEL_PREFIX + path;
    const isPlain = mark === 'skip' && (spec.Labels?.[key] ?? mark) === mark;
    return withValue(spec, ['Labels', isPlain ? key : `${key}/`], mark);
  }, originalSpec);
}

function withLabels(
  { name, spec }: PlannedService,
  { results }: RuleContext,
  needsLabel: (path: string, mark: PathMark) => boolean,
): { readonly spec: ServiceSpec } {
  if (runsOnce(spec) || isScheduled(spec)) return { spec };
  const skipped = results.storage?.get(name)?.skipped ?? [];
  const leftOut = (results.leftOut ?? []).flatMap(({ service, target }) => (service === name ? [target] : []));
  const marked = withPathLabels(
    spec,
    'skip',
    skipped.filter((path) => needsLabel(path, 'skip')),
  );
  return {
    spec: withPathLabels(
      marked,
      'image',
      leftOut.filter((path) => needsLabel(path, 'image')),
    ),
  };
}

/**
 * Stores as service labels the paths whose data may be lost (`skip`), and the bind mounts that `deploy` left out,
 * because `doctor`, `restart`, `scale` and `remove` have no Compose files. An otherwise unchanged service gets a new
 * label only if it has data at that path.
 */
export const pathLabels: ServiceDefault = {
  waitsFor: 'tasks',
  keep(service, context) {
    const { Labels } = service.current;
    const { spec } = withLabels(service, context, (path, mark) => findMarkedPaths(Labels, mark).includes(path));
    // A label with the value `image` names a path whose bind mount `deploy` has left out. The running service keeps
    // these labels even if the Compose files no longer have the mount, because its tasks may still have data at that
    // path.
    return withPathLabels(spec, 'image', findMarkedPaths(Labels, 'image'));
  },
  add(service, context) {
    const { asked } = predictTaskChange(service, context);
    const isInherited = ([key, value]: readonly [string, string]): boolean =>
      key.startsWith(MOUNT_LABEL_PREFIX) && value === 'image' && asked.Labels?.[key] !== value;
    const inherited = Object.entries(service.spec.Labels ?? {}).filter(isInherited);
    const spec = inherited.reduce(
      (remainingSpec, [key]) => withValue(remainingSpec, ['Labels', key], undefined),
      service.spec,
    );
    return withLabels({ ...service, spec }, context, () => true);
  },
  meanwhile(service, context) {
    const tasks = context.evidence.tasks.get(service.name) ?? [];
    const dataPaths = risksOf(service.current ?? {}, tasks).flatMap(({ parts, file }) => [
      ...parts,
      ...(file ? [file] : []),
    ]);
    // Even a new label updates the service, and each update runs the service's release step, such as a migration.
    // Deploying an unchanged file must not do that.
    const mayWrite = (mark: PathMark): boolean => mark === 'skip' || service.spec.Labels?.[RELEASE_LABEL] === undefined;
    return withLabels(
      service,
      context,
      (path, mark) => mayWrite(mark) && dataPaths.some((one) => pathBelow(path, one) !== undefined),
    );
  },
};
