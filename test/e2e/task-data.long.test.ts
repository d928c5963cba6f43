import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { parse } from 'yaml';
import { IMAGES } from '../../lab/bench/apps/images/images.ts';
import { PGDATA, supply } from '../../lab/bench/data/images/images.ts';
import { Project } from '../../lab/bench/data/project.ts';
import { Score } from '../../lab/bench/data/score.ts';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { containerWith, onMachine } from './data-recipes/machine.ts';
import { deployedCluster } from './deployed-cluster.ts';
import { compose, expect, keep } from './sleeping-project.ts';

const REGISTRY = '123456789012.dkr.ecr.us-east-1.amazonaws.com';
const SERVERS = ['postgres:15', 'redis:7'];
const SPEC = `
cluster: demo
network: { cidr: 10.42.0.0/16 }
registries: [ecr]
groups:
  managers: { flavor: swarm-manager, instanceType: t4g.large, allocation: { logicalIds: [10.42.0.10] } }
`;

describe('data under default flags, on real engines', { skip: await unfitHost(), concurrency: true }, () => {
  const { get } = deployedCluster('task-data', DEFAULT_DOCKER, SPEC);
  let directory = '';
  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'everswarm-task-data-'));
  });
  after(() => rm(directory, { recursive: true, force: true }));

  /** Each deployment of the project has another value of the variable RELEASE, which counts from 1. */
  function openProject(stack: string, filesOf: (release: number) => Record<string, string>) {
    const { stage, progress } = get();
    const score = new Score(stack, stack);
    const project = new Project(
      { stage, score, directory, onEnded: ({ transcript }) => progress.say(transcript) },
      stack,
    );
    let release = 0;
    const deploy = async (code: number) => {
      await project.commit(filesOf(++release));
      return await expect(code, project, 'deploy');
    };
    const inTask = (service: string, script: string) =>
      containerWith(stage, `com.docker.swarm.service.name=${stack}_${service}`)(script);
    return { project, deploy, inTask };
  }

  it('refuses to end uploads, keeps them with the printed command, and saves newer ones in `remove`', async () => {
    const { project, deploy, inTask } = openProject('blog', (release) => compose({ web: {} }, {}, release));
    await deploy(0);
    await inTask('web', 'mkdir -p /app/uploads; echo invoice > /app/uploads/17.pdf');
    await keep(project, await deploy(2));
    await deploy(0);
    assert.equal(await inTask('web', 'echo $RELEASE $(cat /app/uploads/*)'), '3 invoice');

    await inTask('web', 'mkdir -p /srv/media /srv/db; echo photo > /srv/media/1.jpg; echo rows > /srv/db/prod.sqlite');
    assert.match(await expect(0, project, 'remove blog'), /gets them back when `everswarm deploy( blog)?` creates/);
    await deploy(0);
    assert.equal(await inTask('web', 'echo $(cat /app/uploads/* /srv/media/* /srv/db/*)'), 'invoice photo rows');
  });

  it('returns a SQLite file with its service in a rollback, and uploads with the printed command', async () => {
    const { project, deploy, inTask } = openProject('shop', (release) => compose({ web: {}, api: {} }, {}, release));
    await deploy(0);
    await deploy(0);
    await inTask('web', 'mkdir -p /app/uploads; echo invoice > /app/uploads/17.pdf');
    await inTask('api', 'mkdir -p /app/prisma; echo SQLite format 3 > /app/prisma/prod.sqlite');
    assert.match(await deploy(2), /prod\.sqlite/);

    const rollback = await expect(0, project, 'rollback shop');
    assert.equal(await inTask('api', 'echo $RELEASE $(cat /app/prisma/*)'), '1 SQLite format 3');
    await keep(project, /To give them back.*/s.exec(rollback)?.[0] ?? rollback);
    assert.equal(await inTask('web', 'echo $RELEASE $(cat /app/uploads/*)'), '1 invoice');
  });

  it("saves each replica's files in a rollback, and returns them in the printed ways", async () => {
    let reader = { services: {}, volumes: {} };
    const { project, deploy, inTask } = openProject('wiki', (release) =>
      compose({ web: { scale: 2 }, ...reader.services }, { volumes: reader.volumes }, release),
    );
    await deploy(0);
    await deploy(0);
    const inEach = `for id in $(docker ps --quiet --filter label=com.docker.swarm.service.name=wiki_web); do
      docker exec "$id" sh -c 'mkdir -p /app/uploads; echo page > /app/uploads/$(hostname).pdf'; echo "$id.pdf"; done`;
    const written = (await onMachine(get().stage, inEach)).split('\n');

    const rollback = await expect(0, project, 'rollback wiki');
    await keep(project, /To give them back.*/s.exec(rollback)?.[0] ?? rollback);
    const [services, volumes] = rollback.match(/(?<=`)saved: [^`]+/g)?.map((line) => parse(line)) ?? [];
    reader = { services, volumes };
    await deploy(0);
    const download = /(?<=`everswarm )exec --stdout [^`]+/.exec(rollback)?.[0] ?? assert.fail(rollback);
    assert.equal((await project.everswarm(...download.split(' '))).code, 0);
    const archive = execFileSync('tar', ['tf', join(project.folder, 'saved.tar')], { encoding: 'utf8' });
    const returned = `${archive} ${await inTask('web', 'ls /app/uploads')}`.match(/\w+\.pdf/g);
    assert.deepEqual(returned?.toSorted(), written.toSorted());
  });

  /** Pushes a build of each server, which its tag then names. */
  async function publishServers(build: string): Promise<void> {
    const { stage, lab } = get();
    const { password } = lab.services.ecr.tokens.issue(undefined);
    const script = `export DOCKER_CONFIG=/tmp/push; docker login --username AWS --password "$1" ${REGISTRY}
      for image in ${SERVERS.join(' ')}; do
        docker commit --change "ENV BUILD=$2" "$(docker create "$image")" "${REGISTRY}/$image"
        docker push "${REGISTRY}/$image"
      done`;
    await onMachine(stage, script, password, build);
  }

  it("leaves Redis's queue and PostgreSQL's image alone in a release of the app, if their tags move", async () => {
    const { stage, lab } = get();
    for (const image of IMAGES.filter(({ name }) => SERVERS.includes(name))) {
      lab.services.ecr.createRepository(image.name.replace(/:.*/, ''));
      await supply(stage.lab.state.name, image, DEFAULT_DOCKER);
    }
    await publishServers('first');
    const server = { command: undefined, init: undefined, environment: { POSTGRES_PASSWORD: 'secret' } };
    const db = { ...server, image: `${REGISTRY}/postgres:15`, volumes: [`db:${PGDATA}`] };
    const services = { app: {}, db, queue: { ...server, image: `${REGISTRY}/redis:7`, environment: {} } };
    const { project, deploy, inTask } = openProject('jobs', (release) =>
      compose(services, { volumes: { db: {} } }, release),
    );
    const describeServers = () =>
      Promise.all(['db', 'queue'].map((name) => inTask(name, 'echo $BUILD $(cut -d" " -f22 /proc/1/stat)')));
    await deploy(0);
    await inTask('queue', 'redis-cli rpush jobs send-invoice');
    const running = await describeServers();

    await publishServers('second');
    assert.match(await deploy(0), /db keeps its image.*queue keeps its image/);
    assert.deepEqual([await inTask('app', 'echo $RELEASE'), await describeServers()], ['2', running]);
    await expect(0, project, 'restart jobs_queue');
    assert.equal(await inTask('queue', 'echo $BUILD $(redis-cli lrange jobs 0 -1)'), 'first send-invoice');
  });
});
