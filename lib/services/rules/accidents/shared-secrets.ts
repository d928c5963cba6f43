/** A second stack, such as staging, reads the same `.env` as production, unless somebody gives it another file. */

import { STACK_LABEL } from '../../../base/names.ts';
import { shortList } from '../../../base/text/few.ts';
import { shellWord } from '../../../base/text/shell-words.ts';
import type { Timestamp } from '../../../base/time.ts';
import { findPasswords, hasSecretName } from '../../compose/leaks/secret-values.ts';
import { versionedName } from '../../compose/objects.ts';
import type { TranslationResults } from '../../compose/results.ts';
import type { LocalSecrets } from '../../compose/secret-source.ts';
import { servicesOfTree } from '../../compose/values/tree.ts';
import { containerOf, type Service, type ServiceSpec } from '../../docker/service-spec.ts';
import type { ChosenFiles } from '../../model/setting-facts.ts';
import type { PlanSource } from '../../model/stack-plan.ts';
import type { SwarmInventory } from '../../swarm/answers.ts';
import { asWarning, type PlanFindings } from '../findings.ts';
import type { PlannedState, ResultCheck } from '../result/planned-state.ts';
import { objectToAccident } from './accident.ts';
import { isFromProject } from './from-project.ts';
import { isServerSecret, readValuesOfFile } from './variable-sources.ts';

/** Lists the local files of secrets that neither the command nor the stack's own record names. */
export function listUnnamedFiles({ secrets }: TranslationResults, files: ChosenFiles): readonly LocalSecrets[] {
  return (secrets?.local ?? []).filter(({ isNamed }) => !(isNamed && files.meansEnvFiles));
}

/** Finds the other stacks that may come from the same files of secrets. */
export function findSiblingStacks({ stack, tree, results = {} }: PlanSource, known: SwarmInventory): readonly string[] {
  const serviceNames = tree === undefined ? [] : servicesOfTree(tree).map(([name]) => name);
  const readsOutsideFile = results.secrets?.local.some(({ key }) => key.startsWith('../')) === true;
  const stacks = known.services.flatMap((service) => {
    const other = service.labels[STACK_LABEL] ?? stack;
    // A stack of another project normally doesn't count, because that project has its own `.env`. But two projects can
    // read the same file outside their folders, such as `../.env`, so an equal service name is then enough.
    const isSibling =
      isFromProject(service, { marks: results.origin?.marks, serviceNames }) ||
      (readsOutsideFile && isFromProject(service, { marks: undefined, serviceNames }));
    return other !== stack && isSibling ? [other] : [];
  });
  return [...new Set(stacks)];
}

interface StackSpecs {
  readonly stack: string;
  readonly specs: readonly ServiceSpec[];
}

/** A variable of a file, or a whole file, that a service may get as a secret. */
export interface FileSecret {
  readonly name: string;
  /** The content of a Docker secret that is made from it. It is `undefined` if the Compose files make none. */
  readonly content: Uint8Array | undefined;
  /** The variable's value. It is `undefined` for a whole file. */
  readonly value?: string;
}

/**
 * Objects if a stack would get another stack's secrets from a file that nobody has named for it. A stack that has
 * those secrets already gets only a warning, so that it still deploys.
 */
export const checkSharedSecrets: ResultCheck = (state) => {
  const { settings, results } = state;
  if (settings === undefined || settings.siblings.length === 0) return [];
  const others = [...Map.groupBy(settings.siblings, ({ Spec }) => Spec.Labels?.[STACK_LABEL] ?? '')]
    .map(([stack, services]) => ({ stack, specs: services.map(({ Spec }) => Spec), since: findCreationTime(services) }))
    .toSorted((a, b) => a.since - b.since);
  return listUnnamedFiles(results, settings.files).flatMap((file) => {
    const findings = others.flatMap((other) => judgeFile(file, other, state));
    return findings.find(({ kind }) => kind === 'sharedSecret') ?? findings.slice(0, 1);
  });
};

