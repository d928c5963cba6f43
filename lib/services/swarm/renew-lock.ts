import { sleepUntilAborted } from '../../base/clock.ts';
import { SECOND } from '../../base/time.ts';
import { OperateError } from '../../operate/errors.ts';
import type { Operator } from '../../operate/operator.ts';
import { type ReleaseOpening, readStoredReleases, underLock } from './manager.ts';
import { type ManagerSession, openSession, withSession } from './session.ts';

/** How often a release renews its stack's lock. A lock lasts 45 s, so a few renewals may fail. */
const RENEW_MS = 10 * SECOND;
const CHECK_MS = 2 * SECOND;

/**
 * Renews a stack's lock while the release sends no requests that would renew it, e.g. during a migration. It uses a
 * second session, because reconnecting the first session would lose the plan that its manager has stored.
 */
export function renewLock(
  { operator, session }: { readonly operator: Operator; readonly session: ManagerSession },
  release: ReleaseOpening,
): Disposable {
  const { clock } = operator;
  const ended = new AbortController();
  const { signal } = ended;
  const isRenewedByRequests = () => (session.idleFor?.() ?? RENEW_MS) < RENEW_MS || session.isWatching?.();
  const awaitNextRenewal = async (): Promise<boolean> => {
    await sleepUntilAborted(clock, RENEW_MS, signal);
    while (!signal.aborted && isRenewedByRequests()) {
      await sleepUntilAborted(clock, CHECK_MS, signal);
    }
    return !signal.aborted;
  };
  const renewAtOneManager = async (): Promise<void> => {
    await using renewalSession = await openSession(operator);
    do await readStoredReleases(underLock(renewalSession, release), release.stack);
    while (await awaitNextRenewal());
  };
  const renew = async (): Promise<void> => {
    while (await awaitNextRenewal()) {
      // The renewals stop once another release has taken the stack over. Any other error is ignored, because the
      // command's own next request reports what is wrong.
      await renewAtOneManager().catch((error: unknown) => {
        if (error instanceof OperateError && error.code === 'StackChanged') ended.abort();
      });
    }
  };
  void renew();
  // The lock can expire while this computer has no network. Managers check it with each request, but a migration or an
  // order to the controller doesn't pass through such a request.
  const guard = operator.timeouts?.network.guardChanges(() =>
    withSession(operator, (other) => readStoredReleases(underLock(other, release), release.stack)),
  );
  return {
    [Symbol.dispose]() {
      ended.abort();
      guard?.[Symbol.dispose]();
    },
  };
}
