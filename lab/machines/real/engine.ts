import { existsSync } from 'node:fs';
import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { shellQuote } from '../../../lib/base/text/shell-words.ts';
import { ensureDockerClient } from '../image/docker-client.ts';
import { isNamespaceOf, NETNS_DIRECTORY, vpcNamespace } from './names.ts';
import { processesIn, procFile } from './processes.ts';

const PROGRAM = join(import.meta.dirname, '../../docker.ts');

/** The address of the lab's first engine, as `DOCKER_HOST` takes it. The machines of a cluster come first. */
export async function findEngine(name: string): Promise<string | undefined> {
  const namespaces = (await readdir(NETNS_DIRECTORY)).filter((one) => isNamespaceOf(name, one));
  let other: string | undefined;
  for (const namespace of namespaces.filter((one) => one !== vpcNamespace(name)).sort()) {
    for (const pid of await processesIn(namespace)) {
      if ((await procFile(pid, 'comm')) !== 'dockerd\n') continue;
      const address = `unix:///proc/${pid}/root/run/docker.sock`;
      if (existsSync(`/proc/${pid}/root/run/everswarm`)) return address;
      other ??= address;
    }
  }
  return other;
}

/** Writes the program `docker` of a lab (`lab/docker.ts`). @returns its path */
export async function writeDockerProgram(name: string, stateDirectory: string, cache: string): Promise<string> {
  // The program runs where only the lab's domains have addresses, so it can't fetch the packages itself.
  await ensureDockerClient(cache);
  const path = join(stateDirectory, 'docker');
  const command = [process.execPath, PROGRAM, name, cache].map(shellQuote).join(' ');
  await writeFile(path, `#!/bin/sh\nexec ${command} "$@"\n`, { mode: 0o755 });
  return path;
}
