import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { DISK_USE, MACHINE_FINDING } from '../../../../lib/cluster/resources/findings.ts';
import { python, writeFiles } from './python.ts';

interface Container {
  readonly image: string;
  /** Seconds since it has ended. @default it runs */
  readonly ended?: number;
  /** `null`: a person has started it. @default `web` */
  readonly service?: string | null;
  /** What it has written into its own files, and into its image's `VOLUME` at /srv. */
  readonly files?: Readonly<Record<string, string>>;
  readonly volume?: Readonly<Record<string, string>>;
  readonly hasHiddenFiles?: boolean;
}

interface Engine {
  /** The oldest and the newest version of its API, without the `1.`. */
  versions: readonly [number, number];
  /** It leaves this field out of the answers whose URL matches. */
  omits?: readonly [RegExp, string];
  /** It closes the connection, or never answers, if a request's method and URL match. */
  drops?: RegExp;
  hangs?: RegExp;
}

/** Prints the monitor's report for a disk that is almost full. */
const REPORT = `import shutil, types
from everswarm.resources import report
shutil.disk_usage = lambda _: types.SimpleNamespace(used=95, free=5)
report.DISK_TIMEOUT = int(sys.argv[5]) or report.DISK_TIMEOUT
report.print_list = lambda name, entries, most: print(json.dumps(entries))
report.main()`;

const ago = (seconds: number) => new Date(Date.now() - seconds * 1000).toISOString();

async function inspected(folder: string, Id: string, given: Container) {
  const { image, ended, service = 'web', files = {}, volume, hasHiddenFiles } = given;
  const [UpperDir, Source] = [join(folder, Id, 'own'), join(folder, Id, 'volume')];
  await Promise.all([writeFiles(UpperDir, files), writeFiles(Source, volume ?? {})]);
  return {
    Id,
    Name: `/${service}.1.${Id}`,
    Image: image,
    Created: ago(10),
    State: { Status: ended === undefined ? 'running' : 'exited', StartedAt: ago(10), FinishedAt: ago(ended ?? 0) },
    Config: { WorkingDir: '/app', Labels: service === null ? {} : { 'com.docker.swarm.service.name': service } },
    Mounts: volume === undefined ? [] : [{ Type: 'volume', Name: Id, RW: true, Source, Destination: '/srv' }],
    GraphDriver: { Data: hasHiddenFiles ? null : { UpperDir, LowerDir: join(folder, 'image') } },
    size: Object.values(files).join('').length,
  };
}

/** An engine with these containers by id, the oldest first. An image whose name begins with `local` has no registry. */
async function machineWith(given: Readonly<Record<string, Container>>, unusedImages: readonly string[] = []) {
  const folder = await mkdtempDisposable(join(tmpdir(), 'everswarm-cleanup-'));
  const all = await Promise.all(Object.entries(given).map(([id, one]) => inspected(folder.path, id, one)));
  const containers = new Map(all.map((one) => [one.Id, one]));
  const images = new Set([...all.map(({ Image }) => Image), ...unusedImages]);
  const listContainers = () =>
    [...containers.values()].map(({ Id, Image, Config: { Labels }, size }, Created) => {
      return { Id, ImageID: Image, Labels, Created, SizeRw: size };
    });
  const listImages = () =>
    [...images].map((Id) => ({
      Id,
      RepoTags: [Id],
      RepoDigests: Id.startsWith('local') ? [] : [Id],
      Size: 9,
      SharedSize: 0,
    }));
  const behaviour: Engine = { versions: [24, 45] };
  const listSizes = (version: number, isVerbose: boolean) => {
    const [LayersSize, Containers, Images] = [9 * images.size, listContainers(), listImages()];
    const Volumes = [{ Name: 'cache', UsageData: { Size: 7 } }];
    if (version < 52) return { LayersSize, Containers, Images, Volumes };
    const usage = (Items: object[]) => (isVerbose ? { Items } : {});
    const ImageUsage = { TotalSize: LayersSize, ...usage(Images) };
    return { ImageUsage, ContainerUsage: usage(Containers), VolumeUsage: usage(Volumes) };
  };
  const read = (kind = '', name = '') => {
    if (name === 'json') return kind === 'images' ? listImages() : listContainers();
    return kind === 'images' ? images.has(name) : containers.get(name);
  };
  const answer = (method: string, url: string, version: number) => {
    if (url.startsWith('/system/df')) return listSizes(version, url.endsWith('verbose=1'));
    // A removal with a query could force, or take volumes along. It finds nothing here.
    const [, kind, name = ''] = (method === 'GET' ? url.replace(/\?.*/, '') : url).split('/');
    return method === 'GET' ? read(kind, name) : (kind === 'images' ? images : containers).delete(name);
  };
  const engine = createServer(({ method = '', url = '' }, response) => {
    const { versions, omits, drops, hangs } = behaviour;
    const version = Number(/^\/v1\.(\d+)/.exec(url)?.[1] ?? versions[1]);
    if (hangs?.test(`${method} ${url}`)) return;
    if (drops?.test(`${method} ${url}`)) return void response.destroy();
    if (version < versions[0] || version > versions[1]) return void response.writeHead(400).end('{}');
    const body = answer(method, url.replace(/^\/v1\.\d+/, ''), version);
    const omitted = omits?.[0].test(url) ? omits[1] : undefined;
    const text = JSON.stringify(body || {}, (field, value) => (field === omitted ? undefined : value));
    response.writeHead(body ? 200 : 404).end(text);
  });
  const socket = join(folder.path, 'socket');
  await once(engine.listen(socket), 'listening');
  const run = (call: string) =>
    python(
      `from everswarm.resources import cleanup, disk_use\nplace = cleanup.Directories(sys.argv[2], sys.argv[2])\nprint(json.dumps(${call}))`,
      [socket, folder.path],
    );
  return {
    folder: folder.path,
    engine: behaviour,
    async report(timeoutSeconds = 0) {
      const words = [socket, folder.path, folder.path, folder.path, `${timeoutSeconds}`];
      return MACHINE_FINDING.array().parse(await python(REPORT, words));
    },
    /** @returns what is left */
    async cleanUp(minUnusedSeconds = 600) {
      await run(`cleanup.clean_up(place, ${minUnusedSeconds})`);
      return { containers: [...containers.keys()], images: [...images] };
    },
    describe: async () => DISK_USE.parse(await run('disk_use.describe_disk(place, place.run)')),
    async [Symbol.asyncDispose]() {
      engine.close();
      await folder.remove();
    },
  };
}

