import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { initAndConfig } from './project.ts';

const TRAEFIK = `services:
  traefik:
    image: traefik:v3
    command: [--providers.docker, --certificatesresolvers.le.acme.tlschallenge=true]
    ports: ["80:80", "443:443"]
    volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro"]
`;

function routed(name: string, rule: string, ...more: readonly string[]): string {
  const labels = [`routers.${name}.rule=${rule}`, `services.${name}.loadbalancer.server.port=3000`, ...more];
  return `  ${name}:\n    image: ${name}:1\n    labels:\n${labels.map((label) => `      - traefik.http.${label}\n`).join('')}`;
}

const DOMAIN = `\${DOMAIN:-localhost}`;
const SITES = [
  routed('api', `Host(\`${DOMAIN}\`) && PathPrefix(\`/api\`)`),
  routed('web', `Host(\`${DOMAIN}\`)`),
  routed('blog', `Host(\`blog.${DOMAIN}\`)`),
].join('');

describe('init with a proxy that only routes', () => {
  it('writes all routes with their variables, and leaves the proxy for the old server', async () => {
    const { said, config, labels, spec } = await initAndConfig(
      { 'compose.yaml': TRAEFIK + SITES, '.env': 'DOMAIN=a.org' },
      '--zone=Z0123',
    );
    assert.deepEqual(labels, { api: `${DOMAIN} /api 3000`, web: `${DOMAIN} 3000`, blog: `blog.${DOMAIN} 3000` });
    assert.deepEqual(spec().ingress, { domain: 'a.org', zone: 'Z0123', apex: true });
    assert.match(said, /the service api with its port 3000, at a.org, below \/api/);
    assert.match(said, /without: \[traefik\].*The cluster runs without traefik/);
    assert.doesNotMatch(config, /warning|closed/);
  });

  it('moves local hosts to the chosen domain', async () => {
    const { labels } = await initAndConfig({ 'compose.yaml': TRAEFIK + SITES }, '--domain=b.org');
    assert.deepEqual(labels, { api: 'b.org /api 3000', web: 'b.org 3000', blog: 'blog.b.org 3000' });
  });

  it('moves public hosts to another domain that the user chooses', async () => {
    const files = { 'compose.yaml': TRAEFIK + SITES, '.env': 'DOMAIN=a.org' };
    const { labels } = await initAndConfig(files, '--domain=b.org');
    assert.deepEqual(labels, { api: 'b.org /api 3000', web: 'b.org 3000', blog: 'blog.b.org 3000' });
  });

  it("gives the main site the load balancer's name without a domain, and names the other site", async () => {
    const { labels, said } = await initAndConfig({ 'compose.yaml': TRAEFIK + SITES });
    assert.deepEqual(labels, { api: '* /api 3000', web: '* 3000' });
    assert.match(said, /The routes to blog get no address.*blog.example.com/);
    assert.doesNotMatch(said, /runs without/);
  });

  it('names a host that the certificate misses, and headers that are lost', async () => {
    const headers = ['routers.web.middlewares=safe', 'middlewares.safe.headers.framedeny=true'];
    const { said } = await initAndConfig({
      'compose.yaml': TRAEFIK + routed('web', 'Host(`a.org`) || Host(`b.com`)', ...headers),
    });
    assert.match(said, /bypasses the proxy, and so the middleware safe.*certificate for a.org doesn't cover b.com/);
  });

  it("writes an outside proxy's routes only with --service, and says what it can't see", async () => {
    const files = { 'compose.yaml': `services:\n${SITES}` };
    assert.match((await initAndConfig(files, '--domain=b.org')).said, /everswarm init --service web,blog,api /);
    const { labels, said } = await initAndConfig(files, '--domain=b.org', '--service=web,blog,api');
    assert.deepEqual(labels, { api: 'b.org /api 3000', web: 'b.org 3000', blog: 'blog.b.org 3000' });
    assert.match(said, /is not in the Compose files, so `init` can't see its own settings, such as a password/);
    assert.deepEqual((await initAndConfig(files, '--service=web,api')).labels, { api: '* /api 3000', web: '* 3000' });
  });
});

describe('init with routes that are not the whole story', () => {
  const labelsOf = async (compose: string, files = {}) =>
    (await initAndConfig({ 'compose.yaml': compose, ...files })).labels;

  it('gives the URL to a frontend that has its own port and no route', async () => {
    const frontend = '  frontend:\n    image: f\n    ports: ["3000:3000"]\n';
    assert.deepEqual(await labelsOf(TRAEFIK + frontend + routed('api', 'Host(`api.a.org`)')), { frontend: '*' });
  });

  it("doesn't go around the project's nginx because of labels for another proxy", async () => {
    const nginx = 'services:\n  nginx:\n    image: nginx\n    ports: ["80:80"]\n';
    assert.deepEqual(await labelsOf(nginx + routed('app', 'Host(`a.org`)')), { nginx: '*' });
  });

  it('gives the URL to the service with the public port if all services share VIRTUAL_HOST', async () => {
    const compose = `services:
  web:
    image: a
    env_file: app.env
    ports: ["8000:8000"]
  worker: { image: a, env_file: app.env }
`;
    assert.deepEqual(await labelsOf(compose, { 'app.env': 'VIRTUAL_HOST=a.org' }), { web: '*' });
  });

  it('gives a site its URL, and names its route to a second port', async () => {
    const socket = [
      'routers.ws.rule=PathPrefix(`/ws`)',
      'routers.ws.service=ws',
      'services.ws.loadbalancer.server.port=81',
    ];
    const { labels, said } = await initAndConfig({
      'compose.yaml': TRAEFIK + routed('web', 'Host(`a.org`)', ...socket),
    });
    assert.deepEqual(labels, { web: 'a.org 3000' });
    assert.match(said, /leaves out its routes for a.org\/ws/);
  });

  it("proposes no example's domain, because nobody could open it", async () => {
    assert.deepEqual(await labelsOf(TRAEFIK + routed('web', 'Host(`www.example.com`)')), { web: '* 3000' });
  });
});

describe('init with Caddy in front', () => {
  const compose = `services:
  caddy:
    image: caddy:2
    ports: ["80:80", "443:443"]
    volumes: ["./Caddyfile:/etc/caddy/Caddyfile:ro"]
  web:
    image: web:1
`;
  const withSite = (more: string) => ({
    'compose.yaml': compose,
    Caddyfile: `a.org {\n${more}\nreverse_proxy web:8000\n}`,
  });

  it('gives the URL to the app, after which `config` has no warning', async () => {
    const { labels, config } = await initAndConfig(withSite(''));
    assert.deepEqual(labels, { web: 'a.org 8000' });
    assert.doesNotMatch(config, /warning|closed/);
  });

  it('names the security headers that the app no longer gets', async () => {
    const { labels, said } = await initAndConfig(withSite('header X-Frame-Options DENY'));
    assert.deepEqual(labels, { web: 'a.org 8000' });
    assert.match(said, /bypasses the proxy, and so the proxy's security headers/);
  });

  it('prints the edit for a load balancer, as `config` does, if Caddy also serves files', async () => {
    const { labels, said, config } = await initAndConfig(withSite('file_server /media/*'));
    assert.deepEqual(labels, {});
    assert.match(said, /Caddyfile:1: write `http:\/\/a.org \{`.* everswarm init --service caddy /);
    assert.match(config, /begin each of its sites with http:.* caddy: deploy: \{ labels: \{ everswarm.host: "a.org", /);
  });

  it('says what is lost if the user chooses the app anyway', async () => {
    const { said } = await initAndConfig(withSite('file_server /media/*'), '--service=web', '--port=8000');
    assert.match(
      said,
      /The address of web bypasses caddy, although its settings do more than route requests \(file_server\)/,
    );
  });
});

describe("other services' public ports", () => {
  const compose = `services:
  frontend: { image: a, ports: ["3000:3000"], depends_on: [api] }
  api: { image: b, ports: ["8000:8000"] }
  mail: { image: c, ports: ["25:25"] }
  db: { image: "postgres:17", ports: ["5432:5432"] }
`;

  it('are named by `init` and by `config`', async () => {
    const { said, config } = await initAndConfig({ 'compose.yaml': compose });
    for (const text of [said, config]) {
      assert.deepEqual(text.match(/\w+: port \d+ stays closed/g), [
        'api: port 8000 stays closed',
        'mail: port 25 stays closed',
      ]);
    }
  });
});

describe("init with a password on Traefik's entry point", () => {
  const proxy = TRAEFIK.replace(/ {4}command.*\n/, '').replace(
    ':ro"]',
    ':ro", "./traefik.toml:/etc/traefik/traefik.toml:ro"]',
  );
  const compose = proxy + routed('web', 'Host(`a.org`)', 'middlewares.team.basicauth.users=team:a');
  const labelsWith = async (rest: string) => {
    const toml = `[providers.docker]\n[entryPoints.web]\naddress = ":80"\n${rest}\n`;
    return (await initAndConfig({ 'compose.yaml': compose, 'traefik.toml': toml })).labels;
  };

  it('gives the site a URL if the entry point has no middleware', async () => {
    assert.deepEqual(Object.keys(await labelsWith('http = { middlewares = [] }')), ['web']);
  });

  for (const [what, rest] of Object.entries({
    'a plain table': '[entryPoints.web.http]\nmiddlewares = ["team@docker"]',
    'an inline table': 'http = { middlewares = ["team@docker"] }',
    'a quoted key': '[entryPoints.web.http]\n"middlewares" = ["team@docker"]',
    'spaces in the header': '[ entryPoints.web.http ]\nmiddlewares = [\n  "team@docker",\n]',
    'a template in a text': 'http.middlewares = ["{{ env "GUARD" }}"]',
    'a template as an item': 'http.middlewares = [\n  {{ env "GUARD" }}\n]',
    'invalid TOML': 'http = { middlewares = ["team@docker"',
  })) {
    it(`gives the site no URL with ${what}`, async () => assert.deepEqual(await labelsWith(rest), {}));
  }
});
