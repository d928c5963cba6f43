import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { OperateError } from '../../../../../lib/operate/errors.ts';
import { constraintsOf, SERVICE_SPEC, type ServiceSpec } from '../../../../../lib/services/docker/service-spec.ts';
import { replicasOf } from '../../../../../lib/services/docker/spec-parts.ts';
import type { ReturnPlan } from '../../../../../lib/services/plan/rollback/plan-return.ts';
import { listServicesToStop, refuseDuringRestore } from '../../../../../lib/services/plan/stopped-for-restore.ts';
import { stoppedSpec, stopServices } from '../../../../../lib/services/release/restore/stop-services.ts';
import type { ManagerSession } from '../../../../../lib/services/swarm/session.ts';
import { SessionError } from '../../../../../lib/services/swarm/session-steps.ts';
import { task } from '../../../cli/services-world.ts';
import { service, serviceSpec } from '../../samples.ts';

const VOLUMES = ['shop_data'];
const withSpec = (name: string, more: ServiceSpec) =>
  service(name, { more: { Spec: { ...serviceSpec(name), ...more } } });

/** A Swarm in which a task ends two looks after its service was written. `log` has its writes and those ends. */
function swarmOf(given: readonly ReturnType<typeof service>[], running: readonly string[], faults: Error[] = []) {
  const services = new Map(given.map((one) => [one.ID, one]));
  const looksLeft = new Map(running.map((name) => [`id-${name}`, Number.POSITIVE_INFINITY]));
  const log: string[] = [];
  const answerTo = ({ action, id, spec, words }: Readonly<Record<string, unknown>>): object => {
    if (action === 'docker') {
      log.push(`docker ${String(words).replaceAll(',', ' ')}`);
      return { exitCode: 0, stdout: '', stderr: '' };
    }
    const written = services.get(String(id));
    if (written !== undefined) {
      const fault = faults.shift();
      if (fault !== undefined) throw fault;
      services.set(written.ID, { ...written, Spec: SERVICE_SPEC.parse(spec) });
      if (looksLeft.get(written.ID) === Number.POSITIVE_INFINITY) looksLeft.set(written.ID, 2);
      log.push(`write ${id}`);
      return {};
    }
    for (const [own, left] of looksLeft) {
      looksLeft.set(own, left - 1);
      if (left === 0) log.push(`end ${own}`);
    }
    const tasks = [...looksLeft].map(([own, left]) => task(own.slice(3), left >= 0 ? 'running' : 'shutdown'));
    return { clock: 1, services: [...services.values()], tasks };
  };
  const session: ManagerSession = {
    ask: async (request, answer) => answer.parse(answerTo({ ...request })),
    reconnect: async () => void log.push('reconnect'),
  };
  const stop = (stopped: readonly string[], removed: readonly string[] = [], pauses = 20) => {
    let left = pauses;
    const watcher = { tell() {}, pause: async () => left-- > 0 };
    return stopServices(session, { stack: 'shop', volumes: VOLUMES, stopped, removed }, watcher);
  };
  return { log, stop, specOf: (name: string) => services.get(`id-${name}`)?.Spec };
}

