import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { z } from 'zod';
import { CdkError, runCdkIn } from '../../../lab/cdk.ts';
import { resourceEvent } from '../../../lab/deploy-stack.ts';
import type { Account } from '../account.ts';
import type { MachineType } from '../announcement.ts';
import { RUN_TAG, type RunNames } from '../names.ts';

export interface Deploying {
  readonly names: RunNames;
  readonly account: Account;
  readonly type: MachineType;
  readonly zones: readonly string[];
  /** The ARN of the account's own default key for EBS, if it has one. */
  readonly ebsKeys: readonly string[];
  readonly signal: AbortSignal;
  /** Receives a line for each step. */
  readonly tell: (line: string) => void;
}

/** The stack's outputs that the run needs. */
const Outputs = z.object({
  DeployerArn: z.string(),
  OperatorArn: z.string(),
  TrialProfileArn: z.string(),
  TrialSecurityGroupId: z.string(),
  TrialQueueUrl: z.string(),
});
export type Outputs = Readonly<z.infer<typeof Outputs>>;

/** The CDK could not create or update a stack. */
export class DeployError extends Error {
  readonly code = 'DeployFailed';
  constructor(reasons: readonly string[]) {
    super(`the deployment failed: ${reasons.join('; ')}`);
    this.name = 'DeployError';
  }
}

const APP = fileURLToPath(new URL('app.ts', import.meta.url));

/**
 * Creates the run's own CDK bootstrap stack, and deploys the cluster with it. Resolves when the cluster is whole.
 * @param generation a later one updates the stack, and starts the replacement of all machines
 * @throws DeployError
 */
export async function deploy(
  { names, account, type, zones, ebsKeys, signal, tell }: Deploying,
  generation = 1,
): Promise<Outputs> {
  const { cluster, stack, toolkitStack, qualifier } = names;
  const environment = { ...process.env, AWS_REGION: account.region, AWS_DEFAULT_REGION: account.region };
  const directory = await mkdtemp(join(tmpdir(), 'everswarm-verify-'));
  const failures: string[] = [];
  const onLine = (line: string): void => {
    if (!/^(CREATE|UPDATE)_FAILED$/.test(resourceEvent(line)?.status ?? '') || line.endsWith('cancelled')) return;
    // The resource and the reason follow the fifth bar.
    failures.push(line.split('|').slice(5).join('|').trim());
  };
  const common = ['--toolkit-stack-name', toolkitStack, '--tags', `${RUN_TAG}=${cluster}`];
  try {
    if (generation === 1) {
      tell(`creating the stack ${toolkitStack}`);
      const bootstrap = ['bootstrap', `aws://${account.id}/${account.region}`, '--qualifier', qualifier, ...common];
      // In a directory without an app, the CDK synthesises none.
      await runCdkIn(environment, bootstrap, { directory, onLine, signal });
      tell(`creating the stack ${stack}. It is complete when the cluster is whole`);
    } else tell(`updating the stack ${stack}, which replaces all machines`);
    const outputs = join(directory, 'outputs.json');
    const context = {
      cluster,
      generation,
      instanceType: type,
      zones: zones.join(),
      ...(ebsKeys.length > 0 && { ebsKeys: ebsKeys.join() }),
      '@aws-cdk/core:bootstrapQualifier': qualifier,
    };
    const options = [
      ...['--app', `node ${JSON.stringify(APP)}`, '--output', join(directory, 'cdk.out'), '--outputs-file', outputs],
      ...['--require-approval', 'never', '--progress', 'events'],
      // A rollback would delete the machines and the controller's events, and what the trial machines need.
      ...(generation === 1 ? ['--no-rollback'] : []),
      ...Object.entries(context).flatMap(([name, value]) => ['--context', `${name}=${value}`]),
    ];
    await runCdkIn(environment, ['deploy', stack, ...common, ...options], { onLine, signal });
    const all = z.record(z.string(), Outputs).parse(JSON.parse(await readFile(outputs, 'utf8')));
    return Outputs.parse(all[stack]);
  } catch (error) {
    if (!(error instanceof CdkError)) throw error;
    // Without a failed resource, the end of the output says why.
    throw new DeployError(failures.length > 0 ? [...new Set(failures)] : error.message.split('\n').slice(-5));
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}
