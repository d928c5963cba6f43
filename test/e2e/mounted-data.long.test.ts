import assert from 'node:assert/strict';
import { mkdtemp, rename, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Project } from '../../lab/bench/data/project.ts';
import { Score } from '../../lab/bench/data/score.ts';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { deployedCluster } from './deployed-cluster.ts';
import { compose, expect, keep } from './sleeping-project.ts';

const SPEC = `
cluster: demo
network: { cidr: 10.42.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] } }
  workers: { flavor: swarm-worker, allocation: { logicalIds: [10.42.0.20] } }
`;
const SOURCES = { Dockerfile: 'FROM busybox\nWORKDIR /app\nCOPY . .\n', '.dockerignore': '.git\ncompose.yaml\n' };

describe('what Compose would keep, on real engines', { skip: await unfitHost(), concurrency: 3 }, () => {
  const { get } = deployedCluster('mounted', DEFAULT_DOCKER, SPEC);
  let directory = '';

  function projectOf(stack: string): Project {
    const { stage, progress } = get();
    const score = new Score(stack, stack);
    return new Project(
      { stage, score, directory, onEnded: ({ transcript }) => progress.say(`${stack}: ${transcript}`) },
      stack,
    );
  }

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'everswarm-mounted-'));
  });
  after(() => rm(directory, { recursive: true, force: true }));

  it('gives new folders disks that their users can write to, and deletes only what has left the project', async () => {
    const project = projectOf('fresh');
    const services = {
      web: {
        build: '.',
        volumes: ['./public/avatars:/app/public/avatars', './data:/app/data', './state:/state', 'static:/app/static'],
      },
      wiki: { user: '1000', volumes: ['./wiki:/srv/wiki'] },
    };
    const avatars = Object.fromEntries(['default', 'old', 'ann'].map((name) => [`public/avatars/${name}.png`, name]));
    const files = { ...avatars, 'data/.gitkeep': '', 'static/app.css': 'red', 'wiki/site.yaml': 'title: Wiki' };
    const more = { volumes: { static: {} } };
    await project.commit({
      ...SOURCES,
      Dockerfile: `${SOURCES.Dockerfile}USER 1000\n`,
      ...files,
      ...compose(services, more),
    });
    assert.doesNotMatch(await expect(0, project, 'deploy'), /warning/);
    await project.exec('web', 'echo face | tee public/avatars/17.jpg data/mark /state/mark');
    await project.exec('wiki', 'echo pages > /srv/wiki/wiki.sqlite3');
    await project.git('rm', 'public/avatars/old.png', 'public/avatars/ann.png');
    await project.commit({ '.gitignore': 'ann.png', 'static/app.css': 'blue', ...compose(services, more, 2) });
    const text = await expect(0, project, 'deploy');
    assert.match(text, /deletes old\.png from .* leaves ann\.png in .*avatars: took the snapshot/);
    assert.match(text, /other files at \/app\/static, but fresh_static hides them/);
    assert.equal(
      await project.exec('web', 'echo $(ls public/avatars) $(cat data/mark /state/mark)'),
      '17.jpg ann.png default.png face face',
    );
    assert.equal(await project.exec('wiki', 'cat /srv/wiki/wiki.sqlite3'), 'pages');
    assert.match(await expect(0, project, 'deploy'), /nothing to change/);
  });

  it('keeps what tasks add to their settings, also in memory', async () => {
    const project = projectOf('settings');
    const web = { volumes: ['./config:/app/config'] };
    const services = { web, user: { ...web, user: '1000' } };
    await project.commit({ 'config/settings.yaml': 'title: Shop', ...compose(services) });
    assert.doesNotMatch(await expect(0, project, 'deploy'), /warning/);
    for (const name of ['web', 'user']) await project.exec(name, 'echo made-up > /app/config/.key');
    await keep(project, await expect(1, project, 'restart settings'));
    assert.match(await expect(0, project, 'deploy --dry-run'), /nothing to change/);
    await project.commit({ 'config/settings.yaml': 'title: Store' });
    assert.doesNotMatch(await expect(0, project, 'deploy'), /warning/);
    for (const name of ['web', 'user']) {
      assert.equal(
        await project.exec(name, 'cd /app/config && touch new && cat .key settings.yaml'),
        'made-up\ntitle: Store',
      );
    }
  });

  it('tells data among the sources from what each start makes, with replicas and through a rename', async () => {
    const project = projectOf('sources');
    const start =
      'chown -R 1 .; touch prices.json; mkdir -p all; cp prices.json all; echo map > sitemap.xml; exec sleep 9999';
    const web = { build: '.', command: ['sh', '-c', start], volumes: ['.:/app'] };
    await project.commit({ ...SOURCES, 'prices.json': '[]', ...compose({ web }) });
    assert.match(await expect(0, project, 'deploy'), /add `x-everswarm web:\/app\/sitemap\.xml: skip` at/);
    await expect(0, project, 'restart web --skip sources_unnamed.web.app');
    await project.exec('web', 'mkdir -p qzx/2026; echo face > qzx/2026/17');
    assert.match(await expect(0, project, 'scale web=2'), /warning: web has data in \/app\/qzx \(/);
    await project.commit(compose({ web }, {}, 2));
    await keep(project, await expect(2, project, 'deploy'));
    await project.commit(compose({ app: web }));
    assert.match(await expect(2, project, 'deploy --prune'), /the mount `unnamed\.web\.app\.qzx:\/app\/qzx`/);
    const app = { ...web, volumes: ['.:/app', 'unnamed.web.app.qzx:/app/qzx'] };
    await project.commit(compose({ app }, { volumes: { 'unnamed.web.app.qzx': {} } }));
    assert.match(await expect(2, project, 'deploy'), /Use `--prune`/);
    await expect(0, project, 'deploy --prune');
    assert.equal(await project.exec('app', 'cat qzx/2026/17'), 'face');
  });

  it('starts no second server, and names the disks that a change would leave behind', async () => {
    const project = projectOf('server');
    const script =
      'cd /pg; echo 17 > PG_VERSION; trap "sleep 8; echo end >> runs; exit" TERM; echo start >> runs; sleep 9999 & wait';
    const db = { command: ['sh', '-c', script], volumes: ['store:/pg'], stop_grace_period: '30s' };
    const backup = { profiles: ['ops'] };
    const shared = { volumes: { store: { labels: { 'everswarm.data': 'shared' } } } };
    const plain = { volumes: { store: {}, other: {} } };
    const deploy = async (code: number, files: Record<string, string>, line: string) => {
      await project.commit(files);
      return await expect(code, project, line);
    };
    await deploy(0, compose({ db, backup }, shared), 'deploy --compose-profile ops');
    assert.match(await deploy(2, compose({ db, backup }, shared, 2), 'deploy'), /two servers destroy/);
    assert.doesNotMatch(
      await deploy(0, compose({ pg: db, backup }, plain), 'deploy --prune'),
      /- backup|not in the files/,
    );
    assert.equal(await project.exec('pg', 'cat /pg/runs'), 'start\nend\nstart');
    assert.match(
      await deploy(2, compose({ pg: { volumes: ['store:/srv'] } }, plain), 'deploy'),
      /with its data from \/pg to \/srv/,
    );
    const moved = projectOf('server-main');
    await rename(project.folder, moved.folder);
    assert.match(await expect(2, moved, 'deploy --dry-run'), /seems to run as server already/);
    await rename(moved.folder, project.folder);
    const withEmptyDisk = compose({ db: { volumes: ['other:/pg'] }, backup }, plain);
    const renamed = await deploy(2, withEmptyDisk, 'deploy --dry-run');
    assert.match(renamed, /would start db without server_store, where pg has its data of \/pg/);
    await deploy(0, compose({ backup }), 'deploy --prune --compose-profile ops');
    const addedLater = await deploy(0, withEmptyDisk, 'deploy --dry-run');
    assert.match(addedLater, /db starts without the data that pg once had, which stays in server_store/);
  });

  it("shows a backup service its folder, and deletes a preview's disposable volume", async () => {
    const project = projectOf('preview');
    const services = {
      web: { build: '.', volumes: ['.:/app'] },
      saver: { volumes: ['./data/reports:/to-save', 'rows:/rows'] },
    };
    await project.commit({
      ...SOURCES,
      ...compose(services, { volumes: { rows: { labels: { 'everswarm.data': 'disposable' } } } }),
    });
    await expect(0, project, 'deploy');
    await project.exec('web', 'echo sums | tee data/reports/first orders.json');
    assert.equal(await project.exec('saver', 'cat /to-save/first'), 'sums');
    assert.match((await project.everswarm('doctor')).text, /preview_web has data in \/app \(orders\.json\)/);
    assert.match(await expect(0, project, 'remove preview --delete-disposable'), /Deleted preview_rows.*orders\.json/);
    const { machines, engines } = get().stage;
    for (const { id } of await machines.all()) {
      assert.doesNotMatch((await engines.run(id, ['docker', 'volume', 'ls'])).stdout, /preview_rows/);
    }
  });

  it('says why health checks that need each other fail', async () => {
    const project = projectOf('checks');
    const asking = (other: string) => ({
      command: 'httpd -f -p 2380 -h /etc',
      dns_opt: ['timeout:1', 'attempts:1'],
      healthcheck: { test: `wget -qO /dev/null http://${other}:2380/hostname`, interval: '2s', retries: 2 },
    });
    await project.commit(compose({ one: asking('two'), two: asking('one') }));
    const text = await expect(1, project, 'deploy');
    await expect(0, project, 'remove checks');
    assert.match(text, /name only to a healthy task/);
  });
});
