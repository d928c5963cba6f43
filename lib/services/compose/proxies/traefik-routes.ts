import { COMPRESSION, type ProxyFeature } from './features.ts';
import { type DeclaredRoute, type ProxySettings, parseProxyPort, splitProxyList, withoutEmptyLists } from './route.ts';

/**
 * The kinds of Traefik's middlewares that restrict access. Source:
 * https://doc.traefik.io/traefik/middlewares/http/overview/
 */
const GUARDS: ReadonlyMap<string, string> = new Map([
  ['basicauth', 'the password of'],
  ['digestauth', 'the password of'],
  ['forwardauth', 'the login of'],
  ['ipallowlist', 'the IP list of'],
  ['ipwhitelist', 'the IP list of'],
  ['plugin', 'the plugin of'],
]);
const REWRITES = /^(stripprefix|replacepath|addprefix)/;
/** The kinds of middlewares that change answers or add headers, and that a service can do without. */
const EXTRAS = /^(headers|redirectregex|errors)$/;
/** The kinds of Traefik's middlewares without which a site still works if the load balancer replaces Traefik. */
const DISPENSABLE = /^(redirectscheme|compress|retry|chain|contenttype|buffering)$/;

/**
 * Reads the labels for Traefik. Source: https://doc.traefik.io/traefik/routing/providers/docker/
 * @param everywhere the labels of all services
 */
export function readTraefikRoutes(labels: ProxySettings, everywhere: ProxySettings): readonly DeclaredRoute[] {
  if (labels.get('traefik.enable')?.toLowerCase() === 'false') return [];
  const routers = namesBelow(labels, 'traefik.http.routers.');
  const services = namesBelow(labels, 'traefik.http.services.');
  const readRouter = (router: string): readonly DeclaredRoute[] => {
    const field = (name: string) => labels.get(`traefik.http.routers.${router}.${name}`);
    const service = field('service')?.toLowerCase() ?? services[0] ?? '';
    // A service with `@internal` is one of Traefik's own pages, such as its dashboard.
    if (service.endsWith('@internal')) return [];
    const server = (name: string) =>
      labels.get(`traefik.http.services.${service.replace(/@.*/, '')}.loadbalancer.server.${name}`);
    const { hosts, paths, guards, limits } = readRule(field('rule') ?? '');
    const used = classifyMiddlewares(field('middlewares'), everywhere);
    const protocol = server('scheme') === 'https' ? 'https' : 'http';
    const destination = { hosts, paths, port: parseProxyPort(server('port')), protocol };
    return [
      {
        proxy: 'Traefik',
        ...destination,
        guards: [...guards, ...used.guards, ...describeClientCertificates(field('tls.options'), everywhere)],
        rewrites: used.rewrites,
        ...(used.features.length > 0 && { features: used.features }),
        ...withoutEmptyLists({
          limits: [...limits, ...used.limits],
          extras: used.extras,
          entryPoints: splitProxyList(field('entrypoints')?.toLowerCase()),
        }),
      },
    ];
  };
  if (routers.length > 0) return routers.flatMap(readRouter);
  const old = [...labels.keys()].flatMap((name) => /^(traefik\.(?:[^.]+\.)?)frontend\.rule$/.exec(name)?.[1] ?? []);
  if (old.length > 0) return old.map((prefix) => readVersion1Route(labels, prefix));
  const isOther = [...labels.keys()].some((name) => /^traefik\.(tcp|udp|http\.middlewares)\./.test(name));
  // If the labels define no router, Traefik creates a default one.
  if (services.length > 0 || (labels.has('traefik.enable') && !isOther)) {
    return labels.has('traefik.port') ? [readVersion1Route(labels, 'traefik.')] : readRouter('');
  }
  return [];
}

/**
 * Finds which Traefik middlewares in a list restrict access, change the path or do anything else that visitors would
 * miss, including those in chains.
 */
export function classifyMiddlewares(list: string | undefined, labels: ProxySettings): MiddlewareEffects {
  const effects: MiddlewareEffects = {
    guards: [],
    rewrites: [],
    limits: [],
    extras: [],
    features: [],
    redirects: false,
  };
  // The loop below also visits the middlewares that it adds to this set, and so follows Traefik's chains.
  const names = new Set(splitProxyList(list));
  for (const name of names) {
    const prefix = `traefik.http.middlewares.${name.toLowerCase().replace(/@(docker|swarm)$/, '')}.`;
    const [kind] = namesBelow(labels, prefix);
    const effect = chooseEffect(kind);
    const what = kind === undefined ? 'any password or IP list of' : GUARDS.get(kind);
    if (effect !== undefined) effects[effect].push(`${what ?? ''} the middleware ${name}`.trimStart());
    effects.features.push(...readMiddlewareFeatures(kind, prefix, labels));
    effects.redirects ||= kind === 'redirectregex';
    const [provider = ''] = /@.*/.exec(name) ?? [];
    for (const inner of splitProxyList(labels.get(`${prefix}chain.middlewares`))) {
      names.add(inner.includes('@') || provider !== '@file' ? inner : `${inner}${provider}`);
    }
  }
  return effects;
}

