import { ObservationError } from '../../lib/aws/calls/observation-error.ts';
import { errorCode, errorMessage, isAwsError, isUnavailable } from '../../lib/aws/errors.ts';
import { type ButtonNotice, consoleView } from '../../lib/operate/dashboard/console-view.ts';
import { withLastReleases } from '../../lib/operate/dashboard/history.ts';
import { type LastReport, lastReport } from '../../lib/operate/dashboard/last-report.ts';
import { renderConsole, renderProblem } from '../../lib/operate/dashboard/render.ts';
import type { Viewer } from '../../lib/operate/dashboard/widget-event.ts';
import { OperateError } from '../../lib/operate/errors.ts';
import type { Operator } from '../../lib/operate/operator.ts';
import { overviewOf } from '../../lib/operate/overview/overview.ts';
import { withServices } from '../../lib/operate/services/with-services.ts';
import { type ClusterSituation, readSituation } from '../../lib/operate/situation.ts';

/** How long the viewer waits for the machines' answers. */
const ANSWERS_MS = 15_000;
/** Enough events to fill the list, where many of them share a line. */
const EVENTS = 300;

export interface Showing {
  readonly operator: Operator;
  readonly viewer: Viewer;
  /** The ARN of the function that carries out orders. */
  readonly endpoint: string;
  readonly notice?: ButtonNotice | undefined;
}

/**
 * Reads the cluster and returns the widget's HTML. An error that people can act on is shown instead of the map. So is a
 * passing failure of AWS, with the controller's last report, and every error after a pressed button, because the viewer
 * must see what the button did.
 */
export async function showCluster({ operator, viewer, endpoint, notice }: Showing): Promise<string> {
  try {
    const [situation, events] = await Promise.all([situationInTime(operator), operator.store.events(EVENTS)]);
    const listed = await withServices(operator, situation);
    const log = withLastReleases(events, listed.stacks ?? []);
    return renderConsole(consoleView(overviewOf(listed), log, { viewer, endpoint, notice }));
  } catch (error) {
    const isShown = error instanceof OperateError || isUnavailable(causeOf(error)) || notice !== undefined;
    if (!isShown) throw error;
    const report = await reportOf(operator, viewer);
    return renderProblem({ theme: viewer.theme, notice, report, ...problemOf(error) });
  }
}

/** Reads only the table. */
async function reportOf({ store, clock }: Operator, viewer: Viewer): Promise<LastReport | undefined> {
  try {
    const [status, events] = await Promise.all([store.status(), store.events(EVENTS)]);
    return status && lastReport({ status, events }, viewer, clock.now());
  } catch (error) {
    if (!isAwsError(error)) throw error;
    return undefined;
  }
}

function causeOf(error: unknown): unknown {
  return error instanceof ObservationError ? (error.cause ?? error) : error;
}

function problemOf(error: unknown): { readonly message: string; readonly remedy: string } {
  if (error instanceof OperateError) return { message: error.message, remedy: error.remedy };
  const cause = causeOf(error);
  const message = `The cluster can't be read: ${errorCode(cause)}: ${errorMessage(cause)}`;
  return { message, remedy: 'Refresh the widget in a minute.' };
}

async function situationInTime(operator: Operator): Promise<ClusterSituation> {
  const asked = readSituation(operator, { ask: true });
  // After the timeout, a late error must not end the process.
  asked.catch(() => undefined);
  const inTime = await Promise.race([asked, operator.clock.sleep(ANSWERS_MS)]);
  return inTime ?? readSituation(operator, { ask: false });
}
