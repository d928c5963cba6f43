import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { parse, stringify } from 'yaml';
import { project } from './project.ts';

type Files = Readonly<Record<string, string>>;

const BALANCER = ['--domain=a.org', '--zone=Z0123'];
const ports = ['80:80', '443:443'];
const web = { image: 'web:1' };

async function moveIn(services: object, files: Files, ...options: readonly string[]) {
  const compose = stringify({ services }, { aliasDuplicateObjects: false });
  const made = await project({ 'compose.yaml': compose, ...files }, { options: [] });
  const init = async (...words: readonly string[]) => {
    const { exit, said } = await made.init('--yes', '--no-check', ...words);
    assert.equal(exit, 0, said);
    const written = parse(made.read('compose.yaml'));
    const labels = Object.entries<{ deploy?: { labels?: object } }>(written.services).flatMap(([name, { deploy }]) =>
      deploy?.labels && 'everswarm.host' in deploy.labels ? [[name, Object.values(deploy.labels).join(' ')]] : [],
    );
    return { output: said, said: said.replace(/\s+/g, ' '), labels: Object.fromEntries(labels), written };
  };
  return { ...made, ...(await init(...options)), again: init };
}

describe('an nginx that ends HTTPS, and does more than route', () => {
  const site = (more = '', folder = '/etc/nginx/certs') => `server { listen 80; return 301 https://$host$request_uri; }
server {
  listen 443 ssl http2;
  server_name a.org;
  ssl_certificate ${folder}/fullchain.pem;
  ssl_certificate_key ${folder}/privkey.pem;
  ${more}
  location /admin { auth_basic staff; proxy_pass http://web:8000; }
  location / { proxy_pass http://web:8000; }
}`;
  const settings = './a.conf:/etc/nginx/conf.d/a.conf:ro';
  const nginx = { image: 'nginx:1', ports, volumes: [settings, './certs:/etc/nginx/certs:ro'] };
  const withSite = (more?: string) => ({ 'a.conf': site(more), 'certs/fullchain.pem': 'a', 'certs/privkey.pem': 'b' });

  it('gets the URL at its port for HTTPS, and its settings stay as they are', async () => {
    const { labels, read } = await moveIn({ nginx, web }, withSite(), ...BALANCER);
    assert.deepEqual(labels, { nginx: 'a.org 443 https' });
    assert.equal(read('a.conf'), site());
  });

  it('gets it at another port of the container, if visitors reached that one', async () => {
    const files = { ...withSite(), 'a.conf': site().replace('443 ssl', '8443 ssl') };
    const { labels } = await moveIn(
      { nginx: { ...nginx, ports: ['80:8080', '443:8443'] }, certbot: { image: 'certbot/certbot' }, web },
      files,
      ...BALANCER,
    );
    assert.deepEqual(labels, { nginx: 'a.org 8443 https' });
  });

  for (const [what, services, more] of [
    ['its HTTPS was only on a VPN', { nginx: { ...nginx, ports: ['80:80', '100.64.0.1:443:443'] }, web }, ''],
    ['it leads to a tool', { nginx, web, db: { image: 'adminer' } }, 'location /db { proxy_pass http://db; }'],
    ['the app has an IP list', { nginx, web: { ...web, environment: { ALLOWED_IPS: '10.0.0.0/8' } } }, ''],
    [
      'an upstream has an IP list',
      { nginx, web, api: { ...web, environment: { ALLOWED_IPS: '10.0.0.0/8' } } },
      '} upstream app { server api; } server {',
    ],
    [
      "only another server reads the visitor's address",
      { nginx, web },
      'set_real_ip_from 10.0.0.0/8; real_ip_header X-Forwarded-For; } server { allow 10.0.0.0/8; deny all;',
    ],
    ['it includes an unknown file', { nginx, web }, 'include /etc/nginx/team.inc;'],
  ] as const) {
    it(`gets none by itself if ${what}`, async () => {
      assert.deepEqual((await moveIn(services, withSite(more), ...BALANCER)).labels, {});
    });
  }

  it("gets it at its site's plain port if HTTPS is only for the administration", async () => {
    const files = { 'a.conf': 'server { listen 80; root /www; } server { listen 8443 ssl; root /admin; }' };
    for (const admin of ['8443:8443', '127.0.0.1:8443:8443', '127.0.0.1:443:8443']) {
      const services = { nginx: { ...nginx, volumes: [settings], ports: ['80:80', admin] } };
      assert.deepEqual((await moveIn(services, files, ...BALANCER)).labels, { nginx: 'a.org 80' });
    }
  });

  it('gets none by itself if it serves only a private network', async () => {
    const files = { ...withSite(), 'a.conf': site().replace('a.org', 'wiki.lan') };
    assert.deepEqual((await moveIn({ nginx, web }, files, ...BALANCER)).labels, {});
  });

  for (const check of [
    'allow 10.0.0.0/8; deny all;',
    'limit_req_zone $binary_remote_addr zone=a:1m rate=1r/s;',
    'auth_request /login;',
    'set $who $remote_addr;',
  ]) {
    it(`gets none with \`${check}\`, not even with --service, until the printed edit is made`, async () => {
      const { labels, said, again, folder } = await moveIn({ nginx, web }, withSite(check), ...BALANCER);
      assert.deepEqual(labels, {});
      assert.deepEqual((await again('--service=nginx')).labels, {});
      const [, edit] = /add `(set_real_ip_from[^`]+)`/.exec(said) ?? [];
      writeFileSync(join(folder, 'a.conf'), site(`${edit} ${check}`));
      assert.deepEqual((await again('--service=nginx')).labels, { nginx: 'a.org 443 https' });
    });
  }

  it('is told the line that refuses the load balancer', async () => {
    const { labels, said } = await moveIn({ nginx, web }, withSite('ssl_verify_client on;'), ...BALANCER);
    assert.deepEqual(labels, {});
    assert.match(said, /a\.conf:7: delete `ssl_verify_client on;`/);
  });

  it("says that the app no longer gets the visitor's address, only if nginx passed it on", async () => {
    const sayings = await Promise.all(
      ['proxy_set_header X-Real-IP $remote_addr;', ''].map((more) =>
        moveIn({ nginx, web }, withSite(more), ...BALANCER),
      ),
    );
    assert.deepEqual(
      sayings.map(({ said }) => said.includes('pass a private IP address on')),
      [true, false],
    );
  });

  for (const source of ['./certbot/conf', 'letsencrypt', '/etc/letsencrypt']) {
    it(`gets the URL once the printed commands have replaced certbot's files in ${source}`, async () => {
      const mount = `${source}:/etc/letsencrypt`;
      const services = {
        nginx: { ...nginx, volumes: [settings, `${mount}:ro`], depends_on: ['certbot'] },
        certbot: { image: 'certbot/certbot', volumes: [mount] },
        web,
      };
      const more = 'include /etc/letsencrypt/options-ssl-nginx.conf; ssl_dhparam /etc/letsencrypt/ssl-dhparams.pem;';
      const live = 'certbot/conf/live/a.org';
      const files = {
        'a.conf': site(more, '/etc/letsencrypt/live/a.org'),
        ...{ [`${live}/fullchain.pem`]: 'a', [`${live}/privkey.pem`]: 'b' },
      };
      const first = await moveIn(services, files, ...BALANCER);
      assert.deepEqual(first.labels, {});
      assert.doesNotMatch(first.read('compose.yaml'), /: volume/);

      const commands = first.output.match(/^ +(mkdir|openssl|echo) .*/gm) ?? [];
      execFileSync('sh', ['-ec', commands.join('\n')], { cwd: first.folder, stdio: 'pipe' });
      const [, words = ''] = /^ +everswarm init (.*)/m.exec(first.output) ?? [];
      const second = await first.again(...words.split(' '));
      assert.deepEqual(second.labels, { nginx: 'a.org 443 https' });
      assert.doesNotMatch(second.said, /can't start/);

      const paths = ['compose.yaml', 'compose.cluster.yaml'].flatMap((name) => ['-f', join(first.folder, name)]);
      const config = await first.cli.run('config', ...paths);
      assert.equal(config.exit, 0, config.notes.join('\n'));
      const { services: deployed } = parse(config.out.join('\n'));
      assert.deepEqual(Object.keys(deployed), ['nginx', 'web']);
      assert.match(JSON.stringify(deployed.nginx), /live\/a\.org\/privkey\.pem/);
    });
  }
});

