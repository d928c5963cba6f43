import assert from 'node:assert/strict';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { ListFunctionsCommand } from '@aws-sdk/client-lambda';
import { runCdk } from '../../lab/cdk.ts';
import { createCustomResourceCaller } from '../../lab/cloudformation/custom-resource/caller.ts';
import { stringified } from '../../lab/cloudformation/custom-resource/protocol.ts';
import { deployedStage } from '../../lab/demo/deployed-stage.ts';
import { measureRepair } from '../../lab/demo/heal.ts';
import { Progress } from '../../lab/demo/progress.ts';
import type { Stage } from '../../lab/demo/stage.ts';
import { whyNotWhole } from '../../lab/demo/why-not-whole.ts';
import { deployStack } from '../../lab/deploy-stack.ts';
import { type Lab, startLab } from '../../lab/lab.ts';
import type { Decision } from '../../lab/region/permissions/permissions.ts';
import { defaultStateDirectory } from '../../lab/state.ts';
import { synthesise } from '../../lab/synthesise.ts';
import { systemClock } from '../../lib/base/system-clock.ts';
import { readTables, type TokenWatch, watchTokensIn } from '../support/token-watch.ts';

const TIMEOUT_SECONDS = 240;

/** The functions and machines of the deployed app have only the permissions in its own template. */
describe('a deployed cluster with only its own permissions', () => {
  const name = `iam-${process.pid}`;
  const stateDirectory = defaultStateDirectory(name);
  const progress = new Progress({ write: (text) => process.stderr.write(text) }, { coloured: false });
  const output = join(stateDirectory, 'cdk.out');
  const denied: Decision[] = [];
  let asked = 0;
  let lab: Lab;
  let stage: Stage;
  let watch: TokenWatch;

  before(async () => {
    lab = await startLab({ name, fleet: 'simulated', stateDirectory, progress: () => {}, functionConcurrency: 2 });
    watch = watchTokensIn(lab);
    lab.services.permissions?.listen((decision) => {
      asked += 1;
      if (decision.verdict !== 'allowed') denied.push(decision);
    });
    stage = await deployedStage(name, progress, { output });
  });
  after(async () => {
    stage?.close();
    await lab?.stop();
    await rm(stateDirectory, { recursive: true, force: true });
  });

  /** Deploys the app again with another number of workers. */
  async function declareWorkers(size: number): Promise<void> {
    const file = join(stateDirectory, 'swarm.yaml');
    const text = await readFile(new URL('../../swarm.yaml', import.meta.url), 'utf8');
    const changed = text.replace(/size: \d+/, `size: ${size}`);
    assert.notEqual(changed, text);
    await writeFile(file, changed);
    const assembly = await synthesise({ spec: file, output });
    await deployStack({ endpoint: lab.endpoint, assembly, onLine: () => {} });
  }

  it('becomes whole', () => {
    assert.ok(asked > 50, `only ${asked} permission checks`);
  });

  it("replaces a manager's machine and keeps its node", async () => {
    const heal = await measureRepair(stage, 'kill-leader', progress);
    assert.deepEqual([heal.sameNodeId, heal.sameVolume], [true, true]);
  });

  it('replaces a lost worker', async () => {
    assert.equal((await measureRepair(stage, 'kill-worker', progress)).sameNodeId, false);
  });

  it('commits a changed spec and follows it', async () => {
    await declareWorkers(stage.expected.workers + 1);
    const expected = { ...stage.expected, workers: stage.expected.workers + 1 };
    await progress.until('the cluster has one more worker', TIMEOUT_SECONDS, async () => {
      const [nodes, machines] = await Promise.all([stage.engines.nodes(), stage.machines.all()]);
      return whyNotWhole(nodes, machines, expected) === undefined ? true : undefined;
    });
  });

  it("refuses requests that don't come from CloudFormation", async () => {
    const { Functions = [] } = await stage.clients.lambda.send(new ListFunctionsCommand({}));
    const handler = Functions.find((fn) => fn.FunctionName?.includes('DeploymentHandler'));
    const [stack] = lab.services.cloudformation.stacks.list().filter(({ name }) => name.startsWith('Everswarm'));
    const resource = stack?.stack?.resources.find(({ type }) => type === 'Custom::EverswarmDeployment');
    assert.ok(handler?.FunctionArn !== undefined && stack !== undefined && resource !== undefined);
    const caller = createCustomResourceCaller({
      lambda: stage.clients.lambda,
      clock: systemClock,
      random: Math.random,
    });
    try {
      const order = {
        RequestType: 'Delete',
        StackId: stack.id,
        ServiceToken: handler.FunctionArn,
        ResourceType: resource.type,
        LogicalResourceId: resource.logicalId,
        PhysicalResourceId: resource.identity?.physicalId ?? '',
        ResourceProperties: stringified(resource.properties),
      } as const;
      const signal = new AbortController().signal;
      const answer = await caller.call(order, { timeoutSeconds: TIMEOUT_SECONDS, signal, accepted: () => {} });
      assert.match(answer.reason, /ForgedRequest/);
    } finally {
      await caller.close();
    }
    assert.equal((await stage.store.load()).records.mode, 'active');
  });

  it('writes logs, without a denied request so far', async () => {
    // Five functions check the version, choose the zones, apply the spec, protect the table, and repair the cluster.
    const groups = lab.services.logs.store.list().filter(({ lines }) => lines.length > 0);
    assert.equal(groups.length, 5);
    await readTables(stage.clients.dynamodb);
    assert.deepEqual(denied.map(describeDecision), []);
  });

  it('terminates its machines when the stack is deleted', async () => {
    await runCdk(['destroy', '--force', '--app', output], { endpoint: lab.endpoint });
    const machines = await stage.machines.all();
    assert.deepEqual(
      machines.filter(({ state }) => state !== 'terminated'),
      [],
    );
  });

  it('never exposed its join tokens', () => {
    assert.ok(watch.searched > 1000, `only ${watch.searched} texts were searched`);
    assert.deepEqual(watch.sightings(), []);
  });

  it('was never denied a permission it needs', () => {
    // A function writes its last log lines while its role is being deleted.
    const others = denied.filter(({ check }) => !check.action.startsWith('logs:'));
    assert.deepEqual(others.map(describeDecision), []);
    assert.deepEqual(lab.services.faults, []);
    assert.deepEqual(lab.region.faults, []);
  });
});

function describeDecision({ session, check }: Decision): string {
  return `${session.kind} ${session.role}: ${check.action} on ${check.resource}`;
}
