import { createHash } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { bootstrapArguments, hostAptOptions, hostAptSources, runMmdebstrap } from './bootstrap.ts';
import { DOCKER_SUITES } from './recipe.ts';
import { ensureTree } from './tree-cache.ts';

const PACKAGES = ['docker-cli', 'docker-buildx'];

/** The paths of the programs that a person has on their computer. */
export interface DockerClient {
  readonly docker: string;
  readonly buildx: string;
}

/** Unpacks Debian's Docker command line and buildx into the cache, once. It installs nothing on this computer. */
export async function ensureDockerClient(cacheDirectory: string): Promise<DockerClient> {
  const key = createHash('sha256').update([DOCKER_SUITES.recent, ...PACKAGES].join(' '));
  const tree = join(cacheDirectory, `client-${key.digest('hex').slice(0, 16)}`);
  await mkdir(cacheDirectory, { recursive: true });
  await ensureTree(tree, async (target) => {
    const [sources, aptOptions] = [await hostAptSources(), await hostAptOptions()];
    const what = { docker: 'recent', variant: 'extract', packages: PACKAGES } as const;
    await runMmdebstrap(bootstrapArguments({ ...what, target, sources, aptOptions }));
  });
  return { docker: join(tree, 'usr/bin/docker'), buildx: join(tree, 'usr/libexec/docker/cli-plugins/docker-buildx') };
}
