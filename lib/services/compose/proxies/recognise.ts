import { parseImageName } from '../../docker/image-name.ts';
import { parseMountEntry } from '../mounts/binds.ts';
import { publishedTargets } from '../ports.ts';
import type { ProxyFiles } from '../results.ts';
import { fieldAt, itemsOf, type Tree, textsOf } from '../values/tree.ts';
import { findAddressLists, findTraefikAddressLists, type ProxyAddressList } from './address-lists.ts';
import { fillCaddyVariables, readCaddyfile } from './caddyfile-routes.ts';
import { listFeatures } from './directives.ts';
import type { ProxyFeature } from './features.ts';
import { readNginxSettings } from './nginx-routes.ts';
import { isPublicHost, type ProxyName, type ProxySettings, splitProxyList, withoutComments } from './route.ts';
import { type labelsOfAll, readProxySettings } from './routes.ts';
import {
  classifyMiddlewares,
  describeClientCertificates,
  listClosingRouters,
  listRedirectingTraefikHosts,
} from './traefik-routes.ts';
import {
  isTraefikSettingOn,
  listPrivateEntryPoints,
  listRequiredLabels,
  readTraefikFeatures,
  readTraefikSettings,
  toRouterLabels,
} from './traefik-settings.ts';
import { findTraefikLimits, judgeCaddyDockerProxySettings, judgeNginxProxySettings } from './unknown-settings.ts';

/**
 * What the Compose files and mounted settings show about a service that is a reverse proxy, such as Traefik, Caddy or
 * nginx, or that gets TLS certificates for one.
 */
export interface OwnProxy {
  /**
   * Set if the proxy is Caddy or nginx, because Everswarm can read routes from the configuration files of only these
   * two. @default the proxy is neither
   */
  readonly program?: 'caddy' | 'nginx';
  /** The server that ends HTTPS, also in another image, as Caddy in that of FrankenPHP. @default neither of these */
  readonly server?: 'Caddy' | 'Traefik';
  /**
   * Set if the service is a proxy that discovers its routes from Docker labels: which proxy it is, and whether it reads
   * the containers of its own `machine` or the services of the `swarm`.
   */
  readonly finds?: { readonly proxy: ProxyName; readonly where: 'machine' | 'swarm' } | undefined;
  /** Set if the proxy gets certificates by itself. */
  readonly certificates?: ProxyCertificates | undefined;
  /** The hosts in the proxy's own settings. */
  readonly hosts: readonly string[];
  /** The passwords and IP lists that protect all routes of the proxy, or may do so. */
  readonly guards: readonly string[];
  /**
   * Descriptions of what may keep requests from all routes of a proxy that reads labels, apart from `guards`. An
   * example is a rate limit, or settings that were not read. @default nothing
   */
  readonly limits?: readonly string[];
  /** Descriptions of what the proxy adds to all its routes, such as headers. @default nothing */
  readonly extras?: readonly string[];
  /** What the proxy's own settings do besides routing, such as compression. @default nothing */
  readonly features?: readonly ProxyFeature[];
  /** The hosts of the routers in Traefik's files that redirect. @default none */
  readonly redirectingHosts?: readonly string[];
  /** Descriptions of the middlewares that change the path in all routes of Traefik. @default nothing */
  readonly rewrites?: readonly string[];
  /** The entry points of Traefik that the internet doesn't reach. @default none */
  readonly privateEntryPoints?: readonly string[];
  /**
   * The hosts of each router in Traefik's files that may keep visitors from a part of a site, for example with a
   * password. @default none
   */
  readonly closingRouters?: readonly (readonly string[])[];
  /** The checks of the client's IP address that labels or Traefik's files ask for. @default none */
  readonly addressLists?: readonly ProxyAddressList[];
  /** The labels without which Traefik ignores a service. @default none */
  readonly requiredLabels?: ProxySettings;
  /** The middlewares and TLS options in Traefik's files, as labels. */
  readonly middlewares?: ProxySettings;
}

export interface ProxyCertificates {
  /**
   * The advice on what the user must change in the proxy so that it works behind the load balancer, such as `remove its
   * certificate resolver`. It doesn't include adding the labels for a URL.
   */
  readonly step: string;
  /**
   * Set if the proxy works behind the load balancer even while it keeps getting its own certificates, so that the
   * suggested change is optional.
   */
  readonly isOptional?: true;
  /** Set if the service only gets certificates, and another service answers the requests. */
  readonly isHelper?: true;
}

