import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { TerminateInstancesCommand } from '@aws-sdk/client-ec2';
import { z } from 'zod';
import { LAB_CREDENTIALS } from '../../lab/cli/credentials.ts';
import { exportedVariables } from '../../lab/cli/environment.ts';
import { runEverswarm } from '../../lab/cli/run-everswarm.ts';
import { type Clients, createClients, destroyClients } from '../../lab/cloudformation/clients.ts';
import { LAB_REGION, type Lab, startLab } from '../../lab/lab.ts';
import { ServiceError } from '../../lab/region/protocol/service-error.ts';
import { ALARMS, alarmName } from '../../lib/base/alarm-names.ts';
import { METRIC, METRIC_NAMESPACE } from '../../lib/base/metrics.ts';
import { type Cdk, cdkFor, type Ran, synthesise } from '../support/cdk.ts';
import { run } from '../support/command.ts';
import { listenForEvents } from '../support/event-listener.ts';
import { belongingTo } from '../support/tagged.ts';
import { idsIn, inventory, runLeftovers } from './inventory.ts';
import { groupSizes, leftIn } from './leftovers.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const STACK = 'Everswarm-demo';

const PassLogged = z.object({
  fence: z.number(),
  whole: z.boolean(),
  correlation_id: z.string().min(1),
  seen: z.object({ voters: z.number().optional() }),
});

