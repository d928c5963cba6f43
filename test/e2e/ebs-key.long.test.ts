import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { ModifyEbsDefaultKmsKeyIdCommand } from '@aws-sdk/client-ec2';
import { runEverswarm } from '../../lab/cli/run-everswarm.ts';
import { deployedStage } from '../../lab/demo/deployed-stage.ts';
import { Progress } from '../../lab/demo/progress.ts';
import { deployStack } from '../../lab/deploy-stack.ts';
import { startLab } from '../../lab/lab.ts';
import { defaultStateDirectory } from '../../lab/state.ts';
import { synthesise } from '../../lab/synthesise.ts';

const SPEC = `cluster: demo
network: { cidr: 10.42.0.0/16 }
groups: { managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] } } }
`;

it("the only manager stays until `ebsKeys` allows the account's new default key", async (test) => {
  await using cleanUp = new AsyncDisposableStack();
  const name = `ebs-key-${process.pid}`;
  const [cwd, stateDirectory] = [await mkdtemp(join(tmpdir(), 'everswarm-key-')), defaultStateDirectory(name)];
  for (const path of [cwd, stateDirectory]) cleanUp.defer(() => rm(path, { recursive: true, force: true }));
  const lab = await startLab({ name, fleet: 'simulated', stateDirectory, progress: () => {} });
  cleanUp.defer(() => lab.stop());
  const synthesis = { spec: join(cwd, 'swarm.yaml'), output: join(cwd, 'cdk.out') };
  await writeFile(synthesis.spec, SPEC);
  const progress = new Progress(process.stdout, { coloured: false });
  const stage = await deployedStage(name, progress, synthesis);
  cleanUp.defer(() => stage.close());
  const says = async (line: string, words: RegExp) => {
    const { stdout, stderr } = await runEverswarm(line.split(' '), { ...stage.lab.state, cwd });
    test.diagnostic(stdout + stderr);
    assert.match(stdout + stderr, words);
  };
  const running = () => lab.region.ec2.instances().filter(({ state }) => state === 'running');
  const [old] = running();

  const { KmsKeyId = '' } = await stage.clients.ec2.send(new ModifyEbsDefaultKmsKeyIdCommand({ KmsKeyId: '1234abcd' }));
  await says('machine replace 10.42.0.10 --yes', /will be replaced/);
  await progress.until('the controller holds the replacement', 300, async () =>
    (await stage.store.status())?.held.find(({ rule }) => rule === 'ebs-key'),
  );
  await says('status', /InvalidKMSKey.*held-ebs-key/s);
  await says('doctor', /encryption +✗ error.*key\/1234abcd/s);
  assert.deepEqual(running(), [old]);

  const assembly = await synthesise({ ...synthesis, ebsKeys: KmsKeyId });
  await deployStack({ endpoint: lab.endpoint, assembly, onLine: () => {} });
  const successor = await progress.until('the manager has a new machine', 300, async () =>
    running().find(({ instanceId, privateIp }) => privateIp === old?.privateIp && instanceId !== old.instanceId),
  );
  assert.deepEqual(running(), [successor]);
});
