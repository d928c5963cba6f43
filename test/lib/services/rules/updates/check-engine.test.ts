import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { problemsOf, web } from './planning.ts';

const COMPOSE = `services:
  web:
    image: nginx:1
    networks: [inner]
    deploy: { resources: { limits: { memory: 1M } } }
networks:
  inner: {}
`;

function withNetwork(body: object, version = '25.0.8') {
  const networks = [
    { name: 'shop_Taken', stack: 'other' },
    { name: 'shop_inner', stack: 'shop' },
  ];
  const otherWrites = [{ id: 'n', method: 'POST', path: '/networks/create', body: { Name: 'shop_inner', ...body } }];
  const facts = { engine: { version, drivers: ['bridge', 'overlay', 'mesh:latest'], networks } };
  return problemsOf(web(), { compose: COMPOSE, otherWrites, facts });
}

describe('what the engine would reject', () => {
  it('is reported at its field, in the words of the engine', async () => {
    const refusal = 'rpc error: code = InvalidArgument desc = invalid memory value 1048576: Must be at least 4MiB';
    assert.deepEqual(await problemsOf(web(), { compose: COMPOSE, refusal }), [
      '5 services.web.deploy.resources: is refused by Swarm: invalid memory value 1048576: Must be at least 4MiB. ' +
        'Use a value that Swarm accepts',
    ]);
    assert.deepEqual(await problemsOf(web(), { refusal, current: web() }), [], 'the service is not written');
  });

  it('never shows the value of a variable', async () => {
    const refusal = 'rpc error: code = InvalidArgument desc = expanding env failed: expanding env "KEY={{hunter2": x';
    const [problem = ''] = await problemsOf(web(), { refusal });
    assert.match(problem, /services.web.environment: .*KEY/);
    assert.doesNotMatch(problem, /hunter2/);
  });

  it('includes another mode, and a name that a service outside the stack has', async () => {
    assert.match((await problemsOf(web({ Mode: { Global: {} } }), { current: web() })).join(), /becomes global, but/);
    const known = (labels: object) => ({ services: [{ name: 'shop_web', labels, mounts: [], constraints: [] }] });
    assert.match((await problemsOf(web(), { known: known({}) })).join(), /gets the name shop_web, which another/);
    assert.deepEqual(await problemsOf(web(), { known: known({ 'com.docker.stack.namespace': 'shop' }) }), []);
  });

  it('includes networks that services cannot use', async () => {
    assert.match((await withNetwork({ Driver: 'bridge' })).join(), /^7 networks.inner.driver: makes a network on one/);
    assert.match((await withNetwork({ Driver: 'overlya' })).join(), /is not a driver of the managers/);
    assert.match((await withNetwork({ Name: 'shop_taken' })).join(), /which a network outside this stack has/);
    for (const Driver of ['overlay', 'mesh']) assert.deepEqual(await withNetwork({ Driver }), []);
  });

  it('includes subnets that this release of Docker refuses', async () => {
    const refuses = async (Subnet: string, version?: string) =>
      (await withNetwork({ IPAM: { Config: [{ Subnet }] } }, version)).length > 0;
    for (const subnet of ['', '10.0.0.0', '10.0.0.0/33', '10.0.0.1/24', '300.0.0.0/8'])
      assert.ok(await refuses(subnet));
    for (const subnet of ['10.200.0.0/24', '192.168.0.128/25', 'fd00::/64']) assert.ok(!(await refuses(subnet)));
    assert.ok(!(await refuses('10.0.0.1/24', '20.10.24')));
  });
});
