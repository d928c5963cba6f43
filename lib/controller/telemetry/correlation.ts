/**
 * Matches an event's ID that is safe to write into the logs. EventBridge's event IDs and Lambda's request IDs are
 * UUIDs, and no other text from an event may reach the logs.
 */
const SAFE_ID = /^[\w-]{1,64}$/;

/**
 * Chooses the ID that all log lines and events of an invocation share: the ID of the event that woke the controller, or
 * else Lambda's request ID. Nothing else is read from the event.
 */
export function chooseCorrelationId(event: unknown, requestId: string): string {
  try {
    if (typeof event !== 'object' || event === null || !('id' in event)) return requestId;
    const { id } = event;
    return typeof id === 'string' && SAFE_ID.test(id) ? id : requestId;
  } catch {
    return requestId;
  }
}
