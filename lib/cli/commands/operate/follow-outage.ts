import { MINUTE, type Milliseconds, SECOND } from '../../../base/time.ts';
import { pollUntilDecided } from '../../../base/waiting.ts';
import type { Operator } from '../../../operate/operator.ts';
import { type OrderedOutage, readOutageProgress } from '../../../operate/outage-progress.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT, type ExitCode } from '../../exit-codes.ts';
import { note } from '../../terminal/output.ts';

const POLL_INTERVAL_MS = 2 * SECOND;
/**
 * How long to wait for the only manager's replacement. It allows for a new machine that fails, and then for a second
 * machine with the last good configuration.
 */
const TIMEOUT_MS = 45 * MINUTE;

/** Shows the steps of the only manager's replacement until its services work again. Ctrl-C stops only the waiting. */
export async function followOutage(
  context: CommandContext,
  operator: Operator,
  ordered: OrderedOutage,
): Promise<ExitCode> {
  const { clock } = context.world;
  const signal = context.world.interruption();
  const began = clock.monotonic();
  const printedSteps = new Set<string>();
  const showProgress = async (): Promise<ExitCode | undefined> => {
    if (signal.aborted || clock.monotonic() - began >= TIMEOUT_MS) {
      note(context, 'Stopped waiting. The controller continues; see `everswarm status`.');
      return signal.aborted ? EXIT.interrupted : EXIT.notWhole;
    }
    const progress = await readOutageProgress(operator, ordered);
    if (progress.kind === 'stuck') {
      note(context, `Not done: ${progress.why}. See \`everswarm status\`.`);
      return EXIT.notWhole;
    }
    if (progress.kind === 'back') return reportServicesBack(context, progress, clock.monotonic() - began);
    if (context.live.isOn) context.live.step(progress.step);
    else if (!printedSteps.has(progress.step)) note(context, progress.step);
    printedSteps.add(progress.step);
    return undefined;
  };
  return await pollUntilDecided(showProgress, { clock, interval: POLL_INTERVAL_MS, signal });
}

type ServicesBack = Extract<Awaited<ReturnType<typeof readOutageProgress>>, { readonly kind: 'back' }>;

function reportServicesBack(context: CommandContext, progress: ServicesBack, elapsed: Milliseconds): ExitCode {
  const { instanceId, urls, failure } = progress;
  const seconds = Math.round(elapsed / SECOND);
  const where = urls.length === 0 ? '.' : `: ${urls.join(' ')}`;
  note(context, `The services are back on ${instanceId}, ${seconds} s after the order${where}`);
  if (failure === undefined) return EXIT.done;
  note(context, `The new configuration is not in effect: ${failure}.`);
  return EXIT.failed;
}