describe('a Caddy that gets its own certificates, and does more than route', () => {
  const caddy = {
    image: 'caddy:2',
    ports: [...ports, '443:443/udp'],
    volumes: ['./Caddyfile:/etc/caddy/Caddyfile:ro'],
  };
  const site = (more = '', hosts = 'a.org, www.a.org') => ({
    Caddyfile: `# the shop\n${hosts} {\n\tfile_server /media/*\n\t${more}\n\treverse_proxy web:8000\n}\n`,
  });

  it("takes the ports of one machine, where it sees the visitors' addresses", async () => {
    const { labels, written, read } = await moveIn({ caddy, web }, site());
    assert.deepEqual(labels, { caddy: 'a.org,www.a.org' });
    assert.deepEqual(written.services.caddy.ports, [
      { target: 80, published: 80, mode: 'host' },
      { target: 443, published: 443, mode: 'host' },
      { target: 443, published: 443, protocol: 'udp', mode: 'host' },
    ]);
    assert.equal(read('Caddyfile'), site().Caddyfile);
    assert.match(read('swarm.yaml'), /flavor: \[swarm-manager, .*web-ports\]\n.*\[10\.42\.0\.10\]/);
    assert.doesNotMatch(read('swarm.yaml'), /^ingress/m);
  });

  it('keeps the variables and the long form of its ports', async () => {
    const own = {
      ...caddy,
      ports: [`\${HTTP:-80}:80`, { target: 443, published: `\${HTTPS:-443}` }, '127.0.0.1:2019:2019'],
    };
    const { written, said } = await moveIn({ caddy: own, web }, site());
    assert.deepEqual(written.services.caddy.ports, [
      { target: 80, published: `\${HTTP:-80}`, mode: 'host' },
      { target: 443, published: `\${HTTPS:-443}`, mode: 'host' },
      '127.0.0.1:2019:2019',
    ]);
    assert.match(said, /- - \$\{HTTP:-80\}:80/);
  });

  it("gets no URL for a domain that it doesn't serve, and gets it once it does", async () => {
    const { labels, said, again, folder } = await moveIn({ caddy, web }, site('', 'localhost'), '--domain=b.org');
    assert.deepEqual(labels, {});
    const [, words = ''] = /everswarm init (--service caddy --domain b.org --certificate caddy)/.exec(said) ?? [];
    assert.deepEqual((await again(...words.split(' '))).labels, {});
    writeFileSync(join(folder, 'Caddyfile'), site('', 'b.org').Caddyfile);
    assert.deepEqual((await again(...words.split(' '))).labels, { caddy: 'b.org' });
  });

  it('gets no URL if its HTTPS was not open to everybody', async () => {
    for (const https of [
      '127.0.0.1:443:443',
      '100.64.0.1:443:443',
      { host_ip: '100.64.0.1', target: 443, published: 443 },
    ])
      assert.deepEqual((await moveIn({ caddy: { ...caddy, ports: ['80:80', https] }, web }, site())).labels, {});
  });

  it('gets host ports in each form, and nothing is written if its ports are shared through an anchor', async () => {
    const forms = ['80:80', '[::]:80:80', { target: 443, published: 443, mode: 'ingress' }];
    const { written } = await moveIn({ caddy: { ...caddy, ports: forms }, web }, site());
    assert.deepEqual(
      written.services.caddy.ports.map(({ mode }: { mode: string }) => mode),
      ['host', 'host', 'host'],
    );
    const files = { ...site(), 'compose.yaml': stringify({ 'x-ports': caddy.ports, services: { caddy, web } }) };
    const { init, all } = await project(files, { options: [] });
    assert.match((await init('--yes', '--no-check')).said, /mode: host/);
    assert.deepEqual(all(), files);
  });

  it('gets no URL with an IP list', async () => {
    const { labels, said } = await moveIn({ caddy, web }, site('@team remote_ip private_ranges'));
    assert.deepEqual(labels, {});
    assert.match(said, /write `client_ip` instead of `remote_ip`/);
  });

  it('is not told to delete the block that checks client certificates', async () => {
    const { labels, said } = await moveIn({ caddy, web }, site('tls {\nclient_auth {\n}\n}'), ...BALANCER);
    assert.deepEqual(labels, {});
    assert.doesNotMatch(said, /delete the block/);
  });

  for (const options of [BALANCER, [...BALANCER, '--machines=3']]) {
    it(`gets the exact edit for the load balancer of ${options.join(' ')}`, async () => {
      const { labels, said, again, folder } = await moveIn({ caddy, web }, site('tls me@a.org'), ...options);
      assert.deepEqual(labels, {});
      assert.match(
        said,
        /Caddyfile:2: write `http:\/\/a.org, http:\/\/www.a.org \{` Caddyfile:4: delete the line `tls`/,
      );
      writeFileSync(join(folder, 'Caddyfile'), site('', 'http://a.org, http://www.a.org').Caddyfile);
      const second = await again('--service=caddy');
      assert.deepEqual(second.labels, { caddy: 'a.org,www.a.org 80' });
      assert.doesNotMatch(second.said, /serves HTTPS itself/);
    });
  }
});

