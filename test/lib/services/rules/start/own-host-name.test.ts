import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { HOSTNAME, type Mount, type ServiceSpec, withValue } from '../../../../../lib/services/docker/service-spec.ts';
import { TEST } from '../../../../../lib/services/swarm/specs/check-settings.ts';
import { listAt, textAt } from '../../json-paths.ts';
import { CONTAINER, deployed, imageSeen, plan, type Scene } from '../data/samples.ts';
import { mount, specOf } from '../disks/samples.ts';

const db = (command?: string, more = {}, mounts: Mount[] = []) =>
  specOf('db', mounts, {
    ...(command && { [`${CONTAINER}.Healthcheck`]: { Test: ['CMD-SHELL', command] } }),
    'TaskTemplate.Networks': [{ Target: 'shop_default', Aliases: ['db', 'shop-db', 'db.local'] }],
    ...more,
  });
const resultOf = ([spec]: readonly ServiceSpec[]) => [textAt(spec, ...HOSTNAME), listAt(spec, ...TEST)[1]];

describe('a check that asks for the name of its own service', () => {
  const image = imageSeen({ check: { Test: ['CMD', 'curl', 'db:80'] } });
  const cases: [ServiceSpec, unknown, Scene?][] = [
    [db('pg_isready -h db'), ['db.task', 'pg_isready -h db']],
    [db('curl http://shop-db/up'), ['shop-db.task', 'curl http://shop-db/up']],
    [db('nc -z $AT 80', { [`${CONTAINER}.Env`]: ['AT=db'] }), ['db.task', 'nc -z $AT 80']],
    [db(), ['db.task', undefined], { image }],
    [db('pg_isready -U db -h db', { [`${CONTAINER}.Hostname`]: 'one' }), ['one', 'pg_isready -U db -h 127.0.0.1']],
    [db('pg_isready -h shop-db', {}, [mount('shop_data')]), ['db.task', 'pg_isready -h 127.0.0.1']],
    [db('pg_isready -h db', {}, [mount('shop_data')]), ['db.task', 'pg_isready -h db']],
    [db('curl db.local'), ['db.local', 'curl db.local']],
    [db('pg_isready -U db -d db'), [undefined, 'pg_isready -U db -d db']],
    [db('pg_isready -h db', { [`${CONTAINER}.Hosts`]: ['10.0.0.9 db'] }), [undefined, 'pg_isready -h db']],
  ];

  it('finds its own task by the host name, or else by 127.0.0.1', async () => {
    for (const [spec, wanted, scene] of cases) assert.deepEqual(resultOf(await deployed([spec], scene)), wanted);
  });

  it('causes no restart later', async () => {
    for (const [spec, , scene] of cases) {
      const running = await deployed([spec], scene);
      assert.deepEqual((await plan([spec], { running, container: null })).changes, []);
    }
  });

  it('changes nothing for a service that runs, and ends with that check', async () => {
    const named = await deployed([db('pg_isready -h db')]);
    for (const hostname of [undefined, 'db']) {
      const running = named.map((spec) => withValue(spec, HOSTNAME, hostname));
      assert.deepEqual((await plan([db('pg_isready -h db')], { running })).changes, []);
    }
    assert.deepEqual(resultOf(await deployed([db('true')], { running: named })), [undefined, 'true']);
  });
});
