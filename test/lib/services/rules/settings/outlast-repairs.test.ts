import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type ServiceSpec, withValue } from '../../../../../lib/services/docker/service-spec.ts';
import type { Values } from '../../json-paths.ts';
import { CONTAINER, deployed, plan } from '../data/samples.ts';
import { specOf } from '../disks/samples.ts';

const ON_FAILURE = { Condition: 'on-failure', MaxAttempts: 3, Delay: 9e9 };
const PORT = { 'EndpointSpec.Ports': [{ Protocol: 'tcp', TargetPort: 80, PublishedPort: 8080 }] };
const service = (policy: Values[string], more = {}) =>
  specOf('app', [], { [`${CONTAINER}.Image`]: 'acme/app', 'TaskTemplate.RestartPolicy': policy, ...more });
const policyOf = ([spec]: readonly ServiceSpec[]) => spec?.TaskTemplate?.RestartPolicy;

describe('the restart policy', () => {
  it('of a server with a fixed port or of a database brings it back after a clean shutdown', async () => {
    const redis = { [`${CONTAINER}.Image`]: 'redis:7' };
    const behindShell = { ...redis, [`${CONTAINER}.Args`]: ['sh', '-c', 'exec redis-server --requirepass "$A"'] };
    for (const evidence of [PORT, redis, behindShell, { ...redis, [`${CONTAINER}.Command`]: ['redis-server'] }]) {
      assert.deepEqual(policyOf(await deployed([service(ON_FAILURE, evidence)])), { Condition: 'any', Delay: 9e9 });
    }
  });

  it('loses max_attempts if the service always restarts, because drains would use them up', async () => {
    const { changes } = await plan([service({ Condition: 'any', MaxAttempts: 1 })]);
    assert.deepEqual(changes[0]?.spec?.TaskTemplate?.RestartPolicy, { Condition: 'any' });
    assert.match(changes[0]?.lines.join('\n') ?? '', /max_attempts is ignored/);
  });

  it('stays if the service may be a migration or a seed', async () => {
    const client = { [`${CONTAINER}.Image`]: 'postgres:17', [`${CONTAINER}.Args`]: ['psql', '-f', 'seed.sql'] };
    const copiedPort = { 'EndpointSpec.Ports': [{ Protocol: 'tcp', TargetPort: 80 }] };
    const seed = { ...client, [`${CONTAINER}.Args`]: ['sh', '-c', 'postgres & psql -f seed.sql'] };
    for (const fields of [{}, client, seed, copiedPort]) {
      assert.deepEqual(policyOf(await deployed([service(ON_FAILURE, fields)])), ON_FAILURE);
    }
    assert.deepEqual(policyOf(await deployed([service({ Condition: 'none' }, PORT)])), { Condition: 'none' });
  });

  it('changes only with the next tasks, so an unchanged file restarts nothing', async () => {
    const file = service(ON_FAILURE, PORT);
    const updated = await deployed([file]);
    const earlier = updated.map((spec) => withValue(spec, ['TaskTemplate', 'RestartPolicy'], ON_FAILURE));
    assert.deepEqual((await plan([file], { running: updated })).changes, []);

    const unchanged = await plan([file], { running: earlier });
    assert.deepEqual(unchanged.changes, []);
    assert.match(unchanged.notes, /can leave it down.*everswarm restart shop_app/);

    const changed = service(ON_FAILURE, { ...PORT, [`${CONTAINER}.Env`]: ['A=1'] });
    assert.equal(policyOf(await deployed([changed], { running: earlier }))?.Condition, 'any');
  });
});
