import type { EventRecord } from '../../aws/store/events.ts';
import type { ClusterStatus } from '../../aws/store/status.ts';
import { formatAge } from '../../base/text/words.ts';
import { buildDashboardHistory } from './history.ts';
import { type DashboardLine, heldLines } from './lines.ts';
import type { Viewer } from './widget-event.ts';

/** What the widget shows if EC2 can't be read: the controller's last report, and the newest events. */
export interface LastReport {
  readonly said: string;
  readonly lines: readonly DashboardLine[];
}

/**
 * Builds what the dashboard's widget shows if EC2 can't be read: the status that the controller stored last, and the
 * latest releases and repairs. `events` must have the newest first.
 */
export function buildLastReport(
  { status, events }: { readonly status: ClusterStatus; readonly events: readonly EventRecord[] },
  viewer: Viewer,
  now: number,
): LastReport {
  const { whole, at, notWholeSince = at, held } = status;
  const state = whole ? 'healthy' : `changing or degraded for ${formatAge(at - notWholeSince)}`;
  const { releases, repairs } = buildDashboardHistory(events, { at: now, whole: false, held }, viewer);
  return {
    said: `The controller reported ${formatAge(now - at)} ago that the cluster was ${state}.`,
    lines: [
      ...heldLines({ held }).flatMap((line) => [line, ...(line.steps?.lines ?? [])]),
      ...releases.newest,
      ...repairs.newest,
    ],
  };
}