const LAST_TWO = { newest: { image: 'v8', ended: 100 }, running: { image: 'v9' } };

describe("the cleanup of a machine's disk", { concurrency: true }, () => {
  it("removes ended tasks and their images, but not each service's newest one or a person's container", async () => {
    const old = { first: { image: 'v1', ended: 900 }, second: { image: 'v2', ended: 800 } };
    const others = {
      job: { image: 'job', ended: 950, service: 'job' },
      own: { image: 'own', ended: 990, service: null },
    };
    await using machine = await machineWith({ ...old, ...others, ...LAST_TWO });
    const left = { containers: ['job', 'own', 'newest', 'running'], images: ['job', 'own', 'v8', 'v9'] };
    assert.deepEqual(await machine.cleanUp(), left);
  });

  it('keeps the previous image, also after its last container is gone', async () => {
    const restarted = { newest: { image: 'v2', ended: 100 }, running: { image: 'v2' } };
    await using machine = await machineWith({ first: { image: 'v1', ended: 900 }, ...restarted });
    const left = { containers: ['newest', 'running'], images: ['v1', 'v2'] };
    assert.deepEqual([await machine.cleanUp(), await machine.cleanUp(0)], [left, left]);
  });

  it('keeps each container that may hold data (Safety 31)', async () => {
    const ended = (more: Partial<Container>) => ({ image: 'v1', ended: 900, ...more });
    const settings = { 'etc/nginx/default.conf': 'the same at each start' };
    await using machine = await machineWith({
      upload: ended({ files: { 'app/out/17': 'a' } }),
      elsewhere: ended({ files: { 'opt/orders.json': 'b' } }),
      inVolume: ended({ volume: { orders: 'c' } }),
      unknown: ended({ hasHiddenFiles: true }),
      litter: ended({ files: { 'tmp/report': 'd', 'app/app.log': 'e', 'run/app/state': 'f' }, volume: {} }),
      generated: ended({ files: settings }),
      ...LAST_TWO,
      running: { image: 'v9', files: settings },
    });
    const { containers } = await machine.cleanUp();
    assert.deepEqual(containers, ['upload', 'elsewhere', 'inVolume', 'unknown', 'newest', 'running']);
  });

  it('keeps a task that has just ended, and all tasks while their logs are not sent', async () => {
    const ended = {
      old: { image: 'v1', ended: 900 },
      recent: { image: 'v1', ended: 2 },
      newest: { image: 'v1', ended: 1 },
    };
    await using machine = await machineWith(ended);
    await writeFiles(machine.folder, { logs: 'CloudWatch does not answer' });
    assert.deepEqual((await machine.cleanUp()).containers, ['old', 'recent', 'newest']);
  });

  it("keeps a container that it can't read or remove, and removes the others", async () => {
    const old = { image: 'v1', ended: 900 };
    await using machine = await machineWith({ odd: old, stuck: old, old, ...LAST_TWO });
    machine.engine.drops = /DELETE .*stuck/;
    machine.engine.omits = [/odd/, 'Mounts'];
    assert.deepEqual((await machine.cleanUp()).containers, ['odd', 'stuck', 'newest', 'running']);
  });

  it("keeps the containers of a service that it can't judge, and removes those of other services", async () => {
    const old = { image: 'v1', ended: 900 };
    const job = { ...old, service: 'job' };
    await using machine = await machineWith({ odd: job, job, old, ...LAST_TWO });
    machine.engine.omits = [/odd/, 'FinishedAt'];
    assert.deepEqual((await machine.cleanUp()).containers, ['odd', 'job', 'newest', 'running']);
  });

  it('gives a pulled image time to get its task, and never removes an image that no registry has', async () => {
    await using machine = await machineWith(LAST_TWO, ['pulled', 'local-build']);
    assert.deepEqual((await machine.cleanUp()).images, ['v8', 'v9', 'pulled', 'local-build']);
    assert.deepEqual((await machine.cleanUp(0)).images, ['v8', 'v9', 'local-build']);
  });
});

