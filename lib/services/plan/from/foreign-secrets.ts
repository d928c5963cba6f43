import { resolve } from 'node:path';
import { STACK_LABEL } from '../../../base/names.ts';
import type { LocalProject } from '../../model/options.ts';
import { listWrittenServiceChanges, type StackPlan } from '../../model/stack-plan.ts';
import type { StoredFiles } from '../../project/secrets/stored-files.ts';
import { readVariableValues } from '../../project/secrets/variables.ts';
import type { ReleaseSource } from '../../project/source/release-source.ts';
import { type FileSecret, stackHasSecret } from '../../rules/accidents/shared-secrets.ts';
import { isServerSecret } from '../../rules/accidents/variable-sources.ts';
import { readState } from '../../swarm/manager.ts';
import type { ManagerSession } from '../../swarm/session.ts';

interface AppliedSecrets {
  readonly plan: StackPlan;
  readonly source: ReleaseSource;
  readonly stored: StoredFiles;
  readonly project: LocalProject;
}

/**
 * Finds a local file that would give a stack the secrets of another stack, as `.env` does after somebody has copied
 * staging's values into it. Only a deployment of the files can ask whether that is meant (Safety 48).
 * @returns the reason against applying the secrets alone, as a clause
 */
export async function findForeignSecrets(
  session: ManagerSession,
  applied: AppliedSecrets,
): Promise<string | undefined> {
  const { plan, source, stored } = applied;
  const running = { stack: plan.stack, specs: plan.before.services.map(({ Spec }) => Spec) };
  const coming = { stack: plan.stack, specs: listWrittenServiceChanges(plan).flatMap(({ spec }) => spec ?? []) };
  const unnamed = source.localFiles.filter((key) => !stored.has(key) && !source.envFiles.includes(key));
  const secrets = await Promise.all(unnamed.map((key) => readSecretsOfFile(key, applied)));
  const fresh = secrets.flat().filter((secret) => stackHasSecret(coming, secret) && !stackHasSecret(running, secret));
  if (fresh.length === 0) return undefined;
  const specs = (await readState(session, undefined)).services.map(({ Spec }) => Spec);
  for (const [stack, own] of Map.groupBy(specs, ({ Labels }) => Labels?.[STACK_LABEL] ?? '')) {
    const shared = fresh.find((secret) => stackHasSecret({ stack, specs: own }, secret));
    if (shared !== undefined) return `this computer's ${shared.file} has a secret of the stack ${stack}`;
  }
  return undefined;
}

async function readSecretsOfFile(
  file: string,
  { source, project }: AppliedSecrets,
): Promise<readonly (FileSecret & { readonly file: string })[]> {
  const content = await project.read(resolve(project.root, source.folder, file));
  if (content === undefined) return [];
  if (source.objects.some((object) => object.file === file)) return [{ file, name: file, content }];
  return [...readVariableValues(content)]
    .filter(([name, value]) => isServerSecret(name, value))
    .map(([name, value]) => ({ file, name, value, content: undefined }));
}
