import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { stringify } from 'yaml';
import { findLabelRefusal } from '../../../../../lib/services/compose/visitors/accepted-hosts.ts';
import { initAndConfig } from './project.ts';

type Files = Readonly<Record<string, string>>;

const moveIn = (services: object, files: Files = {}, ...options: readonly string[]) =>
  initAndConfig({ 'compose.yaml': stringify({ services }, { aliasDuplicateObjects: false }), ...files }, ...options);

const ports = ['80:80', '443:443'];
const APPS = { web: { image: 'web:1' }, api: { image: 'api:1' } };
const caddy = { image: 'caddy:2', ports, volumes: ['./Caddyfile:/etc/caddy/Caddyfile:ro'] };
const nginx = { image: 'nginx:1', ports, volumes: ['./a.conf:/etc/nginx/conf.d/a.conf:ro'] };
/** The labels if nginx stays in front, so that no service behind it has a URL. */
const KEPT = { nginx: 'a.org 443 https' };
const certbot = { image: 'certbot/certbot' };
const traefik = (...options: readonly string[]) => ({
  image: 'traefik:v3',
  ports,
  command: ['--providers.docker', ...options],
  volumes: ['/var/run/docker.sock:/var/run/docker.sock:ro'],
});
const routed = (...more: readonly string[]) => ({
  image: 'web:1',
  labels: ['routers.web.rule=Host(`a.org`)', 'services.web.loadbalancer.server.port=8000', ...more].map(
    (label) => `traefik.http.${label}`,
  ),
});
const nginxSite = ({ host = 'a.org', redirected = '', more = '', upstream = 'web' }) => ({
  'a.conf': `server { listen 80; server_name ${host}\n${redirected}; return 301 https://$server_name$request_uri; }
    server { listen 443 ssl; server_name ${host}; ${more} location / { proxy_pass http://${upstream}:8000; } }`,
});

describe('a web server outside Compose', () => {
  const countNotes = ({ said }: { said: string }) => said.match(/files that it serves/g)?.length ?? 0;

  it('is named once if init publishes a port of the loopback', async () => {
    for (const port of ['127.0.0.1:81:8000', '[::1]:81:8000', { target: 8000, published: 81, host_ip: '127.0.0.1' }])
      assert.equal(countNotes(await moveIn({ web: { ...APPS.web, ports: [port] } }, {}, '--service=web')), 1);
    assert.equal(
      countNotes(await moveIn({ web: { ...routed(), ports: ['127.0.0.1:81:8000'] } }, {}, '--service=web')),
      1,
    );
    const local = { ...traefik(), ports: ['127.0.0.1:81:80'] };
    assert.equal(countNotes(await moveIn({ local, web: routed() }, {}, '--service=web')), 1);
  });

  it("is not suspected for a database's port, or behind the project's public proxy", async () => {
    const db = { image: 'postgres:17', ports: ['127.0.0.1:5432:5432'] };
    assert.equal(countNotes(await moveIn({ db, web: { ...APPS.web, ports: ['80:8000'] } })), 0);
    assert.equal(countNotes(await moveIn({ proxy: traefik(), web: { ...routed(), ports: ['127.0.0.1:81:8000'] } })), 0);
  });
});

