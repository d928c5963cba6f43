import { posix } from 'node:path';
import { decodeForSearch } from '../../../spec/read/text-file.ts';
import type { LocalFiles } from '../local-files.ts';
import { type BindMount, findBindMounts, parseMountEntry } from '../mounts/binds.ts';
import { type BuildEvidence, readBuildEvidence } from '../mounts/evidence/built.ts';
import { createPathOrigin, locateMountSource, pathBelow } from '../mounts/paths.ts';
import { listPublicPorts } from '../ports.ts';
import type { ProxyFiles } from '../results.ts';
import type { Translation } from '../translation.ts';
import { fieldAt, itemsOf, servicesOfTree, type Tree, textOf, textsOf } from '../values/tree.ts';
import { isServerSettingsPath } from './server-settings.ts';
import { findMissingTlsFiles } from './tls-files.ts';

const MAY_BE_PROXY = /traefik|caddy|frankenphp|nginx|openresty/i;
const MAY_BE_OTHER_SERVER = /httpd|apache|wordpress|haproxy|varnish|envoy/i;
/**
 * Matches the paths of a proxy's configuration files. Any file in `vhost.d` matches, because nginx-proxy names those
 * files after their hosts, without a fixed extension.
 */
const SETTINGS = /\.(ya?ml|toml|conf|template)$|caddyfile[^/]*$|\/vhost\.d\/[^/]+$/i;
/** Limits the search for a proxy's settings, because a mount can be a whole disk. */
const SEARCH_LIMITS = { paths: 200, bytes: 256 * 1024 } as const;

/**
 * Reads the configuration files that reverse proxies mount or are built with. They are only used for advice, so
 * unreadable files are no mistake, and are only listed.
 */
export const proxyFiles: Translation<ReadonlyMap<string, ProxyFiles>> = {
  async gather(tree, files, { builds }) {
    const origin = createPathOrigin(files.folder, files.variables, files.isPiped === true);
    const binds = findBindMounts(tree, origin).filter(({ source }) => source.where !== 'machine');
    const built = await readBuildEvidence(builds, [...(builds?.keys() ?? [])], files);
    const found = new Map<string, ProxyFiles>();
    for (const [name, service] of servicesOfTree(tree)) {
      const { fields } = service;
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
      const publicPorts = listPublicPorts(service).map(({ target }) => target);
      const placements: readonly Placement[] = [
        ...mounted.map(({ source, target }) => ({ from: source.path, to: target })),
        ...listConfigPlacements(service, tree, (path) => locateMountSource(path, origin).path),
        ...listCopyPlacements(evidence),
      ];
      if (!isProxy && !MAY_BE_OTHER_SERVER.test(image) && !placements.some(({ to }) => isServerSettingsPath(to))) {
        found.set(name, { image, texts: new Map(), publicPorts });
        continue;
      }
      const { texts, serverTexts, skipped } = await readSettingsFiles(paths, { mounted, placements }, files);
      // A Dockerfile or a command can write settings too.
      const written = [evidence?.text ?? '', ...textsOf(fields.get('command'))].join('\n');
      const serverSettings = new Map([...listInlineConfigs(service, tree), ...serverTexts, ['', written]]);
      const isConfigRead = (key: string): boolean => {
        const file = textOf(fieldAt(tree, 'configs', key, 'file'));
        if (file === undefined) return fieldAt(tree, 'configs', key, 'content') !== undefined;
        return texts.has(locateMountSource(file, origin).path);
      };
      const unread = [...listUnreadMounts(service, mounted, skipped), ...listUnreadObjects(service, isConfigRead)];
      const configTargets = itemsOf(fields.get('configs')).flatMap((one) => textOf(fieldAt(one, 'target')) ?? []);
      const hasNginxTemplates = [...targets, ...configTargets].some((path) => path.startsWith('/etc/nginx/templates'));
      const proxyTexts = new Map(isProxy ? [...inline, ...texts] : []);
      const missingTlsFiles = await findMissingTlsFiles(
        [...proxyTexts.values()],
        { name, tree: service, binds },
        files,
      );
      const read = { texts: proxyTexts, serverSettings, unread, missingTlsFiles };
      found.set(name, { image, ...read, publicPorts, hasNginxTemplates });
    }
    return found;
  },
  translate: (_tree, _project, proxyFiles) => ({ results: { proxyFiles } }),
};

/** A file or folder of this computer, and its path in a container. */
interface Placement {
  readonly from: string;
  readonly to: string;
}

function listConfigs(service: Tree, project: Tree, field: 'file' | 'content') {
  return itemsOf(fieldAt(service, 'configs')).flatMap((entry) => {
    const key = textOf(fieldAt(entry, 'source') ?? entry) ?? '';
    const value = textOf(fieldAt(project, 'configs', key, field));
    return value === undefined ? [] : [{ value, to: posix.resolve('/', textOf(fieldAt(entry, 'target')) ?? key) }];
  });
}

function listConfigPlacements(service: Tree, project: Tree, locate: (path: string) => string): readonly Placement[] {
  return listConfigs(service, project, 'file').map(({ value, to }) => ({ from: locate(value), to }));
}

function listInlineConfigs(service: Tree, project: Tree): readonly (readonly [path: string, text: string])[] {
  return listConfigs(service, project, 'content').map(({ value, to }) => [to, value]);
}

