import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { z } from 'zod';
import { type ServiceSpec, withValue } from '../../../../lib/services/docker/service-spec.ts';
import { REPLICAS, replicasOf } from '../../../../lib/services/docker/spec-parts.ts';
import { planStack } from '../../../../lib/services/plan/plan-stack.ts';
import { planRest } from '../../../../lib/services/release/write-plan.ts';
import { type ManagerSession, withSession } from '../../../../lib/services/swarm/session.ts';
import { readSpecs } from '../../../../lib/services/swarm/stack-state.ts';
import { at } from '../json-paths.ts';
import { inputWith } from '../plan-input.ts';
import { NEW_IMAGE, scaled } from '../rules/settings/replica-samples.ts';
import { web } from '../rules/updates/planning.ts';
import { bundleOf, planned, service, write } from '../samples.ts';
import { SessionMachine, withoutSessionPrograms } from '../swarm/session-machine.ts';

const ROLLED_BACK = ['Labels', 'everswarm.rolled-back'] as const;
const BEGAN = '2026-01-02T03:04:05Z';
const bundle = () => bundleOf('services: { web: { image: nginx } }');

describe('a second plan of an approved deployment', () => {
  async function planTwice(spec: ServiceSpec, ...currents: readonly ServiceSpec[]) {
    const answers = currents.map((current) => planned([write('web', spec, current)]));
    const session: ManagerSession = {
      ask: async (_, schema) => schema.parse(answers.shift()),
      reconnect: async () => {},
    };
    const plan = await planStack(session, await bundle(), inputWith());
    const { changes } = await planRest(session, { bundle: await bundle(), plan, input: inputWith() }, []);
    return replicasOf(changes[0]?.spec ?? {});
  }

  it('accepts that the controller has scaled the service', async () => {
    assert.equal(await planTwice(scaled(1, NEW_IMAGE), scaled(4), scaled(8)), 8);
    assert.equal(await planTwice(scaled(1, {}, '2-5'), scaled(4), scaled(8)), 5);
    assert.equal(await planTwice(web(), scaled(4), scaled(8)), 1);
  });

  it('refuses every other change', async () => {
    const other = scaled(8, { 'Container.User': 'me' });
    await assert.rejects(planTwice(scaled(1, NEW_IMAGE), scaled(4), other), { code: 'StackChanged' });
  });
});

/** Stands for Docker: it updates `web`, which had version 1 when it was read. */
const UPDATE = `
import http.client, socket, sys
if "info" in sys.argv:
    sys.exit(print("true "))
connection = http.client.HTTPConnection("docker")
connection.sock = socket.socket(socket.AF_UNIX)
connection.sock.connect(sys.argv[sys.argv.index("--host") + 1].removeprefix("unix://"))
connection.request("POST", "/v1.41/services/id-web/update?version=1", """${JSON.stringify(scaled(1, NEW_IMAGE))}""")
connection.getresponse().read()
`;

describe('a manager', { skip: withoutSessionPrograms() }, () => {
  it('writes the number of that moment, unless more than the number has changed', async () => {
    await using manager = await SessionMachine.create();
    await manager.machine.put('docker.py', UPDATE);
    const present = (Spec: ServiceSpec, Index: number) =>
      manager.lists.set('/services/id-web', service('web', { more: { Spec, Version: { Index } } }));
    present(scaled(4), 1);
    await withSession(manager.operator, async (session) => {
      const { changes } = await planStack(session, await bundle(), inputWith());
      const { id, spec, bounds } = changes[0] ?? assert.fail();
      const apply = async (own = bounds ?? assert.fail()) => {
        await session.ask({ action: 'apply', ids: [id], specs: { [id]: spec }, bounds: { [id]: own } }, z.unknown());
        const { body, query } = manager.writes.at(-1) ?? assert.fail();
        return [replicasOf(JSON.parse(body)), query];
      };
      present(scaled(8, { 'Container.User': 'me' }), 2);
      assert.deepEqual(await apply(), [4, 'version=1']);
      present(withValue(scaled(8), ROLLED_BACK, BEGAN), 3);
      assert.deepEqual(await apply(), [8, 'version=3']);
      present(scaled(20), 4);
      assert.deepEqual(await apply(), [10, 'version=4']);
      await apply({ min: 2, max: 6, shrinksFirst: true });
      const both = manager.writes.slice(3).map(({ body }) => JSON.parse(body));
      assert.deepEqual(both, [scaled(6), withValue(spec ?? {}, REPLICAS, 6)]);
    });
  });

  it('still knows of a rollback after scaling, until the next update', async () => {
    await using manager = await SessionMachine.create();
    const Spec = withValue(scaled(4), ROLLED_BACK, BEGAN);
    const updated = { Spec, UpdateStatus: { State: 'completed' } };
    manager.lists.set('/services', [service('web', { more: { Spec } }), service('api', { more: updated })]);
    const read = await withSession(manager.operator, readSpecs);
    assert.deepEqual(
      read.map((one) => [one.UpdateStatus?.State, one.UpdateStatus?.StartedAt, at(one.Spec, ...ROLLED_BACK)]),
      [
        ['rollback_completed', BEGAN, undefined],
        ['completed', undefined, undefined],
      ],
    );
  });
});
