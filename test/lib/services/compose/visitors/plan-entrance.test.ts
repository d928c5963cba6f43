import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { chooseEntryService } from '../../../../../lib/services/commands/init/choose-service.ts';
import { readServiceFacts } from '../../../../../lib/services/commands/init/read-services.ts';
import { readProject } from '../../../../../lib/services/compose/read/project.ts';
import { bundleOf } from '../../samples.ts';

type Files = Readonly<Record<string, string>>;

/** @returns the URLs that `init` offers without a question, after checking that `config` proposes the same services */
async function offered(services: object, texts: Files = {}): Promise<readonly string[]> {
  const compose = JSON.stringify({ services });
  const read = async (path: string) => {
    const text = path === '/shop/compose.yaml' ? compose : texts[path.replace('/shop/', '')];
    return text === undefined ? undefined : Buffer.from(text);
  };
  const { tree, files } = await readProject({ paths: ['/shop/compose.yaml'], stack: 'shop', environment: {}, read });
  const facts = await readServiceFacts(tree, files);
  const { offered: addresses = [], doubt, plan } = chooseEntryService(facts);
  const { warnings } = await bundleOf(compose, { files: texts });
  // The lines for a proxy with an IP list are commented out.
  const entry = plan?.kind === 'keep' ? /^ {2}(?:# )?(\w+):$/gm : /^ {2}(\w+):$/gm;
  const proposed = [...warnings.join('\n').matchAll(entry)].map(([, name]) => name);
  assert.deepEqual(proposed.toSorted(), addresses.map(({ service }) => service.name).toSorted(), warnings.join());
  if (plan?.kind === 'keep' && (plan.reason ?? doubt) !== undefined) return [`keep: ${plan.reason}`];
  if (doubt !== undefined) return [];
  return addresses.map(({ service, hosts, path, port }) => `${hosts}${path} ${service.name}:${port}`);
}

const APPS = { web: { image: 'web' }, api: { image: 'api' } };
const BOTH = ['a.org web:3000', 'a.org/api api:8000'];
const WEB_PORTS = ['80:80', '443:443'];
const SOCKET = '/var/run/docker.sock:/var/run/docker.sock:ro';

describe('Caddy with its own certificates', () => {
  const caddy = { image: 'caddy:2', ports: WEB_PORTS, volumes: ['./Caddyfile:/etc/caddy/Caddyfile:ro'] };
  const withSite = (more: string) =>
    offered(
      { caddy, ...APPS },
      { Caddyfile: `a.org {\n${more}\nhandle /api/* {\nreverse_proxy api:8000\n}\nreverse_proxy web:3000\n}` },
    );

  it('is replaced if it only routes', async () => {
    assert.deepEqual(await withSite('encode gzip\ntls a@a.org\nlog {\noutput stdout\n}'), BOTH);
    const harmless = 'header {\nX-Frame-Options DENY\n-Server\n}\nrequest_body {\nmax_size 9MB\n}';
    assert.deepEqual(await withSite(harmless), BOTH);
    const redirect = 'http://a.org {\nredir https://{host}{uri}\n}\na.org {\nreverse_proxy web:3000\n}';
    assert.deepEqual(await offered({ caddy, ...APPS }, { Caddyfile: redirect }), [BOTH[0]]);
    const files = { Caddyfile: '{\nemail a@a.org\n}\n{$SITE}\nreverse_proxy web:3000', 'caddy.env': 'SITE=a.org' };
    assert.deepEqual(await offered({ caddy: { ...caddy, env_file: 'caddy.env' }, ...APPS }, files), ['a.org web:3000']);
    const command = 'caddy reverse-proxy --from a.org --to web:3000';
    assert.deepEqual(await offered({ caddy: { ...caddy, volumes: [], command }, ...APPS }), ['a.org web:3000']);
  });

  for (const [more, reason] of Object.entries({
    'handle /media/* {\nfile_server\n}': /file_server/,
    'basic_auth {\nann HASH\n}': /basic_auth/,
    'forward_auth login:9091': /forward_auth/,
    '@out not client_ip 10.0.0.0/8\nabort @out': /other settings/,
    'respond /admin* 403': /respond/,
    'tls {\nclient_auth {\nmode require\n}\n}': /client_auth/,
    'import private': /import/,
    'handle /a/* {\nheader -Server\n}': /handle/,
    'header Access-Control-Allow-Origin *': /header/,
    'redir /old https://b.org': /redir/,
    'handle /admin/* {\n}': /handle/,
    'handle_path /v1/* {\nreverse_proxy api:8000\n}': /handle_path/,
    'reverse_proxy /v1/* api:8000': /api has more ports or paths/,
    'reverse_proxy /api/old/* web:3000': /web has more ports or paths/,
    'reverse_proxy /blog/* blog.example.com': /also leads to blog.example.com/,
    'reverse_proxy /api/* api:8000 {\nheader_up Authorization secret\n}': /header_up/,
  })) {
    it(`stays with ${more.split('\n')[0]}`, async () =>
      assert.match((await withSite(more)).join(), new RegExp(`^keep: .*${reason.source}`)));
  }

  it('is not gone around without a question if it serves only a private network', async () => {
    assert.deepEqual(await offered({ caddy, ...APPS }, { Caddyfile: 'wiki.lan\nreverse_proxy web:3000' }), []);
  });

  it('stays if its Caddyfile is on the old server', async () => {
    const volumes = ['/etc/caddy/Caddyfile:/etc/caddy/Caddyfile:ro'];
    assert.deepEqual(await offered({ caddy: { ...caddy, volumes }, ...APPS }), [
      'keep: its settings are not all known',
    ]);
  });
});

describe('nginx with certbot', () => {
  const nginx = { image: 'nginx', ports: WEB_PORTS, volumes: ['./a.conf:/etc/nginx/conf.d/a.conf:ro'] };
  const withServer = (more: string, volumes: readonly string[] = []) =>
    offered(
      { nginx: { ...nginx, volumes: [...nginx.volumes, ...volumes] }, certbot: { image: 'certbot/certbot' }, ...APPS },
      {
        'a.conf': `upstream pages { server web:3000; }
          server { listen 80; server_name a.org;
            location /.well-known/acme-challenge/ { root /var/www/certbot; }
            location / { return 301 https://$host$request_uri; } }
          server { listen 443 ssl; server_name a.org; ssl_certificate a.pem; ${more}
            location /api/ { proxy_pass http://api:8000; proxy_set_header X-Forwarded-Proto $scheme; }
            location / { proxy_pass http://pages; } }`,
      },
    );

  it('is replaced if it only routes', async () => assert.deepEqual(await withServer(''), BOTH));

  it("is replaced with security headers, and with certbot's own redirect", async () => {
    const headers = 'add_header Strict-Transport-Security "max-age=9; preload"; proxy_set_header X-Forwarded-Ssl on;';
    assert.deepEqual(await withServer(headers), BOTH);
    const settings = `server { if ($host = a.org) { return 301 https://$host$request_uri; } listen 80; return 404; }
      server { listen 443 ssl; server_name a.org; location / { proxy_pass http://web:3000; } }`;
    const services = { nginx, certbot: { image: 'certbot/certbot' }, ...APPS };
    assert.deepEqual(await offered(services, { 'a.conf': settings }), [BOTH[0]]);
  });

  for (const [more, reason] of Object.entries({
    'location /static/ { alias /srv/; }': 'alias',
    'location /static/ { }': 'location',
    'location /a/ { add_header X-Frame-Options DENY; }': 'location',
    'location ~ ^/v1 { proxy_pass http://api:8000; }': 'location',
    'location /v1/ { proxy_pass http://api:8000/; }': 'proxy_pass',
    'location /admin { deny all; }': 'deny',
    'location /admin { return 404; }': 'return',
    'add_header Access-Control-Allow-Origin *;': 'add_header',
    'if ($host = a.org) { return 301 https://$host$request_uri; }': 'if',
    'location /a/ { return 301 https://$host$request_uri; proxy_pass http://pages; }': 'return',
    'auth_basic staff;': 'auth_basic',
    'ssl_verify_client on;': 'ssl_verify_client',
    'limit_req zone=all;': 'limit_req',
    'include snippets/a.conf;': 'include',
    'listen 10.0.0.1:443;': 'listen',
  })) {
    it(`stays with ${more}`, async () =>
      assert.deepEqual(await withServer(more), [`keep: its settings do more than route requests (${reason})`]));
  }

  it('stays if the old server has more of its settings', async () => {
    const volumes = ['/etc/shop/nginx.conf:/etc/nginx/nginx.conf:ro'];
    assert.deepEqual(await withServer('', volumes), ['keep: its settings are not all known']);
  });
});

describe('Traefik', () => {
  const traefik = { image: 'traefik:v3', ports: WEB_PORTS, volumes: [SOCKET], command: ['--providers.docker'] };
  const route = (name: string, rule: string, port: number, ...more: readonly string[]) => ({
    image: name,
    labels: [`routers.${name}.rule=${rule}`, `services.${name}.loadbalancer.server.port=${port}`, ...more].map(
      (label) => `traefik.http.${label}`,
    ),
  });
  const web = (...more: readonly string[]) => route('web', 'Host(`a.org`)', 3000, ...more);
  const api = (...more: readonly string[]) => route('api', 'PathPrefix(`/api`)', 8000, ...more);
  const using = (router: string, middleware: string) => [
    `routers.${router}.middlewares=m`,
    `middlewares.m.${middleware}`,
  ];
  const withOptions = (...options: readonly string[]) => ({ ...traefik, command: [...traefik.command, ...options] });

  it('is replaced for all its routes', async () => {
    assert.deepEqual(await offered({ traefik, api: api(), web: web(...using('web', 'compress=true')) }), BOTH);
  });

  it('is replaced although its dashboard or a tool has a password, and the tool gets no URL', async () => {
    const auth = using('adminer', 'basicauth.users=a');
    const adminer = route('adminer', 'Host(`a.org`) && PathPrefix(`/db`)', 8080, ...auth);
    const dashboard = ['rule=Host(`a.org`) && PathPrefix(`/t`)', 'service=api@internal', 'middlewares=m'];
    const labels = dashboard.map((label) => `traefik.http.routers.t.${label}`);
    const grafana = route('grafana', 'Host(`b.org`)', 3000);
    assert.deepEqual(await offered({ traefik: { ...traefik, labels }, web: web(), adminer, grafana }), [BOTH[0]]);
  });

  const guardInFile = 'http: { routers: { a: { rule: PathPrefix(`/admin`), service: web@docker, middlewares: [m] } } }';
  const mounting = (volume: string, ...options: readonly string[]) => ({
    ...withOptions(...options),
    volumes: [SOCKET, volume],
  });
  const FILE = '--providers.file.directory=/rules';
  for (const [what, services] of Object.entries({
    'a web server that leads to an admin tool': {
      web: { ...web(), image: 'nginx', depends_on: ['prometheus'] },
      prometheus: { image: 'prom/prometheus' },
    },
    'a rate limit': { web: web(...using('web', 'ratelimit.average=5')) },
    'a kind of middleware that is unknown': { web: web(...using('web', 'jwt.key=a')) },
    'a password for another service at the same host': { api: api(...using('api', 'basicauth.users=a')) },
    'a path that leads nowhere': {
      web: web('routers.no.rule=PathPrefix(`/metrics`)', 'routers.no.service=noop@internal'),
    },
    'other paths for each host': { web: route('web', 'Host(`a.org`) || Host(`b.org`) && PathPrefix(`/b`)', 80) },
    'a middleware on the entry point': { traefik: withOptions('--entrypoints.web.http.middlewares', 'office@file') },
    "Traefik 1's password on the entry point": { traefik: withOptions('--entryPoints=Name:http Auth.Basic.Users:a') },
    'a private entry point': {
      traefik: { ...withOptions('--entrypoints.vpn.address=:81'), ports: ['80:80', '10.8.0.1:81:81'] },
      web: web('routers.web.entrypoints=vpn'),
    },
    'a guarded router in a file': { traefik: mounting('./a.yml:/rules/a.yml:ro', FILE) },
    'a file that is no YAML': { traefik: mounting('./broken.yml:/rules/a.yml:ro', FILE) },
    'rules on the old server': { traefik: mounting('/etc/rules:/rules:ro', FILE) },
    'settings on the old server': { traefik: mounting('/etc/traefik:/etc/traefik:ro') },
    'settings in its image': { traefik: { ...traefik, command: [] } },
  })) {
    it(`is not gone around with ${what}`, async () => {
      assert.deepEqual(
        await offered({ traefik, web: web(), ...services }, { 'a.yml': guardInFile, 'broken.yml': 'a: [' }),
        [],
      );
    });
  }

  it('stays if it asks the Swarm, and one of its routes has a password', async () => {
    const command = ['--providers.swarm', '--certificatesresolvers.le.acme.email=a'];
    const inSwarm = ({ image, labels }: ReturnType<typeof web>) => ({ image, deploy: { labels } });
    const services = { traefik: { ...traefik, command }, web: inSwarm(web()), api: inSwarm(api()) };
    assert.deepEqual(await offered(services), BOTH);
    const guarded = inSwarm(web(...using('web', 'basicauth.users=a')));
    assert.deepEqual(await offered({ ...services, web: guarded }), [
      'keep: web would lose the password of the middleware m',
    ]);
  });

  it('is not gone around without a question if it has no public port', async () => {
    const local = { ...traefik, ports: ['127.0.0.1:80:80'] };
    assert.deepEqual(await offered({ traefik: local, web: web() }), []);
    assert.deepEqual(await offered({ traefik: local, web: { ...web(), ports: ['3000:3000'] } }), [BOTH[0]]);
  });

  it('is not gone around without a question if it is outside the files', async () => {
    assert.deepEqual(await offered({ web: web('routers.web.entrypoints=web-secure,vpn'), api: api() }), []);
    const onVpn = route('ops', 'Host(`ops.a.org`)', 80, 'routers.ops.entrypoints=vpn');
    const onLan = route('wiki', 'Host(`wiki.lan`)', 80);
    assert.deepEqual(await offered({ web: web(), ops: onVpn, wiki: onLan }), []);
    assert.deepEqual(await offered({ web: web('routers.web.middlewares=office@file') }), []);
    assert.deepEqual(await offered({ wiki: { ...onLan, ports: ['80:80'] } }), ['wiki.lan wiki:80']);
  });

  it('prefers a public host to an internal one for the main site', async () => {
    const services = { traefik, web: route('web', 'Host(`web.lan`)', 80), shop: route('shop', 'Host(`a.org`)', 80) };
    assert.deepEqual(await offered(services), ['a.org shop:80', 'web.lan web:80']);
  });
});

describe('nginx-proxy', () => {
  const services = (volume: string) => ({
    proxy: { image: 'nginxproxy/nginx-proxy', ports: WEB_PORTS, volumes: [SOCKET, volume] },
    web: { image: 'web', env_file: 'web.env' },
  });
  const files = {
    'web.env': 'VIRTUAL_HOST=a.org\nVIRTUAL_PORT=3000',
    'vhost.d/a.org': 'deny all;',
    'size.conf': 'client_max_body_size 9m; add_header X-Frame-Options DENY;',
    office: 'deny all;',
    uploads: 'client_max_body_size 9m;',
  };

  it('is replaced unless its own settings do more, or are unknown', async () => {
    assert.deepEqual(await offered(services('./size.conf:/etc/nginx/conf.d/size.conf:ro'), files), [BOTH[0]]);
    assert.deepEqual(await offered(services('./vhost.d/a.org:/etc/nginx/vhost.d/a.org:ro'), files), []);
    assert.deepEqual(await offered(services('/etc/vhosts:/etc/nginx/vhost.d:ro'), files), []);
  });

  it('is replaced if a fresh clone lacks the folder for its generated settings', async () => {
    assert.deepEqual(await offered(services('./generated:/etc/nginx/vhost.d'), files), [BOTH[0]]);
  });

  it('is judged by files that have the name of settings only in the container, or are not read', async () => {
    assert.deepEqual(await offered(services('./uploads:/etc/nginx/vhost.d/a.org:ro'), files), [BOTH[0]]);
    assert.deepEqual(await offered(services('./office:/etc/nginx/vhost.d/a.org:ro'), files), []);
    assert.deepEqual(await offered(services('./office:/app/nginx.tmpl:ro'), files), []);
  });
});

describe('caddy-docker-proxy', () => {
  const services = (own: object, others: object = {}) => ({
    proxy: { image: 'lucaslorentz/caddy-docker-proxy', ports: WEB_PORTS, volumes: [SOCKET], labels: others },
    web: { image: 'web', labels: { caddy: 'a.org', 'caddy.reverse_proxy': '{{upstreams 3000}}', ...own } },
  });

  it('is replaced unless any labels for the host do more', async () => {
    assert.deepEqual(await offered(services({ 'caddy.encode': 'gzip' }, { 'caddy.email': 'a@a.org' })), [BOTH[0]]);
    assert.deepEqual(await offered(services({ 'caddy.file_server': '/media/*' })), []);
    assert.deepEqual(await offered(services({}, { caddy: 'a.org', 'caddy.basic_auth.ann': 'HASH' })), []);
  });
});
