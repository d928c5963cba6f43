/**
 * Records in the Swarm that a stack uses secrets from Secrets Manager, in case the DynamoDB table loses that fact. The
 * record is a Docker config that no service uses, so it restarts no task, survives rollbacks, and is seen by each plan
 * without a further request.
 */

import { createHash } from 'node:crypto';
import { EverswarmError } from '../../../base/errors.ts';
import { STACK_LABEL } from '../../../base/names.ts';
import { OperateError } from '../../../operate/errors.ts';
import type { SwarmInventory } from '../../swarm/answers.ts';
import { readSwarmInventory, runDocker } from '../../swarm/manager.ts';
import type { ManagerSession } from '../../swarm/session.ts';

/**
 * Whose secrets in Secrets Manager a stack is deployed with: its `own`, or those of another stack (`borrowed`, with
 * `--secrets-of`).
 */
export type StoredSecretsUse = 'own' | 'borrowed';

function createRecordConfigName(stack: string, use: StoredSecretsUse): string {
  return `everswarm-${use}-secrets-${createHash('sha256').update(stack).digest('hex').slice(0, 16)}`;
}

export function recordedUse({ configs }: Pick<SwarmInventory, 'configs'>, stack: string): StoredSecretsUse | undefined {
  return (['own', 'borrowed'] as const).find((use) => configs.includes(createRecordConfigName(stack, use)));
}

/**
 * Writes the Swarm's record that a stack uses stored secrets.
 * @param use `undefined` removes the record
 * @throws OperateError `EngineRefused`; the errors of `ManagerSession.ask`
 */
export async function recordUse(
  session: ManagerSession,
  stack: string,
  use: StoredSecretsUse | undefined,
): Promise<void> {
  // Labels the Docker config with the stack's name if the stack uses another stack's secrets (`borrowed`), so that
  // `everswarm remove` deletes the config. If the stack has its own secrets, the config gets no such label and stays,
  // because those secrets remain in Secrets Manager after the stack is removed.
  const labels = use === 'borrowed' ? ['--label', `${STACK_LABEL}=${stack}`] : [];
  const words =
    use === undefined
      ? ['config', 'rm', createRecordConfigName(stack, 'own'), createRecordConfigName(stack, 'borrowed')]
      : ['config', 'create', ...labels, createRecordConfigName(stack, use), '-'];
  const { exitCode, stderr } = await runDocker(session, words, { input: Buffer.from(stack), seconds: 30 });
  // Docker also fails if the config to create already exists, or the config to remove is already gone. So a failure
  // counts only if the Swarm's configs are not as intended afterwards.
  if (exitCode === 0 || recordedUse(await readSwarmInventory(session), stack) === use) return;
  const found = `the Swarm has not recorded where the secrets of ${stack} are: ${stderr.trim()}`;
  throw new OperateError('EngineRefused', found, 'Run the command again.');
}

/**
 * Aborts a deployment that read its secrets from local files, although the Swarm has recorded that the stack uses
 * secrets from Secrets Manager.
 */
export class RecordedUseError extends EverswarmError {
  readonly code = 'RecordedUse';
  readonly use: StoredSecretsUse;
  constructor(stack: string, use: StoredSecretsUse) {
    super(`${stack} uses stored secrets`);
    this.name = 'RecordedUseError';
    this.use = use;
  }
}