const CADDY_CERTIFICATES: ProxyCertificates = { step: 'begin each of its sites with http://' };
const EMPTY_PROXY = { hosts: [], guards: [] } as const;

export function socketOf(service: Tree): string | undefined {
  const sources = itemsOf(fieldAt(service, 'volumes')).map((entry) => parseMountEntry(entry).source);
  return sources.find((source) => source.endsWith('/docker.sock'));
}

export function isOnManager(service: Tree): boolean {
  const constraints = textsOf(fieldAt(service, 'deploy', 'placement', 'constraints'));
  return constraints.some((one) => /role\s*(==\s*manager|!=\s*worker)|group\s*==\s*managers/i.test(one));
}

/** Facts about all services of the project together. */
interface ProjectProxyFacts {
  readonly labels: ReturnType<typeof labelsOfAll>;
  readonly hasSocket: boolean;
  /** Whether any service declares a route under `deploy.labels`. */
  readonly isForServices: boolean;
}

export function recogniseProxy(
  service: Tree,
  files: ProxyFiles,
  projectFacts: ProjectProxyFacts,
): OwnProxy | undefined {
  const { image, texts } = files;
  const program = parseImageName(image).name;
  const line = ['entrypoint', 'command'].flatMap((field) => textsOf(fieldAt(service, field))).join(' ');
  const variables = readProxySettings(fieldAt(service, 'environment'));
  const paths = [...texts.keys()].join(' ');
  // A mounted `traefik.yml` marks the service as Traefik, unless its image is another web server, which may just mount
  // the whole project.
  const hasItsFile = /\/traefik\.(ya?ml|toml)\b/.test(paths) && !/nginx|openresty|caddy|frankenphp/.test(program);
  const isTraefik = /--providers\.(docker|swarm)\b/i.test(line) || hasItsFile;
  if (program === 'traefik' || isTraefik) return readTraefik(service, files, projectFacts);
  if (program === 'caddy-docker-proxy' || /(^|caddy )docker-proxy\b/.test(line)) {
    const settings = [...texts.values(), ...caddyfileFromLabels(projectFacts.labels)];
    return {
      ...readCaddyDockerProxy(service, settings, variables),
      ...judgeCaddyDockerProxySettings(files, line, variables),
      addressLists: findAddressLists(settings),
    };
  }
  if (/^(caddy|frankenphp)/.test(program) || /caddyfile/i.test(paths)) {
    const site = /--(?:from|domain)[= ](\S+)/.exec(line)?.[1] ?? variables.get('server_name');
    const all = texts.size > 0 || site === undefined ? [...texts.values()] : [site];
    const proxy = readCaddy(all, variables, publishedTargets(service).includes(443));
    const features = all.flatMap((text) => listFeatures(readCaddyfile(text, variables)));
    return { ...proxy, server: 'Caddy', features, ...(program === 'caddy' && { program }) };
  }
  return recogniseNginxOrHelper(service, { program, variables }, files);
}

/**
 * Turns the labels for caddy-docker-proxy into rough lines of a Caddyfile. They are only exact enough for `readCaddy`
 * to find the sites and the access restrictions.
 */
function caddyfileFromLabels(labels: ProjectProxyFacts['labels']): readonly string[] {
  return labels.flatMap(([name, value]) => {
    if (/^caddy(_\d+)?$/.test(name)) return [`${value} {\n}`];
    if (!/^caddy[._]/.test(name)) return [];
    const directive = name.split('.').at(-1)?.replace(/^\d+_/, '');
    return [`${directive} ${value.replace(/[{}]/g, '')};`];
  });
}

function readCaddyDockerProxy(service: Tree, texts: readonly string[], variables: ProxySettings): OwnProxy {
  // caddy-docker-proxy sees the whole Swarm's services only if it talks to a manager's Docker. That is assumed if it
  // runs on a manager, or mounts no Docker socket. Otherwise it sees only the containers of its own machine.
  const where = socketOf(service) === undefined || isOnManager(service) ? 'swarm' : 'machine';
  return { ...readCaddy(texts, variables, false), finds: { proxy: 'caddy-docker-proxy', where } };
}

