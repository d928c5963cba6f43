/**
 * Finds out which stored variable or file the name in `everswarm secrets set NAME` stands for, and whether any service
 * gets its new value.
 */

import { posix } from 'node:path';
import { sourceOfObjectEntry } from '../../compose/build/read-recipe.ts';
import { versionedName } from '../../compose/objects.ts';
import { isTemplate } from '../../compose/swarm/templates.ts';
import { fieldAt, itemsOf, servicesOfTree, textOf, textsIn } from '../../compose/values/tree.ts';
import { readSwarmInventory } from '../../swarm/manager.ts';
import { withSession } from '../../swarm/session.ts';
import { createSecretsRefusal, type SecretsProject } from './choose-files.ts';
import { variablesOfStoredFile } from './differences.ts';
import { describeUnreadVariables, unreadVariables } from './readers.ts';
import type { StackStore } from './store.ts';
import { type StoredFiles, storedFileKeyOf } from './stored-files.ts';

/**
 * What a name given to `secrets set` stands for. It can be both a variable and a file. Both then change, so that
 * neither keeps a leaked value.
 */
export interface NamedSecret {
  readonly variables: readonly string[];
  /** The path, relative to the project, of a file whose whole content is the secret. */
  readonly file?: string | undefined;
}

/**
 * Finds out which variables and which file a name stands for.
 * @throws OperateError `SecretsRefused` for a secret that the store can't change; the errors of `withSession`
 */
export async function findNamedSecret(
  name: string,
  project: SecretsProject,
  store: StackStore & { readonly files: StoredFiles },
): Promise<NamedSecret> {
  const { bundle, folder, used } = project;
  const existing = [...store.files.values()].some((file) => variablesOfStoredFile(file).has(name)) ? [name] : [];
  const key = storedFileKeyOf(folder, name.replaceAll('\\', '/'));
  const entry = fieldAt(bundle?.shown, 'secrets', name);
  const [path, variable] = ['file', 'environment'].map((field) => textOf(fieldAt(entry, field)));
  if (path !== undefined) return { variables: existing, file: storedFileKeyOf(folder, path) };
  if (variable !== undefined) return { variables: [...new Set([variable, ...existing])] };
  if (store.files.has(key) || used.some((one) => one.key === key)) return { variables: existing, file: key };
  if (entry !== undefined && existing.length === 0) {
    const remedy = 'Give it `file` or `environment` in the Compose file, or change it where it comes from.';
    throw createSecretsRefusal(`the secret ${name} doesn't come from the store`, remedy);
  }
  const file = bundle === undefined ? await findFileOfRunningSecret(name, store, existing.length > 0) : undefined;
  return { variables: file === undefined ? [name] : existing, file };
}

/**
 * Finds which stored file a secret comes from when no Compose file is at hand. It asks the Swarm, where each secret's
 * name contains a hash of its content.
 */
async function findFileOfRunningSecret(
  name: string,
  { files, operator, stack }: StackStore & { readonly files: StoredFiles },
  isVariable: boolean,
): Promise<string | undefined> {
  const wholeFileSecrets = [...files].filter(([, { hasVariables }]) => !hasVariables);
  const hasFileWithName = wholeFileSecrets.some(([key]) => posix.parse(key).name === name);
  if (wholeFileSecrets.length === 0 || (isVariable && !hasFileWithName)) return undefined;
  const { secrets } = await withSession(operator, readSwarmInventory);
  const matchingFiles = wholeFileSecrets.filter(([, { content }]) =>
    secrets.includes(versionedName(stack, name, 'secrets', content)),
  );
  if (matchingFiles.length === 1) return matchingFiles[0]?.[0];
  if (!hasFileWithName && !secrets.some((one) => one.replace(/_[\da-f]{8}$/, '') === `${stack}_${name}`))
    return undefined;
  throw createSecretsRefusal(
    `without the Compose file, it is unknown which file the secret ${name} is`,
    `Add -f, or name one of ${wholeFileSecrets.map(([key]) => key).join(', ')}. For a variable, add \`--in .env\`.`,
  );
}

/**
 * Refuses a value in which Swarm would replace a `{{…}}`.
 * @param project the project, read with the new value
 * @throws OperateError `SecretsRefused`
 */
export function refuseTemplate(name: string, value: string, { bundle }: SecretsProject): void {
  const environments = (bundle ? servicesOfTree(bundle.tree) : []).flatMap(
    ([, { fields }]) => fields.get('environment') ?? [],
  );
  // Checks whether a value with `{{…}}` would reach Swarm unescaped, so that Swarm would replace that part as a
  // template. Everswarm escapes such braces in environment variables, but can't in a variable that also contains a real
  // Swarm template.
  const isInTemplate =
    /\{\{.*\}\}/s.test(value) && environments.flatMap(textsIn).some(({ text }) => text.includes(value));
  if (!isTemplate(value) && !isInTemplate) return;
  throw createSecretsRefusal(
    `Swarm would take the {{…}} in the value of ${name} for a template, and replace it`,
    'Nothing has changed. Choose another value, or use a file of `secrets`. For a template, use `everswarm secrets edit`.',
  );
}

/** Returns a warning if no service gets this variable of a stored file, or without `variable`, the file as a whole. */
export function whyUnread(project: SecretsProject, key: string, variable?: string): string | undefined {
  const { bundle, folder, used, touched } = project;
  if (bundle === undefined || bundle.problems.all.length > 0) return undefined;
  if (variable === undefined) {
    const sent = servicesOfTree(bundle.shown).flatMap(([, { fields }]) =>
      ['secrets', 'configs'].flatMap((section) =>
        itemsOf(fields.get(section)).flatMap(
          (one) => textOf(fieldAt(bundle.shown, section, sourceOfObjectEntry(one), 'file')) ?? [],
        ),
      ),
    );
    const buildSecrets = [...(bundle.results.builds?.values() ?? [])].flatMap(({ recipe }) => recipe.secrets);
    const paths = [...sent, ...buildSecrets.flatMap((one) => ('file' in one ? one.file : []))];
    if (paths.some((path) => storedFileKeyOf(folder, path) === key)) return undefined;
    return `no service gets ${key}. Add its secret to the \`secrets\` of a service`;
  }
  const file = used.find((one) => one.key === key);
  const isRead = file
    ? !unreadVariables(file, { ...project, bundle }).includes(variable)
    : [...touched].some((path) => storedFileKeyOf(folder, path) === key);
  return isRead ? undefined : describeUnreadVariables(file ?? { key, uses: new Set() }, [variable]);
}