/** The target of a `COPY` may be the file's new path or its folder, so both are listed. */
function listCopyPlacements(evidence: BuildEvidence | undefined): readonly Placement[] {
  return (evidence?.image?.copies ?? []).flatMap(({ from: source, to }) => {
    const from = posix.join(evidence?.context ?? '', source);
    return to === undefined ? [] : [to, posix.join(to, posix.basename(from))].map((path) => ({ from, to: path }));
  });
}

/**
 * Lists the container paths of a service's mounts whose content was not read: its volumes, its bind mounts of folders
 * on the server, and the mounted files and folders that `readSettingsFiles` has skipped.
 */
function listUnreadMounts(service: Tree, mounted: readonly BindMount[], skipped: readonly string[]): readonly string[] {
  return itemsOf(fieldAt(service, 'volumes')).flatMap((entry) => {
    const { target } = parseMountEntry(entry);
    const source = mounted.find((mount) => mount.entry === entry)?.source.path;
    if (source === undefined) return [target];
    return skipped
      .filter((path) => pathBelow(source, path) !== undefined)
      .map((path) => target + path.slice(source.length));
  });
}

/** Lists the container paths of a service's secrets, which are never read, and of its configs that were not read. */
function listUnreadObjects(service: Tree, isConfigRead: (key: string) => boolean): readonly string[] {
  const keyOf = (entry: Tree): string => textOf(fieldAt(entry, 'source') ?? entry) ?? '';
  const locate = (entry: Tree, folder: string): string =>
    posix.resolve(folder, textOf(fieldAt(entry, 'target')) ?? keyOf(entry));
  const configs = itemsOf(fieldAt(service, 'configs')).filter((entry) => !isConfigRead(keyOf(entry)));
  return [
    ...configs.map((entry) => locate(entry, '/')),
    ...itemsOf(fieldAt(service, 'secrets')).map((entry) => locate(entry, '/run/secrets')),
  ];
}

/** Whether a file has the name of a proxy's settings, either on this computer or in the container. */
function hasSettingsName(path: string, mounted: readonly BindMount[]): boolean {
  const inContainer = mounted
    .filter(({ source }) => pathBelow(source.path, path) !== undefined)
    .map(({ source, target }) => posix.join(target, path.slice(source.path.length)));
  return [path, ...inContainer].some((name) => SETTINGS.test(name));
}

/** The names under which a file may be a web server's settings. A file that is no settings has none. */
function listServerPaths(path: string, placements: readonly Placement[]): readonly string[] {
  const inContainer = placements
    .filter(({ from }) => pathBelow(from, path) !== undefined)
    .map(({ from, to }) => posix.join(to, path.slice(from.length)));
  const isSettings = (name: string): boolean =>
    isServerSettingsPath(name) || /\.(conf|template|cfg|vcl)$|caddyfile[^/]*$/i.test(name);
  return [path, ...inContainer].some(isSettings) ? [path, ...inContainer] : [];
}

/**
 * @returns `texts`: a proxy's settings by their paths. `serverTexts`: see `ProxyFiles.serverSettings`. `skipped`: the
 * paths of the files and folders that were not read, or only in part
 */
async function readSettingsFiles(
  startPaths: readonly string[],
  { mounted, placements }: { readonly mounted: readonly BindMount[]; readonly placements: readonly Placement[] },
  { inspect, read }: LocalFiles,
) {
  const texts = new Map<string, string>();
  const serverTexts = new Map<string, string>();
  const skipped: string[] = [];
  const readFile = async (path: string): Promise<void> => {
    const serverPaths = listServerPaths(path, placements);
    const isForProxy = hasSettingsName(path, mounted);
    // An unreadable file is skipped here, because `translateMounts` already reports it to the user.
    const content = isForProxy || serverPaths.length > 0 ? await read(path).catch(() => undefined) : undefined;
    if (content === undefined) return;
    const text = decodeForSearch(content);
    if (isForProxy) texts.set(path, text);
    for (const name of serverPaths) serverTexts.set(name, `${serverTexts.get(name) ?? ''}${text}\n`);
  };
  // The loop below also visits the paths that it adds to this set, and so descends into folders.
  const paths = new Set(startPaths);
  for (const path of paths) {
    const entry = await inspect(path);
    if (entry?.kind === 'file' && entry.bytes <= SEARCH_LIMITS.bytes) await readFile(path);
    const inner = (entry?.names ?? []).filter((name) => !/^(\.(?!htaccess$)|node_modules$)/.test(name));
    const room = Math.max(0, SEARCH_LIMITS.paths - paths.size);
    const isListed = entry?.kind === 'folder' && entry.names !== undefined;
    if (!(isListed ? inner.length <= room : texts.has(path))) skipped.push(path);
    for (const name of inner.slice(0, room)) paths.add(`${path}/${name}`);
  }
  return { texts, serverTexts, skipped };
}

/**
 * Finds a mount that was not read, and that may hold a proxy's settings.
 * @param places the files and folders in the container from which the proxy reads settings
 */
export function findUnreadSettings({ unread = [] }: ProxyFiles, places: readonly string[]): string | undefined {
  const isBelow = (path: string, folder: string): boolean => pathBelow(folder.replace(/\/$/, ''), path) !== undefined;
  const mayBeSettings = (path: string): boolean => !/\.(pem|crt|key|json|log|md|txt|bak|example|sample)$/.test(path);
  return unread.find((path) =>
    places.some((place) => isBelow(place, path) || (isBelow(path, place) && mayBeSettings(path))),
  );
}
