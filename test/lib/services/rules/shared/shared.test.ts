import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { judgeData } from '../../../../../lib/services/commands/check-data.ts';
import { containerOf, type Mount, type ServiceSpec } from '../../../../../lib/services/docker/service-spec.ts';
import { LONG_START_PERIOD } from '../../../../../lib/services/swarm/specs/check-settings.ts';
import { lockPortOf } from '../../../../../lib/services/swarm/specs/lock-port.ts';
import { scalingOf } from '../../../../../lib/services/swarm/specs/scaling-of.ts';
import type { Values } from '../../json-paths.ts';
import { CONTAINER, containerSeen, deployed, imageSeen, plan, written } from '../data/samples.ts';
import { mount, REPLICAS, specOf } from '../disks/samples.ts';

const SHARED = { 'everswarm.data': 'shared' };
const uploads = (labels = {}) => ({ ...mount('shop_uploads', labels), Target: '/app/uploads' });
const [PLAIN, UPLOADS, DATA] = [uploads(), uploads(SHARED), mount('shop_data')];
const APP = {
  [`${CONTAINER}.Image`]: 'acme/built:shop_web',
  [`${CONTAINER}.Healthcheck`]: { Test: ['CMD', 'true'], Interval: 2e9 },
  'Labels.everswarm.host': 'shop.example.com',
};
const web = (mounts: readonly Mount[], values: Values = {}, name = 'web') =>
  specOf(name, mounts, { ...APP, ...values });
const THREE = { [REPLICAS]: 3 };

function guardsOf(spec: ServiceSpec = {}) {
  return {
    hasLock: lockPortOf(spec) !== undefined,
    most: spec.TaskTemplate?.Placement?.MaxReplicas,
    order: spec.UpdateConfig?.Order ?? 'stop-first',
    onFailure: spec.UpdateConfig?.FailureAction,
    startsSlowly: containerOf(spec).Healthcheck?.StartPeriod === LONG_START_PERIOD,
  };
}
const ONE_TASK = { hasLock: true, most: 1, order: 'stop-first', onFailure: undefined, startsSlowly: true };
const SEVERAL = { hasLock: false, most: undefined, order: 'start-first', onFailure: 'rollback', startsSlowly: false };