describe('the stop of newer code before its data returns', () => {
  it('takes what the rollback changes, what Swarm may still roll back, and newer migrations', () => {
    const watched = service('api', { more: { UpdateStatus: { State: 'updating' } } });
    const services = [
      service('web'),
      watched,
      service('db', { more: { UpdateStatus: { State: 'updating' } } }),
      service('cache'),
      service('seed'),
      service('migrate', { image: 'new' }),
    ];
    const plan = {
      ...{ stack: 'shop', untouched: ['seed', 'migrate'], changes: [{ kind: 'service', name: 'web' }] },
      before: { services, networks: new Map() },
      leftAlone: new Map([['db', {}]]),
    } as unknown as ReturnPlan;
    const kept = ['seed', 'migrate'].map((name) => ({ spec: serviceSpec(name), isFinished: true }));
    assert.deepEqual(listServicesToStop(plan, { services: kept }), {
      stopped: ['shop_web', 'shop_api'],
      removed: ['shop_migrate'],
    });
  });

  it('leaves no way to start a task: no replica, no machine, and a mark on a cron job', async () => {
    const { Labels } = serviceSpec('job');
    const job = withSpec('job', { Labels: { ...Labels, 'everswarm.schedule': '* * * * *' } });
    const swarm = swarmOf([service('web', { replicas: 3 }), withSpec('agent', { Mode: { Global: {} } }), job], []);
    assert.ok(await swarm.stop(['shop_web', 'shop_agent', 'shop_job']));
    assert.equal(swarm.specOf('web')?.Mode?.Replicated?.Replicas, 0);
    assert.deepEqual(swarm.specOf('agent')?.TaskTemplate?.Placement?.Constraints, ['node.id==stopped']);
    const { 'everswarm.schedule': schedule, 'everswarm.stopped-for': mark } = swarm.specOf('job')?.Labels ?? {};
    assert.deepEqual([schedule, mark], ['* * * * *', 'shop_data']);
  });

  it('scales a service to 0 only after its tasks have been replaced, because Docker deletes their logs', async () => {
    const swarm = swarmOf([service('web', { replicas: 3 })], ['web']);
    const stateOf = (spec = swarm.specOf('web')) => [replicasOf(spec ?? {}), constraintsOf(spec ?? {})];
    assert.equal(await swarm.stop(['shop_web'], [], 1), false);
    assert.deepEqual([stateOf(), swarm.specOf('web')?.UpdateConfig?.Order], [[3, ['node.id==stopped']], 'stop-first']);
    assert.ok(await swarm.stop(['shop_web']));
    assert.deepEqual(stateOf(), [0, []]);
    assert.deepEqual(swarm.log, ['write id-web', 'end id-web', 'write id-web']);
  });

  it('removes migrations, release steps and runs only after their tasks have ended', async () => {
    const others = [
      withSpec('step', { Labels: { 'everswarm.once': 'shop' } }),
      withSpec('run', { Labels: { 'everswarm.job': 'shop_web' } }),
      withSpec('past', { Labels: { 'everswarm.job': 'shop_web' } }),
      withSpec('foreign', { Labels: { 'everswarm.once': 'wiki' } }),
    ];
    const running = ['web', 'db', 'migrate', 'step', 'run', 'foreign'];
    const swarm = swarmOf([service('web'), service('db'), service('migrate'), ...others], running);
    assert.ok(await swarm.stop(['shop_web'], ['shop_migrate']));
    const each = (what: string) => ['web', 'migrate', 'step', 'run'].map((name) => `${what} id-${name}`);
    assert.deepEqual(swarm.log, [
      ...each('write'),
      ...each('end'),
      'write id-web',
      'docker service rm id-migrate id-step id-run',
    ]);
  });

  it('continues after a lost manager, a write of Swarm, and an earlier run that gave up', async () => {
    const faults = [
      new SessionError('i-0000000a', 'lost'),
      new OperateError('EngineRefused', 'update out of sequence', ''),
    ];
    const swarm = swarmOf([service('web')], ['web'], faults);
    assert.equal(await swarm.stop(['shop_web'], [], 2), false);
    assert.ok(await swarm.stop(['shop_web']));
    assert.deepEqual(swarm.log, ['reconnect', 'write id-web', 'end id-web', 'write id-web']);
  });

  it('keeps other releases from starting the stack while the order is open', () => {
    const stopped = { stack: 'shop', services: [withSpec('web', stoppedSpec(serviceSpec('web'), VOLUMES))] };
    const order = { what: 'restore', volume: 'shop_data', home: '', snapshotId: 'snap-1', by: 'ada', at: 1 } as const;
    const facts = { orders: new Map([['shop_data', order]]) };
    assert.throws(
      () => refuseDuringRestore(stopped, facts),
      /shop is stopped, because a rollback is restoring shop_data/,
    );
    refuseDuringRestore(stopped, facts, VOLUMES);
    refuseDuringRestore(stopped, { orders: new Map() });
    refuseDuringRestore({ stack: 'shop', services: [service('web')] }, facts);
  });
});
