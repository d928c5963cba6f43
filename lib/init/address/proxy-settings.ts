import { join, resolve } from 'node:path';
import type { LocalFiles } from '../../compose/local-files.ts';
import { splitMount } from '../../compose/mount-entry.ts';
import { settingsIn } from '../../compose/proxies/routes.ts';
import { fieldAt, itemsOf, type Tree, textOf, textsOf } from '../../compose/tree.ts';

/** Where web servers and proxies keep their configuration. */
const PLACE = /^\/(usr\/local\/)?(etc\/)?(nginx|caddy|traefik|haproxy|apache2|httpd|envoy)|Caddyfile$/;
const MOST_BYTES = 100_000;
const MOST_FILES = 20;

export interface ProxySettings {
  /** Its command and its variables. */
  readonly options: string;
  /** The mounted files of its configuration, without comments. Empty if the image has them. */
  readonly files: string;
}

export async function proxySettings(
  service: Tree,
  local: Pick<LocalFiles, 'folder' | 'read' | 'inspect'>,
): Promise<ProxySettings> {
  const paths = itemsOf(fieldAt(service, 'volumes')).flatMap((entry) => {
    const long = { source: textOf(fieldAt(entry, 'source')), target: textOf(fieldAt(entry, 'target')) };
    const { source = '', target = '' } = entry.kind === 'fields' ? long : splitMount(textOf(entry) ?? '');
    return source.startsWith('.') && PLACE.test(target) && !/cert|ssl|tls/.test(target)
      ? [resolve(local.folder, source)]
      : [];
  });
  const texts: string[] = [];
  // The loop also visits what it adds.
  for (const [index, path] of paths.entries()) {
    if (index === MOST_FILES) break;
    const { kind, bytes = 0, names } = (await local.inspect(path)) ?? {};
    if (kind === 'folder') paths.push(...(names ?? []).slice(0, MOST_FILES).map((name) => join(path, name)));
    if (kind !== 'file' || names === undefined || bytes > MOST_BYTES) continue;
    texts.push(new TextDecoder().decode(await local.read(path)).replace(/#.*/g, ''));
  }
  const variables = [...settingsIn(fieldAt(service, 'environment'))].map((pair) => pair.join('='));
  return { options: [...textsOf(fieldAt(service, 'command')), ...variables].join('\n'), files: texts.join('\n') };
}
