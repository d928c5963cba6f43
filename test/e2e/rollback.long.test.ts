import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { canRunRealMachines } from '../../lab/state.ts';
import { sharedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';
import { IDLE, stackCommands } from './stack-commands.ts';

const shopWith = (name: string) => `
services:
  web: { ${IDLE}, environment: [RELEASE], secrets: [key], configs: [motd] }
  ${name}: { ${IDLE} }
  migrate: { image: busybox, command: "echo \${RELEASE}", deploy: { restart_policy: { condition: on-failure } } }
  check: { image: busybox, init: true, command: "sh -c 'test \${RELEASE} != bad && sleep 9999'" }
secrets: { key: { environment: RELEASE } }
configs: { motd: { environment: RELEASE } }
`;

describe('failed releases on real engines', {
  skip: !canRunRealMachines() && 'simulated machines have no Docker',
}, () => {
  const { get, lastTests } = sharedCluster('releases');
  let folder: ServiceFolder;
  const { docker, list, tasksOf, untilUpdate, ends } = stackCommands(get, () => folder);

  before(async () => {
    folder = await ServiceFolder.create(get().stage);
  });
  after(() => folder?.[Symbol.asyncDispose]());

  it('are undone by one command, which needs no files and runs no migration', async () => {
    await folder.write('back.yaml', shopWith('pruned'));
    await ends(0, 'deploy back -f back.yaml --yes', 'one');
    await folder.write('back.yaml', shopWith('added'));
    await ends(1, 'deploy back -f back.yaml --yes --prune --no-rollback', 'bad');
    // Swarm itself remembers only one former spec of a service.
    await folder.write('back.yaml', shopWith('added').replace('[RELEASE]', '[RELEASE, MORE=1]'));
    await ends(0, 'deploy back -f back.yaml --yes --no-wait', 'bad');
    await untilUpdate('back_check', 'rollback');
    await folder.write('back.yaml', '');
    const listMigrations = async () => (await tasksOf('back_migrate')).match(/^\S+/gm) ?? ([] as string[]);
    const migrations = await listMigrations();

    await ends(0, 'rollback back --yes');
    assert.deepEqual((await list('service', 'back')).split('\n'), [
      'back_check',
      'back_migrate',
      'back_pruned',
      'back_web',
    ]);
    for (const file of ['/run/secrets/key', '/motd']) {
      assert.deepEqual(await folder.readInContainers('back_web', file), ['one']);
    }
    const variables = await docker(
      'service',
      'inspect',
      '--format',
      '{{.Spec.TaskTemplate.ContainerSpec.Env}}',
      'back_web',
    );
    assert.equal(variables, '[RELEASE=one]');
    // Old tasks may be gone, because the controller scales a finished service to 0.
    assert.deepEqual([...new Set(await listMigrations()).difference(new Set(migrations))], []);
    await ends(0, 'remove back --yes');
    assert.equal(await list('config', 'back'), '');
  });

  lastTests();
});
