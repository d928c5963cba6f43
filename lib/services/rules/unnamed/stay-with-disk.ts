import { REPLICA_LABELS } from '../../../base/names.ts';
import { findUnmetConstraint } from '../../../controller/plan/services/constraints.ts';
import { CONSTRAINTS, constraintsOf, type ServiceSpec, withValue } from '../../docker/service-spec.ts';
import { replicasOf } from '../../docker/spec-parts.ts';
import type { HomeNow } from '../../model/volume-facts.ts';
import { outlineOf } from '../../swarm/specs/mounts.ts';
import { mayShare } from '../../swarm/specs/sharing.ts';

/**
 * Overrides the settings that would take a service away from the disks of its anonymous volumes. With a named volume,
 * such settings are refused. But this Compose file never asked for a disk, so it must keep deploying.
 * @returns the spec, and in `ignored` the overridden settings as the Compose file spells them
 */
export function stayWithDisk(
  given: ServiceSpec,
  { home, current }: { readonly home: HomeNow | undefined; readonly current: ServiceSpec | undefined },
): { readonly spec: ServiceSpec; readonly ignored: readonly string[] } {
  let spec = given;
  const ignored: string[] = [];
  const shares = mayShare(outlineOf(spec));
  if (!shares && spec.Labels?.[REPLICA_LABELS.range] !== undefined) {
    for (const label of Object.values(REPLICA_LABELS)) spec = withValue(spec, ['Labels', label], undefined);
    ignored.push(`the label ${REPLICA_LABELS.range}`);
  }
  const replicas = replicasOf(spec) ?? 0;
  if (!shares && replicas > 1) {
    spec = withValue(spec, ['Mode', 'Replicated', 'Replicas'], 1);
    if (ignored.length === 0) ignored.push(`\`replicas: ${replicas}\``);
  }
  const constraints = constraintsOf(spec);
  const added = constraints.filter((one) => !constraintsOf(current).includes(one));
  const unmet = added.filter((one) => home !== undefined && findUnmetConstraint([one], home) !== undefined);
  if (unmet.length === 0) return { spec, ignored };
  return {
    spec: withValue(
      spec,
      CONSTRAINTS,
      constraints.filter((one) => !unmet.includes(one)),
    ),
    ignored: [...ignored, ...unmet.map((one) => `the constraint ${one}`)],
  };
}
