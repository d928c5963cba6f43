import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { shellQuote } from '../../../lib/base/text/shell-words.ts';
import { attempt, run } from '../real/run.ts';
import { DOCKER_SUITES, type DockerRelease, EXCLUDED_PATHS, SUITE } from './recipe.ts';

const DOCKER_SOURCE = join(import.meta.dirname, 'docker-source.sh');

/**
 * The host's apt source files that offer the image's suite. So a host with its own mirror needs no setting here. If
 * there are none, mmdebstrap uses Debian's own servers.
 */
export async function hostAptSources(directory = '/etc/apt'): Promise<string[]> {
  const parts = join(directory, 'sources.list.d');
  const candidates = [join(directory, 'sources.list')];
  for (const name of await namesIn(parts)) if (/\.(list|sources)$/.test(name)) candidates.push(join(parts, name));
  const found: string[] = [];
  for (const path of candidates) {
    const text = await textOf(path);
    // Sources of other vendors, such as Docker, may name the suite too, but they don't have the component `main`.
    if (servesSuite(text)) found.push(path);
  }
  return found;
}

/** Whether a source, in one-line or deb822 format, offers `main` of the suite. */
export function servesSuite(text: string): boolean {
  const stated = text.replaceAll(/^\s*#.*$/gm, '');
  return new RegExp(`(^|\\s)${SUITE}(\\s|$)`, 'm').test(stated) && /\smain(\s|$)/m.test(stated);
}

/** The host's apt settings that downloads may depend on: proxies and date checks. */
export async function hostAptOptions(): Promise<string[]> {
  const { code, stdout } = await attempt('apt-config', ['dump']);
  if (code !== 0) return [];
  return stdout.split('\n').filter((line) => /^Acquire::(https?::proxy|Check-)[^ ]* "[^"]/i.test(line));
}

export interface Bootstrap {
  /** Its suite becomes a package source, even if `packages` has no Docker. */
  readonly docker: DockerRelease;
  /** `extract` only unpacks the packages. @default minbase */
  readonly variant?: 'minbase' | 'extract';
  readonly packages: readonly string[];
  readonly target: string;
  /** The host's apt source files. */
  readonly sources: readonly string[];
  readonly aptOptions: readonly string[];
}

/** The arguments with which mmdebstrap installs packages in `target`. */
export function bootstrapArguments(bootstrap: Bootstrap): string[] {
  const { docker, variant = 'minbase', packages, target, sources, aptOptions } = bootstrap;
  const suite = DOCKER_SUITES[docker];
  return [
    '--mode=root',
    `--variant=${variant}`,
    '--format=directory',
    `--include=${packages.join(',')}`,
    ...(suite === SUITE ? [] : [`--setup-hook=sh ${shellQuote(DOCKER_SOURCE)} "$1" ${SUITE} ${suite}`]),
    '--aptopt=APT::Install-Recommends "false";',
    ...aptOptions.map((option) => `--aptopt=${option}`),
    ...EXCLUDED_PATHS.map((path) => `--dpkgopt=path-exclude=${path}`),
    SUITE,
    target,
    ...sources,
  ];
}

/** Debian's own programs. The helpers of mmdebstrap need Debian's Python, and the tests put an older one on the PATH. */
const SYSTEM_PATH = '/usr/sbin:/usr/bin:/sbin:/bin';

/**
 * Runs mmdebstrap, which installs Debian's packages in a folder.
 * @throws CommandError
 */
export async function runMmdebstrap(args: readonly string[]): Promise<void> {
  await run('env', [`PATH=${SYSTEM_PATH}`, 'mmdebstrap', ...args]);
}

async function namesIn(directory: string): Promise<string[]> {
  try {
    return (await readdir(directory)).sort();
  } catch (error) {
    if (isAbsent(error)) return [];
    throw error;
  }
}

async function textOf(path: string): Promise<string> {
  try {
    return await readFile(path, 'utf8');
  } catch (error) {
    if (isAbsent(error)) return '';
    throw error;
  }
}

function isAbsent(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'ENOENT';
}
