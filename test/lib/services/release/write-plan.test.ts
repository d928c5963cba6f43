import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ServiceSpec } from '../../../../lib/services/docker/service-spec.ts';
import { planStack } from '../../../../lib/services/plan/plan-stack.ts';
import { StackWriter } from '../../../../lib/services/release/stack-writer.ts';
import { withSession } from '../../../../lib/services/swarm/session.ts';
import { createOperateWorld } from '../../operate/world.ts';
import { inputWith } from '../plan-input.ts';
import { bundleOf, planned, service, serviceSpec, write } from '../samples.ts';
import { MachineLost, managersThat, type Request } from './managers.ts';

const COMPOSE = 'services: { web: { image: nginx }, api: { image: nginx } }\n';
const [OLD, NEW] = [serviceSpec('api'), serviceSpec('api', { replicas: 2 })];
const WEB = write('w1', serviceSpec('web'));
const api = (id: string, current: ServiceSpec = OLD) => write(id, NEW, current);

type Answer = object | (() => never);

/** Deploys with managers that give these answers in turn. The first one is the plan that the operator approves. */
async function deploy(...answers: readonly Answer[]) {
  const { operator, clock } = await createOperateWorld();
  const left = [...answers];
  const managers = managersThat(clock, () => {
    const answer = left.shift();
    assert.ok(answer !== undefined, 'there was one request too many');
    return typeof answer === 'function' ? answer() : answer;
  });
  const waits: string[] = [];
  const world = { ...operator, run: managers.run };
  const deploying = () =>
    withSession(world, async (session) => {
      const bundle = await bundleOf(COMPOSE);
      const plan = await planStack(session, bundle, inputWith());
      const waiting = (reason: string) => void waits.push(reason);
      await new StackWriter(
        session,
        { bundle, input: inputWith(), plan },
        { clock, signal: new AbortController().signal, waiting },
      ).write(() => true);
    });
  let [ended, failure]: [boolean, unknown] = [false, undefined];
  const running = deploying()
    .catch((error: unknown) => {
      failure = error;
    })
    .finally(() => {
      ended = true;
    });
  const began = clock.monotonic();
  await clock.run(() => ended, 600_000);
  await running;
  const applied = managers.requests.filter(({ action }) => action === 'apply').map(({ ids }: Request) => ids);
  return { failure, applied, waits, seconds: (clock.monotonic() - began) / 1000, left };
}

const lost = (): never => {
  throw new MachineLost();
};
const failed = (status: number, message: string, done: readonly string[] = []) => ({
  done,
  failed: { id: 'x', status, message },
});

describe('a deployment', () => {
  it('continues with another manager if the first one is lost in the middle', async () => {
    const { failure, applied, waits } = await deploy(planned([WEB, api('a1')]), lost, planned([api('a2')]), {
      done: ['a2'],
    });
    assert.equal(failure, undefined);
    assert.deepEqual(applied, [['w1', 'a1'], ['a2']]);
    assert.match(waits.join(), /no longer answers/);
  });

  it('continues after an election, and if Swarm itself wrote to a service', async () => {
    const { failure, applied } = await deploy(
      planned([WEB, api('a1')]),
      failed(503, 'rpc error: code = Unknown desc = The swarm does not have a leader.', ['w1']),
      planned([api('a2')]),
      failed(500, 'rpc error: code = Unknown desc = update out of sequence'),
      planned([api('a3')]),
      { done: ['a3'] },
    );
    assert.equal(failure, undefined);
    assert.deepEqual(applied, [['w1', 'a1'], ['a2'], ['a3']]);
  });

  it('waits for a task that is still stopping and through an election, and tells each reason once', async () => {
    const busy = failed(503, 'a former task still has the disk of shop_data');
    const answers = [busy, busy, { refused: 'no leader' }, { done: ['w1'] }];
    const { failure, waits } = await deploy(...answers.flatMap((answer) => [planned([WEB]), answer]));
    assert.equal(failure, undefined);
    assert.deepEqual(waits, [busy.failed.message, 'the Swarm refused: no leader']);
  });

  it('waits for such a task as long as its grace period', async () => {
    const Spec = { ...OLD, TaskTemplate: { ContainerSpec: { StopGracePeriod: 300e9 } } };
    const plan = planned([WEB], { services: [service('api', { more: { Spec } })] });
    const busy = { done: [], failed: { id: '', status: 503, message: 'a former task still has the disk' } };
    const answers = [...Array.from({ length: 30 }, () => busy), { done: ['w1'] }];
    assert.equal((await deploy(...answers.flatMap((answer) => [plan, answer]))).failure, undefined);
  });

  it('ends if nothing is left, because another person deployed the same', async () => {
    const conflict = failed(409, 'rpc error: code = AlreadyExists desc = name conflicts with an existing object');
    const { failure, applied } = await deploy(planned([WEB]), conflict, planned([]), { done: [] });
    assert.equal(failure, undefined);
    assert.deepEqual(applied, [['w1'], []]);
  });

  it('creates a network that was still being removed when the plan was made', async () => {
    const network = { id: 'n1', method: 'POST', path: '/networks/create', body: { Name: 'shop_default' } };
    const missing = failed(404, 'network shop_default not found');
    const { failure, applied } = await deploy(planned([WEB]), missing, planned([network, WEB]), { done: ['n1', 'w1'] });
    assert.equal(failure, undefined);
    assert.deepEqual(applied, [['w1'], ['n1', 'w1']]);
  });

  it("stops if it would undo another person's change, which the operator has not approved", async () => {
    const taken = failed(500, 'rpc error: code = Unknown desc = update out of sequence');
    // The other person chose a newer image. The same difference would now also bring back the old one.
    const theirs = api('a2', serviceSpec('api', { image: 'nginx:2' }));
    const { failure, applied } = await deploy(planned([api('a1')]), taken, planned([theirs]));
    assert.match(String(failure), /another person changed shop meanwhile: api/);
    assert.deepEqual(applied, [['a1']]);
  });

  it('reports at once what the engine will never accept', async () => {
    const message = "rpc error: code = InvalidArgument desc = port '80' is already in use by service 'x'";
    const { failure, seconds } = await deploy(planned([WEB]), failed(400, message));
    assert.match(String(failure), /the Swarm refused the change: port '80' is already in use by service 'x'/);
    assert.equal(seconds, 0);
  });

  it('reports a conflict that a new plan does not solve', async () => {
    const conflict = failed(409, 'name conflicts with an existing object');
    const { failure, left } = await deploy(planned([WEB]), conflict, planned([WEB]), conflict);
    assert.match(String(failure), /name conflicts/);
    assert.deepEqual(left, []);
  });

  it('gives up after a minute without a leader', async () => {
    const headless = failed(503, 'The swarm does not have a leader');
    const rounds = Array.from({ length: 30 }, () => [planned([WEB]), headless]).flat();
    const { failure, seconds } = await deploy(...rounds);
    assert.match(String(failure), /does not have a leader/);
    assert.ok(seconds >= 60 && seconds < 70, `after ${seconds} s`);
  });
});
