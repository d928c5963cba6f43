/** Says how a build or an app gets a secret file without the image having it. `init` and `deploy` say the same. */

import { posix } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { pathFromFolder } from '../mounts/paths.ts';
import type { CopiedSecret } from './copied-secrets.ts';

/** A build, the services that run its image, and the secrets that it copies. */
interface BuildWithSecrets {
  readonly build: { readonly owner: string };
  readonly services: readonly string[];
  readonly secrets: readonly CopiedSecret[];
}

/** Selects the builds that copy a secret to the same place, because one piece of advice fits all of them. */
export function selectBuildsWith<Build extends BuildWithSecrets>(secret: CopiedSecret, all: readonly Build[]): Build[] {
  return all.filter(({ secrets }) =>
    secrets.some(({ path, targets }) => path === secret.path && isDeepStrictEqual(targets, secret.targets)),
  );
}

/**
 * Returns the sentences that say how to pass a key, a login or data to whatever reads the file.
 * @param folder the folder of the first Compose file
 */
export function describeSafeWay(
  secret: CopiedSecret,
  all: readonly BuildWithSecrets[],
  folder: string,
): readonly string[] {
  const builds = selectBuildsWith(secret, all);
  const { kind, path, targets } = secret;
  if (kind === 'dump' || kind === 'database') {
    return ['If the app needs this data, load it into a volume (`everswarm docs load-data`)'];
  }
  const file = pathFromFolder(folder, path);
  const id =
    file
      .replace(/[^A-Za-z\d]+/g, '_')
      .replace(/^_|_$/g, '')
      .slice(-30)
      .replace(/^_/, '') || 'key';
  const source = quote(file.startsWith('../') ? file : `./${file}`);
  const declaration = `\`${id}: { file: ${source} }\` to the top-level \`secrets\``;
  if (kind === 'registry') {
    const owners = builds.map(({ build }) => build.owner);
    // A secret of a build is readable only for root by default, and many Dockerfiles install as another user.
    const mount = `--mount=type=secret,id=${id},target=${targets.first ?? posix.basename(path)},mode=0444`;
    return [
      `If the build needs the file, add ${declaration}, and \`secrets: [${id}]\` to the \`build\` of ${owners.join(', ')}`,
      `Then begin the step that installs packages with \`RUN ${mount}\``,
    ];
  }
  const target = quote(targets.last ?? `/PATH/${posix.basename(path)}`);
  return [
    `If the app needs the file, add ${declaration}, and \`{ source: ${id}, target: ${target} }\` to the \`secrets\` ` +
      `of ${builds.flatMap(({ services }) => services).join(', ')}`,
    ...(targets.last === undefined ? ['Replace /PATH with the folder in which the app reads the file'] : []),
    'If a step of the build needs the file, see `build.secrets` in `everswarm docs images`',
  ];
}

/** Writes a path as a value of a Compose file. */
function quote(path: string): string {
  return /^[\w./-]+$/.test(path) ? path : JSON.stringify(path.replaceAll('$', () => '$$'));
}
