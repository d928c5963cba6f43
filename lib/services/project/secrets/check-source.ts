import { isUnauthorized } from '../../../aws/errors.ts';
import { OperateError } from '../../../operate/errors.ts';
import type { BuildRecipe } from '../../compose/build/recipe.ts';
import type { Bundle } from '../../compose/bundle.ts';
import type { PlannedDeployment } from '../../model/planned.ts';
import type { DeployContext } from '../../model/tools.ts';
import type { SwarmInventory } from '../../swarm/answers.ts';
import { RecordedUseError, recordedUse, recordUse, type StoredSecretsUse } from './swarm-record.ts';
import { readVariableValues } from './variables.ts';

function findSecretsUse({ stack, results }: Bundle): StoredSecretsUse | undefined {
  const stored = results.secrets?.stored;
  return stored && (stored.of === stack ? 'own' : 'borrowed');
}

/**
 * Checks that the secrets came from the source that the Swarm has recorded.
 * @throws RecordedUseError if the stack uses stored secrets, but the files were read without them
 */
export function checkSecretSource(bundle: Bundle, known: SwarmInventory): void {
  const recorded = recordedUse(known, bundle.stack);
  const use = findSecretsUse(bundle);
  if (bundle.results.secrets === undefined || recorded === undefined || recorded === use || use === 'own') return;
  throw new RecordedUseError(bundle.stack, recorded);
}

/**
 * Checks that the stored secrets are still the newest. A build or another release can take long, and older secrets must
 * not replace those that a colleague has deployed meanwhile.
 * @throws OperateError `SecretsChanged`; AWS's errors
 */
export async function checkSecretsVersion({ secrets }: DeployContext, { results }: Bundle): Promise<void> {
  const stored = results.secrets?.stored;
  const record = stored && (await secrets?.record(stored.of));
  if (stored === undefined || record === undefined || record.version <= stored.version) return;
  const found = `the secrets of ${stored.of} have changed meanwhile, from version ${stored.version} to ${record.version}`;
  throw new OperateError('SecretsChanged', found, 'No service has changed. Run the command again.');
}

/**
 * Records again that a stack uses stored secrets, if a restore or a new cluster has lost that.
 * @throws the errors of `recordUse`
 */
export async function recordSecretSource(
  { session, secrets }: DeployContext,
  { bundle, known }: PlannedDeployment,
): Promise<void> {
  const use = findSecretsUse(bundle);
  if (use === undefined || (known !== undefined && recordedUse(known, bundle.stack) === use)) return;
  await recordUse(session, bundle.stack, use);
  const stored = bundle.results.secrets?.stored;
  if (stored?.of !== bundle.stack || (await secrets?.record(stored.of)) !== undefined) return;
  await secrets?.putRecord(stored.of, { isUsed: true, version: stored.version }).catch((error: unknown) => {
    // The IAM policy for deploying doesn't allow this write to the DynamoDB table. A denial is harmless, because the
    // Swarm has also recorded that the stack uses stored secrets.
    if (!isUnauthorized(error)) throw error;
  });
}

/**
 * Whether a build would get values from local files. It must then wait until the Swarm has confirmed that the stack has
 * no stored secrets.
 */
export function buildsWithLocalValues({ results: { secrets, builds } }: Bundle): boolean {
  if (secrets === undefined || secrets.stored !== undefined) return false;
  const values = secrets.local.flatMap(({ file }) =>
    file?.hasVariables ? [...readVariableValues(file.content).values()] : [],
  );
  const usesLocalValue = ({ args, secrets: buildSecrets }: BuildRecipe): boolean =>
    buildSecrets.length > 0 || args.some(([, arg]) => values.some((value) => value !== '' && arg.includes(value)));
  return [...(builds?.values() ?? [])].some(({ recipe }) => usesLocalValue(recipe));
}
