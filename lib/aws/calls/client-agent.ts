import type { Agent } from 'node:http';

/**
 * Finds the agent with which an SDK client has connected, so that a URL from the client's answer is reached through the
 * same proxy and with the same trusted certificates.
 */
export function findClientAgent(
  { config }: { readonly config?: { readonly requestHandler: object } },
  url: string,
): Agent | undefined {
  const handler: { httpHandlerConfigs?(): { httpAgent?: Agent; httpsAgent?: Agent } } = config?.requestHandler ?? {};
  const agents = handler.httpHandlerConfigs?.();
  return /^(https|wss):/.test(url) ? agents?.httpsAgent : agents?.httpAgent;
}
