import { LAB_REGION } from '../lab.ts';
import type { LabState } from '../state.ts';
import { LAB_CREDENTIALS } from './credentials.ts';

/** How programs on this computer reach a lab. */
export type LabAccess = Partial<LabState> & Pick<LabState, 'endpoint'>;

/**
 * The variables that point the AWS CLI, the SDKs and the CDK at the lab.
 *
 * @param authorities lets curl and Node.js trust the certificates of the lab's load balancers
 */
export function exportedVariables(endpoint: string, authorities?: string): Readonly<Record<string, string>> {
  return {
    AWS_ENDPOINT_URL: endpoint,
    AWS_ACCESS_KEY_ID: LAB_CREDENTIALS.accessKeyId,
    AWS_SECRET_ACCESS_KEY: LAB_CREDENTIALS.secretAccessKey,
    AWS_REGION: LAB_REGION.region,
    AWS_DEFAULT_REGION: LAB_REGION.region,
    ...(authorities !== undefined && { CURL_CA_BUNDLE: authorities, NODE_EXTRA_CA_CERTS: authorities }),
  };
}

/** The same, with this lab's Region and the Docker with which `everswarm deploy` builds. */
export function labVariables({ endpoint, authorities, docker, region }: LabAccess): Readonly<Record<string, string>> {
  return {
    ...exportedVariables(endpoint, authorities),
    ...(region !== undefined && { AWS_REGION: region, AWS_DEFAULT_REGION: region }),
    ...(docker !== undefined && { EVERSWARM_DOCKER: docker }),
  };
}

/** The variables as shell commands. */
export function exportLines(access: LabAccess): string[] {
  const variables = Object.entries(labVariables(access));
  const assignments = variables.map(([name, value]) => `export ${name}=${value}`);
  return [...assignments, 'unset AWS_PROFILE AWS_SESSION_TOKEN'];
}

/** Hides this computer's name servers from one program. */
const WITH_RESOLVER = 'mount --bind "$0" /etc/resolv.conf && exec "$@"';

/** The command for a program that finds the lab's domains only. Without a resolver, it finds what all programs find. */
export function programIn({ resolver }: LabAccess, command: readonly string[]): readonly [string, ...string[]] {
  const [program = '', ...args] = command;
  if (resolver === undefined) return [program, ...args];
  // As a slave, it still sees the namespaces of machines that start later.
  return ['unshare', '--mount', '--propagation=slave', '--', 'sh', '-c', WITH_RESOLVER, resolver, program, ...args];
}