type EffectList = 'guards' | 'rewrites' | 'limits' | 'extras';

interface MiddlewareEffects extends Record<EffectList, string[]> {
  readonly features: ProxyFeature[];
  /** Whether a middleware may redirect to another host. */
  redirects: boolean;
}

const LITERAL_DOMAIN = /[\w-]+(\.[\w-]+)+/;

/** @param prefix the start of the names of one middleware's labels */
function readMiddlewareFeatures(
  kind: string | undefined,
  prefix: string,
  labels: ProxySettings,
): readonly ProxyFeature[] {
  if (kind === 'compress') return labels.get(`${prefix}compress`) === 'false' ? [] : [COMPRESSION];
  const from = labels.get(`${prefix}redirectregex.regex`) ?? '';
  const to = labels.get(`${prefix}redirectregex.replacement`) ?? '';
  // The field `www` of swarm.yaml can't replace a redirect from one domain to another.
  const [fromDomain, toDomain] = [from, to].map((url) => LITERAL_DOMAIN.exec(url.replace(/\\|www/g, ''))?.[0]);
  if (fromDomain !== undefined && toDomain !== undefined && fromDomain !== toDomain) return [];
  if (to.includes('//www.')) return from.includes('//www') ? [] : [{ kind: 'wwwRedirect', www: 'main' }];
  return from.includes('www') ? [{ kind: 'wwwRedirect', www: 'redirect' }] : [];
}

const OWN_PAGES = /^(api|dashboard|ping|prometheus)@internal$/;

/**
 * Lists the hosts of the routers that redirect, apart from the host of Traefik's dashboard.
 * @param labels the routers, which may be of any service or file
 */
export function listRedirectingTraefikHosts(labels: ProxySettings, everywhere: ProxySettings): readonly string[] {
  if (labels.get('traefik.enable')?.toLowerCase() === 'false') return [];
  const routers = namesBelow(labels, 'traefik.http.routers.').map((router) => {
    const field = (name: string) => labels.get(`traefik.http.routers.${router}.${name}`) ?? '';
    return { hosts: readRule(field('rule')).hosts, service: field('service'), middlewares: field('middlewares') };
  });
  const ownHosts = routers.flatMap(({ service, hosts }) => (OWN_PAGES.test(service) ? hosts : []));
  return routers
    .filter(({ middlewares }) => middlewares !== '')
    .filter(
      ({ service, middlewares }) =>
        service === 'noop@internal' || classifyMiddlewares(middlewares, everywhere).redirects,
    )
    .flatMap(({ hosts }) => hosts.filter((host) => !ownHosts.includes(host)));
}

/**
 * Chooses the list of a route's effects to which a Traefik middleware belongs. `kind` is `undefined` if the
 * middleware's definition was not found. Such a middleware counts as a guard, because it may ask for a password.
 */
function chooseEffect(kind: string | undefined): EffectList | undefined {
  if (kind === undefined || GUARDS.has(kind)) return 'guards';
  if (DISPENSABLE.test(kind)) return undefined;
  if (REWRITES.test(kind)) return 'rewrites';
  return EXTRAS.test(kind) ? 'extras' : 'limits';
}

/**
 * Lists the hosts of the routers that may keep visitors from a part of another router's site. Such a router has a
 * guard, or sends a path to nowhere. Traefik's dashboard doesn't count, because its guard protects nothing else.
 * @param labels the routers, which may be of any service or file
 * @returns the hosts of each router. The list of a router for every host is empty.
 */
export function listClosingRouters(labels: ProxySettings, everywhere: ProxySettings): readonly (readonly string[])[] {
  return namesBelow(labels, 'traefik.http.routers.').flatMap((router) => {
    const field = (name: string) => labels.get(`traefik.http.routers.${router}.${name}`) ?? '';
    if (OWN_PAGES.test(field('service'))) return [];
    const { hosts, paths } = readRule(field('rule'));
    const isGuarded = classifyMiddlewares(field('middlewares'), everywhere).guards.length > 0;
    return isGuarded || (field('service') === 'noop@internal' && paths.length > 0) ? [hosts] : [];
  });
}

/**
 * Describes the client certificates that a router's TLS options require, or may require.
 * Source: https://doc.traefik.io/traefik/https/tls/#client-authentication-mtls
 */
