import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type ServiceSpec, withValue } from '../../../../../lib/services/docker/service-spec.ts';
import { at, type Values } from '../../json-paths.ts';
import { CONTAINER, deployed, imageSeen, plan } from '../data/samples.ts';
import { mount, specOf } from '../disks/samples.ts';

const [SECOND, LONG] = [1e9, 1800e9];
const Test = ['CMD', 'ready'];
const CHECK = ['TaskTemplate', 'ContainerSpec', 'Healthcheck'] as const;
const db = (check?: Values, more: Values = {}) =>
  specOf('db', [mount('shop_data')], { ...(check && { [`${CONTAINER}.Healthcheck`]: check }), ...more });
const checkOf = ([spec]: readonly ServiceSpec[]) => at(spec, ...CHECK);
const hostOf = ([spec]: readonly ServiceSpec[]) => at(spec, 'TaskTemplate', 'ContainerSpec', 'Hostname');

describe('the start of a service with a disk', () => {
  it('may take 30 minutes, and its checks come no sooner than in Compose', async () => {
    const { specs, changes } = await plan([db({ Test, Interval: 10 * SECOND })]);
    assert.deepEqual(checkOf(specs), { Test, Interval: 10 * SECOND, StartPeriod: LONG, StartInterval: 10 * SECOND });
    assert.deepEqual(changes[0]?.watch, { newDisks: ['shop_data'], startLimit: 30_000, needsSecondLook: false });
  });

  it('replaces a shorter period of the file or the image, and no longer one', async () => {
    assert.deepEqual(checkOf(await deployed([db({ Test, StartPeriod: 10 * SECOND })])), { Test, StartPeriod: LONG });
    assert.deepEqual(checkOf(await deployed([db({ Test, StartPeriod: 2 * LONG })])), { Test, StartPeriod: 2 * LONG });
    const withImage = async (StartPeriod: number) =>
      checkOf(await deployed([db()], { image: imageSeen({ check: { Test, StartPeriod } }) }));
    assert.deepEqual([await withImage(SECOND), await withImage(2 * LONG)], [{ StartPeriod: LONG }, undefined]);
  });

  it('keeps its limits if it rolls back by itself', async () => {
    assert.deepEqual(checkOf(await deployed([db({ Test }, { 'UpdateConfig.FailureAction': 'rollback' })])), { Test });
  });

  it('causes no restart later, regardless of what the machines tell then', async () => {
    for (const spec of [db({ Test }), db()]) {
      for (const image of [imageSeen(), imageSeen({ check: { Test } }), null]) {
        const running = await deployed([spec], { image });
        assert.deepEqual((await plan([spec], { running })).changes, []);
        assert.deepEqual((await plan([spec], { running, container: null })).changes, []);
      }
    }
  });

  it('changes for a service from an earlier version only with its next tasks', async () => {
    const running = (await deployed([db({ Test })])).map((spec) => withValue(spec, CHECK, { Test }));
    const same = await plan([db({ Test })], { running });
    assert.deepEqual([same.changes, /Swarm kills db if a start takes more than/.test(same.warnings)], [[], true]);
    const next = await deployed([db({ Test }, { [`${CONTAINER}.Env`]: ['A=1'] })], { running });
    assert.equal(at(checkOf(next), 'StartPeriod'), LONG);
  });
});

describe('the host name of a service with a disk', () => {
  const named = db(undefined, { [`${CONTAINER}.Hostname`]: 'rabbit' });

  it("is the service's name or the file's, and stays", async () => {
    assert.equal(hostOf(await deployed([specOf('shop_my_db', [mount('shop_data')])])), 'my-db');
    const running = await deployed([named]);
    assert.equal(hostOf(await deployed([db({ Test })], { running })), 'rabbit');
  });

  it("is not given to a job, on the machine's network, or without a disk", async () => {
    const job = db(undefined, { 'Labels.everswarm.schedule': '0 * * * *', 'Mode.Replicated.Replicas': 0 });
    const onHost = db(undefined, { 'TaskTemplate.Networks': [{ Target: 'host' }] });
    for (const spec of [job, onHost, specOf('db', [])]) assert.equal(hostOf(await deployed([spec])), undefined);
  });
});
