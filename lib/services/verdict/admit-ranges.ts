/**
 * Safety 44: a release that fails admits no new IP range. So a release writes a private service with only the ranges
 * that the service already admitted, and adds the new ranges after its success. A killed command adds none either.
 */

import { SECOND } from '../../base/time.ts';
import { pollUntil } from '../../base/waiting.ts';
import { OperateError } from '../../operate/errors.ts';
import { startPass } from '../../operate/reconcile-now.ts';
import type { ServiceSpec } from '../docker/service-spec.ts';
import type { DeployOutcome } from '../model/outcome.ts';
import { listWrittenServiceChanges, type StackChange } from '../model/stack-plan.ts';
import type { DeployContext } from '../model/tools.ts';
import { buildSpecWithoutNewRanges, writeAccess } from '../release/address-closer.ts';
import type { ReleasedChange } from '../release/release.ts';
import { withAnyManager } from '../swarm/session.ts';
import { admittedTo, findNewRanges } from '../swarm/specs/private-host.ts';
import { judgeRelease } from './judge-stack.ts';

const MAX_ATTEMPTS = 5;
const RETRY_MS = SECOND;

/**
 * Waits for the result of a release. If the release has succeeded and admits new IP ranges to a private host,
 * this adds the ranges, and checks the URLs again.
 */
export async function judgeAndAdmitRanges(deployment: DeployContext, released: ReleasedChange): Promise<DeployOutcome> {
  const { plan, limit } = released;
  const withNewRanges = listWrittenServiceChanges(plan).filter(
    ({ rangesUntilSuccess }) => rangesUntilSuccess !== undefined,
  );
  let outcome = await judgeRelease(deployment, released);
  // Nothing is left to add if no service gets new IP ranges, or with `--no-wait` (a time limit of 0). In that case, the
  // services got all their ranges with their update.
  if (withNewRanges.length === 0 || limit === 0) return outcome;

  if (outcome.kind === 'running') {
    await writeAccessLabels(
      deployment,
      plan.stack,
      withNewRanges.map(({ spec = {} }) => spec),
    );
    outcome = await judgeRelease(deployment, released);
    if (outcome.kind === 'running') return outcome;
    await writeAccessLabels(deployment, plan.stack, withNewRanges.map(buildSpecWithoutNewRanges));
  }
  deployment.person.tell({ kind: 'notes', notes: withNewRanges.map(describeMissingRanges) });
  return outcome;
}

async function writeAccessLabels(
  deployment: DeployContext,
  stack: string,
  specs: readonly ServiceSpec[],
): Promise<void> {
  for (const spec of specs) {
    let refusal: string | undefined;
    const tryToWrite = async () => {
      refusal = await withAnyManager(deployment, () => writeAccess(deployment.session, stack, spec));
      return refusal === undefined ? true : undefined;
    };
    const pacing = { clock: deployment.clock, interval: RETRY_MS, maxAttempts: MAX_ATTEMPTS };
    const isWritten = await pollUntil(tryToWrite, pacing);
    if (!isWritten) {
      const problem = `the Swarm refused to change the ranges of ${spec.Name}: ${refusal}`;
      throw new OperateError('EngineRefused', problem, 'Run the command again.');
    }
  }
  await startPass(deployment.operator);
}

function describeMissingRanges({ name, spec = {}, rangesUntilSuccess = [] }: StackChange): string {
  const ranges = findNewRanges(admittedTo(spec).ranges, rangesUntilSuccess);
  return `${name} does not admit ${ranges.join(' and ')} yet, because only a release that succeeds adds a range`;
}
