import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withValue } from '../../../../../lib/services/docker/service-spec.ts';
import { lockPortOf } from '../../../../../lib/services/swarm/specs/lock-port.ts';
import { textAt } from '../../json-paths.ts';
import { deploy, mount, REPLICAS, specOf } from '../disks/samples.ts';
import { planWeb, problemsOf, web } from '../updates/planning.ts';

const LABELS = { 'everswarm.schedule': '@daily' };
const IDLE = web({ 'Mode.Replicated.Replicas': 0, 'TaskTemplate.RestartPolicy.Condition': 'none' });
const JOB = withValue(IDLE, ['Labels', 'everswarm.schedule'], '@daily');

describe('the plan of a job', () => {
  it('has no warning, and no settings for updates', async () => {
    const { changes, warnings } = await planWeb(JOB);
    assert.deepEqual([changes[0]?.lines, warnings], [[], []]);
  });

  it('refuses an image that could not run, although it starts no task', async () => {
    const x86 = web({ 'TaskTemplate.Placement.Platforms': [{ Architecture: 'amd64', OS: 'linux' }] }, JOB);
    assert.match((await problemsOf(x86)).join(), /is built for x86/);
    const missing = {
      facts: { unresolved: { 'nginx:1': { status: 404, message: '' } } },
      options: { findImage: async () => false },
    };
    assert.match((await problemsOf(JOB, missing)).join(), /is not in its registry/);
  });

  it('warns if no machine meets its constraints, or the controller is paused', async () => {
    const nowhere = web({ 'TaskTemplate.Placement.Constraints': ['node.labels.gpu == yes'] }, JOB);
    assert.match((await planWeb(nowhere)).warnings.join(), /no machine meets the constraints of web/);
    assert.match((await planWeb(JOB, { options: { isPaused: true } })).warnings.join(), /everswarm cluster resume/);
  });

  it('refuses a new job beyond the limit, but not one that exists', async () => {
    const others = (length: number) => ({
      services: Array.from({ length }, (_, at) => ({
        name: `other_${at}`,
        labels: LABELS,
        mounts: [],
        constraints: [],
      })),
    });
    assert.deepEqual(await problemsOf(JOB, { known: others(49) }), []);
    assert.match((await problemsOf(JOB, { known: others(50) })).join(), /would give the cluster 51 jobs/);
    assert.deepEqual(await problemsOf(JOB, { known: others(50), current: JOB }), []);
  });

  it('keeps the lock of its disk, which its runs have too', () => {
    const job = specOf('job', [mount('shop_data')], { [REPLICAS]: 0, 'Labels.everswarm.schedule': '@daily' });
    const [running = {}] = deploy([job]).specs;
    const run = { ...running, Name: 'shop_job-202612260230', Labels: { 'everswarm.job': 'shop_job' } };
    assert.ok(lockPortOf(running));
    assert.equal(lockPortOf(deploy([job], { running: [running, run] }).specs[0]), lockPortOf(running));
  });

  it('lets it become a service that runs once', async () => {
    const compose = 'services: { web: { image: nginx:1, restart: "no" } }';
    const [change] = (await planWeb(web(), { current: JOB, compose })).changes;
    assert.equal(textAt(change?.spec, 'Labels', 'everswarm.runs'), 'once');
  });
});