describe('what a proxy did besides routing', () => {
  const listLosses = ({ said }: { said: string }) =>
    (said.match(/compression ends|timeout of \d+ s|timeout off|\S+ gets no URL|`www: \w+`/g) ?? []).toSorted();
  const ALL = ['`www: redirect`', 'compression ends', 'timeout of 600 s', 'www.a.org gets no URL'];
  const withNginx = (site: Parameters<typeof nginxSite>[0], ...options: readonly string[]) =>
    moveIn({ nginx, certbot, ...APPS }, nginxSite(site), ...options);

  it('is named once for nginx, by init and by config before it', async () => {
    const more = 'gzip on; proxy_send_timeout 90; location /api { proxy_read_timeout 9m60s; proxy_pass http://api:1; }';
    assert.deepEqual(listLosses(await withNginx({ redirected: 'www.a.org', more })), ALL);
    const { config } = await withNginx({ redirected: 'www.a.org', more }, '--service=none');
    assert.deepEqual(listLosses({ said: config.replaceAll(' # ', ' ') }), ALL);
  });

  it('has the cure that fits the host', async () => {
    const outcome = await withNginx({ host: 'www.a.org', redirected: 'a.org old.org' });
    assert.deepEqual(listLosses(outcome), ['`www: main`', 'a.org gets no URL', 'old.org gets no URL']);
  });

  it("has `www` as its cure only if Traefik's redirect stays in one domain", async () => {
    const listCures = async (from: string, to: string) => {
      const fields = [`regex=^https://${from}/(.*)`, `replacement=https://${to}/$$1`];
      const labels = fields.map((field) => `middlewares.move.redirectregex.${field}`);
      return listLosses(await moveIn({ web: routed('routers.web.middlewares=move', ...labels) }, {}, '--service=web'));
    };
    assert.deepEqual(await listCures('www\\.a\\.org', 'a.org'), ['`www: redirect`']);
    assert.deepEqual(await listCures('a.org', 'www.a.org'), ['`www: main`']);
    assert.deepEqual(await listCures('(?:www\\.)?old.org', 'a.org'), []);
    assert.deepEqual(await listCures('old.org', 'www.a.org'), []);
  });

  it('is not named if visitors miss nothing', async () => {
    const more = 'gzip off; gzip_vary on; keepalive_timeout 65; ssl_session_timeout 1d; proxy_read_timeout 60000ms;';
    assert.deepEqual(
      listLosses(await withNginx({ host: 'a.org *.a.org', redirected: 'www.a.org localhost', more })),
      [],
    );
  });

  it('never turns a closed path into a route', async () => {
    assert.deepEqual((await withNginx({ more: 'location /admin { gzip on; }' })).labels, KEPT);
  });

  it('is only the timeout if the proxy stays', async () => {
    const site = 'server { listen 80; gzip on; location / { proxy_read_timeout 1h; proxy_pass http://web:1; } }';
    const outcome = await moveIn({ nginx: { ...nginx, ports: ['80:80'] }, ...APPS }, { 'a.conf': site });
    assert.deepEqual(listLosses(outcome), ['timeout of 3600 s']);
  });

  it('is named for Caddy', async () => {
    const withTransport = (setting: string) =>
      moveIn(
        { caddy, ...APPS },
        {
          Caddyfile: `http://www.a.org {\nredir https://{host}{uri}\n}
      a.org {\nencode zstd\nreverse_proxy web:8000 {\ntransport http {\n${setting}\n}\n}\n}`,
        },
      );
    assert.deepEqual(listLosses(await withTransport('read_timeout 10m')), ALL);
    assert.deepEqual((await withTransport('tls')).labels, {});
  });

  it("is named for Caddy's labels", async () => {
    const site = { caddy: 'a.org', 'caddy.reverse_proxy': '{{upstreams 80}}', 'caddy.encode': 'gzip' };
    const labels = { ...site, caddy_1: 'www.a.org', 'caddy_1.redir': 'https://a.org{uri}' };
    assert.deepEqual(
      listLosses(await moveIn({ web: { ...APPS.web, labels } }, {}, '--service=web')),
      ALL.toSpliced(2, 1),
    );
  });

  it("is named for Traefik's labels and files", async () => {
    const proxy = traefik('--serversTransport.forwardingTimeouts.responseHeaderTimeout=600s');
    const redirect = [
      'middlewares.bare.redirectregex.regex=^https://www.(.*)',
      'routers.www.rule=Host(`www.a.org`)',
      'routers.www.middlewares=bare',
    ];
    const web = routed(
      'routers.web.middlewares=zip',
      'middlewares.zip.compress=true',
      ...redirect,
      'routers.www.service=noop@internal',
    );
    assert.deepEqual(listLosses(await moveIn({ proxy, web })), ALL);
    assert.deepEqual(listLosses(await moveIn({ web: routed(...redirect) }, {}, '--service=web')), ['`www: redirect`']);

    const settings = stringify({
      entryPoints: {
        web: {
          http: { middlewares: ['zip@file'] },
          transport: { respondingTimeouts: { readTimeout: 600, idleTimeout: 900 } },
        },
      },
      http: {
        middlewares: { zip: { compress: {} }, bare: { redirectRegex: { regex: 'www' } } },
        routers: { www: { rule: 'Host(`www.a.org`)', service: 'web@docker', middlewares: ['bare'] } },
      },
    });
    const withFile = { ...traefik(), volumes: [...proxy.volumes, './traefik.yml:/traefik.yml:ro'] };
    assert.deepEqual(listLosses(await moveIn({ withFile, web: routed() }, { 'traefik.yml': settings })), ALL);
  });
});

