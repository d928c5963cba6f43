import { errorMessage } from '../../../aws/errors.ts';
import { formatVersionId, isSecretDeleted, type SecretStore } from '../../../aws/stack-secrets.ts';
import { stackSecretName, TAG } from '../../../base/names.ts';
import { OperateError } from '../../../operate/errors.ts';
import { loadSpecAndRecords } from '../../../operate/situation.ts';
import { copyRegionOf } from '../../../spec/settings/disk-backup.ts';
import { diskBackupOf } from '../../../spec/settings/disks.ts';
import type { Dialogue } from '../../model/dialogue.ts';
import { resultOrError, SIDE_WORK_MS } from '../../model/side-work.ts';
import type { ClusterAccess } from '../../model/tools.ts';
import { unpackSecretsVersion } from './stored-files.ts';

/** Secrets Manager has no such secret, or has scheduled its deletion. */
export type SecretAbsence = 'missing' | 'deleted';

interface AbsentSecrets extends Pick<ClusterAccess, 'operator' | 'region'> {
  readonly stack: string;
  readonly secrets: SecretStore;
  readonly absence: SecretAbsence;
}

/**
 * Safety 36: a stack that the cluster doesn't know gets no local secrets while the second Region has its stored ones. An
 * outage of that Region only causes a warning, because it must not stop every new stack.
 * @throws OperateError `OnlyCopyLeft`
 */
export async function refuseIfOnlyCopied(absent: AbsentSecrets, person: Dialogue): Promise<void> {
  const { stack, operator, secrets, region } = absent;
  const { committed } = await loadSpecAndRecords(operator);
  const copyTo = copyRegionOf(diskBackupOf(committed.spec), region);
  if (copyTo === undefined) return;
  const text = await resultOrError(operator.clock, () => secrets.copiesIn(copyTo).read(stack), SIDE_WORK_MS);
  if (text instanceof Error) {
    const warning = `can't tell whether ${copyTo} has stored secrets of ${stack}: ${errorMessage(text)}`;
    if (!isSecretDeleted(text)) person.tell({ kind: 'warnings', warnings: [warning] });
    return;
  }
  const copy = unpackSecretsVersion(text ?? '');
  if (copy === undefined || copy.hasLeft) return;
  const found = `${stack} would start without its stored secrets, of which only ${copyTo} has a copy`;
  const remedy =
    `Get them back with \`${formatRecovery(absent, copyTo, copy.version)}\`. To do without them, delete the secret ` +
    `${stackSecretName(operator.cluster, stack)} in ${copyTo}.`;
  throw new OperateError('OnlyCopyLeft', found, remedy);
}

function formatRecovery({ stack, operator, region, absence }: AbsentSecrets, copyTo: string, version: number): string {
  const name = stackSecretName(operator.cluster, stack);
  if (absence === 'deleted') return `aws secretsmanager restore-secret --region ${region} --secret-id ${name}`;
  const read =
    `aws secretsmanager get-secret-value --region ${copyTo} --secret-id ${name} ` +
    `--query SecretString --output text`;
  return (
    `aws secretsmanager create-secret --region ${region} --name ${name} ` +
    `--client-request-token ${formatVersionId(version)} ` +
    `--tags Key=${TAG.cluster},Value=${operator.cluster} --secret-string "$(${read})"`
  );
}
