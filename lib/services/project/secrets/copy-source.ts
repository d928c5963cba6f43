import type { PlannedDeployment } from '../../model/planned.ts';
import type { DeployContext } from '../../model/tools.ts';
import { copyStackSecrets, secretCopiesOf } from './copies.ts';

/**
 * Copies the stored secrets that a deployment uses to the second Region. Secrets that were stored before `copyTo` was
 * set have no copy yet, and rebuilding the cluster there needs them.
 */
export async function copyDeployedSecrets(
  deployment: DeployContext,
  { bundle, input }: PlannedDeployment,
): Promise<void> {
  const stack = bundle.results.secrets?.stored?.of;
  const copies = secretCopiesOf(deployment, input.cluster.spec);
  if (stack === undefined || copies === undefined) return;
  const { said, warnings } = await copyStackSecrets({ ...copies, stack });
  for (const line of said) deployment.person.tell(line);
  if (warnings.length > 0) deployment.person.tell({ kind: 'warnings', warnings });
}
