import { dirname, join, resolve } from 'node:path';
import { findDirectProxy } from '../../../services/commands/init/choose-service.ts';
import { readSpec } from '../../../spec/flavors/read-spec.ts';
import type { ClusterSpec } from '../../../spec/spec.ts';
import type { CliWorld } from '../../command-context.ts';
import { CADDYFILE, caddyfile, FLAVOR_FILE, FLAVOR_TEXT, whyNoCaddy, withCaddy } from '../../init/caddy.ts';
import type { NewAddress } from '../../init/compose-file.ts';
import type { ProjectFolder } from '../../init/folder.ts';
import type { ProjectFileChange } from '../../init/project-files.ts';
import { PLAIN_MANAGER_LINE } from '../../init/spec-file.ts';
import type { ComposeProject } from './compose-project.ts';

export interface ProjectPaths {
  readonly folder: ProjectFolder;
  readonly compose: ComposeProject;
  readonly specFile: string;
}

function caddyPaths({ compose, specFile }: ProjectPaths): readonly [string, string] {
  return [join(dirname(compose.path), CADDYFILE), join(dirname(specFile), FLAVOR_FILE)];
}

/** Why neither the project's own Caddy nor a new one can take the place of a load balancer, as a clause. */
export function findObstacleToCaddy(paths: ProjectPaths, typedService: string | undefined): string | undefined {
  const { folder, compose } = paths;
  const [, flavor] = caddyPaths(paths);
  if (findDirectProxy(compose.choice, typedService)) return folder.has(flavor) ? `${flavor} exists already` : undefined;
  const taken = caddyPaths(paths).find(folder.has);
  const fits = withCaddy(compose.text) !== undefined;
  return (
    whyNoCaddy(compose.services) ??
    (taken && `${taken} exists already`) ??
    (fits ? undefined : `Caddy and its volume can't be added to ${compose.path}`)
  );
}

/** Why `init` can't add Caddy to the cluster of an existing `swarm.yaml`, as a clause. */
export function findObstacleInSpec({ groups }: ClusterSpec, text: string): string | undefined {
  const [only, ...others] = Object.values(groups);
  const isOneMachine =
    others.length === 0 && only?.allocation.kind === 'logicalIds' && only.allocation.logicalIds.length === 1;
  if (!isOneMachine) return 'Caddy is for one machine';
  return PLAIN_MANAGER_LINE.test(text) ? undefined : 'swarm.yaml has no line `flavor: swarm-manager`';
}

/** Parses the project's `swarm.yaml` with another text, which may refer to Caddy's flavor before that file exists. */
export function parseEditedSpec(world: Pick<CliWorld, 'readFile'>, path: string, text: string): Promise<ClusterSpec> {
  const flavorFile = resolve(dirname(path), FLAVOR_FILE);
  const read = async (file: string) => {
    if (resolve(file) === path) return Buffer.from(text);
    return (await world.readFile(file)) ?? (resolve(file) === flavorFile ? Buffer.from(FLAVOR_TEXT) : undefined);
  };
  return readSpec(path, { read, fetch });
}

/**
 * The files that Caddy needs: a Caddyfile beside the Compose file, and a machine configuration (flavor) beside
 * `swarm.yaml` that opens Caddy's ports.
 */
export function caddyFiles(paths: ProjectPaths, address: NewAddress): readonly ProjectFileChange[] {
  const [caddyfilePath, flavor] = caddyPaths(paths);
  return [
    ...(address.isDirect ? [] : [{ path: caddyfilePath, before: undefined, after: caddyfile(address) }]),
    { path: flavor, before: undefined, after: FLAVOR_TEXT },
  ];
}

/**
 * Parses a new `swarm.yaml`, which may refer to the file that opens Caddy's ports (a flavor) before that file exists.
 */
export function parseSpecWithCaddyFlavor(text: string): Promise<ClusterSpec> {
  const files = new Map([
    ['swarm.yaml', Buffer.from(text)],
    [join(FLAVOR_FILE), Buffer.from(FLAVOR_TEXT)],
  ]);
  return readSpec('swarm.yaml', { read: async (path) => files.get(path), fetch });
}
