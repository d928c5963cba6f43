/** Lambda does not say who has pressed a button, so the event log names the request instead of a person. */

export function formatDashboardCaller(requestId: string): string {
  return `console, request ${requestId}`;
}

/** Leaves the long request IDs out of the page. They only serve CloudTrail, and `everswarm cluster events` has them. */
export function hideRequestIds(html: string): string {
  return html.replaceAll(/console, request [0-9a-f-]{36}/g, 'a dashboard user');
}
