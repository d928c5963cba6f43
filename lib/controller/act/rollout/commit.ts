import { SpecConflictError } from '../../../aws/store/store.ts';
import type { CommittedSpec } from '../../../spec/spec.ts';
import { type ActionOutcome, failed, succeededOutcome } from '../../plan/action-outcome.ts';
import type { ActContext } from '../context.ts';

/** The author (`committedBy`) of those versions of the cluster's settings that the controller itself stores. */
const CONTROLLER = 'controller';

interface Change {
  /** The name of the event in the event log. */
  readonly name: string;
  readonly group: string;
  readonly reason: string;
  /** What the new version of the settings changes, as the rest of a sentence that begins with "version 7". */
  readonly what: string;
}

/**
 * Stores a new version of the cluster's settings as the controller, unless somebody has stored a newer one meanwhile.
 */
export async function commitChange(
  // A person's consent to losses ends here, because it must not cover a later refresh of the same machines.
  { version, confirmed: _, ...changed }: CommittedSpec,
  { name, group, reason, what }: Change,
  { store, lease, clock }: ActContext,
): Promise<ActionOutcome> {
  try {
    // `store.commit` doesn't check that we still have the controller's lock (the lease). Renewing it throws if we
    // don't.
    await store.renew(lease);
    const next = await store.commit(version, {
      ...changed,
      committedAt: clock.now(),
      committedBy: CONTROLLER,
    });
    const detail = `version ${next.version} ${what}`;
    await store.log([
      { at: clock.now(), kind: 'spec', name, subject: group, reason: `${detail}: ${reason}`, fence: lease.fence },
    ]);
    return succeededOutcome(detail);
  } catch (error) {
    if (!(error instanceof SpecConflictError)) throw error;
    return failed(error.code, error.message, 'soon');
  }
}