function judgeFile(
  file: LocalSecrets,
  other: StackSpecs & { readonly since: Timestamp },
  state: PlannedState,
): PlanFindings {
  const { stack, before, planned } = state;
  const { key } = file;
  const running = { stack, specs: before.services.map(({ Spec }) => Spec) };
  const coming = { stack, specs: planned.map(({ spec }) => spec) };
  const shared = listSecrets(file, state).filter(
    (secret) => stackHasSecret(coming, secret) && stackHasSecret(other, secret),
  );
  const fresh = shared.filter((secret) => !stackHasSecret(running, secret));
  const isSecondStack = other.since < findCreationTime(before.services);
  // The first stack has let the other stack share this file, and now follows it in a rotation of a secret.
  if (!isSecondStack && (fresh.length === 0 || fresh.length < shared.length)) return [];
  const describe = (secrets: readonly FileSecret[]): string => {
    const what = file.file?.hasVariables ? `${shortList(secrets.map(({ name }) => name))} from ${key}` : key;
    return `${stack} gets the same secrets as ${other.stack}: ${what}, which this command did not name`;
  };
  const remedy = `a file of its own for ${stack}: \`everswarm secrets import ${stack} FILE --as ${shellWord(key)}\``;
  if (fresh.length > 0) {
    const when = 'If both stacks should have these secrets';
    const accident = {
      found: describe(fresh),
      remedy,
      setting: `the secrets of ${stack}`,
      skip: `${key}:shared`,
      when,
    };
    return [objectToAccident('sharedSecret', accident)];
  }
  return shared.length > 0 ? [asWarning('existingFault', `${describe(shared)}. Use ${remedy}`)] : [];
}

/** Returns when a stack's oldest service was created, or infinity if the stack doesn't run. */
function findCreationTime(services: readonly Service[]): Timestamp {
  return Math.min(...services.map(({ CreatedAt }) => Date.parse(CreatedAt)));
}

function listSecrets(one: LocalSecrets, { results: { uses = [] }, settings }: PlannedState): readonly FileSecret[] {
  if (one.file === undefined) return [];
  if (!one.file.hasVariables) return [{ name: one.key, content: one.file.content }];
  // The name of a Docker secret takes a slow hash, so it is computed only for the values that become such a secret.
  const isMounted = (value: string) => uses.some((use) => use.path[0] === 'secrets' && use.value === value);
  // A file that Git tracks has the settings of all stacks, so a value that only might be a secret doesn't count there.
  const isSecret = (name: string, value: string) =>
    isServerSecret(name, value) &&
    (settings?.untracked.has(one.key) || hasSecretName(name) || findPasswords(value).length > 0);
  return [...readValuesOfFile(one)]
    .filter(([name, value]) => isSecret(name, value) || (value !== '' && isDataLocation(name, value)))
    .map(([name, value]) => ({ name, value, content: isMounted(value) ? Buffer.from(value) : undefined }));
}

/** Whether a value is the URL of a database outside the stack, which gives access even without a password. */
function isDataLocation(name: string, value: string): boolean {
  return /_(URL|URI|DSN)$/i.test(name) && /^(?!https?:)[a-z+]+:\/\/([^/@]*@)?[\w-]+\.[a-z]/i.test(value);
}

/** Values from this length on are equal only if they are the same secret. Shorter ones can be equal by chance. */
const MIN_SECRET_LENGTH = 12;

export function stackHasSecret({ stack, specs }: StackSpecs, { name, value, content }: FileSecret): boolean {
  const containers = specs.map(containerOf);
  const mounted = new Set(
    containers.flatMap(({ Secrets }) => Secrets ?? []).flatMap(({ SecretName }) => SecretName ?? []),
  );
  // The name of a Docker secret consists of the stack's name, its key in the Compose file, and a hash of its content.
  const isMounted = (secretName: string): boolean =>
    content !== undefined &&
    secretName === versionedName(stack, secretName.slice(stack.length + 1).replace(/_[^_]*$/, ''), 'secrets', content);
  if (value === undefined) return [...mounted].some(isMounted);
  const texts = containers.flatMap(({ Env, Args, Command }) => [Env, Args, Command].flatMap((one) => one ?? []));
  // A short password can equal a user's or a database's name by chance.
  const isPassword = (text: string): boolean =>
    text.includes(`:${value}@`) ||
    (text.endsWith(`=${value}`) && (text.startsWith(`${name}=`) || hasSecretName(text.slice(0, text.indexOf('=')))));
  const isIn = (text: string): boolean =>
    text.includes(value) && (value.length >= MIN_SECRET_LENGTH || text.startsWith(`${name}=`) || isPassword(text));
  return texts.some(isIn) || [...mounted].some(isMounted);
}
