import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Project } from '../../lab/bench/data/project.ts';
import { Score } from '../../lab/bench/data/score.ts';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { readMountAdvice } from '../support/mount-advice.ts';
import { deployedCluster } from './deployed-cluster.ts';
import { compose, expect, keep } from './sleeping-project.ts';

const SPEC = `
cluster: demo
network: { cidr: 10.42.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] } }
`;
const DOCKERFILE = 'FROM busybox\nWORKDIR /app\nCOPY --chown=1000 app .\nUSER 1000\n';

/** Adds each migration to the database once, as Rails does at its start. */
const START = `for one in db/migrate/*; do grep -qsf $one $DATABASE || cat $one >> $DATABASE; done
exec sleep 9999`;

describe('a database beside code, on real engines', { skip: await unfitHost(), concurrency: 2 }, () => {
  const { get } = deployedCluster('beside-code', DEFAULT_DOCKER, SPEC);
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
    directory = await mkdtemp(join(tmpdir(), 'everswarm-beside-code-'));
  });
  after(() => rm(directory, { recursive: true, force: true }));

  it('gets later migrations, although the person at first only runs `volumes keep`', async () => {
    const project = projectOf('rails');
    const database = '/app/db/production.sqlite3';
    const web = { build: '.', command: 'sh start.sh', environment: { DATABASE: database } };
    const migration = (number: number) => ({ [`app/db/migrate/${number}.rb`]: `table${number}\n` });
    await project.commit({ Dockerfile: DOCKERFILE, 'app/start.sh': START, ...migration(1), ...compose({ web }) });
    await expect(0, project, 'deploy');
    await project.exec('web', 'echo order >> $DATABASE');
    assert.match(
      await expect(0, project, 'volumes keep rails_web:/app/db'),
      /has code in \/app\/db \(migrate\/1\.rb\)/,
    );
    assert.match(await expect(0, project, 'deploy'), /nothing to change/);
    await project.commit({ 'app/db/seeds.rb': 'admin', 'app/page.rb': 'new' });
    await expect(0, project, 'deploy');

    await project.commit(migration(2));
    const refusal = await expect(2, project, 'deploy');
    await expect(0, project, `deploy ${/--skip [^`]+/.exec(refusal)}`);
    assert.match((await project.everswarm('doctor')).text, /image's version of \/app\/db\/migrate\/2\.rb/);
    const { mounts, volumes, relocate } = readMountAdvice(refusal);
    const moved = { ...web, volumes: mounts, environment: { DATABASE: relocate(database) } };
    await project.commit(compose({ web: moved }, { volumes }));
    await expect(0, project, 'deploy');
    await project.commit(migration(3));
    assert.doesNotMatch(await expect(0, project, 'deploy'), /warning/);
    assert.equal(await project.exec('web', 'echo $(cat $DATABASE)'), 'table1 order table2 table3');
  });

  it('gets later code by the first advice, in a program that has no setting for its path', async () => {
    const project = projectOf('nuxt');
    const version = (number: number) => ({ 'app/server/index.mjs': `version${number}\n` });
    const read = () => project.exec('web', 'echo $(cat server/index.mjs server/contents.sqlite)');
    await project.commit({ Dockerfile: DOCKERFILE, ...version(1), ...compose({ web: { build: '.' } }) });
    await expect(0, project, 'deploy');
    await project.exec('web', 'echo first >> server/contents.sqlite');
    await project.commit(version(2));
    const refusal = await expect(2, project, 'deploy');

    await keep(project, refusal);
    const { mounts, volumes } = readMountAdvice(refusal);
    const Dockerfile = `${DOCKERFILE}${/RUN [^`]+/.exec(refusal)}\n`;
    await project.commit({ Dockerfile, ...compose({ web: { build: '.', volumes: mounts } }, { volumes }) });
    await expect(0, project, 'deploy');
    await project.exec('web', 'echo second >> server/contents.sqlite');
    assert.equal(await read(), 'version2 first second');
    await expect(0, project, 'rollback nuxt');
    assert.equal(await read(), 'version1 first second');
    await project.commit(version(3));
    await expect(0, project, 'deploy');
    assert.equal(await read(), 'version3 first second');
  });
});
