import { posix } from 'node:path';
import type { LocalFiles } from '../local-files.ts';
import { type BindMount, parseMountEntry } from '../mounts/binds.ts';
import { guessFolderContent } from '../mounts/hints.ts';
import { pathBelow } from '../mounts/paths.ts';
import type { TlsFile } from '../results.ts';
import { fieldAt, itemsOf, type Tree } from '../values/tree.ts';
import { withoutComments } from './route.ts';

/** The statements of nginx and Caddy that name a file for HTTPS, without which the proxy doesn't start. */
const STATEMENTS: readonly (readonly [TlsFile['kind'], RegExp])[] = [
  ['certificate', /(?<![\w$])ssl_certificate\s+([^\s;]+)\s*;|^[ \t]*tls[ \t]+(\/\S+)[ \t]+\//gm],
  ['key', /(?<![\w$])ssl_certificate_key\s+([^\s;]+)\s*;|^[ \t]*tls[ \t]+\/\S+[ \t]+(\/\S+)/gm],
  ['issuers', /(?<![\w$])ssl_trusted_certificate\s+([^\s;]+)\s*;/g],
  ['parameters', /(?<![\w$])ssl_dhparam\s+([^\s;]+)\s*;/g],
  ['options', /(?<![\w$])include\s+([^\s;]*options-ssl-nginx\.conf["']?)\s*;/g],
];

/** A service, with the bind mounts of this computer's paths in the whole project. */
interface MountingService {
  readonly name: string;
  readonly tree: Tree;
  readonly binds: readonly BindMount[];
}

/**
 * Finds the files for HTTPS that a proxy would lack in the cluster, such as the certificates that certbot has written
 * on the old server. A file outside all mounts is taken to be in the image.
 */
export async function findMissingTlsFiles(
  settings: readonly string[],
  service: MountingService,
  { inspect }: Pick<LocalFiles, 'inspect'>,
): Promise<readonly TlsFile[]> {
  const text = settings.map(withoutComments).join('\n');
  const missing: TlsFile[] = [];
  for (const [kind, statement] of STATEMENTS) {
    for (const [, ofNginx, ofCaddy] of text.matchAll(statement)) {
      const path = posix.resolve('/etc/nginx', (ofNginx ?? ofCaddy ?? '').replace(/["']/g, ''));
      const mount = await findEmptyMount(path, service, inspect);
      if (mount !== undefined) missing.push({ kind, path, mount });
    }
  }
  return missing;
}

/** @returns the container path that needs another mount for the file to exist, or `undefined` if it exists anyway */
async function findEmptyMount(
  path: string,
  { name, tree, binds }: MountingService,
  inspect: LocalFiles['inspect'],
): Promise<string | undefined> {
  const [innermost] = itemsOf(fieldAt(tree, 'volumes'))
    .map((entry) => ({ entry, target: parseMountEntry(entry).target }))
    .filter(({ target }) => pathBelow(target, path) !== undefined)
    .toSorted((one, other) => other.target.length - one.target.length);
  if (innermost === undefined) return undefined;
  const { entry, target } = innermost;
  const source = binds.find((bind) => bind.service === name && bind.entry === entry)?.source.path;
  const found = source === undefined ? undefined : await inspect(source);
  if (source === undefined || found === undefined) return target;
  // A folder that a program such as certbot writes to becomes a volume, which starts empty.
  const isWritten = (bind: BindMount): boolean =>
    bind.source.path === source && !bind.isReadOnly && guessFolderContent(bind.target) !== 'settings';
  if (found.kind === 'folder' && binds.some(isWritten)) return target;
  const isPresent = path.includes('$') || (await inspect(source + path.slice(target.length))) !== undefined;
  return isPresent ? undefined : path;
}
