/** Compares a new plan for the rest of a release with the plan that the person has approved. */
import { OperateError } from '../../operate/errors.ts';
import { nameOf } from '../docker/service-spec.ts';
import type { StackChange, StackPlan } from '../model/stack-plan.ts';
import { compareSpecs } from '../swarm/specs/compare-specs.ts';
import { hasPrivateHost } from '../swarm/specs/private-host.ts';

/**
 * Limits a new plan for the rest of a release to the changes that the person has approved.
 * Swarm may roll back an earlier, failing update while the release is under way. That doesn't count as another person's
 * change: an approved service still gets its new spec, and any other service keeps the spec to which Swarm has
 * returned.
 * @throws OperateError `StackChanged` if the new plan would overwrite what another person has written meanwhile
 */
export function keepApprovedChanges(rest: StackPlan, approved: StackPlan): StackPlan {
  const approvedFingerprints = new Set(approved.changes.map(fingerprintChange));
  const unexpected = rest.changes.filter(
    (change) => !approvedFingerprints.has(fingerprintChange(change)) && !addsNeededObject(change),
  );
  const foreign = unexpected.filter((change) => !wasRolledBackBySwarm(change, approved, rest));
  if (foreign.length > 0) {
    const problem = `another person changed ${rest.stack} meanwhile: ${foreign.map(({ name }) => name).join(', ')}`;
    throw new OperateError('StackChanged', problem, 'Run the command again to see what would change now.');
  }
  const isInApprovedPlan = ({ kind, verb, name }: StackChange): boolean =>
    approved.changes.some((one) => one.kind === kind && one.verb === verb && one.name === name);
  const changes = rest.changes.filter((change) => !unexpected.includes(change) || isInApprovedPlan(change));
  return { ...rest, changes };
}

function wasRolledBackBySwarm({ kind, name }: StackChange, approved: StackPlan, rest: StackPlan): boolean {
  const [earlier, now] = [approved, rest].map(({ stack, before }) =>
    before.services.find((service) => nameOf(service) === `${stack}_${name}`),
  );
  const isRolledBack = now?.UpdateStatus?.State?.startsWith('rollback') === true;
  if (kind !== 'service' || !isRolledBack || !earlier?.PreviousSpec) return false;
  // Whether the service was being updated when the plan was approved, because Swarm itself only rolls back an update
  // that is under way. An update that Swarm has not begun has no state yet.
  const wasUpdating = (earlier.UpdateStatus?.State ?? 'updating') === 'updating';
  return wasUpdating && compareSpecs(earlier.PreviousSpec, now.Spec, rest.before.networks).length === 0;
}

/**
 * Identifies a change across plans. It leaves out the id, which differs from plan to plan, and a number of replicas
 * that the controller sets.
 */
function fingerprintChange({ kind, verb, name, differences, base, bounds, spec }: StackChange): string {
  const stableDifferences = differences
    .filter(({ what }) => bounds === undefined || what !== 'replicas')
    // For a service with a private host, changed labels are not part of the fingerprint. `AddressCloser` writes the
    // labels that restrict access before all other changes, so the approved plan may list them while a later plan
    // doesn't.
    .filter(({ what }) => !hasPrivateHost(spec) || what !== 'labels');
  return JSON.stringify([kind, verb, name, stableDifferences, base]);
}

/**
 * Whether a change creates a network, a secret or a config. Such a change needs no new approval: the approved services
 * need the object, and the first plan may have lacked it because an object of the same name was still being removed.
 */
function addsNeededObject({ kind, verb }: StackChange): boolean {
  return kind !== 'service' && verb === 'add';
}