describe('a service whose volume is shared', () => {
  it('starts first, rolls back, and has its replicas at the disk', async () => {
    const { specs, problems, warnings } = await plan([web([UPLOADS], THREE)]);
    assert.equal(problems + warnings, '');
    assert.deepEqual(guardsOf(specs[0]), SEVERAL);
    assert.deepEqual(specs[0]?.TaskTemplate?.Placement?.Constraints, ['node.labels.everswarm.disk.shop_uploads==here']);
    assert.equal(containerOf(specs[0]).Hostname, 'web.task');
    assert.deepEqual((await plan([web([UPLOADS], THREE)], { running: specs })).changes, []);
  });

  const APP_IMAGE = { [`${CONTAINER}.Image`]: 'app:1' };

  it('stops first if it is a scheduler, unless it starts first already', async () => {
    const scheduler = (values: Values = {}) => specOf('scheduler', [UPLOADS], { ...APP_IMAGE, ...values });
    const { specs, problems, warnings, notes } = await plan([scheduler()]);
    assert.equal(problems + warnings + notes, '');
    assert.equal(guardsOf(specs[0]).order, 'stop-first');
    assert.equal(guardsOf((await deployed([specOf('app', [UPLOADS])]))[0]).order, 'start-first');

    const running = await deployed([scheduler({ 'UpdateConfig.Order': 'start-first' })]);
    const changed = scheduler({ [`${CONTAINER}.Env`]: ['A=1'] });
    assert.equal(guardsOf((await deployed([changed], { running }))[0]).order, 'start-first');
  });

  it('starts first if it is a server whose command only resembles a worker', async () => {
    const app = specOf('app', [UPLOADS], { ...APP_IMAGE, [`${CONTAINER}.Args`]: ['sh', '-c', 'cron && php-fpm'] });
    assert.equal(guardsOf((await deployed([app]))[0]).order, 'start-first');
  });

  it('may read other volumes, but not write to them', async () => {
    assert.deepEqual(guardsOf((await deployed([web([UPLOADS, { ...DATA, ReadOnly: true }])]))[0]), SEVERAL);
    const both = await plan([web([UPLOADS, DATA], { 'UpdateConfig.Order': 'start-first' })]);
    assert.deepEqual(guardsOf(both.specs[0]), ONE_TASK);
    assert.match(both.notes, /stops the old task first and doesn't roll back, because it also writes to shop_data/);
    assert.match((await plan([web([UPLOADS, DATA], THREE)])).problems, /3 replicas, and writes to shop_data, which/);
  });

  it('leaves a reader of an ordinary volume its one task', async () => {
    assert.deepEqual(guardsOf((await deployed([web([{ ...DATA, ReadOnly: true }])]))[0]), ONE_TASK);
  });

  it('gets no defaults beside a disposable volume, and hears how to ask for them', async () => {
    const { specs, notes } = await plan([web([UPLOADS, mount('shop_cache', { 'everswarm.data': 'disposable' })])]);
    assert.equal(guardsOf(specs[0]).order, 'stop-first');
    assert.match(notes, /also writes to shop_cache; if two tasks may, add to deploy/);
  });

  it('is refused with more tasks than one machine can take', async () => {
    const refusal = async (values: Values) => (await plan([web([UPLOADS], values)])).problems;
    const port = { 'EndpointSpec.Ports': [{ TargetPort: 80, PublishedPort: 80, PublishMode: 'host' }] };
    assert.match(await refusal({ ...THREE, ...port }), /on the disk's machine can have port 80/);
    assert.match(
      await refusal({ ...THREE, 'TaskTemplate.Placement.MaxReplicas': 2 }),
      /max_replicas_per_node allows 2/,
    );
    assert.match(await refusal({ Mode: { Global: {} } }), /shared on one machine, but web is global/);
  });

  it('stops first if its home has no room for another task', async () => {
    const running = await deployed([web([PLAIN])]);
    const reserving = web([UPLOADS], { 'TaskTemplate.Resources.Reservations.MemoryBytes': 1e9 });
    assert.equal(guardsOf((await deployed([reserving], { running }))[0]).order, 'stop-first');
  });

  it('may follow its CPU', async () => {
    const scaling = {
      'Labels.everswarm.replicas': '2-4',
      'Labels.everswarm.cpu': '60%',
      'TaskTemplate.Resources.Reservations.NanoCPUs': 1e8,
    };
    const running = await deployed([web([PLAIN])]);
    assert.equal(scalingOf((await deployed([web([UPLOADS], scaling)], { running }))[0])?.max, 4);
    const forged = { ...scaling, 'Labels.everswarm.replicas': '1-4', 'Labels.everswarm.replicas.at-home': 'true' };
    assert.match((await plan([web([PLAIN], forged)], { running })).problems, /a disk serves one task/);
  });
});

describe('the label of a shared volume', () => {
  it('can be added and removed while the stack runs, also by a rollback', async () => {
    const locked = await deployed([web([PLAIN])]);
    const sharing = await deployed([web([UPLOADS], THREE)], { running: locked });
    assert.deepEqual(guardsOf(sharing[0]), SEVERAL);
    assert.deepEqual(guardsOf((await deployed([web([PLAIN])], { running: sharing }))[0]), ONE_TASK);
    assert.deepEqual(guardsOf((await deployed(locked, { running: sharing, file: null }))[0]), ONE_TASK);
    assert.deepEqual(guardsOf((await deployed(sharing, { running: locked, file: null }))[0]), SEVERAL);
    const kept = await plan([web([PLAIN], THREE)], { running: sharing });
    assert.match(kept.problems, /serves one task, but web has 3 replicas.* give the volume the label/);
  });

  it('gets a note if the replicas come in the same deployment', async () => {
    const running = await deployed([web([PLAIN])]);
    assert.match((await plan([web([UPLOADS], THREE)], { running })).notes, /add the replicas in a later deployment/);
    assert.equal((await plan([web([UPLOADS])], { running })).notes, '');
  });

  it('keeps the number of ports, because Swarm would choose another one for the address', async () => {
    const port = { 'EndpointSpec.Ports': [{ TargetPort: 80, PublishMode: 'ingress' }] };
    const portsAfter = async (mounts: readonly Mount[], running: readonly ServiceSpec[]) => {
      const specs = await deployed([web(mounts, port)], { running });
      assert.equal(specs[0]?.EndpointSpec?.Ports?.length, 2);
      assert.deepEqual((await plan([web(mounts, port)], { running: specs })).changes, []);
      return specs;
    };
    const sharing = await portsAfter([UPLOADS], await portsAfter([PLAIN], []));
    assert.deepEqual(guardsOf(sharing[0]), SEVERAL);
    assert.deepEqual(guardsOf((await portsAfter([PLAIN], sharing))[0]), ONE_TASK);
  });

  it('has no effect while another writer lacks it', async () => {
    const { specs, warnings } = await plan([web([UPLOADS]), web([PLAIN], {}, 'admin')]);
    assert.deepEqual(specs.map(guardsOf), [ONE_TASK, ONE_TASK]);
    assert.match(warnings, /shop_uploads is shared for shop_web, but shop_admin writes to it without that label, so/);
  });

  it('lets no second stack write, and restarts nothing if one has asked to', async () => {
    const [own = {}] = await deployed([web([UPLOADS])]);
    const other = { ...own, Name: 'blog_web', Labels: { ...own.Labels, 'com.docker.stack.namespace': 'blog' } };
    assert.match((await plan([web([UPLOADS])], { running: [other] })).problems, /has the data of blog_web/);
    const guest = web([PLAIN], { 'Labels.everswarm.data': 'shared' }, 'blog_web');
    const { changes, warnings } = await plan([web([UPLOADS])], { running: [own, guest] });
    assert.deepEqual(changes, []);
    assert.match(warnings, /but blog_web writes to it without that label\. /);
  });

  it('is proposed for a service with an address and no sign of a database, and never set', async () => {
    const { notes, specs } = await plan([web([PLAIN])]);
    assert.match(notes, /avoid both with `uploads: \{ labels: \{ everswarm\.data: shared \} \}`/);
    assert.deepEqual(guardsOf(specs[0]), ONE_TASK);
    const container = containerSeen({ unnamed: { '/app/uploads': [written('/app/uploads/app.db', '/app/uploads')] } });
    const silent = await Promise.all([
      plan([web([PLAIN])], { running: specs }),
      plan([web([PLAIN], { [`${CONTAINER}.Image`]: 'acme/rebuilt:shop_web' })], { running: specs, container }),
      plan([web([PLAIN], { [`${CONTAINER}.Image`]: 'gitea/gitea:1' })]),
      plan([specOf('worker', [PLAIN])]),
      plan([web([DATA], { [`${CONTAINER}.Env`]: ['DATABASE_URL=file:./data/shop.db'] })]),
      plan([web([{ ...DATA, Target: '/var/lib/grafana' }])]),
    ]);
    for (const one of silent)
      assert.doesNotMatch(one.notes + one.problems + one.warnings, /shared|lost when its task ends/);
  });
});

describe('a database in a shared volume', () => {
  it('gets a warning in each deployment, if a task has written it or has found it there', async () => {
    const running = await deployed([web([UPLOADS])]);
    const fresh = containerSeen({ unnamed: { '/app/uploads': [written('/app/uploads/app.db', '/app/uploads')] } });
    const older = containerSeen({
      unnamed: { '/app/uploads': [] },
      image: imageSeen({ files: ['/app/uploads/app.db'] }),
    });
    for (const container of [fresh, older]) {
      const { warnings, questions } = await plan([web([UPLOADS])], { running, container });
      assert.match(warnings, /^shop_uploads is shared, but has a database \(\/app\/uploads\/app\.db\)[^\n]*$/);
      assert.match(JSON.stringify(questions), /"paths":\["shop_uploads"\]/);
    }
  });

  it('shows by a variable, whose value stays secret, also to `doctor`', async () => {
    const variable = { [`${CONTAINER}.Env`]: ['DB=sqlite:////app/uploads/shop.sqlite3?key=secret'] };
    const { warnings, specs } = await plan([web([UPLOADS], variable)]);
    assert.match(warnings, /has a database \(the variable DB names its file\)/);
    assert.doesNotMatch(warnings, /secret/);
    const { findings } = judgeData(specs.map((spec) => ({ spec, tasks: [] })));
    assert.match(findings[0]?.what ?? '', /^shop_uploads is shared, but has a database/);
  });

  it('is refused if a server keeps it', async () => {
    const at = (Target: string) => plan([specOf('db', [{ ...mount('shop_data', SHARED), Target }])]);
    assert.match((await at('/var/lib/postgresql/data')).problems, /postgres keeps its data there.*two servers/);
    assert.equal((await at('/backups')).problems, '');
  });
});
