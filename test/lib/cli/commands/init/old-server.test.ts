import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { parse, stringify } from 'yaml';
import { initWithDomain, project } from './project.ts';

/** Runs `init`, and returns what `deploy` would send. `docker compose` must still read the same services. */
async function moveIn(compose: object, ...options: readonly string[]) {
  const text = stringify(compose, { aliasDuplicateObjects: false });
  const made = await initWithDomain({ 'compose.yaml': text }, ...options);
  const withoutOwn = (name: string, value: unknown) =>
    /^(x-everswarm|deploy$|expose$)/.test(name) ? undefined : value;
  assert.equal(JSON.stringify(parse(made.read('compose.yaml')), withoutOwn), JSON.stringify(compose, withoutOwn));
  const config = await made.cli.run('config', '-f', join(made.folder, 'compose.yaml'));
  assert.equal(config.exit, 0, config.notes.join('\n'));
  const sent = parse(config.out.join('\n'));
  const external = Object.keys(sent.networks ?? {}).filter((key) => sent.networks[key]?.external);
  return { ...made, sent, external, warned: config.notes.join(' ').replace(/\s+/g, ' ') };
}

const routed = (...more: readonly string[]) => ({
  image: 'web:1',
  labels: [
    'traefik.http.routers.web.rule=Host(`a.org`)',
    'traefik.http.services.web.loadbalancer.server.port=80',
    ...more,
  ],
});
const traefik = {
  image: 'traefik:v3',
  ports: ['80:80', '443:443'],
  command: ['--providers.docker'],
  volumes: ['/var/run/docker.sock:/var/run/docker.sock:ro', 'acme:/acme'],
  networks: ['edge'],
};
const networks = { edge: { external: true, name: 'proxy' }, data: { external: true } };

describe('the external network of a replaced proxy', () => {
  it("becomes the stack's own, and the cluster runs without the proxy and its volume", async () => {
    const web = { ...routed(), networks: ['edge', 'data'], depends_on: ['traefik'] };
    const { sent, external, said } = await moveIn({ services: { traefik, web }, networks, volumes: { acme: {} } });
    assert.deepEqual(Object.keys(sent.services), ['web']);
    assert.deepEqual(external, ['data']);
    assert.doesNotMatch(JSON.stringify(sent), /acme|"proxy"/);
    assert.deepEqual([...new Set(said.match(/overlay \w+/g))], ['overlay data']);
  });

  for (const [what, web, left] of [
    ['the label names it', { ...routed('traefik.docker.network=proxy'), networks: ['edge', 'data'] }, ['data']],
    ['it is the only one', { ...routed(), networks: ['edge'] }, []],
    ['the service has no other way in', { image: 'web:1', expose: ['80'], networks: ['edge'] }, []],
    ["nothing says which is the proxy's", { ...routed(), networks: ['edge', 'data'] }, ['edge', 'data']],
    ['visitors came through a port', { image: 'web:1', ports: ['127.0.0.1:81:80'], networks: ['data'] }, ['data']],
  ] as const) {
    it(`of another project leaves ${left.join(' and ') || 'nothing'} external if ${what}`, async () => {
      const used = Object.fromEntries(
        Object.entries(networks).filter(([key]) => web.networks.some((one) => one === key)),
      );
      assert.deepEqual((await moveIn({ services: { web }, networks: used }, '--service=web')).external, left);
    });
  }

  it('stays external until the service has its URL', async () => {
    const compose = { services: { web: { ...routed(), networks: ['edge'] } }, networks: { edge: networks.edge } };
    const { external, init, read } = await moveIn(compose);
    assert.deepEqual(external, ['edge']);
    await init('--yes', '--no-check', '--service=web');
    assert.deepEqual(parse(read('compose.yaml'))['x-everswarm'], { stack: 'myshop', own_networks: ['edge'] });
  });

  it('keeps a proxy that a service calls, or that forwards other ports', async () => {
    const web = { ...routed(), networks: ['edge'] };
    for (const services of [
      { traefik, web: { ...web, environment: { API: 'http://traefik/api' } } },
      {
        traefik: { ...traefik, networks: { edge: { aliases: ['a.org'] } } },
        web: { ...web, command: 'get https://a.org' },
      },
      { traefik, web: { ...web, labels: [...web.labels, 'traefik.tcp.routers.db.rule=HostSNI(`db.a.org`)'] } },
      { traefik, web: { ...web, volumes: ['acme:/certs:ro'] } },
      { traefik: { ...traefik, ports: [...traefik.ports, '22:22'] }, web },
    ]) {
      const { sent } = await moveIn({ services, networks: { edge: networks.edge }, volumes: { acme: {} } });
      assert.deepEqual(Object.keys(sent.services), ['traefik', 'web']);
    }
  });
});

