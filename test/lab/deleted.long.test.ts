import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  DeleteNetworkInterfaceCommand,
  DeleteSecurityGroupCommand,
  DescribeInstancesCommand,
  TerminateInstancesCommand,
} from '@aws-sdk/client-ec2';
import { DescribeInstanceInformationCommand } from '@aws-sdk/client-ssm';
import { LAB_CREDENTIALS } from '../../lab/cli/credentials.ts';
import { type Clients, createClients, destroyClients } from '../../lab/cloudformation/clients.ts';
import { bootstrap } from '../../lab/deploy-stack.ts';
import { LAB_REGION, type Lab, startLab } from '../../lab/lab.ts';
import { ServiceError } from '../../lab/region/protocol/service-error.ts';
import { type Cdk, cdkFor, synthesise } from '../support/cdk.ts';
import { variants } from '../support/variants.ts';
import { DELETED } from './deletions.ts';

const STACK = 'Everswarm-demo';

/** What is deleted at once. A round takes several deployments, so only the variants delete each resource alone. */
const ROUNDS = [
  ...Map.groupBy(DELETED, ([, , , renew], index) => renew ?? index % 2).values(),
  ...variants(...DELETED.map((one) => [one])),
];

/** The tests share one lab with a whole cluster. */
describe('`cdk deploy --revert-drift` brings back what a person deleted:', () => {
  let lab: Lab;
  let clients: Clients;
  let directory: string;
  let cdk: Cdk;
  let app: string;
  let renewed: string;

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'everswarm-deleted-'));
    lab = await startLab({
      name: `deleted-${process.pid}`,
      fleet: 'simulated',
      stateDirectory: join(directory, 'state'),
      progress: () => {},
    });
    clients = createClients({ region: LAB_REGION.region, endpoint: lab.endpoint, credentials: LAB_CREDENTIALS });
    cdk = cdkFor(lab, directory);
    app = await synthesise(cdk, directory, 'app');
    renewed = await synthesise(cdk, directory, 'renewed', undefined, 'renew=true');
    await bootstrap(lab.endpoint, () => {});
    const { code, said } = await cdk('deploy', '--require-approval', 'never', '--app', app);
    assert.equal(code, 0, said);
  });
  after(async () => {
    destroyClients(clients);
    await lab.stop();
    await rm(directory, { recursive: true, force: true });
  });

  const machines = () =>
    [...lab.region.ec2.instances()].filter(({ state }) => state === 'running').map(({ instanceId }) => instanceId);
  const resourcesLike = (logicalId: RegExp) =>
    (lab.services.cloudformation.stacks.get(STACK).stack?.resources ?? [])
      .filter((one) => logicalId.test(one.logicalId))
      .map(({ identity }) => identity?.physicalId ?? '');
  const revert = async (from = app) => {
    const { code, said } = await cdk('deploy', '--require-approval', 'never', '--app', from, '--revert-drift');
    assert.equal(code, 0, said);
  };
  // A running controller that loses its role can't give its lease back. The repair then begins with the first scheduled
  // run after the lease has ended, which can be 95 s away.
  const until = async (holds: () => boolean | Promise<boolean>) => {
    for (let look = 0; look < 600 && !(await holds()); look += 1) await sleep(200);
  };

  for (const round of ROUNDS) {
    const what = round.map(([name]) => name).join(', ');
    const renew = round.some(([, , , renews]) => renews);
    test(what, async (t) => {
      const before = machines();
      for (const [, logicalId, remove] of round) {
        const [id = '', ...others] = resourcesLike(logicalId);
        assert.ok(id !== '' && others.length === 0, `${logicalId}: ${id} ${others.join(' ')}`);
        await remove(id, clients);
      }
      const plain = await cdk('deploy', '--require-approval', 'never', '--app', app);
      assert.match(plain.said, /no changes/, 'CloudFormation still believes in it');
      const began = performance.now();
      await revert(renew ? renewed : app);
      assert.deepEqual(machines(), before, 'no machine is replaced');
      // The previous test's new worker may still boot.
      await until(async () => (await cutOff(clients)).length === 0);
      assert.deepEqual(await cutOff(clients), [], 'the controller reaches all machines');
      const [worker = ''] = before.filter((id) => !isManager(lab, id));
      await clients.ec2.send(new TerminateInstancesCommand({ InstanceIds: [worker] }));
      await until(() => machines().length === before.length);
      assert.equal(machines().length, before.length, 'the controller repairs the cluster again');
      t.diagnostic(`${what}: ${((performance.now() - began) / 1000).toFixed(0)} s until a lost worker was replaced`);
      if (!renew) return;
      const after = machines();
      const back = await cdk('deploy', '--require-approval', 'never', '--app', app);
      assert.equal(back.code, 0, back.said);
      assert.deepEqual(machines(), after, 'the next deployment replaces no machine either');
    });
  }

  test("the network interface of a manager's address, while EC2 has no room for its machine", async () => {
    const [id = ''] = resourcesLike(/^SwarmIdentities1042210Interface/);
    const remove = () => clients.ec2.send(new DeleteNetworkInterfaceCommand({ NetworkInterfaceId: id }));
    await assert.rejects(remove(), { name: 'InvalidParameterValue' }, 'EC2 refuses it while a machine has it');
    const full = lab.region.intercept(({ action }) =>
      action === 'RunInstances' ? new ServiceError('InsufficientInstanceCapacity', 'no room', 500) : undefined,
    );
    const before = machines();
    const lost = lab.region.ec2.instances().find(({ privateIp }) => privateIp === '10.42.2.10')?.instanceId ?? '';
    await clients.ec2.send(new TerminateInstancesCommand({ InstanceIds: [lost] }));
    await until(() => lab.region.ec2.instances().every((one) => one.instanceId !== lost || one.state === 'terminated'));
    await remove();
    full();
    await revert();
    await until(async () => machines().length === before.length && (await cutOff(clients)).length === 0);
    assert.ok(lab.region.ec2.instances().some((one) => one.privateIp === '10.42.2.10' && one.state === 'running'));
    assert.deepEqual(await cutOff(clients), [], 'the new machine has its public address and answers');
  });

  test("EC2 refuses to delete a security group, because the managers' interfaces always use it", async () => {
    const groups = resourcesLike(/^SwarmNetwork(Members|Managers)[0-9A-F]{8}$/);
    assert.equal(groups.length, 2);
    for (const GroupId of groups) {
      await assert.rejects(clients.ec2.send(new DeleteSecurityGroupCommand({ GroupId })), {
        name: 'DependencyViolation',
      });
    }
  });
});

/** Running machines without a connected agent or a public address. */
async function cutOff({ ec2, ssm }: Clients): Promise<readonly string[]> {
  const { InstanceInformationList: agents = [] } = await ssm.send(new DescribeInstanceInformationCommand({}));
  const online = new Set(agents.filter(({ PingStatus }) => PingStatus === 'Online').map((one) => one.InstanceId));
  const Filters = [{ Name: 'instance-state-name', Values: ['running'] }];
  const { Reservations = [] } = await ec2.send(new DescribeInstancesCommand({ Filters }));
  return Reservations.flatMap(({ Instances = [] }) => Instances)
    .filter(({ InstanceId, PublicIpAddress }) => PublicIpAddress === undefined || !online.has(InstanceId))
    .map(({ InstanceId = '' }) => InstanceId);
}

function isManager(lab: Lab, id: string): boolean {
  return [...lab.region.ec2.instances()].some(
    ({ instanceId, tags }) => instanceId === id && tags['everswarm:group'] === 'managers',
  );
}
