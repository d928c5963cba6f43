import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { AssumeRoleCommand } from '@aws-sdk/client-sts';
import type { TeamPolicy } from '../../../lib/base/team-policies.ts';
import { EXIT } from '../../../lib/cli/exit-codes.ts';
import type { Clients } from '../account.ts';
import type { Outputs } from '../cluster/deploy.ts';
import { StepError } from '../findings.ts';

const PROGRAM = fileURLToPath(new URL('../../../bin/everswarm.ts', import.meta.url));
/** Of a failed command's output. */
const LAST_LINES = 12;
/** A denial of Docker's push or of a session's socket has no exit code of its own, so only the output shows it. */
const DENIAL = /denied|not authorized|unauthorized|forbidden|IAM policy|\b403\b/i;

export type Rights = TeamPolicy | 'caller';

/** A command has failed in a way that more rights may cure. */
export class DeniedError extends StepError {}

/**
 * Runs `everswarm` in the project's folder, with only one policy of the cluster, or with the caller's own rights.
 * @returns its standard output @throws StepError if it fails; the signal's reason; AWS's errors
 */
export type Everswarm = (rights: Rights, words: readonly string[], variables?: NodeJS.ProcessEnv) => Promise<string>;

interface Place {
  readonly cluster: string;
  readonly folder: string;
  readonly clients: Pick<Clients, 'sts'>;
  readonly outputs: Outputs;
  readonly signal: AbortSignal;
}

export function commandLine({ cluster, folder, clients: { sts }, outputs, signal }: Place): Everswarm {
  async function signIn(policy: TeamPolicy): Promise<NodeJS.ProcessEnv> {
    const RoleArn = policy === 'deploy' ? outputs.DeployerArn : outputs.OperatorArn;
    const { Credentials } = await sts.send(new AssumeRoleCommand({ RoleArn, RoleSessionName: 'verify-aws' }));
    return {
      // The SDK would prefer a profile to the keys.
      AWS_PROFILE: undefined,
      AWS_CREDENTIAL_EXPIRATION: undefined,
      AWS_ACCESS_KEY_ID: Credentials?.AccessKeyId,
      AWS_SECRET_ACCESS_KEY: Credentials?.SecretAccessKey,
      AWS_SESSION_TOKEN: Credentials?.SessionToken,
    };
  }

  return async (rights, words, variables) => {
    // COMPOSE_FILE would deploy a project of the caller.
    const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('COMPOSE_'));
    const env = {
      ...Object.fromEntries(inherited),
      ...(rights !== 'caller' && (await signIn(rights))),
      ...{ AWS_REGION: await sts.config.region(), EVERSWARM_CLUSTER: cluster, NO_COLOR: '1', ...variables },
    };
    signal.throwIfAborted();
    const child = spawn(process.execPath, [PROGRAM, ...words], { cwd: folder, env, stdio: ['ignore', 'pipe', 'pipe'] });
    // Wait for its end also after Ctrl-C: the removal must not miss what it still creates.
    const end = (): void => void child.kill();
    signal.addEventListener('abort', end);
    const [output, notes, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
    signal.removeEventListener('abort', end);
    signal.throwIfAborted();
    if (code === 0) return output;
    throw commandError(words, code, `${output}${notes}`);
  };
}

/** Quotes the end of a failed command's output, and the first denial if that came earlier. */
export function commandError(words: readonly string[], code: number | null, output: string): StepError {
  const lines = output.trim().split(/\s*\n\s*/);
  const denial = lines.findIndex((line) => DENIAL.test(line));
  const quoted = lines.filter((_, index) => index === denial || index >= lines.length - LAST_LINES);
  const message = `\`everswarm ${words.slice(0, 2).join(' ')}\` ended with ${code}: ${quoted.join(' ')}`;
  return code === EXIT.aws || denial >= 0 ? new DeniedError(message) : new StepError(message);
}
