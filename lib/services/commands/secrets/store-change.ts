import { errorMessage } from '../../../aws/errors.ts';
import { OperateError } from '../../../operate/errors.ts';
import { resultOrError, SIDE_WORK_MS } from '../../model/side-work.ts';
import { judgeChangedSecrets } from '../../plan/from/judge-secrets.ts';
import { readRunningRelease } from '../../plan/from/running-release.ts';
import { changesBetween, type SecretFileChange } from '../../project/secrets/differences.ts';
import { filesOfSecretsVersion, type SecretsChange, writeChange } from '../../project/secrets/store.ts';
import { packSecretsVersion, type StoredFiles } from '../../project/secrets/stored-files.ts';
import { recordUse } from '../../project/secrets/swarm-record.ts';
import { releasesRequest } from '../../swarm/manager.ts';
import { SessionError, withSession } from '../../swarm/session.ts';
import { copySecrets } from './copy-secrets.ts';
import type { OpenStore } from './open-store.ts';

interface AskedChange extends SecretsChange {
  /** Returns the question to ask, if this change needs one. @default no question */
  question?(changes: readonly SecretFileChange[]): string | undefined;
  /** The reasons why no service gets the changed value. @default none are known, and `deploy` will warn */
  readonly unread?: readonly string[];
}

export interface SecretsOutcome {
  readonly stack: string;
  readonly version: number | undefined;
  /** Whether `deploy` takes the stack's secrets from Secrets Manager from now on, and not from local files. */
  readonly isUsed: boolean;
  readonly changes: readonly SecretFileChange[];
  /** The sentences that tell the user what the command has done, such as `Stored version 3.` */
  readonly said: readonly string[];
  readonly notes: readonly string[];
  readonly warnings: readonly string[];
}

/** Shows a change of secrets without its values, asks the person, and stores the change. */
export async function storeSecretsChange(store: OpenStore, change: AskedChange): Promise<SecretsOutcome> {
  const { stack, operator, record, newest } = store;
  const files = change.apply(filesOfSecretsVersion(newest));
  // The files are packed here only to check their size. Packing throws if they are too large, so the user gets that
  // error before being asked to confirm the change.
  packSecretsVersion({ version: 1, by: operator.by, at: 0, files });
  const planned = changesBetween(filesOfSecretsVersion(newest), files);
  store.showChanges(planned, files);
  const question = change.question?.(planned);
  if (question !== undefined) await store.person.confirm(question);
  // When a stack stops using stored secrets, the Swarm's record that it uses them is removed first. If that record
  // stayed, every deployment would be refused.
  if (change.leaves) await withSession(operator, (session) => recordUse(session, stack, undefined));
  const { version, changes } = await writeChange(store, store, change);
  const beginsToUseStore = !change.leaves && !record?.isUsed;
  if (beginsToUseStore) await recordInSwarm(store);
  const { unread = [] } = change;
  const needsDeployment = changes.length > 0 && unread.length === 0 && !change.leaves;
  const nextStep = needsDeployment ? ` ${await describeNextStep(store, files)}` : '';
  const stored =
    changes.length === 0
      ? `Nothing to change: ${stack} has version ${version}.`
      : `Stored version ${version}.${nextStep}`;
  const lines = change.leaves
    ? [`From now on, ${stack} gets its secrets from the files on the computer that deploys it.`]
    : [stored];
  if (beginsToUseStore)
    lines.push(
      `From now on, ${stack} gets these files from Secrets Manager, on every computer. That costs $0.40 a month.`,
    );
  const copied = await copySecrets(await store.connect(), stack);
  const said = [...lines, ...copied.said];
  const warnings = [...unread, ...copied.warnings];
  return { stack, version, isUsed: !change.leaves, changes, said, notes: [], warnings };
}

/**
 * Names the command that gives the services the stored files. That is a plain `deploy` if `--from` would refuse, or if
 * the Swarm can't say so in time.
 */
async function describeNextStep(store: OpenStore, stored: StoredFiles): Promise<string> {
  const { stack, operator } = store;
  const reads = [releasesRequest(stack, true)];
  const read = () => withSession(operator, (session) => readRunningRelease(session, stack), { reads });
  const running = await resultOrError(operator.clock, read, SIDE_WORK_MS);
  const before = `No service changes before \`everswarm deploy ${stack}`;
  if (running instanceof Error) return `${before}\`.`;
  const verdict = await judgeChangedSecrets(running, { stored, project: await store.findLocalProject() });
  if (verdict.kind === 'changes') return `${before} --from ${stack}\`.`;
  return `${before}\`. The secrets can't be applied alone, because ${verdict.reason}.`;
}

/**
 * Records in the Swarm that the stack uses stored secrets, so that this is known even if the DynamoDB table is lost
 * (Safety 36). A failure only becomes a warning.
 */
async function recordInSwarm({ person, operator, stack }: OpenStore): Promise<void> {
  try {
    await withSession(operator, (session) => recordUse(session, stack, 'own'));
  } catch (error) {
    if (!(error instanceof OperateError || error instanceof SessionError)) throw error;
    const warning =
      `the secrets are stored, but the Swarm could not record that ${stack} uses them. Until the next deployment, ` +
      `only the cluster's DynamoDB table has that record: ${errorMessage(error)}`;
    person.tell({ kind: 'warnings', warnings: [warning] });
  }
}
