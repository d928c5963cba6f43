import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { readCompose } from '../../../../../lib/services/compose/read/read-compose.ts';
import type { TranslationResults } from '../../../../../lib/services/compose/results.ts';
import { fieldAt } from '../../../../../lib/services/compose/values/tree.ts';
import type { Mount, ServiceSpec } from '../../../../../lib/services/docker/service-spec.ts';
import { checkBypassedProxies } from '../../../../../lib/services/rules/access/bypassed-proxies.ts';
import { checkNewData } from '../../../../../lib/services/rules/data/new-data.ts';
import { applyRules } from '../../../../../lib/services/rules/steps.ts';
import { type Laptop, onLaptop, TRACKED, web } from '../../compose/mounts/laptop.ts';
import { contextWith, messagesOf } from '../../plan-input.ts';
import { bundleOf } from '../../samples.ts';
import { mount, specOf } from '../disks/samples.ts';

const IMAGE = 'TaskTemplate.ContainerSpec.Image';
const PG = '/var/lib/postgresql/data';

/** Returns the refusals of a deployment. @param running the services that run already */
function refusalsOf(
  { file, results }: { readonly file: string; readonly results: TranslationResults },
  specs: readonly ServiceSpec[],
  running: readonly ServiceSpec[] = [],
): string {
  const tree = readCompose(file, 'compose.yaml');
  const planned = specs.map((spec) => {
    const name = spec.Name?.replace('shop_', '') ?? '';
    const current = running.find(({ Name }) => Name === spec.Name);
    return { name, spec, current, entry: fieldAt(tree, 'services', name) };
  });
  const steps = [{ check: checkNewData }, { check: checkBypassedProxies }];
  const services = applyRules(steps, contextWith({ tree, results, planned }, { command: 'deploy' }));
  const { problems } = messagesOf(services.flatMap(({ findings }) => findings));
  return problems.map(({ value = '', found, remedy }) => `${value} ${found}. Use ${remedy}`).join('\n');
}

const read = async (file: string) => ({ file, results: (await bundleOf(file)).results });

describe('a new database on a path of the machine', () => {
  const bind = (Target: string): Mount => ({ Type: 'bind', Source: '/srv/db', Target });
  const options = { DriverConfig: { Options: { type: 'none', o: 'bind', device: '/srv/db' } } };
  const FILE = `services: { db: { image: "postgres:17", volumes: ["/srv/db:${PG}"] } }\n`;

  for (const [image, one] of [
    ['postgres:17', bind(PG)],
    ['postgres:17', { ...mount('shop_data', {}, options), Target: PG }],
    ['postgres:18', bind('/var/lib/postgresql')],
    ['redis:7', bind('/data')],
    ['bitnami/mariadb:11', bind('/bitnami/mariadb')],
    ['elasticsearch:8.15.0', bind('/usr/share/elasticsearch/data')],
  ] as const) {
    it(`is refused for ${image} with a ${one.Type}, but not once it runs`, async () => {
      const specs = [specOf('db', [one], { [IMAGE]: image })];
      assert.match(refusalsOf(await read(FILE), specs), /^\/srv\/db is a path .*`x-everswarm \/srv\/db: volume`/);
      assert.equal(refusalsOf(await read(FILE), specs, specs), '');
    });
  }

  it('deploys if the files say that they mean it', async () => {
    for (const line of ['x-everswarm /srv/db: machine', 'x-everswarm db:/var/lib/postgresql: skip'])
      assert.equal(refusalsOf(await read(FILE + line), [specOf('db', [bind(PG)])]), '', line);
  });

  it("is not a folder for dumps, a client's mount, or NFS", async () => {
    const nfs = { DriverConfig: { Options: { type: 'nfs', o: 'addr=10.0.0.1', device: ':/db' } } };
    for (const spec of [
      specOf('db', [{ ...mount('shop_data'), Target: PG }, bind('/backups')]),
      specOf('db', [bind(PG)], { 'TaskTemplate.ContainerSpec.Args': ['pg_dump'] }),
      specOf('db', [{ ...mount('shop_data', {}, nfs), Target: PG }]),
    ])
      assert.equal(refusalsOf(await read(FILE), [spec]), '');
  });
});