describe('a proxy that only routes is replaced', () => {
  it('if it knows a service under another name', async () => {
    for (const name of [{ container_name: 'shop_web' }, { networks: { default: { aliases: ['shop_web'] } } }]) {
      const { labels, config } = await moveIn(
        { nginx, certbot, web: { ...APPS.web, ...name } },
        nginxSite({ upstream: 'shop_web' }),
      );
      assert.deepEqual(labels, { web: 'a.org 8000' });
      assert.equal(config, '');
    }
  });

  it('unless two services answer under that name', async () => {
    const web = { ...APPS.web, networks: { default: { aliases: ['app'] } } };
    const { labels } = await moveIn({ nginx, certbot, blue: web, green: web }, nginxSite({ upstream: 'app' }));
    assert.deepEqual(labels, KEPT);
  });

  it('with the port that the user has typed', async () => {
    const { labels } = await moveIn({ nginx, certbot, ...APPS }, nginxSite({}), '--port=9000');
    assert.deepEqual(labels, { web: 'a.org 9000' });
  });

  it("if its template's variables have values", async () => {
    const volumes = ['./a.conf:/etc/nginx/templates/a.conf.template:ro'];
    const services = { nginx: { ...nginx, volumes, environment: { SERVER_NAME: `\${DOMAIN}` } }, certbot, ...APPS };
    const site = nginxSite({ host: `\${SERVER_NAME}` });
    assert.deepEqual((await moveIn(services, { ...site, '.env': 'DOMAIN=a.org' })).labels, { web: `\${DOMAIN} 8000` });
    assert.deepEqual((await moveIn(services, site)).labels, { nginx: '* 443 https' });
  });
});

describe('more hosts than a label can have', () => {
  const withHosts = (hosts: string, ...options: readonly string[]) =>
    moveIn(
      { caddy, ...APPS },
      { Caddyfile: `${hosts} {\nreverse_proxy /api/* api:1\nreverse_proxy web:2\n}` },
      ...options,
    );

  it('keep the proxy', async () => {
    assert.equal((await withHosts('a.org www.a.org a.de')).labels.api, 'a.org,www.a.org,a.de /api 1');
    const { labels, said } = await withHosts('a.org www.a.org a.de www.a.de');
    assert.deepEqual(labels, {});
    assert.match(said, /init --service caddy/);
  });

  const SIX = 'a.org www.a.org a.de www.a.de a.fr a.it';

  it('are no obstacle if --host replaces them', async () => {
    const host = '--host=new.a.org';
    assert.deepEqual((await withHosts(SIX, host)).labels, { web: 'new.a.org 2', api: 'new.a.org /api 1' });
    const withNginx = (more: string) => moveIn({ nginx, certbot, ...APPS }, nginxSite({ host: SIX, more }), host);
    assert.deepEqual((await withNginx('')).labels, { web: 'new.a.org 8000' });
    assert.deepEqual((await withNginx('auth_basic staff;')).labels, { nginx: 'new.a.org 443 https' });
    const web = routed(...SIX.split(' ').map((name, index) => `routers.r${index}.rule=Host(\`${name}\`)`));
    assert.deepEqual((await moveIn({ proxy: traefik(), web }, {}, host)).labels, { web: 'new.a.org 8000' });
    assert.deepEqual((await moveIn({ proxy: traefik(), web })).labels, {});
  });

  it('get a label for the proxy that deploy accepts', async () => {
    const services = { nginx, certbot, ...APPS };
    for (const host of [SIX, '*.a.org *.a.de *.a.fr *.a.it *.a.es a.org', `.a.es mail.* ${SIX}`]) {
      const site = nginxSite({ host });
      const { labels } = await moveIn(services, site, '--domain=a.org');
      const [hosts] = labels.nginx.split(' ');
      assert.match(hosts, /a\.org/);
      assert.equal(findLabelRefusal([hosts], ''), undefined);
      assert.notEqual(findLabelRefusal(host.split(' '), ''), undefined);
    }
  });

  it('are left out and named, both in printed and in written labels', async () => {
    assert.match((await withHosts(SIX)).config, /"a.org, a.de, a.fr, a.it, www.a.org".*leave out www.a.de/);
    const { labels, said } = await withHosts(SIX, '--service=caddy', '--domain=a.org');
    assert.deepEqual(labels, { caddy: 'a.org,a.de,a.fr,a.it,www.a.org 80' });
    assert.match(said, /leave out www.a.de, because.*`www: redirect`/);
  });
});

