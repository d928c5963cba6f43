import { errorCode, errorMessage, isAwsError } from '../../lib/aws/errors.ts';
import type { ButtonNotice } from '../../lib/operate/dashboard/console-view.ts';
import type { DashboardOrder } from '../../lib/operate/dashboard/widget-event.ts';
import { OperateError } from '../../lib/operate/errors.ts';
import { replaceNode } from '../../lib/operate/machine-orders.ts';
import type { Operator } from '../../lib/operate/operator.ts';
import { describeEarlierPause, pauseController, resumeController } from '../../lib/operate/pause.ts';
import { awaitRequestedCheck, reconcileNow, wokenInWords } from '../../lib/operate/reconcile-now.ts';

/** Does what a pressed button of the dashboard asks for. Returns a notice of what happened, or why it was refused. */
export async function carryOutDashboardOrder(operator: Operator, order: DashboardOrder): Promise<ButtonNotice> {
  try {
    return await perform(operator, order);
  } catch (error) {
    if (error instanceof OperateError) return { tone: 'bad', text: `Refused: ${error.message}. ${error.remedy}` };
    if (!isAwsError(error)) throw error;
    // The button's request is stored before its event is logged, so it may take effect despite this error.
    const text = `${errorCode(error)}: ${errorMessage(error)}. The order may be in force. Check that before you repeat it.`;
    return { tone: 'bad', text };
  }
}

/** The page may be hours old, so each order goes through the command line's own checks of the present state. */
async function perform(operator: Operator, order: DashboardOrder): Promise<ButtonNotice> {
  switch (order.order) {
    case 'reconcile':
      return await requestCheck(operator);
    case 'pause': {
      const { pause, wasPaused } = await pauseController(operator, order.reason);
      if (wasPaused) return { tone: 'unsure', text: describeEarlierPause(pause) };
      return { tone: 'good', text: 'Paused the controller. It repairs nothing until it is resumed.' };
    }
    case 'replace':
      return await requestReplacement(operator, order.instanceId);
    case 'resume': {
      const { by, reason } = await resumeController(operator);
      return { tone: 'good', text: `Resumed the controller, which ${by} had paused: ${reason}.` };
    }
  }
}

async function requestCheck(operator: Operator): Promise<ButtonNotice> {
  const requestedAt = operator.clock.now();
  const woken = await reconcileNow(operator);
  if (woken.pause !== undefined) return { tone: 'unsure', text: wokenInWords(woken) };
  const check = woken.invoked ? await awaitRequestedCheck(operator, requestedAt) : undefined;
  if (check === undefined) {
    return {
      tone: 'busy',
      text: `${wokenInWords(woken)} Refresh the page to see the result under "Repairs and changes".`,
    };
  }
  const status = await operator.store.status();
  const text = `The controller checked the cluster, and ${check.reason}.`;
  return { tone: status?.whole === true ? 'good' : 'busy', text, at: check.at };
}

async function requestReplacement(operator: Operator, instanceId: string): Promise<ButtonNotice> {
  const { warnings } = await replaceNode(operator, instanceId, 'requested on the dashboard');
  const text = [
    `The controller will replace ${instanceId} as soon as the rules allow.`,
    ...warnings.map((warning) => `Warning: ${warning.replace(/\.$/, '')}.`),
    'If a service or its data could not come back, the controller keeps the machine, and this dashboard says why.',
    `To cancel, run \`everswarm machine replace ${instanceId} --undo\`.`,
  ];
  return { tone: warnings.length === 0 ? 'good' : 'unsure', text: text.join(' ') };
}
