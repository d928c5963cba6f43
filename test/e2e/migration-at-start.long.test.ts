import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { PGDATA, POSTGRES, supply } from '../../lab/bench/data/images/images.ts';
import { Project } from '../../lab/bench/data/project.ts';
import { Score } from '../../lab/bench/data/score.ts';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { TAG } from '../../lib/base/names.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { deployedCluster } from './deployed-cluster.ts';

const SPEC = `
cluster: demo
network: { cidr: 10.42.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] } }
`;

const compose = (version: number) => `
services:
  web:
    image: acme/shop:${version}
    init: true
    restart: always
    command: [sh, -ec, 'psql -c "$$MIGRATION"; psql -c "$$QUERY"; exec httpd -f -p 8000']
    stop_signal: SIGTERM
    environment: { PGHOST: db, PGUSER: postgres, PGPASSWORD: secret }
    healthcheck: { test: pidof httpd, interval: 2s }
    depends_on: { db: { condition: service_healthy } }
    deploy: { update_config: { order: start-first } }
  db:
    image: ${POSTGRES.name}
    restart: always
    environment: { POSTGRES_PASSWORD: secret }
    volumes: ["data:${PGDATA}"]
    healthcheck: { test: pg_isready -h 127.0.0.1, interval: 2s, start_period: 2m }
volumes:
  data: { labels: { everswarm.size: 1G } }
`;

const DROP = 'alter table orders drop column if exists address';
const ADDRESS = '1 High Street';

describe('an app that migrates PostgreSQL while it starts', { skip: await unfitHost() }, () => {
  const { get } = deployedCluster('atstart', DEFAULT_DOCKER, SPEC);
  let project: Project;
  let version = 0;

  const askApp = () => project.exec('web', 'psql -Atc "$QUERY"');

  /** Only the image has the migration, and the query without which the app can't start. */
  async function commitVersion(migration: string, columns: string): Promise<void> {
    version += 1;
    const variables = `ENV MIGRATION="${migration}" QUERY="select ${columns} from orders"`;
    const script = `docker commit -c '${variables}' $(docker create ${POSTGRES.name}) acme/shop:${version}`;
    await get().stage.engines.onLeader(['sh', '-ec', script]);
    await project.commit({ 'compose.yaml': compose(version) });
  }

  async function expect(code: number, line: string): Promise<string> {
    const ended = await project.everswarm(...line.split(' '), '--yes');
    assert.equal(ended.code, code, ended.transcript);
    return ended.text;
  }

  async function followLastResort(text: string): Promise<void> {
    const advice =
      /(?:may not start again|Did the new version damage data).* loses the writes since \S+ everswarm (.*?shop_data)/;
    await expect(0, advice.exec(text)?.[1] ?? assert.fail(text));
  }

  before(async () => {
    const { stage, progress } = get();
    const directory = await mkdtemp(join(tmpdir(), 'everswarm-atstart-'));
    const score = new Score('shop', '');
    project = new Project({ stage, score, directory, onEnded: ({ transcript }) => progress.say(transcript) }, 'shop');
    await supply(stage.lab.state.name, POSTGRES, DEFAULT_DOCKER);
    await commitVersion('create table if not exists orders (id int, address text)', 'address');
    await expect(0, 'deploy');
    await project.exec('web', `psql -c "insert into orders values (7, '${ADDRESS}')"`);
  });
  after(() => rm(project.setting.directory, { recursive: true, force: true }));

  it('gets a dropped column back after a plain rollback has failed', async () => {
    await commitVersion(DROP, '*');
    assert.doesNotMatch(await expect(0, 'deploy'), /--restore/);
    assert.equal(await askApp(), '7');
    await followLastResort(await expect(1, 'rollback shop'));
    assert.equal(await askApp(), ADDRESS);
  });

  it('gets it back after a release that has migrated and then crashed', async () => {
    await commitVersion(DROP, 'misspelt');
    await followLastResort(await expect(1, 'deploy'));
    assert.equal(await askApp(), ADDRESS);
  });

  it('runs the next release on the restored data', async () => {
    await commitVersion('alter table orders add column if not exists items int default 2', 'address, items');
    await expect(0, 'deploy');
    assert.equal(await askApp(), `${ADDRESS}|2`);
  });

  it('takes no snapshot with `beforeRelease: none`, and reports the times with and without', async () => {
    const { lab, progress } = get();
    const countSnapshots = () => lab.region.internals.ec2.snapshots.filter(({ tags }) => tags.has(TAG.release)).length;
    for (const setting of ['none', '7d', 'none', '7d', 'none', '7d']) {
      await project.write({ '../other.yaml': `${SPEC}volumes: { beforeRelease: ${setting} }` });
      await expect(0, 'cluster apply --file ../other.yaml');
      await commitVersion('select', 'address');
      const [earlier, began] = [countSnapshots(), performance.now()];
      await expect(0, 'deploy');
      progress.say(`beforeRelease ${setting}: ${Math.round(performance.now() - began)} ms`);
      assert.equal(countSnapshots() - earlier, setting === 'none' ? 0 : 1);
    }
  });
});
