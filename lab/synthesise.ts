import { fileURLToPath } from 'node:url';
import { runCdk } from './cdk.ts';

export interface Synthesis {
  /** The cluster's spec. @default the project's swarm.yaml */
  readonly spec?: string;
  /** The directory to write to. @default cdk.out in the project */
  readonly output?: string;
  /** The context value of this name. @default none */
  readonly ebsKeys?: string;
  /** The command that runs the CDK app. @default that of the project's cdk.json */
  readonly app?: string;
}

/** Synthesises this project's CDK app. Returns the directory that it wrote. @throws CdkError */
export async function synthesise({ spec, output, ebsKeys, app }: Synthesis = {}): Promise<string> {
  const directory = output ?? fileURLToPath(new URL('../cdk.out', import.meta.url));
  const context = Object.entries({ spec, ebsKeys }).flatMap(([name, value]) =>
    value ? ['--context', `${name}=${value}`] : [],
  );
  const options = ['--output', directory, ...context, ...(app ? ['--app', app] : [])];
  // Skip the CDK's validation, which takes four seconds. `cdk deploy` and the app's own test run it.
  await runCdk(['synth', '--quiet', '--no-validation', ...options], { endpoint: undefined });
  return directory;
}
