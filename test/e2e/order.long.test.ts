import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { canRunRealMachines } from '../../lab/state.ts';
import { variants } from '../support/variants.ts';
import { sharedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';

/** Each service fails if it starts too early. The migration would also fail its health check. */
const COMPOSE = `
x-base: &base { image: busybox, init: true, stop_grace_period: 1s }
services:
  web:
    <<: *base
    command: sh -c 'test -s /run/secrets/password && nc db 80 -e true && sleep 1000000'
    environment: { RESULT: "\${RESULT}" }
    secrets: [password]
    deploy: { restart_policy: { condition: none } }
    depends_on: { migrate: { condition: service_completed_successfully } }
  migrate:
    <<: *base
    command: sh -c 'nc db 80 -e true && sleep 1 && echo migrated to \${RESULT} && exit \${RESULT}'
    healthcheck: { test: "false", interval: 100ms, retries: 1 }
    deploy: { placement: { constraints: [node.role == worker] } }
    depends_on: { db: { condition: service_healthy } }
  db:
    <<: *base
    command: sh -c 'sleep 2; httpd -f'
    healthcheck: { test: "nc 127.0.0.1 80 -e true", interval: 500ms, start_period: 5m }
secrets:
  password: { file: ./password.txt }
`;

/** Each test continues from the last one. */
describe('the order of services', { skip: !canRunRealMachines() && 'simulated machines have no Docker' }, () => {
  const { get, lastTests } = sharedCluster('releases');
  let folder: ServiceFolder;
  const deploy = (RESULT: string) => folder.everswarm(['deploy', 'shop', '--yes'], { env: { RESULT } });
  const statesOf = async (service: string): Promise<readonly string[]> => {
    const words = ['docker', 'service', 'ps', '--format', '{{.CurrentState}}', service];
    return (await get().stage.engines.onLeader(words)).match(/^\w+/gm) ?? [];
  };

  before(async () => {
    folder = await ServiceFolder.create(get().stage);
    await folder.write('compose.yaml', COMPOSE);
  });
  after(() => folder?.[Symbol.asyncDispose]());

  it('starts the database, runs the migration once, and then starts the application', async () => {
    const { code, stdout, stderr } = await deploy('0');
    assert.equal(code, 0, stdout + stderr);
    assert.match(stderr, /db: 1 of 1 running[\s\S]*migrate: done[\s\S]*web: /);
    assert.match((await deploy('0')).stdout, /nothing to change/);
    assert.deepEqual([await statesOf('shop_migrate'), await statesOf('shop_web')], [['Complete'], ['Running']]);
  });

  it('keeps the old version after a failed migration, which only the next deployment repeats', async () => {
    const tries = ['Failed', ...variants('Failed')];
    for (const _ of tries) {
      const { code, stdout, stderr } = await deploy('4');
      assert.equal(code, 1, stdout + stderr);
      assert.match(stderr, /shop_migrate: exit code 4[\s\S]*migrated to 4[\s\S]*web +1 of 1 +not updated/);
    }
    const returned = await folder.everswarm(['rollback', 'shop', '--yes']);
    assert.equal(returned.code, 0, returned.stdout + returned.stderr);
    assert.deepEqual(await statesOf('shop_migrate'), [...tries, 'Complete']);
    assert.deepEqual(await statesOf('shop_web'), ['Running']);
  });

  lastTests();
});
