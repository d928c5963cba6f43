import { ObservationError } from '../../lib/aws/calls/observation-error.ts';
import { errorCode, errorMessage, isAwsError, isUnavailable } from '../../lib/aws/errors.ts';
import { awaitAtMost } from '../../lib/base/clock.ts';
import { SECOND } from '../../lib/base/time.ts';
import { type ButtonNotice, buildConsoleView } from '../../lib/operate/dashboard/console-view.ts';
import { withLastReleases } from '../../lib/operate/dashboard/history.ts';
import { buildLastReport, type LastReport } from '../../lib/operate/dashboard/last-report.ts';
import { renderConsole, renderProblem } from '../../lib/operate/dashboard/render.ts';
import type { Viewer } from '../../lib/operate/dashboard/widget-event.ts';
import { OperateError } from '../../lib/operate/errors.ts';
import type { Operator } from '../../lib/operate/operator.ts';
import { buildClusterOverview } from '../../lib/operate/overview/overview.ts';
import { withServices } from '../../lib/operate/services/with-services.ts';
import { type ClusterSituation, readSituation } from '../../lib/operate/situation.ts';

/** How long the dashboard waits for the machines to report their state, before it draws the cluster without that. */
const ANSWERS_MS = 15 * SECOND;
/** How many events to read. Many events share a line, so it takes this many to fill the widget's list. */
const MAX_EVENTS = 300;

export interface Showing {
  readonly operator: Operator;
  readonly viewer: Viewer;
  /** The ARN of the Lambda function that the dashboard's buttons invoke. */
  readonly endpoint: string;
  readonly notice?: ButtonNotice | undefined;
}

/**
 * Reads the cluster and returns the widget's HTML. Three kinds of error are shown instead of the map, together with the
 * controller's last report: an error that people can act on, a transient failure of AWS, and any error after a button
 * was pressed, because the viewer must see what the button did.
 */
export async function showCluster({ operator, viewer, endpoint, notice }: Showing): Promise<string> {
  try {
    const [situation, events] = await Promise.all([readSituationInTime(operator), operator.store.events(MAX_EVENTS)]);
    const situationWithServices = await withServices(operator, situation);
    const log = withLastReleases(events, situationWithServices.stacks ?? []);
    return renderConsole(
      buildConsoleView(buildClusterOverview(situationWithServices), log, { viewer, endpoint, notice }),
    );
  } catch (error) {
    const isShown = error instanceof OperateError || isUnavailable(unwrapCause(error)) || notice !== undefined;
    if (!isShown) throw error;
    const report = await readLastReport(operator, viewer);
    return renderProblem({ theme: viewer.theme, notice, report, ...describeProblem(error) });
  }
}

/**
 * Reads the status that the controller stored last. That needs only DynamoDB, so it may work while EC2 or Systems
 * Manager fail.
 */
async function readLastReport({ store, clock }: Operator, viewer: Viewer): Promise<LastReport | undefined> {
  try {
    const [status, events] = await Promise.all([store.status(), store.events(MAX_EVENTS)]);
    return status && buildLastReport({ status, events }, viewer, clock.now());
  } catch (error) {
    if (!isAwsError(error)) throw error;
    return undefined;
  }
}

function unwrapCause(error: unknown): unknown {
  return error instanceof ObservationError ? (error.cause ?? error) : error;
}

function describeProblem(error: unknown): { readonly message: string; readonly remedy: string } {
  if (error instanceof OperateError) return { message: error.message, remedy: error.remedy };
  const cause = unwrapCause(error);
  const message = `The cluster can't be read: ${errorCode(cause)}: ${errorMessage(cause)}`;
  return { message, remedy: 'Refresh the widget in a minute.' };
}

/**
 * Reads the cluster's state from AWS, and also asks the machines for their own state. If the machines take too long to
 * answer, it reads the state again without asking them.
 */
async function readSituationInTime(operator: Operator): Promise<ClusterSituation> {
  const withAnswers = readSituation(operator, { ask: true });
  const inTime = await awaitAtMost(withAnswers, { clock: operator.clock, timeout: ANSWERS_MS });
  return inTime ?? readSituation(operator, { ask: false });
}
