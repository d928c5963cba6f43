/** How a version differs from the good one. */
export interface Version {
  /** @default good */
  readonly tag?: string;
  /** A script, or the whole command. */
  readonly command?: string | readonly string[];
  readonly healthcheck?: string;
  /** The `start_period` of the health check. @default none */
  readonly startPeriod?: string;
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
/** A script after which the home page answers with this status, until the file `index.html` exists. */
const errorPage = (status: number) =>
  String.raw`printf '#!/bin/sh\nprintf "HTTP/1.0 ${status} Error\\r\\n\\r\\n"\n' > /www/cgi-bin/index.cgi; chmod +x /www/cgi-bin/index.cgi`;

/** A good version that answers 503 for ten seconds, which is within its start period. */
export const WARMING_UP: Version = {
  command: `${PAGES}; ${errorPage(503)}; (sleep 10; echo shop > /www/index.html) & ${SERVE_GRACEFULLY}`,
  startPeriod: '20s',
};

/** A good version whose home page is an upload. */
export const WITH_UPLOAD = `${PAGES}; ln -s /uploads/photo /www/index.html; ${SERVE_GRACEFULLY}`;

/** Those before `crashes when it is healthy` never become healthy. */
export const BAD_VERSIONS = {
  'no such image': { tag: 'missing' },
  'another processor': { tag: 'foreign' },
  'no such command': { command: ['/app/serve'] },
  'crashes at its start': { command: 'echo "DATABASE_URL is not set" >&2; exit 1' },
  'exits with 0 at its start': { command: 'echo "nothing to do"' },
  'lacks memory': {
    command: 'echo loading; exec tail /dev/zero',
    deploy: { resources: { limits: { memory: '16M' } } },
  },
  'never listens': { command: 'trap "exit 0" TERM; echo "waiting for the database"; sleep 9999 & wait' },
  'fails its health check': { healthcheck: 'wget -qO- http://127.0.0.1/ready' },
  'crashes when it is healthy': { command: `${HOME}; ${SERVE} 80 & sleep 5; echo "lost the database" >&2; exit 1` },
  'listens on 127.0.0.1': { command: `${HOME}; exec ${SERVE} 127.0.0.1:80` },
  'exits with 0 when it is healthy': { command: `${HOME}; ${SERVE} 80 & sleep 5` },
  'answers with 500': { command: `${PAGES}; ${errorPage(500)}; exec ${SERVE} 80` },
  'answers with 503': { command: `${PAGES}; ${errorPage(503)}; exec ${SERVE} 80` },
} as const satisfies Readonly<Record<string, Version>>;

/** Where a service gets its image and its requests. */
export interface Shop {
  /** Without a tag. */
  readonly image: string;
  readonly port: string;
  /** @default it has no address */
  readonly host?: string;
  /** Adds a service `db` that no release changes, as most stacks have. @default false */
  readonly hasDatabase?: boolean;
}

/** The Compose file of a web server with one replica and a health check. Docker reads it, too. */
export function composeOf({ image, port, host, hasDatabase }: Shop, release: string, version: Version = {}): string {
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
    healthcheck: { test: healthcheck, interval: '2s', retries: 3, start_period: version.startPeriod },
    ports: [port],
    volumes: version.uploads && ['uploads:/uploads'],
    deploy: { ...(host !== undefined && { labels: { 'everswarm.host': host } }), ...version.deploy },
  };
  const volumes = version.uploads && { uploads: { labels: { 'everswarm.data': version.uploads } } };
  const db = hasDatabase ? { image: `${image}:good`, init: true, command: ['httpd', '-f', '-p', '5432'] } : undefined;
  return JSON.stringify({ version: '3.8', services: { web, db }, volumes }, undefined, 2);
}
