import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Project } from '../../lab/bench/data/project.ts';
import { Score } from '../../lab/bench/data/score.ts';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { deployedCluster } from './deployed-cluster.ts';
import { compose, expect } from './sleeping-project.ts';

const SPEC = `
cluster: demo
network: { cidr: 10.42.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] } }
`;

const SERVE = 'httpd -f -p 3306';

/** Stands for MariaDB. Version 10 has `mysqladmin` as a link to `mariadb-admin`, and version 11 has dropped that link. */
function image(version: 10 | 11, more = '') {
  const link = version === 10 ? 'RUN ln -s mariadb-admin /opt/bin/mysqladmin\n' : '';
  return {
    'mariadb-admin': '#!/bin/sh\n',
    'entrypoint.sh': '#!/bin/sh\nexec "$@"\n',
    Dockerfile: `FROM busybox\nCOPY mariadb-admin entrypoint.sh /opt/10/\nRUN chmod +x /opt/10/* && ln -s 10 /opt/bin
ENV PATH=/opt/bin:/usr/bin:/bin\nENTRYPOINT ["entrypoint.sh"]\nVOLUME /var/lib/mysql\n${link}${more}`,
  };
}

function database(test: string | readonly string[] | undefined, more: object = {}) {
  const healthcheck = test && { test, interval: '2s', retries: 3 };
  const db = { build: '.', command: SERVE, restart: 'always', volumes: ['data:/var/lib/mysql'], healthcheck, ...more };
  return compose({ db }, { volumes: { data: {} } });
}

describe('a health check that lacks its program, on real engines', { skip: await unfitHost(), concurrency: 2 }, () => {
  const { get } = deployedCluster('check-program', DEFAULT_DOCKER, SPEC);
  let directory = '';

  function projectOf(stack: string): Project {
    const { stage, progress } = get();
    const onEnded = ({ transcript }: { transcript: string }) => progress.say(`${stack}: ${transcript}`);
    return new Project({ stage, score: new Score(stack, stack), directory, onEnded }, stack);
  }

  async function refuse(project: Project, files: Readonly<Record<string, string>>): Promise<string> {
    const tasks = await project.tasks();
    await project.commit(files);
    const refusal = await expect(2, project, 'deploy --rollback');
    assert.equal(await project.tasks(), tasks);
    return refusal;
  }

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'everswarm-check-program-'));
  });
  after(() => rm(directory, { recursive: true, force: true }));

  it('refuses a new image before the old task stops, and lets the corrected release pass', async () => {
    const project = projectOf('upgrade');
    await project.commit({ ...image(10), ...database(['CMD', 'mysqladmin', 'ping']) });
    await expect(0, project, 'deploy');
    assert.match(await refuse(project, image(11)), /has no mysqladmin, unlike the running image/);
    assert.match(await refuse(project, database('mysqladmin ping -p$$PASSWORD || exit 1')), /has no mysqladmin/);
    const inherited = { ...image(11, 'HEALTHCHECK CMD mysqladmin ping\n'), ...database(undefined) };
    assert.match(await refuse(project, inherited), /has a HEALTHCHECK that can't run/);

    await project.commit({ ...image(11), ...database('mysqladmin ping || mariadb-admin ping') });
    await expect(0, project, 'deploy');
    await expect(0, project, 'rollback upgrade');
    const linking = '#!/bin/sh\nln -s mariadb-admin /opt/bin/mysqladmin\nexec "$@"\n';
    await project.commit({ 'entrypoint.sh': linking, ...database(['CMD', 'mysqladmin', 'ping']) });
    await expect(0, project, 'deploy');
    assert.match(await expect(0, project, 'deploy'), /nothing to change/);
    const leftovers = 'docker ps --all --format "{{.Command}}" | grep none || true';
    assert.equal((await get().stage.engines.onAnyManager(['sh', '-c', leftovers])).trim(), '');
  });

  it('refuses a changed check, and explains the outage if the person insists', async () => {
    const project = projectOf('insist');
    const withCheck = (program: string) => {
      const healthcheck = { test: ['CMD', program], interval: '10s', retries: 3 };
      const db = { command: SERVE, restart: 'always', volumes: ['data:/data'], healthcheck };
      return compose({ db }, { volumes: { data: {} } });
    };
    await project.commit(withCheck('true'));
    await expect(0, project, 'deploy');
    const refusal = await refuse(project, withCheck('mysqladmin'));
    assert.match(refusal, /can't run, because busybox\S* has no mysqladmin\./);

    const skip = /--skip [^`]+/.exec(refusal);
    const outage = await expect(3, project, `deploy --timeout 70s ${skip}`);
    assert.match(outage, /has been down for .*Its health check can't run, because the container has no mysqladmin/);
    assert.doesNotMatch(outage, /may still be starting|may be importing/);
    await expect(0, project, 'rollback insist');
    assert.equal(await project.exec('db', 'echo up'), 'up');
  });
});