describe('the description of what fills a disk', { concurrency: true }, () => {
  const MUCH = 'x'.repeat(100_000);
  async function largestOf(files: Readonly<Record<string, string>>) {
    await using machine = await machineWith({ running: { image: 'v1', files: { 'etc/a': 'x', ...files } } });
    const [first] = (await machine.describe()).users;
    return first?.kind === 'task' ? first.largest : first;
  }

  it("names a running task's largest file or folder", async () => {
    assert.deepEqual(await largestOf({ 'tmp/report': MUCH }), { path: '/tmp/report', isFile: true, isTemporary: true });
    const many = { 'app/cache/a': MUCH, 'app/cache/b': MUCH, 'app/cache/c': MUCH };
    assert.deepEqual(await largestOf(many), { path: '/app/cache', isFile: false, isTemporary: true });
  });

  it('tells whether a restart of the service would make another ended task the newest', async () => {
    const large = { image: 'v1', ended: 100, files: { 'tmp/report': MUCH } };
    await using restartable = await machineWith({ abcdef123456: large, running: { image: 'v1' } });
    await using moved = await machineWith({ abcdef123456: large });
    assert.partialDeepStrictEqual((await restartable.describe()).users[0], { kind: 'ended', why: 'newest' });
    assert.partialDeepStrictEqual((await moved.describe()).users[0], { kind: 'ended', why: 'last' });
  });

  it('tells whether the image has code beside the largest file', async () => {
    const files = { 'app/db/shop.db': MUCH, '../../image/app/db/migrate/1.rb': 'x' };
    assert.partialDeepStrictEqual(await largestOf(files), { path: '/app/db/shop.db', isBesideCode: true });
  });

  it('calls nothing temporary that may be data', async () => {
    for (const path of ['app/export.csv', 'tmp/uploads/a.png', 'tmp/a/shop.db']) {
      assert.partialDeepStrictEqual(await largestOf({ [path]: MUCH }), { isTemporary: false });
    }
  });
});

describe("the monitor's report on a disk that is almost full", { concurrency: true }, () => {
  const running = { image: 'v1', files: { 'tmp/report': 'x'.repeat(100) } };
  // The time is in the future of the monotonic clock, so that the reading counts as recent.
  const LOGS = { 'log-readings.json': '[[1e12, "web", 500, 0]]' };

  async function reportWith(engine: Partial<Engine>, files = {}, timeoutSeconds = 0) {
    await using machine = await machineWith({ running });
    Object.assign(machine.engine, engine);
    await writeFiles(machine.folder, { ...LOGS, ...files });
    return (await machine.report(timeoutSeconds)).map((finding) =>
      finding.kind === 'disk' ? finding.users.map(({ kind, bytes }) => `${kind} ${bytes}`) : finding.kind,
    );
  }

  const engines = { '20.10': [12, 41], '29.0': [44, 52], '29.7': [40, 55], 'of the future': [53, 60] } as const;
  for (const [name, versions] of Object.entries(engines)) {
    it(`has all sizes from Docker ${name}`, async () => {
      assert.deepEqual(await reportWith({ versions }), [['task 100', 'images 9', 'volume 7'], 'logs']);
    });
  }

  it('loses only the size that depends on a missing field', async () => {
    assert.deepEqual(await reportWith({ omits: [/df/, 'LayersSize'] }), [['task 100', 'volume 7'], 'logs']);
    assert.deepEqual(await reportWith({ omits: [/json/, 'ImageID'] }), [['task 100', 'volume 7'], 'logs']);
    assert.deepEqual(await reportWith({ omits: [/df/, 'Name'] }), [['task 100', 'images 9'], 'logs']);
  });

  it("has its other parts if the engine's containers can't be read, or if the engine hangs", async () => {
    assert.deepEqual(await reportWith({ omits: [/json/, 'Created'] }), [[], 'logs']);
    assert.deepEqual(await reportWith({ hangs: /containers/ }, {}, 1), [[], 'logs']);
  });

  it('has its other parts if the record of the kills is damaged', async () => {
    const report = await reportWith({}, { 'memory-kills.json': '[{}]' });
    assert.deepEqual(report, [['task 100', 'images 9', 'volume 7'], 'logs']);
  });
});
