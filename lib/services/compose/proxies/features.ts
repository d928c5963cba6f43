/** The value of the field `www` in swarm.yaml: `redirect` leads away from `www`, and `main` leads there. */
type WwwSetting = 'redirect' | 'main';

/**
 * Something that a proxy does besides routing, and that the load balancer doesn't do by itself. A feature is no reason
 * to keep the proxy, because the user can get the feature in another way.
 */
export type ProxyFeature =
  | { readonly kind: 'compression' }
  /** `seconds` is `Infinity` if the proxy's settings switch the timeout off. */
  | { readonly kind: 'timeout'; readonly seconds: number }
  /** A host from which no route leads to a service. `www` is set if that field of swarm.yaml can redirect the host. */
  | { readonly kind: 'redirectedHost'; readonly host: string; readonly www: WwwSetting | undefined }
  /** A redirect between a domain and its `www` on a route to a service, so that both hosts may get the URL. */
  | { readonly kind: 'wwwRedirect'; readonly www: WwwSetting };

export const COMPRESSION: ProxyFeature = { kind: 'compression' };

/** The load balancer closes a connection on which no data moves for this long. */
export const IDLE_TIMEOUT_SECONDS = 60;

const SECONDS_BY_UNIT: Readonly<Record<string, number>> = {
  ms: 0.001,
  '': 1,
  s: 1,
  m: 60,
  h: 3600,
  d: 86_400,
  w: 7 * 86_400,
  M: 30 * 86_400,
  y: 365 * 86_400,
};

/** Reads a proxy's timeout, such as `600` or `1h30m`, and returns it only if the load balancer's timeout is shorter. */
export function readLongTimeout(duration: string): readonly ProxyFeature[] {
  const seconds = [...duration.matchAll(/(\d+(?:\.\d+)?)(\p{L}*)/gu)].reduce(
    (sum, [, count, unit = '']) => sum + Number(count) * (SECONDS_BY_UNIT[unit] ?? 0),
    0,
  );
  return seconds > IDLE_TIMEOUT_SECONDS ? [{ kind: 'timeout', seconds }] : [];
}

/** Reads a timeout of Caddy or Traefik, which both take zero for no limit. */
export function readLongOrDisabledTimeout(duration: string): readonly ProxyFeature[] {
  return /^0[smh]?$/.test(duration) ? [{ kind: 'timeout', seconds: Infinity }] : readLongTimeout(duration);
}
