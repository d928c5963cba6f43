import type { MachineOverview } from '../overview/machine-overview.ts';
import type { ClusterOverview } from '../overview/overview.ts';
import type { OrderName } from './widget-event.ts';

/** A button of the widget. CloudWatch asks for confirmation, then invokes the endpoint with the parameters. */
export interface OrderButton {
  readonly label: string;
  readonly confirmation: string;
  /** The ARN of the Lambda function that this dashboard button invokes. */
  readonly endpoint: string;
  /** The request that the button sends, as JSON, with `<`, `>` and `&` escaped because they have a meaning in HTML. */
  readonly parameters: string;
  /** Whether the button is highlighted. Only Resume is, because a paused controller repairs nothing. */
  readonly primary: boolean;
}

/**
 * What is needed to build the dashboard's buttons: the cluster's name, its mode (such as `paused`), and the Lambda
 * function to invoke.
 */
export interface DashboardButtonContext {
  readonly cluster: string;
  readonly mode: ClusterOverview['mode'];
  /** The ARN of the Lambda function that the dashboard's buttons invoke. */
  readonly endpoint: string;
}

/**
 * Builds the dashboard's buttons that run, pause or resume the controller. There are none while the cluster is being
 * deleted.
 */
export function orderButtons({ cluster, mode, endpoint }: DashboardButtonContext): readonly OrderButton[] {
  if (mode === 'removing') return [];
  const button = (order: OrderName, label: string, confirmation: string, primary = false): OrderButton => ({
    label,
    confirmation,
    endpoint,
    parameters: formatHtmlSafeJson({ order }),
    primary,
  });
  const reconcile = button(
    'reconcile',
    'Reconcile now',
    mode === 'paused'
      ? `The controller of cluster ${cluster} is paused, so it will repair nothing until you resume it. Only check?`
      : `Let the controller check and repair the cluster ${cluster} now, instead of within the next minute?`,
  );
  const pause = button(
    'pause',
    'Pause repairs',
    `Pause the controller of cluster ${cluster}? It repairs nothing until it is resumed.`,
  );
  const resume = button('resume', 'Resume', `Resume the controller of cluster ${cluster}?`, true);
  return [reconcile, mode === 'paused' ? resume : pause];
}

/**
 * Builds the dashboard's Replace button for a machine that `swarm.yaml` declares. Returns `undefined` if a replacement
 * makes no sense now, for example because the machine has no instance or is already being removed.
 */
export function replaceButton(
  machine: MachineOverview,
  { mode, endpoint }: DashboardButtonContext,
): OrderButton | undefined {
  const { instanceId, logicalId, group, condition, order } = machine;
  const isGone = instanceId === undefined || condition === 'missing' || condition === 'leaving';
  if (isGone || order !== undefined) return undefined;
  // A machine whose state is unknown gets no Replace button, because a missing answer is no reason to replace a machine
  // (Safety 42).
  if (condition === 'unknown') return undefined;
  if (mode === 'removing' || mode === 'recovering') return undefined;
  const what = logicalId === undefined ? `${instanceId} of ${group}` : `the machine of ${logicalId}, ${instanceId}`;
  const successor = logicalId === undefined ? 'a new machine' : 'a new machine with the same address and volume';
  const delay = mode === 'paused' ? ' The controller is paused, so nothing will happen until you resume it.' : '';
  return {
    label: 'Replace',
    confirmation: `Replace ${what}? The controller drains it and launches ${successor} as soon as that is safe.${delay}`,
    endpoint,
    parameters: formatHtmlSafeJson({ order: 'replace', instanceId }),
    primary: false,
  };
}

/** Formats JSON without the characters that have a meaning in HTML, so that it is the same as text and as markup. */
function formatHtmlSafeJson(parameters: Readonly<Record<string, string>>): string {
  return JSON.stringify(parameters).replace(
    /[<>&]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