describe('a new service with a volume without a name that may have data', () => {
  it('is refused until a line says what the path is', async () => {
    const file = 'services: { db: { image: a, volumes: [/srv/things] } }\n';
    const specs = [specOf('db', [{ Type: 'volume', Target: '/srv/things' }], { [IMAGE]: 'a' })];
    const lines = refusalsOf(await read(file), specs).match(/x-everswarm \S+ \w+/g) ?? [];
    assert.equal(lines.length, 2);
    for (const line of lines) assert.equal(refusalsOf(await read(file + line), specs), '', line);
    assert.equal(refusalsOf(await read(file), specs, specs), '');
  });
});

describe('a mounted folder of a new service', () => {
  const Dockerfile = { ...TRACKED, content: 'FROM busybox\nWORKDIR /app\nCOPY . .' };
  const specsOf = (...names: string[]) => names.map((name) => specOf(name, [], { [IMAGE]: 'a' }));
  const translate = async (file: string, files: Laptop['files']) => ({
    file,
    results: (await onLaptop(file, { files: { Dockerfile, ...files } })).results,
  });

  it('is refused if a disk would cost the replicas, until it is read-only', async () => {
    const files = { 'faces/default.png': TRACKED };
    const withMount = (text: string) => translate(web(text, 'deploy: { replicas: 2 }'), files);
    const specs = specsOf('web');
    assert.match(refusalsOf(await withMount('./faces:/app/faces'), specs), /^\.\/faces would get no disk.*`:ro`/);
    assert.equal(refusalsOf(await withMount('./faces:/app/faces'), specs, specs), '');
    assert.equal(refusalsOf(await withMount('./faces:/app/faces:ro'), specs), '');
  });

  it("is refused if the web server wouldn't see its uploads, unless both services run already", async () => {
    const file = `${web('.:/app')}  app: { build: ., volumes: [.:/app] }\n`;
    const specs = specsOf('web', 'app');
    const split = await translate(file, {});
    const refusal = refusalsOf(split, specs);
    assert.match(refusal, /^\. would not be shared.* web would answer 404/);
    assert.equal(refusalsOf(split, specs, specsOf('app')), refusal);
    assert.equal(refusalsOf(split, specs, specs), '');
    assert.equal(refusalsOf(await translate(file + /x-everswarm \S+ skip/.exec(refusal)?.[0], {}), specs), '');
  });

  it('is refused with a database among its sources, unless the stack has a database server', async () => {
    const file = web('.:/app', 'build: .');
    const files = { 'db.sqlite3': {} };
    const refusal = refusalsOf(await translate(file, files), specsOf('web'));
    assert.match(refusal, /would lose what web writes to \/app\/db\.sqlite3/);
    const line = /x-everswarm \S+ skip/.exec(refusal)?.[0];
    assert.equal(refusalsOf(await translate(file + line, files), specsOf('web')), '');
    assert.equal(refusalsOf(await translate(file, files), [...specsOf('web'), specOf('db', [])]), '');
  });
});

describe("a URL that bypasses a proxy's password", () => {
  const FILE = `services:
  web:
    image: a
    ports: ["3000"]
    labels:
      traefik.http.routers.web.rule: Host(\`a.example.com\`)
      traefik.http.routers.web.middlewares: auth
      traefik.http.middlewares.auth.basicauth.users: ann:hash
    deploy: { labels: { everswarm.host: a.example.com } }
`;
  const closed = [specOf('web', [], { 'Labels.everswarm.private-host': 'a.example.com' })];
  const open = [specOf('web', [], { 'Labels.everswarm.host': 'a.example.com' })];

  it('is refused when it becomes public, and only then', async () => {
    const files = await read(FILE);
    for (const running of [[], closed])
      assert.match(refusalsOf(files, open, running), /open to everybody, without the password.*--skip shop_web/);
    assert.equal(refusalsOf(files, open, open) + refusalsOf(files, closed), '');
  });
});