export function describeClientCertificates(options: string | undefined, labels: ProxySettings): readonly string[] {
  const name = options?.toLowerCase().replace(/@.*/, '') || 'default';
  const fields = namesBelow(labels, `traefik.tls.options.${name}@file.`);
  if (fields.includes('clientauth')) return [`the client certificates of the TLS options ${name}`];
  return fields.length > 0 || name === 'default' ? [] : [`any client certificates of the TLS options ${name}`];
}

function namesBelow(labels: ProxySettings, prefix: string): readonly string[] {
  const below = [...labels.keys()].filter((name) => name.startsWith(prefix));
  return [...new Set(below.map((name) => name.slice(prefix.length).split('.')[0] ?? ''))];
}

/**
 * Reads the rule of a Traefik router. Each condition that Everswarm's labels can't express counts as an access
 * restriction (guard). Its values are never printed, because they may be secret.
 */
function readRule(rule: string): Required<Pick<DeclaredRoute, 'hosts' | 'paths' | 'guards' | 'limits'>> {
  const hosts: string[] = [];
  const paths: string[] = [];
  const guards: string[] = [];
  const texts: string[] = [];
  const bare = rule.replace(/`[^`]*`|"[^"]*"/g, (text) => `${texts.push(text.slice(1, -1)) - 1}`);
  for (const [, not, name = '', list] of bare.matchAll(/(![\s(]{0,9})?\b([A-Za-z]{1,20})\(([\d\s,]*)\)/g)) {
    const values = splitProxyList(list).flatMap((index) => texts[Number(index)] ?? []);
    if (name === 'ClientIP') guards.push('the IP list of ClientIP');
    else if (not !== undefined) guards.push(`the condition !${name}`);
    else if (/^Host(Header)?$/i.test(name)) hosts.push(...values);
    else if (/^Path(Prefix)?$/i.test(name)) paths.push(...values);
    else if (name !== 'HostRegexp') guards.push(`the condition ${name}`);
  }
  const limits = [
    ...(/\bPath\(/i.test(bare) ? ['the limit to its exact path'] : []),
    ...(isEachPathForEachHost(bare) ? [] : ['the pairs of hosts and paths in its rule']),
  ];
  return { hosts, paths, guards, limits };
}

/** Whether a rule means "one of these hosts, and one of these paths", which is all that Everswarm's labels can say. */
function isEachPathForEachHost(rule: string): boolean {
  const shape = rule
    .replace(/\s/g, '')
    .replace(/\b(Host|Path)\w{0,9}\([\d,]*\)/gi, (_, kind: string) => kind.charAt(0).toUpperCase());
  if (!shape.includes('H') || !shape.includes('P')) return true;
  return !shape.replace(/\(([HP])(\|\|\1)*\)/g, '$1').includes('||');
}

/** Reads a route of Traefik 1, which has rules such as `Host:a.example.com,b.example.com;PathPrefixStrip:/api`. */
function readVersion1Route(labels: ProxySettings, prefix: string): DeclaredRoute {
  const parts = (labels.get(`${prefix}frontend.rule`) ?? '').split(';').map((part) => part.trim().split(':'));
  const valuesOf = (name: RegExp) => parts.flatMap(([key = '', list]) => (name.test(key) ? splitProxyList(list) : []));
  const has = (name: string) => [...labels.keys()].some((label) => label.startsWith(`${prefix}frontend.${name}`));
  return {
    proxy: 'Traefik',
    hosts: valuesOf(/^Host$/i),
    paths: valuesOf(/^Path(Prefix)?(Strip)?$/i),
    port: parseProxyPort(labels.get(`${prefix}port`) ?? labels.get('traefik.port')),
    protocol: labels.get(`${prefix}protocol`) === 'https' ? 'https' : 'http',
    guards: [
      ...(has('auth') ? ['the password of frontend.auth'] : []),
      ...(has('whitelist') ? ['the IP list of frontend.whiteList'] : []),
    ],
    rewrites: parts.flatMap(([key = '']) =>
      /^(Path(Prefix)?Strip|AddPrefix|ReplacePath\w*)$/i.test(key) ? [key] : [],
    ),
    ...withoutEmptyLists({
      limits: [
        ...parts.flatMap(([key = '']) =>
          /^(Path|Method|Headers\w*|Query)$/i.test(key) ? [`the condition ${key}`] : [],
        ),
        ...(has('ratelimit') ? ['the limit of frontend.rateLimit'] : []),
      ],
      extras: ['headers', 'redirect.regex'].flatMap((name) => (has(name) ? [`frontend.${name}`] : [])),
      entryPoints: splitProxyList(labels.get(`${prefix}frontend.entrypoints`)?.toLowerCase()),
    }),
  };
}
