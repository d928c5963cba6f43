import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { COMPOSE } from '../../lab/bench/apps/images/images.ts';
import { onManager } from '../../lab/bench/apps/visitor.ts';
import { feedMachines } from '../../lab/bench/data/images/images.ts';
import { Project } from '../../lab/bench/data/project.ts';
import { Score } from '../../lab/bench/data/score.ts';
import { ensureArchive } from '../../lab/bench/debian-archive.ts';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { deployedCluster } from './deployed-cluster.ts';
import { compose, expect, keep } from './sleeping-project.ts';

const SPEC = `
cluster: demo
network: { cidr: 10.42.0.0/16 }
ingress: {}
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] } }
`;

describe("what isn't data, on real engines", { skip: await unfitHost(), concurrency: 3 }, () => {
  const { get } = deployedCluster('alarms', DEFAULT_DOCKER, SPEC);
  let directory = '';

  function projectOf(stack: string, parent?: string): Project {
    const { stage, progress } = get();
    const onEnded = ({ transcript }: { transcript: string }) => progress.say(`${stack}: ${transcript}`);
    return new Project({ stage, score: new Score(stack, stack), directory, onEnded }, stack, parent);
  }

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'everswarm-alarms-'));
  });
  after(() => rm(directory, { recursive: true, force: true }));

  it('gives logs and caches no disk, lets each user write them, and finds a database there', async () => {
    const project = projectOf('logs');
    const services = {
      web: { volumes: ['./logs:/app/logs', './cache:/app/cache'] },
      api: { build: '.', volumes: ['./logs:/app/logs'] },
    };
    const sources = { Dockerfile: 'FROM busybox\nUSER 1000\n', 'logs/.keep': '' };
    await project.commit({ ...sources, ...compose(services) });
    const plan = await expect(0, project, 'deploy');
    assert.match(plan, /\/app\/logs has no disk, so its files are lost.*`x-everswarm \.\/logs: volume`/);
    assert.doesNotMatch(plan, /new disk|warning/);
    for (const name of ['web', 'api']) await project.exec(name, 'echo started > /app/logs/app.log');
    assert.match(await expect(0, project, 'deploy'), /nothing to change/);
    await project.commit(compose(services, {}, 2));
    assert.doesNotMatch(await expect(0, project, 'deploy'), /warning/);
    await project.exec('web', 'echo SQLite format 3 > /app/cache/orders');
    await project.commit(compose(services, {}, 3));
    await keep(project, await expect(2, project, 'deploy'));
    await expect(0, project, 'deploy');
    assert.equal(await project.exec('web', 'cat /app/cache/orders'), 'SQLite format 3');
  });

  it('gives a folder of logs the disk that it had before its stack was removed', async () => {
    const project = projectOf('again');
    const services = { web: { volumes: ['./logs:/app/logs'] } };
    await project.commit(compose(services, { 'x-everswarm ./logs': 'volume' }));
    await expect(0, project, 'deploy');
    await project.exec('web', 'echo first > /app/logs/app.log');
    await project.commit(compose(services));
    assert.match(await expect(0, project, 'deploy'), /nothing to change/);
    await expect(0, project, 'remove again');
    await expect(0, project, 'deploy');
    assert.equal(await project.exec('web', 'cat /app/logs/app.log'), 'first');
  });

  it('leaves Compose its volumes after init, and each clone finds the same stack', async () => {
    const { stage } = get();
    const laptop = projectOf('shop-main');
    const web = 'image: busybox, init: true, command: httpd -f -h /etc, expose: [80], volumes: ["data:/data"]';
    const volume = 'data: { labels: { everswarm.data: disposable } }';
    await laptop.commit({ 'compose.yaml': `services:\n  web: { ${web} }\nvolumes:\n  ${volume}\n`, 'packed.tgz': 'a' });
    const copy = (file: string, script: string) => feedMachines(stage.lab.state.name, file, ['sh', '-ec', script]);
    await copy(await ensureArchive(COMPOSE), 'mkdir -p /srv/app; tar -x -C /srv');
    const file = join(laptop.folder, 'compose.yaml');
    const onServer = async (script: string) => {
      await copy(file, 'cat > /srv/app/compose.yaml');
      return await onManager(stage, () => ['sh', '-ec', `cd /srv/app; ../docker-compose up --detach; ${script}`]);
    };
    await onServer('../docker-compose exec -T web sh -c "echo row > /data/rows"');
    await expect(
      0,
      laptop,
      'init --service web --email none --plain-http --no-check --no-install --package packed.tgz',
    );
    assert.equal(await onServer('docker port app-web-1; ../docker-compose exec -T web cat /data/rows'), 'row\n');
    const clone = projectOf('checkout');
    await clone.commit({ 'compose.yaml': await readFile(file, 'utf8') });
    assert.match(await expect(0, clone, 'deploy'), /shop-main.*http:\/\//);
  });

  it('advises a folder for a missing database, and guards one whose mount is skipped', async () => {
    const project = projectOf('sqlite');
    const services = { web: { working_dir: '/app', volumes: ['./orders.db:/app/orders.db'] } };
    await project.commit(compose(services));
    assert.match(await expect(2, project, 'deploy'), /a mount of a folder/);
    await project.commit(compose(services, { 'x-everswarm ./orders.db': 'skip' }));
    assert.match(
      await expect(2, project, 'deploy'),
      /is skipped, so the database \/app\/orders\.db of web would be lost/,
    );
    const skipped = await expect(0, project, 'deploy --skip ./orders.db');
    assert.match(skipped, /warning: the database \/app\/orders\.db of web has no disk/);
    await project.exec('web', 'echo SQLite format 3 > orders.db');
    assert.match(await expect(1, project, 'restart sqlite'), /a database in \/app \(orders\.db\)/);
  });

  it('lets CI deploy after a laptop with a leftover of a merge', async () => {
    const [laptop, ci] = [projectOf('stray'), projectOf('stray', 'ci')];
    const services = { proxy: { volumes: ['./nginx:/etc/nginx/conf.d:ro'] } };
    await laptop.commit({ '.gitignore': '*.orig', 'nginx/site.conf': 'server {}', ...compose(services) });
    await laptop.write({ 'nginx/site.conf.orig': 'server {' });
    assert.match(await expect(0, laptop, 'deploy'), /site\.conf\.orig is not sent/);
    await laptop.git('clone', '.', ci.folder);
    assert.match(await expect(0, ci, 'deploy'), /nothing to change/);
  });

  it('speaks once of tracked folders, and plans disks for as many volumes as fit', async () => {
    const project = projectOf('plans');
    const volumes = ['./fonts:/app/fonts', './img:/app/img'];
    const web = { volumes, deploy: { replicas: 2 } };
    await project.commit({ 'fonts/a.woff2': 'a', 'img/a.png': 'a', ...compose({ web, worker: { volumes } }) });
    assert.match(await expect(2, project, 'deploy --dry-run'), /\.\/fonts" would get no disk/);
    const accepted = await expect(0, project, 'deploy --dry-run --skip ./fonts --skip ./img');
    assert.equal(accepted.match(/\.\/fonts, \.\/img/g)?.length, 1);
    const many = Array.from({ length: 22 }, (_, at) => `./data${at}:/data${at}`);
    await project.commit(
      compose({ a: { volumes: [...many, './shared:/shared'] }, b: { volumes: ['./shared:/shared'] } }),
    );
    const skips = (await expect(2, project, 'deploy --dry-run')).match(/--skip\s+[\w.]+/g) ?? [];
    const plan = await expect(0, project, `deploy --dry-run ${skips.join(' ').replaceAll(/\s+/g, ' ')}`);
    assert.match(plan, /new disk for plans_folder\.shared/);
    assert.equal(plan.match(/warning:/g)?.length, 1);
  });
});
