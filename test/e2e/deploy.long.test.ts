import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { waitUntilWhole } from '../../lab/demo/heal.ts';
import { canRunRealMachines } from '../../lab/state.ts';
import { sharedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';

const BROKEN = `
services:
  web: { image: busybox, command: [sh, -c, "exit 7"] }
`;

/** A secret with a name of the user's own, and two services with a port. */
const NAMED = `
services:
  web: { image: busybox, command: sleep 1000, stop_grace_period: 1s, ports: ["9000:80"], secrets: [token] }
  api: { image: busybox, command: sleep 1000, stop_grace_period: 1s, ports: ["9001:80"], configs: [motd] }
secrets:
  token: { file: token.txt, name: my_token }
configs: { motd: { file: motd.txt } }
`;

const RACE = `
services:
  web: { image: "busybox:latest", command: [sleep, "1000000"], stop_grace_period: 1s }
`;

/** Each test continues from the last one. */
describe('everswarm deploy on real engines', {
  skip: !canRunRealMachines() && 'simulated machines have no Docker',
}, () => {
  const { get, lastTests } = sharedCluster('releases');
  let folder: ServiceFolder;
  const ask = async (...words: string[]) => (await get().stage.engines.onAnyManager(['docker', ...words])).trim();
  const environment = () =>
    ask('service', 'inspect', '--format', '{{.Spec.TaskTemplate.ContainerSpec.Env}}', 'shop_web');
  const secrets = async () => (await ask('secret', 'ls', '--format', '{{.Name}}')).split('\n').sort();

  before(async () => {
    folder = await ServiceFolder.create(get().stage);
  });
  after(() => folder?.[Symbol.asyncDispose]());

  it('deploys a stack with a secret, and changes nothing the second time', async () => {
    await folder.deployTwice();
  });

  describe('side by side', { concurrency: true }, () => {
    describe('with that stack', { concurrency: false }, () => {
      it('gives the containers a changed secret, and removes the former one when no release needs it', async () => {
        const [old] = (await secrets()).filter((name) => name.startsWith('shop_password'));
        await folder.write('password.txt', 'second');
        const { code, stdout, stderr } = await folder.everswarm(['deploy', 'shop', '--yes']);
        assert.equal(code, 0, stdout + stderr);
        assert.deepEqual(await folder.readInContainers('shop_web', '/run/secrets/password'), ['second', 'second']);
        assert.ok((await secrets()).includes(old ?? ''));
        const filters = ['everswarm.kept', 'com.docker.stack.namespace=shop'].flatMap((one) => [
          '--filter',
          `label=${one}`,
        ]);
        const kept = (await ask('config', 'ls', '--quiet', ...filters)).split('\n');
        await get().stage.engines.onLeader(['docker', 'config', 'rm', ...kept]);
        // Swarm itself may need the former one for a rollback, until the next change.
        await folder.everswarm(['deploy', 'shop', '--yes'], { env: { LEVEL: 'debug' } });
        const left = (await secrets()).filter((name) => name.startsWith('shop_password'));
        assert.equal(left.length, 1);
        assert.notEqual(left[0], old);
      });

      it('lets two people deploy the same stack at once', async () => {
        const both = await Promise.all(
          [1, 2].map(() => folder.everswarm(['deploy', 'shop', '--yes'], { env: { LEVEL: 'warn' } })),
        );
        for (const { code, stdout, stderr } of both) assert.equal(code, 0, stdout + stderr);
        assert.equal(await environment(), '[LEVEL=warn]');
        const { stdout } = await folder.everswarm(['releases', 'shop', '-o', 'json']);
        const releases: { state: string; changes: string[] }[] = JSON.parse(stdout);
        assert.deepEqual(
          releases.map(({ state, changes }) => [state, changes]),
          [1, 2].map(() => ['succeeded', ['web: variable LEVEL']]),
          'the second one has waited, and found nothing to change',
        );
      });
    });

    describe('with a second one', { concurrency: false }, () => {
      it('refuses what the Swarm would refuse later, before it changes anything', async () => {
        await folder.write('token.txt', 'first');
        await folder.write('named.yaml', NAMED);
        const deploy = () => folder.everswarm(['deploy', 'named', '-f', 'named.yaml', '--yes', '--no-wait']);
        assert.equal((await deploy()).code, 0);
        assert.match((await deploy()).stdout, /nothing to change/);
        await folder.write('token.txt', 'second');
        await folder.write(
          'named.yaml',
          NAMED.replace('9001:80', '8080:80').replace('file: motd.txt', 'external: true'),
        );
        const { code, stderr } = await deploy();
        assert.equal(code, 2, stderr);
        assert.match(
          stderr,
          /named\.yaml:4:\d+ services\.api\.ports\[0\]\n {2}publishes port 8080\/tcp, .* shop_web has/,
        );
        assert.match(stderr, /named\.yaml:6:\d+ secrets\.token\n {2}has another content than my_token in the Swarm/);
        assert.match(stderr, /named\.yaml:7:\d+ configs\.motd\n {2}is external, but the Swarm has no config motd/);
      });

      it('gives a port of one service to another in one deployment', async () => {
        await folder.write('token.txt', 'first');
        const moved = NAMED.replace('9000:80', '9002:80').replace('9001:80', '9000:80');
        await folder.write('named.yaml', moved);
        const { code, stderr } = await folder.everswarm(['deploy', 'named', '-f', 'named.yaml', '--yes', '--no-wait']);
        assert.equal(code, 0, stderr);
        const ports = await ask(
          'service',
          'inspect',
          '--format',
          '{{(index .Spec.EndpointSpec.Ports 0).PublishedPort}}',
          'named_api',
        );
        assert.equal(ports, '9000');
        assert.equal((await folder.everswarm(['remove', 'named', '--yes'])).code, 0);
      });

      it('exits with 1 and the error of a container that fails', async () => {
        await folder.write('broken.yaml', BROKEN);
        const { code, stderr } = await folder.everswarm(['deploy', 'broken', '-f', 'broken.yaml', '--yes']);
        assert.equal(code, 1, stderr);
        assert.match(stderr, /broken_web: 3 tasks failed, the last one with: exit code 7/);
        assert.equal((await folder.everswarm(['remove', 'broken', '--yes'])).code, 0);
      });

      it('deploys a stack right after its removal', async () => {
        await folder.write('race.yaml', RACE);
        for (let round = 0; round < 2; round += 1) {
          const { code, stderr } = await folder.everswarm(['deploy', 'race', '-f', 'race.yaml', '--yes']);
          assert.equal(code, 0, stderr);
          assert.equal(await ask('service', 'ls', '--filter', 'name=race_web', '--format', '{{.Replicas}}'), '1/1');
          await get().stage.engines.onLeader(['docker', 'stack', 'rm', 'race']);
        }
      });
    });
  });

  it("finishes although the leader's machine dies in the middle", async () => {
    const { stage, progress } = get();
    const leader = (await stage.engines.nodes())?.find(({ managerStatus }) => managerStatus === 'Leader');
    assert.ok(leader !== undefined);
    let killed: Promise<void> | undefined;
    const { code, stdout, stderr } = await folder.everswarm(['deploy', 'shop', '--yes'], {
      env: { LEVEL: 'error' },
      onOutput: (text) => {
        // The plan is on the screen, and nothing has changed yet.
        if (/[+~] web/.test(text)) killed ??= stage.kill(leader.hostname);
      },
    });
    assert.ok(killed !== undefined);
    assert.equal(code, 0, stdout + stderr);
    assert.equal(await environment(), '[LEVEL=error]');
    await waitUntilWhole(stage, 'the leader is back', progress);
  });

  lastTests();
});