describe('a .env that init takes out of an image', () => {
  const FILES = { 'backend/Dockerfile': 'FROM node\nCOPY . .', 'backend/.env': 'JWT_SECRET=abcdefgh\nCOLOR=red' };
  const api = { build: './backend' };

  it('is named with its service by init and by config', async () => {
    for (const build of ['./backend', { context: '.', dockerfile: 'backend/Dockerfile' }]) {
      const { said, config } = await moveIn({ api: { build } }, FILES);
      assert.match(said, /If api reads backend\/.env while it runs, add `env_file: backend\/.env`.*`build.args`/);
      assert.match(
        config,
        /no service gets these variables of backend\/.env: JWT_SECRET, COLOR.* if api .*`env_file: backend\/.env`/,
      );
    }
  });

  it('is also named by config if it is called config.env', async () => {
    const { config } = await moveIn({ api }, { ...FILES, 'backend/config/config.env': 'DB_PASSWORD=k8Hq2mZp9xLw' });
    assert.match(config, /`env_file: backend\/config\/config.env`/);
  });

  it('is named only for the service that lacks it', async () => {
    const { said, config } = await moveIn({ api: { ...api, env_file: './backend/.env' }, worker: api }, FILES);
    assert.match(said, /If worker reads/);
    assert.match(config, /not every service gets.* if worker reads/);
  });

  it('needs no env_file in a service that mounts it', async () => {
    const worker = { ...api, volumes: ['./backend/Dockerfile:/Dockerfile:ro'] };
    for (const mount of ['./backend/.env:/app/.env:ro', { type: 'bind', source: './backend/.env', target: '/.env' }]) {
      const mounting = { ...api, volumes: [mount] };
      assert.doesNotMatch((await moveIn({ api: mounting }, FILES)).said, /add `env_file/);
      assert.match((await moveIn({ api: mounting, worker }, FILES)).said, /If worker reads/);
    }
  });

  it('gets no note from config once the service has the variables', async () => {
    for (const cure of [
      { env_file: [{ path: 'backend/.env' }] },
      { environment: ['JWT_SECRET=a', 'COLOR=b'] },
      { volumes: ['./backend/.env:/app/.env:ro'] },
    ])
      assert.doesNotMatch((await moveIn({ api: { ...api, ...cure } }, FILES)).config, /service gets/);
  });

  it('is named if Next.js took it from an earlier stage into the image', async () => {
    const dockerfile = 'FROM node AS a\nWORKDIR /app\nCOPY . .\nFROM node\nCOPY --from=a /app/.next/standalone .';
    const { config } = await moveIn(
      { api },
      { ...FILES, 'backend/Dockerfile': dockerfile, 'backend/next.config.js': '' },
    );
    assert.match(config, /no service gets these variables of backend\/.env/);
  });

  it('gets no note if no build copies it', async () => {
    const { said, config } = await moveIn(
      { api },
      { ...FILES, 'backend/Dockerfile': 'FROM node\nCOPY src .', '.env': 'A=1' },
    );
    assert.doesNotMatch(said, /now keeps/);
    assert.doesNotMatch(config, /backend\/.env/);
  });

  it("keeps init's note if the build is unknown", async () => {
    assert.match((await moveIn({ api: { build: '.' } }, { '.env': 'A=1' })).said, /now keeps .env.*If api reads/);
    const outside = await moveIn(APPS, { '.env': 'A=1', Dockerfile: 'FROM node\nCOPY . .' });
    assert.match(outside.said, /now keeps .env.*If a service reads/);
  });
});

it('nobody asks for an external network that no deployed service joins', async () => {
  const services = { ...APPS, tool: { image: 'tool:1', profiles: ['tools'], networks: ['edge'] } };
  const networks = { edge: { external: true }, proxy: { external: { name: 'shared' } } };
  const { said, config } = await initAndConfig({ 'compose.yaml': stringify({ services, networks }) });
  assert.doesNotMatch(said + config, /external network/);
});
