import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { StartInstancesCommand, StopInstancesCommand } from '@aws-sdk/client-ec2';
import { PGDATA, POSTGRES, supply } from '../../lab/bench/data/images/images.ts';
import { Project } from '../../lab/bench/data/project.ts';
import { Score } from '../../lab/bench/data/score.ts';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { findTopic } from '../../lib/cli/manual/find-topic.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { deployedCluster } from './deployed-cluster.ts';

const SPEC = `
cluster: demo
network: { cidr: 10.42.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] } }
`;

async function succeed(project: Project, line: string): Promise<void> {
  const { code, transcript } = await project.everswarm(...line.split(' '), '--yes');
  assert.equal(code, 0, transcript);
}

/** The manual's two Compose files: first that of the app with the database, then that of the app which joins it. */
function sharingFiles(): readonly [string, string] {
  const { text } = findTopic('share-a-database-between-two-apps').section;
  const [guestbook, blog] = text.match(/(?<=```yaml\n)[^`]+/g) ?? [];
  assert.ok(guestbook !== undefined && blog !== undefined, `the section lacks two Compose files:\n${text}`);
  return [guestbook, blog];
}

describe("the manual's answers to everyday questions", { skip: await unfitHost() }, () => {
  const { get } = deployedCluster('everyday', DEFAULT_DOCKER, SPEC);
  let directory = '';

  function projectOf(stack: string): Project {
    const { stage, progress } = get();
    const score = new Score(stack, stack);
    return new Project({ stage, score, directory, onEnded: ({ transcript }) => progress.say(transcript) }, stack);
  }

  const sql = (query: string) =>
    projectOf('blog').everswarm('exec', 'blog_web', 'psql', '-h', 'guestbook_db', '-U', 'guestbook', '-Atc', query);

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'everswarm-everyday-'));
    await supply(`everyday-${process.pid}`, POSTGRES, DEFAULT_DOCKER);
  });
  after(() => rm(directory, { recursive: true, force: true }));

  it('two apps share a database', async () => {
    const [guestbook, blog] = sharingFiles();
    const db = {
      image: POSTGRES.name,
      environment: { POSTGRES_USER: 'guestbook', POSTGRES_PASSWORD: 'guestbook' },
      volumes: [`data:${PGDATA}`],
      healthcheck: { test: 'pg_isready -h 127.0.0.1', interval: '2s' },
    };
    const web = {
      image: POSTGRES.name,
      init: true,
      entrypoint: 'sleep 9999',
      environment: { PGPASSWORD: 'guestbook' },
    };
    for (const [stack, networks, base] of [
      ['guestbook', guestbook, { services: { db }, volumes: { data: { labels: { 'everswarm.size': '1G' } } } }],
      ['blog', blog, { services: { web } }],
    ] as const) {
      await projectOf(stack).commit({ 'compose.yaml': JSON.stringify(base), 'networks.yaml': networks });
      // The manual's file comes first, so that the test's image replaces the made-up image of the example.
      await succeed(projectOf(stack), 'deploy -f networks.yaml -f compose.yaml');
    }
    const { code, transcript } = await sql('create table posts as select generate_series(1, 1000) id');
    assert.equal(code, 0, transcript);
  });

  it('a cluster stops for the night, and returns with its machine and its data', async () => {
    const { stage, progress } = get();
    const ids = async () => (await stage.machines.all()).map(({ id }) => id);
    const InstanceIds = await ids();
    await succeed(projectOf('guestbook'), 'cluster pause --reason night');
    await stage.clients.ec2.send(new StopInstancesCommand({ InstanceIds }));
    await progress.until('the machine is stopped', 180, async () => {
      return (await stage.machines.all()).every(({ state }) => state === 'stopped') || undefined;
    });

    await stage.clients.ec2.send(new StartInstancesCommand({ InstanceIds }));
    await progress.until('the machine runs', 180, async () => (await stage.machines.running('managers'))[0]);
    await succeed(projectOf('guestbook'), 'cluster resume');
    await progress.until('the rows are back', 400, async () => {
      return (await sql('select count(*) from posts')).stdout.trim() === '1000' || undefined;
    });
    assert.deepEqual(await ids(), InstanceIds);
  });
});
