import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Mount, ServiceSpec } from '../../../../../lib/services/docker/service-spec.ts';
import { CHECK } from '../../../../../lib/services/swarm/specs/check-settings.ts';
import { at, numberAt, type Values } from '../../json-paths.ts';
import { CONTAINER, containerSeen, deployed, imageSeen, plan, type Scene } from '../data/samples.ts';
import { mount, specOf } from '../disks/samples.ts';

const S = 1e9;
const Test = ['CMD', 'ready'];
const engine = '25.0.8';
const web = (check?: Values, more = {}, mounts: Mount[] = []) =>
  specOf('web', mounts, { ...(check && { [`${CONTAINER}.Healthcheck`]: check }), ...more });
const timesOf = ([spec]: readonly ServiceSpec[]) =>
  ['StartPeriod', 'StartInterval'].map((name) => (numberAt(at(spec, ...CHECK), name) ?? 0) / S);
const first = async (spec: ServiceSpec, scene: Scene = {}) => timesOf(await deployed([spec], { engine, ...scene }));

describe('early health checks', () => {
  it('last until the first check that would count anyway, so a bad task is killed no sooner and no later', async () => {
    assert.deepEqual(await first(web({ Test, Interval: 90 * S })), [90, 4]);
    assert.deepEqual(await first(web({ Test })), [30, 4]);
    assert.deepEqual(await first(web({ Test, StartPeriod: 40 * S })), [60, 4]);
    assert.deepEqual(await first(web({ Test }, {}, [mount('shop_data')])), [1800, 4]);
    const { changes } = await plan([web({ Test })], { engine });
    assert.ok(changes[0]?.lines.includes('its health check runs every 4 s while it starts'));
  });

  it("follow the image's check", async () => {
    const image = (check: object) => ({ image: imageSeen({ check: { Test, ...check } }) });
    assert.deepEqual(await first(web(), image({ Interval: 300 * S })), [300, 4]);
    assert.deepEqual(await first(web({ Test }), image({ StartPeriod: 600 * S })), [600, 4]);
    assert.deepEqual(await first(web(), image({ StartInterval: S })), [0, 0]);
    assert.deepEqual(await first(web({ Test }), { image: null }), [0, 0]);
  });

  it('are not for a quick check, a pace of the file, a job or an engine without them', async () => {
    assert.deepEqual(await first(web({ Test, Interval: 5 * S })), [0, 0]);
    assert.deepEqual(await first(web({ Test: ['NONE'] })), [0, 0]);
    assert.deepEqual(await first(web({ Test, StartPeriod: S, StartInterval: 9 * S })), [1, 9]);
    assert.deepEqual(await first(web({ Test }, { Mode: { ReplicatedJob: {} } })), [0, 0]);
    for (const engine of ['20.10.24', '25.0.0']) assert.deepEqual(await first(web({ Test }), { engine }), [0, 0]);
  });

  it("are not for RabbitMQ's client, which would take the cookie from the server", async () => {
    const check = { Test: ['CMD', 'rabbitmq-diagnostics', '-q', 'ping'] };
    assert.deepEqual(await first(web(check)), [0, 0]);
    assert.deepEqual(await first(web(check, {}, [mount('shop_data')])), [1800, 30]);
  });

  it('cause no restart later, regardless of what the machines tell then', async () => {
    const image = imageSeen({ check: { Test, Interval: 45 * S } });
    for (const spec of [web(), web({ Test, StartPeriod: 50 * S }), web({ Test }, {}, [mount('shop_data')])]) {
      const running = await deployed([spec], { engine, image });
      for (const container of [containerSeen({ image }), null]) {
        assert.deepEqual((await plan([spec], { engine, running, image, container })).changes, []);
      }
    }
  });

  it('come to a running service only with its next tasks, and follow its changes', async () => {
    const old = await deployed([web({ Test })]);
    assert.deepEqual((await plan([web({ Test })], { engine, running: old })).changes, []);
    assert.deepEqual(await first(web({ Test }, { [`${CONTAINER}.Env`]: ['A=1'] }), { running: old }), [30, 4]);
    const running = await deployed([web({ Test, StartPeriod: 90 * S })], { engine });
    assert.deepEqual(await first(web({ Test }), { running }), [30, 4]);
    assert.deepEqual(await first(web({ Test, Interval: S }), { running }), [0, 0]);
    assert.deepEqual(await first(web(), { running }), [0, 0]);
  });
});