describe('a Traefik that is set up for a Swarm, and checks a password', () => {
  const traefik = {
    image: 'traefik:v3',
    ports,
    command: ['--providers.swarm', '--certificatesresolvers.le.acme.tlschallenge=true'],
    volumes: ['/var/run/docker.sock:/var/run/docker.sock:ro'],
    deploy: { placement: { constraints: ['node.role==manager'] } },
  };
  const labelsWith = (middleware: string) =>
    ['routers.web.rule=Host(`a.org`)', 'routers.web.middlewares=team', `middlewares.team.${middleware}`].map(
      (label) => `traefik.http.${label}`,
    );
  const moveInWith = (service: object) => moveIn({ traefik, web: { ...web, ...service } }, {}, ...BALANCER);

  it('gets the URL', async () => {
    const { labels } = await moveInWith({ deploy: { labels: labelsWith('basicauth.users=a:b') } });
    assert.deepEqual(labels, { traefik: 'a.org 443 https' });
  });

  it("gets none if it can't find the labels, or if a login service may trust private addresses", async () => {
    assert.deepEqual((await moveInWith({ labels: labelsWith('basicauth.users=a:b') })).labels, {});
    assert.deepEqual((await moveInWith({ deploy: { labels: labelsWith('forwardauth.address=http://a') } })).labels, {});
    const list = [...labelsWith('ipallowlist.sourcerange=10.0.0.0/8'), ...labelsWith('ipallowlist.ipstrategy.depth=0')];
    assert.deepEqual((await moveInWith({ deploy: { labels: [...new Set(list)] } })).labels, {});
  });
});