/** The tests share one lab and run in order. Each continues from the state that the previous one left. */
describe('the real CDK command line', () => {
  let lab: Lab;
  let clients: Clients;
  let directory: string;

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'everswarm-cdk-cli-'));
    lab = await startLab({
      name: `cdk-${process.pid}`,
      fleet: 'simulated',
      stateDirectory: join(directory, 'state'),
      progress: () => {},
    });
    clients = createClients({ region: LAB_REGION.region, endpoint: lab.endpoint, credentials: LAB_CREDENTIALS });
  });
  after(async () => {
    destroyClients(clients);
    await lab.stop();
    await rm(directory, { recursive: true, force: true });
  });

  const cdk: Cdk = (...args) => cdkFor(lab, directory)(...args);
  const synthesised = (name: string, edit?: (spec: string) => string) => synthesise(cdk, directory, name, edit);
  const deploy = (app: string): Promise<Ran> => cdk('deploy', '--require-approval', 'never', '--app', app);

  let declared: string;
  let withoutCluster: readonly string[];

  test('bootstraps the lab once, and changes nothing the second time', async (t) => {
    const { code, said, seconds } = await cdk('bootstrap', `aws://${LAB_REGION.account}/${LAB_REGION.region}`);
    assert.equal(code, 0, said);
    assert.match(said, /Environment aws:\/\/123456789012\/us-east-1 bootstrapped\./);
    t.diagnostic(`bootstrap: ${seconds.toFixed(1)} s`);
    declared = await synthesised('declared');
    const again = await cdk('bootstrap', `aws://${LAB_REGION.account}/${LAB_REGION.region}`, '--app', declared);
    assert.match(again.said, /bootstrapped \(no changes\)/);
    withoutCluster = await inventory(lab.region);
  });

  test('rolls back a failed first deployment and leaves only logs behind', async () => {
    const restore = lab.region.intercept(({ service, action }) =>
      service === 'lambda' && action.startsWith('POST')
        ? new ServiceError('ServiceException', 'not today', 500)
        : undefined,
    );
    const { code, said } = await deploy(declared);
    restore();
    assert.equal(code, 1);
    assert.match(said, /CREATE_FAILED\s+\| AWS::Lambda::Function[^\n]*not today/);
    assert.match(said, /ROLLBACK_COMPLETE/);
    assert.deepEqual(await leftIn(lab, clients), {});
    assert.deepEqual(belongingTo(lab.region, 'demo'), []);
  });

  test('deploys a whole cluster', async (t) => {
    const { code, said, seconds } = await deploy(declared);
    assert.equal(code, 0, said);
    t.diagnostic(`first deploy: ${seconds.toFixed(1)} s (${/Deployment time: [\d.]+s/.exec(said)?.[0]})`);
    assert.match(said, new RegExp(`${STACK}\\.TableName = ${STACK}-`));
    assert.deepEqual(await groupSizes(clients), { managers: 3, workers: 2 });
    const own = belongingTo(lab.region, 'demo');
    assert.ok(own.length > 30, `only this is seen to be its own: ${own.join(', ')}`);
  });

  test('the functions log and measure the cluster, and no alarm goes off', async () => {
    const { metrics, alarms } = lab.services.cloudwatch;
    const measured = metrics.list().filter(({ dimensions }) => dimensions['Cluster'] === 'demo');
    const names = new Set(measured.map(({ namespace, name }) => `${namespace} ${name}`));
    for (const name of [METRIC.secondsNotWhole, METRIC.quorumMargin, METRIC.healthyWorkers]) {
      assert.ok(names.has(`${METRIC_NAMESPACE} ${name}`), `${name} is not among ${[...names].join(', ')}`);
    }
    assert.deepEqual(
      alarms.list().map(({ definition: { name }, state }) => [name, state === 'ALARM']),
      ALARMS.filter((key) => key !== 'requests-failing' && key !== 'certificate-expires')
        .map((key) => [alarmName('demo', key), false])
        .toSorted(),
    );
    const lines = lab.services.logs.store.list().flatMap((group) => group.lines.map(({ message }) => message));
    const passes = lines
      .filter((line) => line.includes('"message":"pass"'))
      .map((line) => PassLogged.parse(JSON.parse(line)));
    assert.ok(passes.some(({ whole, seen }) => whole && seen.voters === 3));
  });

  test('the operator sees a whole cluster with only the account and the Region configured', async (t) => {
    const from = lab.region.calls.entries.length;
    const env = { ...exportedVariables(lab.endpoint), PATH: process.env['PATH'], HOME: directory };
    const everswarm = (...words: string[]) =>
      run(process.execPath, [join(ROOT, 'bin/everswarm.ts'), ...words, '-o', 'json'], { cwd: directory, env });
    const { code, stdout, stderr } = await everswarm('status');
    assert.deepEqual([code, stderr], [0, '']);
    const seen = JSON.parse(stdout);
    assert.deepEqual([seen.cluster, seen.whole, seen.quorum.words], ['demo', true, '3 of 3 managers, one may fail']);
    const own = lab.region.calls.entries
      .slice(from)
      .filter(({ principal }) => principal === undefined || principal.kind === 'user');
    t.diagnostic(`status: ${own.length} calls, ${own.map(({ action }) => action).join(' ')}`);
    const doctor = await everswarm('doctor');
    const findings: readonly { readonly check: string; readonly severity: string }[] = JSON.parse(
      doctor.stdout,
    ).findings;
    const found = findings.map(({ check, severity }) => `${check} ${severity}`);
    assert.deepEqual([doctor.code, found], [0, ['workloads note', 'listeners warning']], doctor.stdout);
  });

  test('deploying the same app again changes nothing', async (t) => {
    const changes = changingCalls(lab);
    const { code, said, seconds } = await deploy(declared);
    assert.equal(code, 0, said);
    assert.match(said, /Everswarm-demo \(no changes\)/);
    assert.deepEqual(changes(), []);
    t.diagnostic(`no-change deploy: ${seconds.toFixed(1)} s`);
    const compared = await cdk('diff', '--app', declared);
    assert.match(compared.said, /There were no differences/, compared.said);
  });

  test('shows the effect of a change, applies it, and changes nothing else', async (t) => {
    const changed = await synthesised('changed', (spec) => spec.replace(/^( +size: )2\b/m, '$13'));
    const compared = await cdk('diff', '--app', changed);
    assert.equal(compared.code, 0, compared.said);
    assert.match(compared.said, /create a read-only change set/);
    assert.doesNotMatch(compared.said, /Could not create a change set/);
    assert.doesNotMatch(compared.said, /^\[[+-]\] |^\[~\] .* (may be )?replaced?$/m);
    assert.match(compared.said, /\[~\] Custom::EverswarmDeployment/);
    const { code, said, seconds } = await deploy(changed);
    assert.equal(code, 0, said);
    t.diagnostic(`changed deploy: ${seconds.toFixed(1)} s`);
    assert.match(said, /UPDATE_COMPLETE\s+\| AWS::CloudFormation::Stack/);
    // The update stores the new spec. The controller launches the machine later.
    for (let look = 0; look < 100 && (await groupSizes(clients))['workers'] !== 3; look += 1) await sleep(200);
    assert.deepEqual(await groupSizes(clients), { managers: 3, workers: 3 });
  });

  test('rolls back a change that fails, and shows the reason', async () => {
    let refusals = 1;
    const restore = lab.region.intercept(({ service, action }) => {
      if (service !== 'lambda' || !/^POST .*\/invocations$/.test(action) || refusals === 0) return undefined;
      refusals -= 1;
      return new ServiceError('AccessDeniedException', 'not today', 403);
    });
    const { code, said } = await deploy(declared);
    restore();
    assert.equal(code, 1);
    assert.match(said, /UPDATE_FAILED\s+\| Custom::EverswarmDeployment[^\n]*not today/);
    // The table of events cuts longer statuses.
    assert.match(said, /UPDATE_ROLLBACK_COMPLET/);
    assert.deepEqual(await groupSizes(clients), { managers: 3, workers: 3 });
  });

  test('the controller tells EventBridge that a machine is lost and back', async () => {
    const listener = await listenForEvents(clients, lab.services.sqs.queues, { source: ['everswarm'] });
    const worker = [...lab.region.ec2.instances()].find(({ tags }) => tags['everswarm:group'] === 'workers');
    const id = worker?.instanceId ?? assert.fail();
    await clients.ec2.send(new TerminateInstancesCommand({ InstanceIds: [id] }));
    for (let look = 0; look < 300 && listener.received().length < 2; look += 1) await sleep(200);
    const [lost, back, ...others] = listener.received().map((event) => JSON.stringify(event));
    assert.match(lost ?? '', new RegExp(`Machine Lost.*${id}`));
    assert.match(back ?? '', new RegExp(`Machine Back.*${id}`));
    assert.deepEqual(others, []);
    await listener.stop();
  });

  test("destroys the cluster, and leaves only backups and the containers' logs", async (t) => {
    // A run at midnight UTC has the daily backups, which outlive the stack.
    const backups = () =>
      lab.region.internals.ec2.snapshots.filter(({ tags }) => tags.has('aws:dlm:lifecycle-policy-id'));
    const snapshots = () => [...lab.region.internals.ec2.snapshots].length - backups().length;
    const before = snapshots();
    const { code, said, seconds } = await cdk('destroy', '--force', '--app', declared);
    assert.equal(code, 0, said);
    t.diagnostic(`destroy: ${seconds.toFixed(1)} s`);
    assert.match(said, /Everswarm-demo: destroyed/);
    assert.match(JSON.stringify(await leftIn(lab, clients)), /^{"logs":\["Everswarm-demo-SwarmContainerLogs[\w-]+"]}$/);
    assert.deepEqual(
      belongingTo(lab.region, 'demo'),
      backups()
        .map(({ id }) => `snapshot ${id}`)
        .sort(),
    );
    // By default CloudFormation takes a snapshot of each manager's volume.
    assert.equal(snapshots() - before, 3);
    assert.deepEqual(lab.services.faults, []);
  });

  test('`cluster leftovers` names all that the lab has more than before, and deletes it', async () => {
    const added = async () => (await inventory(lab.region)).filter((id) => !withoutCluster.includes(id));
    const listed = await runEverswarm(['cluster', 'leftovers', '-o', 'json'], {
      endpoint: lab.endpoint,
      cwd: directory,
    });
    assert.equal(listed.code, 0, listed.stderr);
    assert.deepEqual(idsIn(listed.stdout), await added());
    const deleted = await runLeftovers(lab.region, '--cluster demo --delete', 'demo');
    assert.equal(deleted.exit, 0, deleted.text);
    assert.deepEqual(
      (await added()).filter((id) => !id.endsWith('$DeletedTableBackup')),
      [],
    );
    assert.match(deleted.text, /table backup \S+: DynamoDB deletes it on 20/);
  });
});

/** Returns the CloudFormation calls since then that start an operation. */
function changingCalls(lab: Lab): () => readonly string[] {
  const from = lab.region.calls.entries.length;
  return () =>
    lab.region.calls.entries
      .slice(from)
      .filter(
        ({ service, action }) => service === 'cloudformation' && /^(Execute|Create|Update|DeleteStack)/.test(action),
      )
      .map(({ action }) => action);
}
