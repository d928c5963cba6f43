import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { BAD_VERSIONS, composeOf, type Version } from '../../lab/bench/releases/versions.ts';
import { operatorOf } from '../../lab/bench/roll/commit.ts';
import { canRunRealMachines } from '../../lab/state.ts';
import { explainRefusedConnection } from '../../lib/services/follow/diagnosis.ts';
import { withSession } from '../../lib/services/swarm/session.ts';
import { readServices } from '../../lib/services/swarm/stack-state.ts';
import { examineContainer } from '../../lib/services/swarm/terminal/examine.ts';
import { sharedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';

const skip = !canRunRealMachines() && 'simulated machines have no Docker';
const ON_A_WORKER = { placement: { constraints: ['node.role==worker'] } };

/** With `unhealthy-versions.long.test.ts`, this is the short form of `npm run bench -- releases`. */
describe('bad deployments on real engines', { skip }, () => {
  const { get, lastTests } = sharedCluster('services');
  let folder: ServiceFolder;
  before(async () => {
    folder = await ServiceFolder.create(get().stage);
  });
  after(() => folder?.[Symbol.asyncDispose]());

  async function deploy(stack: string, compose: string) {
    await folder.write(`${stack}.yaml`, compose);
    return await folder.everswarm(['deploy', stack, '-f', `${stack}.yaml`, '--yes']);
  }
  const shop = (port: string, version: Version, more: object) =>
    composeOf({ image: 'busybox', port }, '1', {
      ...version,
      tag: 'latest',
      deploy: { ...ON_A_WORKER, ...version.deploy, ...more },
    });

  describe('side by side', { concurrency: true }, () => {
    it('show the last lines of a task on a worker, and that it lacked memory', async () => {
      const once = { restart_policy: { condition: 'none' } };
      const { code, stderr } = await deploy('hungry', shop('80', BAD_VERSIONS['lacks memory'], once));
      assert.equal(code, 1, stderr);
      // The machine's report on the kill may have arrived by now, and then the message has more details.
      assert.match(stderr, /│ loading\n.*(lacked|lack of) memory.* limit (is|of) 16 MiB/);
    });

    it('find where a server listens, and the logs of a terminal', async () => {
      const command = ['sh', '-c', 'echo hello; exec httpd -f -p 127.0.0.1:3000'];
      const web = { image: 'busybox', init: true, tty: true, command, deploy: ON_A_WORKER };
      const deployed = await deploy('deaf', JSON.stringify({ services: { web } }));
      assert.equal(deployed.code, 0, deployed.stderr);
      const operator = operatorOf(get().stage);
      const { services } = await withSession(operator, (session) => readServices(session, 'deaf'));
      const { instanceId: machine = '', container = '' } = services[0]?.tasks[0] ?? {};
      const facts = await examineContainer(operator, { machine, container });
      assert.match(explainRefusedConnection(facts, 3000)?.reason ?? '', /on port 3000 only at 127\.0\.0\.1/);
      const { stdout, stderr } = await folder.everswarm(['logs', 'deaf_web']);
      assert.match(stdout, new RegExp(` deaf_web\\.1@${machine} hello\n$`), stderr);
    });
  });

  lastTests();
});
