import { isAbsolute } from 'node:path';
import { shortHash } from '../../../base/text/text-hash.ts';
import type { BuildSecret, ServiceBuild } from '../../compose/build/recipe.ts';
import type { LocalFiles } from '../../compose/local-files.ts';
import { versionedName } from '../../compose/objects.ts';
import type { ServiceBuilds } from '../../compose/results.ts';
import type { Variables } from '../../compose/variables/use.ts';
import { storedFileKeyOf } from '../secrets/stored-files.ts';
import type { BuildHashes } from './release-source.ts';

interface BuildSurroundings extends Pick<LocalFiles, 'read'> {
  /** The folder with `cdk.json` or `.git`, so that two stacks may keep their Compose files in different folders. */
  readonly root: string;
  readonly environment: Variables;
}

/** The options of buildx that only say how the build gets its input, and not what the image contains. */
const WITHOUT_EFFECT = /^--(cache-from|no-cache|no-cache-filter|pull|ssh)(=|$)/;

/** Hashes a secret so slowly that the result can't be used to try many passwords. */
export function hashSlowly(name: string, content: Uint8Array | string): string {
  return versionedName('', name, 'secrets', Buffer.from(content));
}

/** Hashes the build of each service, with the same result on every computer and for every stack. */
export async function hashBuilds(
  builds: ServiceBuilds | undefined,
  surroundings: BuildSurroundings,
): Promise<Record<string, BuildHashes>> {
  const entries = [...(builds ?? [])].map(async ([service, build]) => {
    const all = await Promise.all(listWithBases(build, builds).map((one) => hashBuild(one, surroundings)));
    const nameOf = (part: string, index: number) => (index === 0 ? part : `${part} of base image ${index}`);
    const parts = all.flatMap(({ parts: own }, index) =>
      Object.entries(own).map(([part, hash]) => [nameOf(part, index), hash] as const),
    );
    const personal = all.flatMap(({ personal: own }, index) => own.map((part) => nameOf(part, index)));
    return [service, { parts: Object.fromEntries(parts), personal }] as const;
  });
  return Object.fromEntries(await Promise.all(entries));
}

function listWithBases(build: ServiceBuild, builds: ServiceBuilds | undefined): readonly ServiceBuild[] {
  const all = new Set([build]);
  for (const { recipe } of all) {
    for (const base of recipe.bases.flatMap(([, service]) => builds?.get(service) ?? [])) all.add(base);
  }
  return [...all];
}

async function hashBuild({ recipe }: ServiceBuild, surroundings: BuildSurroundings): Promise<BuildHashes> {
  const { root } = surroundings;
  const portable = (path: string) => (isAbsolute(path) ? storedFileKeyOf(root, path) : path);
  const context = portable(recipe.context);
  const dockerfile = recipe.dockerfile && portable(recipe.dockerfile);
  const isDefaultDockerfile = dockerfile === (context === '' ? 'Dockerfile' : `${context}/Dockerfile`);
  const options = recipe.options.filter((option) => !WITHOUT_EFFECT.test(option));
  const values: readonly (readonly [string, unknown])[] = [
    ['the context', context],
    ['the Dockerfile', [isDefaultDockerfile ? undefined : dockerfile, recipe.inline]],
    ...recipe.args.map(([name, value]) => [`the argument ${name}`, value] as const),
    ...recipe.contexts.map(([name, path]) => [`the context ${name}`, portable(path)] as const),
    ...[...Map.groupBy(options, (option) => option.replace(/^--|=.*/gs, ''))].map(
      ([name, given]) => [`the option ${name}`, given.toSorted()] as const,
    ),
  ];
  const parts = Object.fromEntries(values.map(([part, value]) => [part, shortHash(JSON.stringify(value))]));
  const personal: string[] = [];
  for (const secret of recipe.secrets) {
    const part = `the secret ${secret.id}`;
    const content = await readProjectSecret(secret, surroundings);
    if (content === undefined) personal.push(part);
    else parts[part] = hashSlowly(secret.id, content);
  }
  return { parts, personal };
}

/**
 * Reads a build's secret, which may hold settings that end up in the image. A secret from the shell or from outside the
 * project has no content here, because such a token for a registry differs on each computer, and in each run of CI.
 */
async function readProjectSecret(secret: BuildSecret, { root, read, environment }: BuildSurroundings) {
  if ('content' in secret) return Object.values(environment).includes(secret.content) ? undefined : secret.content;
  return storedFileKeyOf(root, secret.file).startsWith('../') ? undefined : await read(secret.file);
}

/** Lists the parts in which two builds differ, such as `the argument API_URL`. */
export function listBuildDifferences(one: BuildHashes, other: BuildHashes): readonly string[] {
  const parts = new Set([...Object.keys(one.parts), ...Object.keys(other.parts)]);
  return [...parts].filter((part) => one.parts[part] !== other.parts[part]);
}