describe('a folder of the old server', () => {
  const web = { image: 'web:1', ports: ['80:80'] };
  const sourcesOf = (service: { volumes: readonly { type: string; source: string }[] }) =>
    service.volumes.map((one) => (one.type === 'volume' ? 'volume' : one));

  it('becomes one volume for all its services, with the commands that copy the data in', async () => {
    const { sent, said, warned } = await moveIn({
      services: {
        web: { ...web, volumes: ['/srv/my uploads:/app/uploads'] },
        files: { image: 'files:1', volumes: ['/srv/my uploads:/www:ro'] },
        seed: { image: 'web:1', restart: 'no', volumes: ['/srv/my uploads:/app/uploads'] },
      },
    });
    const [{ source }] = sent.services.web.volumes;
    assert.equal(sent.services.files.volumes[0].source, source);
    assert.doesNotMatch(warned, /only on a machine/);
    assert.match(said, /docker compose stop web files && sudo tar cz -C .*\/srv\/my uploads/);
    assert.match(said, /everswarm scale myshop_web=0 myshop_files=0 /);
    assert.ok(said.includes(`everswarm volumes backup myshop_${source} `));
    assert.match(said, /everswarm run --stdin '.\/my uploads.tgz' myshop_web sh -c '.*tar xz -C \/app\/uploads'/);
  });

  it("is copied as a dump if it has PostgreSQL's files, also behind a named volume", async () => {
    const db = {
      image: 'postgres:17',
      environment: { POSTGRES_USER: 'shop', POSTGRES_DB: 'orders' },
      volumes: ['data:/var/lib/postgresql/data', '/srv/backups:/backups'],
    };
    const volumes = { data: { driver_opts: { type: 'none', o: 'bind', device: '/mnt/pg' } } };
    const { sent, said } = await moveIn({ services: { web, db }, volumes });
    assert.deepEqual(sourcesOf(sent.services.db), ['volume', 'volume']);
    assert.match(sent.services.db.volumes[0].source, /^folder\.mnt\.pg/);
    assert.equal(said.match(/pg_dump -U shop -Fc orders/g)?.length, 1);
    assert.match(said, /copy only `orders`.*pg_restore -U shop -d orders/);
    assert.match(said, /tar cz -C \/srv\/backups/);
  });

  it("stays the machine's if it is a system path, a file, or only read, or if a line says so", async () => {
    const volumes = ['/var/run/docker.sock:/d.sock', '/proc:/host', '/srv/a.conf:/a.conf', '/srv/b:/b:ro', '/srv/c:/c'];
    const { read } = await moveIn({
      'x-everswarm /srv/c': 'machine',
      services: { web, tool: { image: 'a', volumes } },
    });
    assert.doesNotMatch(read('compose.yaml'), /: volume/);
  });

  it("is fetched with the options that choose the project's files", async () => {
    const prod = stringify({ services: { web: { volumes: ['/srv/uploads:/uploads', './media:/media'] } } });
    const { init } = await project({ 'compose.yaml': stringify({ services: { web } }), 'prod.yaml': prod });
    const said = (await init('--yes', '--no-check', '-f', 'compose.yaml', '-f', 'prod.yaml')).said.replace(/\s+/g, ' ');
    assert.match(said, /docker compose -f compose.yaml -f prod.yaml stop web/);
    assert.match(said, /The data in \.\/media is not uploaded/);
  });

  it('is not replaced if fetching it has failed', async () => {
    const { init, folder } = await project({
      'compose.yaml': stringify({ services: { web: { ...web, volumes: ['/srv/uploads:/uploads'] } } }),
    });
    const commands = (await init('--yes', '--no-check')).said.match(/^ {6}(ssh|everswarm|rm) .*/gm) ?? [];
    const paste = (status: number) =>
      spawnSync('sh', ['-c', `ssh() { return ${status}; }; everswarm() { echo $1; }\n${commands.join('\n')}`], {
        cwd: folder,
        encoding: 'utf8',
      }).stdout;
    assert.deepEqual([paste(0), paste(1)], ['scale\nvolumes\nrun\ndeploy\n', '']);
  });

  it('is not copied if only a replaced proxy uses it', async () => {
    const proxy = { ...traefik, networks: undefined, volumes: [traefik.volumes[0], '/srv/traefik:/letsencrypt'] };
    const { said } = await moveIn({ services: { traefik: proxy, web: routed() } });
    assert.doesNotMatch(said, /srv\/traefik/);
    assert.doesNotMatch(said, / - (web|image|labels)/);
  });

  it('is left alone by a later `init`, because a running stack may have data there', async () => {
    const { init, read, folder } = await moveIn({ services: { web } });
    const text = `${read('compose.yaml')}    volumes: [/srv/data:/data]\n`;
    writeFileSync(join(folder, 'compose.yaml'), text);
    assert.equal((await init('--yes', '--no-check')).exit, 0);
    assert.equal(read('compose.yaml'), text);
  });
});

it('`without` and `own_networks` take lists of names, and an unknown name gets a note', async () => {
  const { cli, folder } = await moveIn({ services: { web: { image: 'web:1' } } });
  const config = (setting: string) => {
    writeFileSync(join(folder, 'compose.yaml'), `x-everswarm: { ${setting} }\nservices: { web: { image: a } }`);
    return cli.run('config', '-f', join(folder, 'compose.yaml'));
  };
  assert.match((await config('without: [wbe]')).notes.join(' '), /without names wbe, which `services` lacks/);
  const refused = await config('own_networks: { a: b }');
  assert.equal(refused.exit, 2);
  assert.match(refused.notes.join(' '), /own_networks.*is not a list of names/);
  assert.equal((await config('without: [web]')).exit, 2);
});
