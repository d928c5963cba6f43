import { createHash } from 'node:crypto';
import { cp, mkdir, readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { AmiFlaw, Software } from '../fleet.ts';
import { run } from '../real/run.ts';
import { bootstrapArguments, hostAptOptions, hostAptSources, runMmdebstrap } from './bootstrap.ts';
import { writeBusyboxArchive } from './busybox.ts';
import { writeCertificate } from './certificate.ts';
import { link, writeLayer, writeSources } from './layer.ts';
import * as recipe from './recipe.ts';
import { ensureTree, removeAbandoned, removeUnused } from './tree-cache.ts';

const FILES = join(import.meta.dirname, 'files');
const WITHOUT_DOCKER = join(import.meta.dirname, 'without-docker.sh');
/** The SSM agent, as its Debian package installs it. */
export const AGENT_FILES = join(import.meta.dirname, 'agent');
const AGENT_UNIT = 'systemd/system/amazon-ssm-agent.service';

/** Read-only directory trees. A machine's root disk lies on those that its AMI has. */
export interface Image {
  /** The lab's own files and settings. */
  readonly layer: string;
  /** Debian with Docker. */
  readonly base: string;
  /**
   * Returns the trees of an AMI, the top one first.
   * @param otherBase the `base` of an image with another Docker. An AMI that lacks Docker doesn't use it
   */
  treesOf(lacks: readonly Software[], flaw?: AmiFlaw, otherBase?: string): readonly string[];
}

/** The names of an image's trees in the cache. */
interface TreeNames {
  /** Debian with Docker. */
  readonly base: string;
  /** Lies on the base, and hides Docker. */
  readonly plain: string;
  readonly layer: string;
  readonly agent: string;
}

/**
 * Returns the machine image with this Docker release. Builds it if the cache has none for the current recipe. Packages
 * (about a minute) and the lab's own files (under a second) have separate trees, so a changed file costs little. After
 * a build, unused trees of old recipes are deleted, because a tree of packages takes 670 MB.
 * @throws CommandError with the last lines of mmdebstrap if that fails
 */
export async function ensureImage(
  cacheDirectory: string,
  docker: recipe.DockerRelease,
  progress: (line: string) => void,
): Promise<Image> {
  await mkdir(cacheDirectory, { recursive: true });
  await removeAbandoned(cacheDirectory);
  const ingredients = await readIngredients();
  const names = treeNames(docker, ingredients);
  const pathOf = (name: string) => join(cacheDirectory, name);
  const base = pathOf(names.base);
  const layer = pathOf(names.layer);

  const built = [
    await ensureTree(base, async (target) => {
      const release = docker === 'recent' ? 'a recent' : `the ${docker}`;
      progress(`building the machine image: Debian with ${release} Docker (once)`);
      const [sources, aptOptions] = [await hostAptSources(), await hostAptOptions()];
      const packages = [...recipe.PACKAGES, ...recipe.dockerPackages(docker)];
      await runMmdebstrap(bootstrapArguments({ docker, packages, target, sources, aptOptions }));
    }),
    await ensureTree(pathOf(names.plain), async (target) => {
      progress('removing Docker again, for images that have none');
      await run('sh', [WITHOUT_DOCKER, base, target, ...recipe.dockerPackages(docker)]);
    }),
    await ensureTree(layer, async (target) => {
      progress("adding the lab's own files to the machine image");
      await writeLayer(FILES, target);
      await writeSources(base, target);
      await writeCertificate(target);
      await writeBusyboxArchive(base, join(target, 'usr/local/lib/everswarm-lab/busybox.tar'));
    }),
    await ensureTree(pathOf(names.agent), async (target) => {
      await cp(AGENT_FILES, target, { recursive: true });
      await link(
        `/usr/lib/${AGENT_UNIT}`,
        join(target, 'etc/systemd/system/sysinit.target.wants/amazon-ssm-agent.service'),
      );
    }),
  ];
  if (built.includes(true)) {
    const releases = Object.keys(recipe.DOCKER_SUITES) as recipe.DockerRelease[];
    await removeUnused(cacheDirectory, new Set(releases.flatMap((one) => Object.values(treeNames(one, ingredients)))));
  }
  return {
    layer,
    base,
    treesOf: (lacks, flaw, otherBase = base) => [
      ...(flaw === undefined ? [] : [join(import.meta.dirname, 'flaws', flaw)]),
      ...(lacks.includes('agent') ? [] : [pathOf(names.agent)]),
      layer,
      ...(lacks.includes('docker') ? [join(pathOf(names.plain), 'upper'), base] : [otherBase]),
    ],
  };
}

/** What determines each kind of tree, besides the Docker release. */
interface Ingredients {
  readonly plain: readonly string[];
  readonly layer: readonly string[];
  readonly agent: readonly string[];
}

async function readIngredients(): Promise<Ingredients> {
  const [plain, layer, agent] = await Promise.all([
    readFile(WITHOUT_DOCKER, 'utf8'),
    layerIngredients(),
    ingredientsIn(AGENT_FILES),
  ]);
  return { plain: [plain], layer, agent };
}

function treeNames(docker: recipe.DockerRelease, { plain, layer, agent }: Ingredients): TreeNames {
  const packages = [...recipe.PACKAGES, ...recipe.dockerPackages(docker)];
  const key = hash([recipe.SUITE, recipe.DOCKER_SUITES[docker], ...packages, ...recipe.EXCLUDED_PATHS]);
  return {
    base: `debian-${key}`,
    plain: `plain-${hash([key, ...plain])}`,
    layer: `machine-${hash([key, ...layer])}`,
    agent: `agent-${hash(agent)}`,
  };
}

/**
 * Everything that determines the layer: the files with their modes, the recipe's settings, and the code that writes it.
 */
async function layerIngredients(): Promise<string[]> {
  const { ENABLED_UNITS, MASKED_UNITS, MASKED_GENERATORS, AWS_HOSTS } = recipe;
  const settings = [ENABLED_UNITS, MASKED_UNITS, MASKED_GENERATORS, AWS_HOSTS].map((one) => JSON.stringify(one));
  const code = await Promise.all(
    ['layer.ts', 'busybox.ts', 'certificate.ts'].map((name) => readFile(join(import.meta.dirname, name), 'utf8')),
  );
  return [...settings, ...code, ...(await ingredientsIn(FILES))];
}

/** All files in a directory, with their modes and contents. */
async function ingredientsIn(directory: string): Promise<string[]> {
  const entries = await readdir(directory, { recursive: true, withFileTypes: true });
  const paths = entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
  const files = await Promise.all(
    paths.sort().map(async (path) => {
      const { mode } = await stat(path);
      return [path.slice(directory.length), mode & 0o111 ? 'executable' : 'plain', await readFile(path, 'utf8')];
    }),
  );
  return files.flat();
}

function hash(parts: readonly string[]): string {
  return createHash('sha256').update(JSON.stringify(parts)).digest('hex').slice(0, 16);
}