/** Recognises nginx, the proxies that are built on it, and helpers such as certbot that get certificates for it. */
function recogniseNginxOrHelper(
  service: Tree,
  { program, variables }: { readonly program: string; readonly variables: ProxySettings },
  files: ProxyFiles,
): OwnProxy | undefined {
  const { texts } = files;
  if (/certbot$|^(acme-companion|acme\.sh|lego)$|letsencrypt.*companion/.test(program) && !/^nginx/.test(program)) {
    const step = 'serve HTTP without a redirect to HTTPS';
    return { ...EMPTY_PROXY, certificates: { step, isHelper: true } };
  }
  if (/^(nginx-proxy-manager|npmplus|swag|letsencrypt|https-portal|nginx-certbot|nginx-auto-ssl)$/.test(program)) {
    const step = 'let it serve HTTP without a redirect to HTTPS. Its IP lists then see only private IP addresses';
    return { ...readNginx(texts), certificates: { step, isOptional: true } };
  }
  if (!/nginx|openresty|^docker-gen$/.test(program)) return undefined;
  const proxy = readNginx(texts);
  const hasDocker = socketOf(service) !== undefined || variables.has('docker_host');
  if (!/^(nginx-proxy|docker-gen)$/.test(program) || !hasDocker)
    return program === 'nginx' ? { ...proxy, program } : proxy;
  const mounts = ['volumes', 'configs', 'secrets'].flatMap((field) => itemsOf(fieldAt(service, field)));
  const hasPasswords = mounts.some((entry) => parseMountEntry(entry).target.includes('/htpasswd'));
  const isBuiltIn = files.serverSettings?.get('')?.includes('htpasswd') === true;
  const guards = [...(hasPasswords || isBuiltIn ? ['any password in /etc/nginx/htpasswd'] : []), ...proxy.guards];
  return {
    ...proxy,
    guards,
    ...judgeNginxProxySettings(service, files),
    finds: { proxy: 'nginx-proxy', where: 'machine' },
  };
}

