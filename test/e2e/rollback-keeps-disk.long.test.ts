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
`;

const compose = (version: number) => `
services:
  web: { image: busybox, init: true, command: sleep 1d, environment: { FOR: "${version}" } }
  db:
    image: postgres:${version}
    volumes: ["data${version}:${PGDATA}"]
    healthcheck: { test: pg_isready -h 127.0.0.1, interval: 2s }
volumes:
  data${version}: { labels: { everswarm.size: 1G } }
`;

describe('a rollback while an upgraded PostgreSQL crashes', { skip: await unfitHost() }, () => {
  const { get } = deployedCluster('crashing', DEFAULT_DOCKER, SPEC);
  let project: Project;

  const onManager = (script: string) => get().stage.engines.onLeader(['sh', '-ec', script]);
  const sql = (query: string) => project.exec('db', `psql -U postgres -Atc "${query}"`);
  const awaitOutput = (what: string, script: string) =>
    get().progress.until(what, 120, async () => (await onManager(`sleep 1; ${script} || true`)) || undefined);

  async function expect(code: number, line: string): Promise<string> {
    const ended = await project.everswarm(...line.split(' '), '--yes');
    assert.equal(ended.code, code, ended.transcript);
    return ended.text;
  }

  before(async () => {
    const { stage, progress } = get();
    const directory = await mkdtemp(join(tmpdir(), 'everswarm-crashing-'));
    const score = new Score('shop', '');
    project = new Project({ stage, score, directory, onEnded: ({ transcript }) => progress.say(transcript) }, 'shop');
    await supply(stage.lab.state.name, POSTGRES_15_AND_17, DEFAULT_DOCKER);
    await onManager(`docker commit -c 'ENV PG_MAJOR=17 PATH=/conda/bin:/bin' $(docker create postgres:15) postgres:17`);
    for (const version of [15, 17]) {
      await project.commit({ 'compose.yaml': compose(version) });
      await expect(0, version === 15 ? 'deploy' : 'deploy --skip shop_data15');
      await sql(`create table orders as select ${version}`);
    }
  });
  after(() => rm(project.setting.directory, { recursive: true, force: true }));

  it("returns the app, keeps today's disk, and says that it is incomplete", async () => {
    const editSettings = (script: string) =>
      onManager(`docker run --rm --network none -v shop_data17:/data busybox sed -i '${script}' /data/postgresql.conf`);
    await editSettings('$a broken');
    await onManager('docker kill $(docker ps -qf name=shop_db)');
    await awaitOutput('PostgreSQL crashes at its start', "docker service ps --no-trunc shop_db | grep 'exit (1)'");
    assert.match(await expect(3, 'rollback shop'), /--skip shop_data17/);
    assert.equal(await project.exec('web', 'echo $FOR'), '15');

    await editSettings('/^broken/d');
    await awaitOutput('PostgreSQL works again', 'docker ps -qf name=shop_db -f health=healthy');
    assert.equal(await sql('table orders'), '17');
  });

  it('takes the older disk when a person names the newer one, and offers to delete neither', async () => {
    const text = await expect(0, 'rollback shop --to 1 --skip shop_data17');
    assert.doesNotMatch(text, /volumes delete|keeps today's data/);
    assert.equal(await sql('table orders'), '15');
  });
});
