/** The exact edits that a project's own proxy needs, if no entrance lets its settings work unchanged. */

import { posix, relative } from 'node:path';
import { shellWord } from '../../../base/text/shell-words.ts';
import { findCaddySiteLines } from '../../compose/proxies/recognise.ts';
import { splitProxyList, withoutComments } from '../../compose/proxies/route.ts';
import type { TlsFile } from '../../compose/results.ts';
import { findTlsPort } from '../../compose/visitors/proxy-entrance.ts';
import type { ServiceFacts } from '../../compose/visitors/service-facts.ts';
import { onlyRedirects } from '../../compose/visitors/web-port.ts';

/** Something that keeps a proxy from working behind the load balancer. */
export interface ProxyEdit {
  /** A clause that begins with the proxy's name. */
  readonly cause: string;
  /** What the user must do: a sentence, and then the lines to copy. */
  readonly steps: readonly string[];
  /** The Compose file that the steps add to the project. @default none */
  readonly composeFile?: string;
}

/** The Compose file and the folder that only the cluster uses, so that the old server keeps its real certificates. */
const CLUSTER_FILE = 'compose.cluster.yaml';
const CERTIFICATE_FOLDER = './self-signed';

/** The statements of nginx that make the load balancer's connections fail, and what they need. */
const NGINX_OBSTACLES: readonly (readonly [statement: RegExp, need: string])[] = [
  [/(?<![\w$])ssl_reject_handshake\s+on\s*;/, 'a host name in the handshake'],
  [/(?<![\w$])ssl_verify_client\s+["']?(on|optional\w*)["']?\s*;/, "the visitors' certificates"],
  [/(?<=(?<![\w$])listen\s[^;]{1,200})\bproxy_protocol\b/, 'the PROXY protocol'],
];

/** @param root the project's folder, from which the edits name their files */
export function listProxyEdits(service: ServiceFacts, root: string): readonly ProxyEdit[] {
  if (service.proxy?.server === 'Caddy') return onlyRedirects(service) ? [editCaddyfile(service, root)] : [];
  const obstacles = findTlsPort(service) === undefined ? [] : NGINX_OBSTACLES;
  return [
    ...replaceCertificates(service),
    ...obstacles.flatMap((obstacle) => removeStatement(service, obstacle, root)),
  ];
}

function listSettingsLines({ files }: ServiceFacts, root: string) {
  return [...(files?.texts ?? [])].map(([path, text]) => ({
    file: posix.isAbsolute(path) || /^[A-Z]:/.test(path) ? relative(root, path) : path,
    lines: text.split(/\r?\n/).map(withoutComments),
  }));
}

function removeStatement(
  service: ServiceFacts,
  [statement, need]: (typeof NGINX_OBSTACLES)[number],
  root: string,
): readonly ProxyEdit[] {
  const edits = listSettingsLines(service, root).flatMap(({ file, lines }) =>
    lines.flatMap((line, index) => {
      const [found] = statement.exec(line) ?? [];
      return found === undefined ? [] : `${file}:${index + 1}: delete \`${found}\``;
    }),
  );
  if (edits.length === 0) return [];
  const lead = `If everybody may reach all sites of ${service.name}, make this edit when you leave your old server:`;
  return [{ cause: `${service.name} needs ${need}, which the load balancer doesn't send`, steps: [lead, ...edits] }];
}

function replaceCertificates({ name, files }: ServiceFacts): readonly ProxyEdit[] {
  const missing = files?.missingTlsFiles ?? [];
  const [first] = missing;
  if (first === undefined) return [];
  const cause = `${name} can't start without ${first.path}, which only your old server has`;
  const variable = missing.map(({ path }) => /\$\{?(\w+)/.exec(path)?.[1]).find((one) => one !== undefined);
  if (variable !== undefined) return [{ cause, steps: [`Give ${name} a value for its variable ${variable}.`] }];
  const lead =
    `The load balancer has the real certificate, and accepts any other from ${name}. These commands make one, whose ` +
    `key you may commit, and mount it with a Compose file that your old server doesn't read:`;
  const mounts = [...new Set(missing.map(({ mount }) => `${CERTIFICATE_FOLDER}${mount}:${mount}:ro`))];
  const compose = `services: { ${name}: { volumes: ${JSON.stringify(mounts)} } }`;
  const steps = [lead, ...writeCertificateCommands(missing), `echo ${shellWord(compose)} > ${CLUSTER_FILE}`];
  return [{ cause, steps, composeFile: CLUSTER_FILE }];
}

/** All sites get the same certificate and key, so the order of the statements doesn't matter. */
function writeCertificateCommands(missing: readonly TlsFile[]): readonly string[] {
  const pathsOf = (...kinds: readonly TlsFile['kind'][]): readonly string[] => [
    ...new Set(missing.flatMap(({ kind, path }) => (kinds.includes(kind) ? shellWord(CERTIFICATE_FOLDER + path) : []))),
  ];
  const folders = new Set(missing.map(({ path }) => shellWord(CERTIFICATE_FOLDER + posix.dirname(path))));
  const certificates = pathsOf('certificate', 'key', 'issuers');
  // One file can hold both the key and the certificate, and nginx takes from it what each statement needs.
  const create = 'openssl req -x509 -newkey rsa:2048 -nodes -days 3650 -subj /CN=self-signed -keyout - -out -';
  return [
    `mkdir -p ${[...folders].join(' ')}`,
    ...(certificates.length === 0 ? [] : [`${create} | tee ${certificates.join(' ')} > /dev/null`]),
    ...pathsOf('parameters').map(
      (path) => `openssl genpkey -genparam -algorithm DH -pkeyopt group:ffdhe2048 > ${path}`,
    ),
    ...pathsOf('options').map((path) => `echo 'ssl_protocols TLSv1.2 TLSv1.3;' > ${path}`),
  ];
}

function editCaddyfile(service: ServiceFacts, root: string): ProxyEdit {
  const { name } = service;
  // The usual edit deletes the block `tls`, which would open the site to everybody.
  if (/\bclient_auth\b/.test(service.settings)) {
    const cause = `${name} needs the visitors' certificates, which the load balancer doesn't send`;
    return { cause, steps: ['Protect the site in another way, and then remove `client_auth`.'] };
  }
  const edits = listSettingsLines(service, root).flatMap(({ file, lines }) => {
    const siteLines = findCaddySiteLines(lines);
    return lines.flatMap((line, index) => {
      const edit = siteLines.includes(index) ? rewriteSites(line) : deleteTlsStatement(line);
      return edit === undefined ? [] : `${file}:${index + 1}: ${edit}`;
    });
  });
  const lead = `When you leave your old server, let ${name} serve plain HTTP, and trust the load balancer's headers:`;
  const sites = edits.length > 0 ? edits : [`in the settings of ${name}: begin each site's address with \`http://\``];
  const trust = 'in the global options: add `trusted_proxies static 10.0.0.0/8` to the block `servers`';
  const cause = `${name} serves HTTPS itself, which doesn't work behind the load balancer`;
  return { cause, steps: [lead, ...sites, ...(service.settings.includes('trusted_proxies') ? [] : [trust])] };
}

function rewriteSites(line: string): string | undefined {
  const [, addresses = '', end = ''] = /^(.*?)(\s+\{|,)?$/.exec(line.trim()) ?? [];
  const sites = splitProxyList(addresses);
  const plain = sites.map((site) =>
    /^http:|:80$/.test(site) ? site : `http://${site.replace(/^https:\/\/|:443$/g, '')}`,
  );
  return plain.join() === sites.join() ? undefined : `write \`${plain.join(', ')}${end}\``;
}

function deleteTlsStatement(line: string): string | undefined {
  if (!/^\s*tls\s/.test(line)) return undefined;
  return line.trim().endsWith('{') ? 'delete the block `tls`' : 'delete the line `tls`';
}