/** Reads Traefik's settings. Traefik 1 has no `providers` before `docker`, and releases before 3 have `swarmMode`. */
function readTraefik(
  service: Tree,
  files: ProxyFiles,
  { labels, hasSocket, isForServices }: ProjectProxyFacts,
): OwnProxy {
  const settings = readTraefikSettings(service, files.texts);
  const docker = ['providers.docker', 'docker'].find((part) => isTraefikSettingOn(settings, part));
  // Checks whether Traefik seems to use Docker, although the settings on this computer name no provider. Whether it
  // uses the Swarm provider is then guessed: it does if it is placed on a manager, or if services have routes under
  // `deploy.labels`.
  const isProviderUnknown = docker === undefined && !isTraefikSettingOn(settings, 'providers') && hasSocket;
  const isForSwarm =
    isTraefikSettingOn(settings, 'providers.swarm') ||
    isTraefikSettingOn(settings, `${docker}.swarmmode`) ||
    (isProviderUnknown && (isOnManager(service) || isForServices));
  const isForMachine = docker !== undefined || isProviderUnknown;
  let where: 'swarm' | 'machine' | undefined;
  if (isForSwarm) where = 'swarm';
  else if (isForMachine) where = 'machine';
  const middlewares = new Map(
    [...settings].flatMap(([name, value]) => {
      const [, middleware, rest] = /^((?:http\.middlewares|tls\.options)\.[^.]+)(\..*)/.exec(name) ?? [];
      return middleware === undefined ? [] : [[`traefik.${middleware}@file${rest}`, value] as const];
    }),
  );
  const findValues = (name: RegExp) => [...settings].flatMap(([key, value]) => (name.test(key) ? [value] : []));
  const everywhere = new Map([...middlewares, ...labels]);
  const atEntry = classifyMiddlewares(findValues(/^entrypoints\.[^.]+\.http\.middlewares/).join(','), everywhere);
  const hasAcme = [...settings.keys()].some((name) => /^(certificatesresolvers\.[^.]+\.)?acme\b/.test(name));
  return {
    server: 'Traefik',
    finds: where && { proxy: 'Traefik', where },
    certificates: hasAcme ? { step: 'remove its certificate resolver', isOptional: true } : undefined,
    hosts: findValues(/^http\.routers\..*\.rule$/).flatMap((rule) => rule.match(/(?<=Host\(`)[^`]+/g) ?? []),
    guards: [
      ...atEntry.guards,
      ...findValues(/^entrypoints\.[^.]+\.http\.tls\.options$/).flatMap((one) =>
        describeClientCertificates(one, middlewares),
      ),
    ],
    limits: [...atEntry.limits, ...findTraefikLimits(service, files, settings)],
    extras: atEntry.extras,
    features: [...atEntry.features, ...readTraefikFeatures(settings)],
    redirectingHosts: listRedirectingTraefikHosts(toRouterLabels(settings), everywhere),
    rewrites: atEntry.rewrites,
    privateEntryPoints: listPrivateEntryPoints(settings, files),
    closingRouters: listClosingRouters(toRouterLabels(settings), everywhere),
    addressLists: findTraefikAddressLists(new Map([...everywhere, ...toRouterLabels(settings)])),
    requiredLabels: listRequiredLabels(settings),
    middlewares,
  };
}

/**
 * Caddy gets a certificate for each site with a name. Source: https://caddyserver.com/docs/automatic-https
 * @param hasTlsPort whether Caddy publishes port 443. Local names then count too, and so do sites in unknown files.
 */
function readCaddy(texts: readonly string[], variables: ProxySettings, hasTlsPort: boolean): OwnProxy {
  const text = fillCaddyVariables(texts.map(withoutComments).join('\n'), variables);
  const sites = findCaddySites(text);
  const parseSiteHost = (site: string): string => site.replace(/^https?:\/\/|(:\d+)?(\/.*)?$/g, '');
  const named = sites.flatMap((site) => (/^http:|:80$/.test(site) ? [] : parseSiteHost(site) || []));
  const secure = hasTlsPort ? named : named.filter(isPublicHost);
  const assumedCertificates: ProxyCertificates | undefined =
    hasTlsPort && sites.length === 0 ? { ...CADDY_CERTIFICATES, isOptional: true } : undefined;
  const isOff = /^[ \t]*(auto_https (off|disable_certs)|local_certs)/m.test(text);
  const ownCertificateCount = text.match(/^[ \t]*tls (internal|\S+\.(pem|crt) )/gm)?.length ?? 0;
  return {
    certificates: secure.length > ownCertificateCount && !isOff ? CADDY_CERTIFICATES : assumedCertificates,
    hosts: sites.map(parseSiteHost),
    guards: [],
  };
}

function findCaddySites(caddyfile: string): readonly string[] {
  const lines = caddyfile.split('\n');
  return findCaddySiteLines(lines).flatMap((index) => splitProxyList(lines[index]?.trim().replace(/\{$/, '')));
}

/**
 * Returns the indexes of a Caddyfile's lines with site addresses, which stand before each block. A file with one site
 * needs no braces.
 */
export function findCaddySiteLines(lines: readonly string[]): readonly number[] {
  const indexes: number[] = [];
  let depth = 0;
  let isBare = false;
  for (const [index, line] of lines.map((one) => one.trim()).entries()) {
    const isSite = depth === 0 && !isBare && !/^($|\{$|\(|import )/.test(line);
    if (isSite && (/[{,]$/.test(line) || indexes.length === 0)) {
      indexes.push(index);
      isBare = !/[{,]$/.test(line);
    }
    depth += Number(line.endsWith('{')) - Number(line === '}');
  }
  return indexes;
}

function readNginx(texts: ReadonlyMap<string, string>): OwnProxy {
  const text = [...texts.values()].map(withoutComments).join('\n');
  return {
    hosts: [...text.matchAll(/(?<![\w$])server_name\s([^;]*)/g)].flatMap(([, names]) =>
      splitProxyList(names?.replace(/["']/g, '')),
    ),
    features: [...texts.values()].flatMap((one) => listFeatures(readNginxSettings([one]))),
    guards: [
      ...(/\bauth_(basic|request)\b/.test(text) ? ["the password in nginx's settings"] : []),
      ...findAddressLists([text]).map(({ description }) => description),
    ],
  };
}
