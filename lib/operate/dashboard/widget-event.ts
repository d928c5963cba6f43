import * as z from 'zod';
import { EverswarmError } from '../../base/errors.ts';

/**
 * What CloudWatch asks of the Lambda function behind the dashboard's widget: its documentation, its content, or the
 * action of a pressed button.
 */
export type WidgetRequest =
  /** The dashboard editor asks for the widget's documentation. */
  { readonly kind: 'describe' } | { readonly kind: 'show'; readonly viewer: Viewer } | OrderRequest;

export interface OrderRequest {
  readonly kind: 'order';
  readonly viewer: Viewer;
  readonly order: DashboardOrder;
}

/** What a viewer asks for by pressing a button of the dashboard. */
export type DashboardOrder =
  | { readonly order: 'reconcile' }
  | { readonly order: 'pause'; readonly reason: string }
  | { readonly order: 'resume' }
  /** Replaces exactly this instance, never a newer one that has taken its place. */
  | { readonly order: 'replace'; readonly instanceId: string };

export type OrderName = DashboardOrder['order'];

/** The viewer's display settings. CloudWatch does not tell a widget who the viewer is. */
export interface Viewer {
  readonly theme: 'light' | 'dark';
  /** The viewer's offset from UTC in minutes, which is positive east of Greenwich. */
  readonly utcOffset: number;
  /** CloudWatch's label for the viewer's time zone, such as `UTC` or `Local timezone`. */
  readonly timeZone: string;
}

/** Thrown if an invocation's event comes neither from a dashboard nor from a button of this widget. */
export class WidgetEventError extends EverswarmError {
  readonly code = 'WidgetEvent';
  constructor(problems: readonly string[]) {
    super(`invalid widget event: ${problems.join('; ')}. Reload the dashboard.`);
    this.name = 'WidgetEventError';
  }
}

const DEFAULT_VIEWER: Viewer = { theme: 'light', utcOffset: 0, timeZone: 'UTC' };
const MAX_REASON_LENGTH = 200;

// Invalid display settings fall back to the defaults, so that the widget always shows something.
const CONTEXT = z
  .object({
    theme: z.enum(['light', 'dark']).catch(DEFAULT_VIEWER.theme),
    timezone: z
      .object({ label: z.string().max(60), offsetISO: z.string().regex(/^[+-]\d{2}:\d{2}$/) })
      .catch({ label: DEFAULT_VIEWER.timeZone, offsetISO: '+00:00' }),
    forms: z.object({ all: z.record(z.string(), z.unknown()) }).catch({ all: {} }),
  })
  .catch({
    theme: DEFAULT_VIEWER.theme,
    timezone: { label: DEFAULT_VIEWER.timeZone, offsetISO: '+00:00' },
    forms: { all: {} },
  });

const EVENT = z.object({ describe: z.boolean().optional(), widgetContext: CONTEXT, order: z.unknown().optional() });
const ORDER = z.discriminatedUnion('order', [
  z.object({ order: z.literal('reconcile') }),
  z.object({ order: z.literal('pause') }),
  z.object({ order: z.literal('resume') }),
  z.object({ order: z.literal('replace'), instanceId: z.string().regex(/^i-[0-9a-f]{8,17}$/) }),
]);

/**
 * Parses the event with which CloudWatch invokes the widget's function: the parameters of the widget or of a pressed
 * button, and a `widgetContext`. Everyone who may invoke the function can send any event, so never trust a name in it.
 * Source: https://docs.aws.amazon.com/AmazonCloudWatch/latest/monitoring/add_custom_widget_dashboard_about.html
 *
 * @throws WidgetEventError
 */
export function readWidgetEvent(event: unknown): WidgetRequest {
  const { describe, widgetContext, order: pressed } = parse(EVENT, event);
  if (describe === true) return { kind: 'describe' };
  const { theme, timezone, forms } = widgetContext;
  const viewer = { theme, utcOffset: parseUtcOffset(timezone.offsetISO), timeZone: timezone.label };
  if (pressed === undefined) return { kind: 'show', viewer };
  const order = parse(ORDER, event);
  return {
    kind: 'order',
    viewer,
    order: order.order === 'pause' ? { ...order, reason: readPauseReason(forms.all) } : order,
  };
}

function parse<T extends z.ZodType>(schema: T, event: unknown): z.output<T> {
  const result = schema.safeParse(event);
  if (result.success) return result.data;
  throw new WidgetEventError(
    result.error.issues.map(({ path, message }) => `${path.join('.') || 'event'}: ${message}`),
  );
}

/** Converts `+02:00` to 120. */
function parseUtcOffset(offset: string): number {
  const [hours = 0, minutes = 0] = offset.slice(1).split(':').map(Number);
  return (offset.startsWith('-') ? -1 : 1) * (hours * 60 + minutes);
}

/** The text of the widget's reason field, on one line. */
function readPauseReason(form: Readonly<Record<string, unknown>>): string {
  const written = form[REASON_FIELD];
  const text = typeof written === 'string' ? written.replace(/\s+/g, ' ').trim().slice(0, MAX_REASON_LENGTH) : '';
  return text === '' ? 'no reason given' : text;
}

/** The name of the dashboard's text field in which a viewer says why they pause the controller. */
export const REASON_FIELD = 'reason';
