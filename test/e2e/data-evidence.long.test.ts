import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { PGDATA, POSTGRES_15_AND_17, supply } from '../../lab/bench/data/images/images.ts';
import { Project } from '../../lab/bench/data/project.ts';
import { Score } from '../../lab/bench/data/score.ts';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { deployedCluster } from './deployed-cluster.ts';

const SPEC = `
cluster: demo
network: { cidr: 10.42.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] } }
  workers: { flavor: swarm-worker, allocation: { size: 1 } }
`;
const SLEEPS = { init: true, command: 'sleep 9999' };
const QUICK = { update_config: { monitor: '1s' } };
const SMALL = { labels: { 'everswarm.size': '1G' } };

const compose = (services: object, volumes = {}) => ({ 'compose.yaml': JSON.stringify({ services, volumes }) });

async function expect(code: number, project: Project, line: string): Promise<string> {
  const ended = await project.everswarm(...line.split(' '));
  assert.equal(ended.code, code, ended.transcript);
  return ended.text;
}

describe('what real engines tell about data', { skip: await unfitHost(), concurrency: 3 }, () => {
  const { get } = deployedCluster('evidence', DEFAULT_DOCKER, SPEC);
  let directory = '';

  function projectOf(stack: string): Project {
    const { stage, progress } = get();
    const score = new Score(stack, stack);
    return new Project({ stage, score, directory, onEnded: ({ transcript }) => progress.say(transcript) }, stack);
  }

  async function on(group: 'managers' | 'workers', script: string): Promise<string> {
    const { machines, engines } = get().stage;
    const [machine = assert.fail(group)] = await machines.running(group);
    const { code, stdout, stderr } = await engines.run(machine.id, ['sh', '-ec', script]);
    assert.equal(code, 0, stdout + stderr);
    return stdout.trim();
  }

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'everswarm-evidence-'));
    await supply(`evidence-${process.pid}`, POSTGRES_15_AND_17, DEFAULT_DOCKER);
  });
  after(() => rm(directory, { recursive: true, force: true }));

  it('a worker finds data under any name but no crash dump, or says that it is blind', async () => {
    const project = projectOf('litter');
    const deploy = { ...QUICK, replicas: 2, placement: { constraints: ['node.role==worker'] } };
    await project.commit({
      Dockerfile: 'FROM busybox\nWORKDIR /app\nCOPY . .\nVOLUME /data\n',
      '.dockerignore': '.git\n',
      'main.py': 'print(1)',
      ...compose({ web: { ...SLEEPS, build: '.', volumes: ['.:/app'], deploy } }),
    });
    await expect(0, project, 'deploy --yes --skip litter_unnamed.web.data');
    await project.exec('web', 'date | tee erl_crash.dump java_pid7.hprof /data/core.7');
    assert.doesNotMatch(await expect(0, project, 'restart litter_web --yes'), /warning/);
    await project.exec('web', 'date > heartbeat');
    const refusal = await expect(1, project, 'restart litter_web --yes');
    assert.match(refusal, /\(heartbeat\).* Use `everswarm .* If it may be lost, add `--skip /);

    const write = () =>
      project.exec('web', 'rm -f heartbeat; mkdir media /data/a; date | tee media/a /data/a/wg0.conf');
    const found = /data in \/app\/media .*data in \/data \(a\/wg0\.conf\)/;
    await write();
    assert.match(await expect(1, project, 'restart litter_web --yes'), found);

    await switchStore({ features: { 'containerd-snapshotter': true } }, 'overlayfs');
    await write();
    assert.match(await expect(1, project, 'restart litter_web --yes'), found);

    await switchStore({ features: {}, 'storage-driver': 'vfs' }, 'vfs');
    assert.match(await expect(0, project, 'restart litter_web --yes'), /warning: web may lose data .*\(vfs\)/);
  });

  /** Gives the worker's engine another store, and waits for the new tasks. */
  async function switchStore(settings: object, driver: string): Promise<void> {
    const file = '/etc/docker/daemon.json';
    const text = JSON.stringify({ ...JSON.parse(await on('workers', `cat ${file}`)), ...settings });
    await on('workers', `echo '${text}' > ${file}; systemctl restart docker`);
    assert.equal(await on('workers', "docker info --format '{{.Driver}}'"), driver);
    await get().progress.until(`two tasks run with ${driver}`, 180, async () => {
      const count = await on('workers', 'sleep 3; docker ps --quiet --filter name=^litter | wc -l');
      return count === '2' || undefined;
    });
  }

  it('a backup has the file that was closed just before', async () => {
    const project = projectOf('papers');
    await project.commit(compose({ files: { ...SLEEPS, image: 'busybox', volumes: ['docs:/docs'] } }, { docs: SMALL }));
    await expect(0, project, 'deploy --yes');
    await project.exec('files', 'seq 100000 > /docs/dump');
    assert.match(await expect(0, project, 'volumes backup papers_docs'), /as of now/);
    await project.exec('files', 'rm /docs/dump');
    await expect(0, project, 'volumes restore papers_docs --yes');
    assert.equal(await project.exec('files', 'tail -1 /docs/dump'), '100000');
  });

  // `data-recipes.long.test.ts` follows the manual's steps for the upgrade that this refusal advises.
  it('PostgreSQL 15 is not stopped for 17', async () => {
    const project = projectOf('shop');
    const changes = "--change 'ENV PG_MAJOR=17' --change 'ENV PATH=/conda/bin:/bin'";
    await on('managers', `docker commit ${changes} "$(docker create postgres:15)" postgres:17`);
    const write = (version: number) => {
      const db = {
        image: `postgres:${version}`,
        environment: { POSTGRES_USER: 'shop' },
        volumes: [`data:${PGDATA}`],
        healthcheck: { test: 'pg_isready -h 127.0.0.1', interval: '2s' },
      };
      return project.commit(compose({ db }, { data: SMALL }));
    };
    await write(15);
    await expect(0, project, 'deploy --yes');

    await write(17);
    const tasks = await project.tasks();
    assert.match(await expect(2, project, 'deploy --yes'), /PostgreSQL 17, which can't open the data of version 15/);
    assert.equal(await project.tasks(), tasks);
  });
});
