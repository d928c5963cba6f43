import { posix } from 'node:path';
import type { LocalFiles } from '../local-files.ts';
import { findBindMounts } from '../mounts/binds.ts';
import { readBuildEvidence } from '../mounts/evidence/built.ts';
import { createPathOrigin, locateMountSource } from '../mounts/paths.ts';
import type { ProxyFiles } from '../results.ts';
import type { Translation } from '../translation.ts';
import { fieldAt, itemsOf, servicesOfTree, textOf } from '../values/tree.ts';

const MAY_BE_PROXY = /traefik|caddy|frankenphp|nginx|openresty/i;
const SETTINGS = /\.(ya?ml|toml|conf|template)$|caddyfile/i;
/** Limits the search for a proxy's settings, because a mount can be a whole disk. */
const SEARCH_LIMITS = { paths: 200, bytes: 256 * 1024 } as const;

/**
 * Reads the configuration files that reverse proxies mount or are built with. They are only used for advice, so
 * unreadable files are skipped.
 */
export const proxyFiles: Translation<ReadonlyMap<string, ProxyFiles>> = {
  async gather(tree, files, { builds }) {
    const origin = createPathOrigin(files.folder, files.variables, files.isPiped === true);
    const binds = findBindMounts(tree, origin).filter(({ source }) => source.where !== 'machine');
    const built = await readBuildEvidence(builds, [...(builds?.keys() ?? [])], files);
    const found = new Map<string, ProxyFiles>();
    for (const [name, { fields }] of servicesOfTree(tree)) {
      const evidence = built.get(name);
      const builtImage = evidence?.image;
      const image = builtImage?.base ?? textOf(fields.get('image')) ?? '';
      const mounted = binds.filter(({ service }) => service === name);
      const configs = itemsOf(fields.get('configs')).map((one) => textOf(fieldAt(one, 'source') ?? one) ?? '');
      const typed = (field: string) => configs.flatMap((key) => textOf(fieldAt(tree, 'configs', key, field)) ?? []);
      const paths = [
        ...mounted.map(({ source }) => source.path),
        ...typed('file').map((path) => locateMountSource(path, origin).path),
        ...(evidence?.image?.copies.map(({ from }) => posix.join(evidence.context, from)) ?? []),
      ];
      const targets = [
        ...mounted.map(({ target }) => target),
        ...(builtImage?.moves ?? []).flatMap(({ to }) => to ?? []),
      ];
      const isProxy =
        MAY_BE_PROXY.test(image) ||
        /^(\S*\/)?(traefik|caddy)( |$)/.test(builtImage?.command ?? '') ||
        targets.some((target) => /^\/etc\/(traefik|caddy)\b/.test(target));
      const inline = typed('content').map((text, index) => [`config ${index}`, text] as const);
      found.set(name, {
        image,
        texts: new Map(isProxy ? [...inline, ...(await readSettingsFiles(paths, files))] : []),
      });
    }
    return found;
  },
  translate: (_tree, _project, proxyFiles) => ({ results: { proxyFiles } }),
};

async function readSettingsFiles(
  startPaths: readonly string[],
  { inspect, read }: LocalFiles,
): Promise<Map<string, string>> {
  const texts = new Map<string, string>();
  // The loop below also visits the paths that it adds to this set, and so descends into folders.
  const paths = new Set(startPaths);
  for (const path of paths) {
    const entry = await inspect(path);
    if (entry?.kind === 'file' && entry.bytes <= SEARCH_LIMITS.bytes && SETTINGS.test(posix.basename(path))) {
      // An unreadable file is skipped here, because `translateMounts` already reports it to the user.
      const content = await read(path).catch(() => undefined);
      if (content !== undefined) texts.set(path, Buffer.from(content).toString('utf8'));
    }
    const inner = (entry?.names ?? []).filter((name) => !name.startsWith('.') && name !== 'node_modules');
    for (const name of inner.slice(0, Math.max(0, SEARCH_LIMITS.paths - paths.size))) paths.add(`${path}/${name}`);
  }
  return texts;
}
