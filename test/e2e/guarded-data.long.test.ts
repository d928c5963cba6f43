import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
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
`;

function createDatabase({ folder }: Project, file: string): void {
  using database = new DatabaseSync(join(folder, file));
  database.exec('create table orders(id); insert into orders values (17)');
}

async function succeed(project: Project, line: string): Promise<void> {
  const words = [...line.matchAll(/'([^']*)'|\S+/g)].map(([word, quoted]) => quoted ?? word);
  const { code, transcript } = await project.everswarm(...words);
  assert.equal(code, 0, transcript);
}

describe('data outside all volumes, on real engines', { skip: await unfitHost(), concurrency: 3 }, () => {
  const { get } = deployedCluster('guarded', DEFAULT_DOCKER, SPEC);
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
    directory = await mkdtemp(join(tmpdir(), 'everswarm-guarded-'));
  });
  after(() => rm(directory, { recursive: true, force: true }));

  it('ends with the uploads from before and after a rollback, and overwrites nothing', async () => {
    const project = projectOf('shop');
    const withDisk = (release: number) =>
      compose({ web: { volumes: ['scans:/srv/scans'] } }, { volumes: { scans: {} } }, release);
    const upload = (day: string) =>
      project.exec('web', `mkdir -p /srv/scans/ann; cd /srv/scans; echo ${day} | tee ann/${day} ann/same .${day}`);
    await project.commit(compose({ web: {} }));
    await expect(0, project, 'deploy');
    await project.commit(withDisk(2));
    await expect(0, project, 'deploy');
    await upload('monday');
    await expect(0, project, 'rollback shop --skip shop_scans');
    await upload('tuesday');
    await project.commit(withDisk(3));
    const refusal = await expect(2, project, 'deploy');
    const [save = '', skip = '', add = ''] = refusal.match(/(?<=`everswarm )exec [^`]+|--skip [^`]+/g) ?? [];
    await succeed(project, save);
    await expect(0, project, `deploy ${skip}`);
    await succeed(project, add);
    const files = await project.exec('web', 'cd /srv/scans; echo $(cat ann/monday ann/same ann/tuesday .tuesday)');
    assert.equal(files, 'monday monday tuesday tuesday');
    assert.doesNotMatch(await expect(0, project, 'restart shop'), /warning/);
  });

  it('ends no task with a SQLite file, until the file has a disk', async () => {
    const project = projectOf('orders');
    await project.commit(compose({ web: {} }));
    await expect(0, project, 'deploy');
    createDatabase(project, 'rows');
    await succeed(project, "exec --stdin rows orders_web sh -c 'mkdir -p /app/prisma; cat > /app/prisma/prod.sqlite'");
    const checksum = () => project.exec('web', 'md5sum /app/prisma/prod.sqlite');
    const [tasks, original] = await Promise.all([project.tasks(), checksum()]);
    assert.match(await expect(0, project, 'deploy'), /nothing to change/);
    for (const line of ['restart orders', 'scale orders_web=0']) {
      assert.match(await expect(1, project, line), /prod\.sqlite.*`x-everswarm web:\/app\/prisma: skip`/);
    }
    await project.commit(compose({ other: {} }));
    assert.match(await expect(2, project, 'deploy --prune'), /prod\.sqlite/);
    await project.commit(compose({ web: {} }, {}, 2));
    const refusal = await expect(2, project, 'deploy');
    assert.equal(await project.tasks(), tasks);
    await keep(project, refusal);
    await expect(0, project, 'deploy');
    assert.equal(await checksum(), original);
  });

  it("ignores an image's unchanged database, and one that a line gives up", async () => {
    const project = projectOf('zones');
    const services = { web: { build: '.' } };
    await project.write({ Dockerfile: 'FROM busybox\nWORKDIR /app\nCOPY zones.db .\n' });
    createDatabase(project, 'zones.db');
    await project.commit(compose(services));
    await expect(0, project, 'deploy');
    await project.exec('web', 'touch zones.db');
    assert.doesNotMatch(await expect(0, project, 'restart zones'), /warning/);
    await project.exec('web', 'echo row > zones.db-wal; touch zones.db');
    assert.match(await expect(1, project, 'restart zones'), /`x-everswarm web:\/app\/zones\.db: skip`/);
    await project.commit(compose(services, { 'x-everswarm web:/app/zones.db': 'skip' }, 2));
    await expect(0, project, 'deploy');
    await project.exec('web', 'echo row >> zones.db');
    await expect(0, project, 'restart zones');
    await project.exec('web', 'echo row | tee -a zones.db orders.db');
    assert.match(await expect(1, project, 'scale zones_web=0'), /orders\.db/);
    await project.exec('web', 'rm orders.db');
    await expect(0, project, 'scale zones_web=0');
  });
});
