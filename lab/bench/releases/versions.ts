/** How a version differs from the good one. */
export interface Version {
  /** @default good */
  readonly tag?: string;
  /** A script, or the whole command. */
  readonly command?: string | readonly string[];
  readonly healthcheck?: string;
  /** More fields of `deploy`. */
  readonly deploy?: object;
  /** The label `everswarm.data` of a volume at `/uploads`. @default no volume */
  readonly uploads?: 'kept' | 'shared';
}

const PAGES = 'mkdir -p /www/cgi-bin; echo up > /www/up';
const HOME = `${PAGES}; echo shop > /www/index.html`;
const SERVE = 'httpd -f -h /www -p';
/** Most real servers answer SIGTERM with exit code 0, which Swarm records as `complete` even after failed checks. */
const SERVE_GRACEFULLY = `trap "exit 0" TERM; ${SERVE} 80 & wait`;
const ERROR_PAGE = String.raw`printf '#!/bin/sh\nprintf "HTTP/1.0 500 Error\\r\\n\\r\\n"\n' > /www/cgi-bin/index.cgi`;

/** A good version whose home page is an upload. */
export const WITH_UPLOAD = `${PAGES}; ln -s /uploads/photo /www/index.html; ${SERVE_GRACEFULLY}`;

/** Those before `crashes when it is healthy` never become healthy. */
export const BAD_VERSIONS = {
  'no such image': { tag: 'missing' },
  'another processor': { tag: 'foreign' },
  'no such command': { command: ['/app/serve'] },
  'crashes at its start': { command: 'echo "DATABASE_URL is not set" >&2; exit 1' },
  'lacks memory': {
    command: 'echo loading; exec tail /dev/zero',
    deploy: { resources: { limits: { memory: '16M' } } },
  },
  'never listens': { command: 'trap "exit 0" TERM; echo "waiting for the database"; sleep 9999 & wait' },
  'fails its health check': { healthcheck: 'wget -qO- http://127.0.0.1/ready' },
  'crashes when it is healthy': { command: `${HOME}; ${SERVE} 80 & sleep 5; echo "lost the database" >&2; exit 1` },
  'listens on 127.0.0.1': { command: `${HOME}; exec ${SERVE} 127.0.0.1:80` },
  'answers with 500': { command: `${PAGES}; ${ERROR_PAGE}; chmod +x /www/cgi-bin/index.cgi; exec ${SERVE} 80` },
} as const satisfies Readonly<Record<string, Version>>;

/** Where a service gets its image and its requests. */
export interface Shop {
  /** Without a tag. */
  readonly image: string;
  readonly port: string;
  /** @default it has no address */
  readonly host?: string;
}

/** The Compose file of a web server with one replica and a health check. Docker reads it, too. */
export function composeOf({ image, port, host }: Shop, release: string, version: Version = {}): string {
  const {
    tag = 'good',
    command = `${HOME}; ${SERVE_GRACEFULLY}`,
    healthcheck = 'wget -qO- http://127.0.0.1/up',
  } = version;
  const web = {
    image: `${image}:${tag}`,
    init: true,
    command: typeof command === 'string' ? ['sh', '-c', command] : command,
    environment: { RELEASE: release },
    healthcheck: { test: healthcheck, interval: '2s', retries: 3 },
    ports: [port],
    volumes: version.uploads && ['uploads:/uploads'],
    deploy: { ...(host !== undefined && { labels: { 'everswarm.host': host } }), ...version.deploy },
  };
  const volumes = version.uploads && { uploads: { labels: { 'everswarm.data': version.uploads } } };
  return JSON.stringify({ version: '3.8', services: { web }, volumes }, undefined, 2);
}
