import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { z } from 'zod';
import { runCdk } from './cdk.ts';
import { LAB_CREDENTIALS } from './cli/credentials.ts';
import { createClients, destroyClients } from './cloudformation/clients.ts';
import { readStoredParameter } from './cloudformation/stack/operation-context.ts';
import { LAB_REGION } from './lab.ts';

export interface Deployment {
  /** The running lab's address. */
  readonly endpoint: string;
  /** @default the lab's first Region */
  readonly region?: string;
  /** The directory that `cdk synth` wrote. */
  readonly assembly: string;
  /** @default the only stack in the assembly */
  readonly stackName?: string | undefined;
  /** Receives each output line of the CDK. */
  readonly onLine: (line: string) => void;
}

/** The SSM parameter that holds the version of the CDK's bootstrap stack. Source: the CDK's bootstrap-template.yaml. */
export const BOOTSTRAP_VERSION = '/cdk-bootstrap/hnb659fds/version';

const Outputs = z.record(z.string(), z.record(z.string(), z.string()));

/** Runs `cdk bootstrap`, unless this lab is bootstrapped already. @throws CdkError */
export async function bootstrap(
  endpoint: string,
  onLine: (line: string) => void,
  region: string = LAB_REGION.region,
): Promise<void> {
  const clients = createClients({ region, endpoint, credentials: LAB_CREDENTIALS });
  try {
    if ((await readStoredParameter(clients, BOOTSTRAP_VERSION)) !== undefined) return;
  } finally {
    destroyClients(clients);
  }
  const args = ['bootstrap', `aws://${LAB_REGION.account}/${region}`];
  // In an empty directory the CDK finds no app, so it doesn't synthesise ours.
  const directory = await mkdtemp(join(tmpdir(), 'everswarm-bootstrap-'));
  try {
    await runCdk(args, { endpoint, region, directory, onLine });
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

/**
 * Deploys a synthesised stack with `cdk deploy` into a bootstrapped lab. Returns the stack's outputs by name.
 * @throws CdkError
 */
export async function deployStack({
  endpoint,
  region,
  assembly,
  stackName,
  onLine,
}: Deployment): Promise<Readonly<Record<string, string>>> {
  const directory = await mkdtemp(join(tmpdir(), 'everswarm-outputs-'));
  try {
    const file = join(directory, 'outputs.json');
    const which = stackName === undefined ? [] : [stackName];
    const options = ['--app', assembly, '--require-approval', 'never', '--progress', 'events', '--outputs-file', file];
    await runCdk(['deploy', ...which, ...options], { endpoint, region, onLine });
    const source: unknown = JSON.parse(await readFile(file, 'utf8'));
    return Object.assign({}, ...Object.values(Outputs.parse(source)));
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

/** Reads an output line of the CDK that reports an event of a stack's resource. `undefined` for any other line. */
export function resourceEvent(
  line: string,
): { readonly done: number; readonly of: number; readonly status: string; readonly type: string } | undefined {
  const found = /\|\s*(\d+)\/(\d+) \|[^|]+\|\s*([A-Z_]+)\s*\|\s*([\w:]+)\s*\|/.exec(line);
  const [, done, of, status, type] = found ?? [];
  if (done === undefined || of === undefined || status === undefined || type === undefined) return undefined;
  return { done: Number(done), of: Number(of), status, type };
}
