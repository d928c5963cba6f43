import type { SourceOptions } from '../model/options.ts';
import type { AwsCredentials, DeployTools } from '../model/tools.ts';
import type { ReadFiles } from './read-stack.ts';
import { withSecrets } from './secrets/source.ts';

/**
 * Reads the project's Compose files with its local or stored secrets, and passes the result to `steps`. If `steps`
 * fails and the Compose files have mistakes, those mistakes are thrown instead, because they help the user more.
 * @param steps the rest of the command. It may run twice, if the first run finds that the stack has stored secrets.
 */
export async function withProject<T>(
  tools: DeployTools,
  options: SourceOptions,
  steps: (files: ReadFiles) => Promise<T>,
): Promise<T> {
  const files = { ...options.files, mask: tools.mask, credentials: () => fetchCredentials(tools) };
  return await withSecrets(tools, { ...options, files }, (read) => read.withMistakesFirst(() => steps(read)));
}

/**
 * Returns the command's AWS credentials, or `undefined` if connecting to AWS has failed. That failure is reported
 * later, by the code that needs the cluster.
 */
async function fetchCredentials({ connect }: DeployTools): Promise<AwsCredentials | undefined> {
  const [access] = await Promise.allSettled([connect()]);
  return access.status === 'fulfilled' ? access.value.credentials : undefined;
}
