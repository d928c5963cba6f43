import assert from 'node:assert/strict';
import { MINUTE } from '../../../lib/base/time.ts';
import { WINDOW_OPENS } from '../amis/new-amis.ts';
import { awsError } from '../aws-error.ts';
import { OrdinaryCluster } from '../refresh/ordinary-cluster.ts';
import { onlyManagerOf } from './people.ts';

/** Starts a cluster with a database on its only manager, a day before the weekly window could allow an outage. */
export async function startOnlyManager(workers = 0) {
  /** By the name of an AWS call: what answers the controller instead of the lab. */
  const answers = new Map<string, (send: () => Promise<object>) => Promise<object>>();
  const cluster = await OrdinaryCluster.start({
    machines: 1,
    workers,
    startsAt: WINDOW_OPENS - 24 * 60 * MINUTE,
    carry: (real) => (service, name, input, command) => {
      const send = () => real(service, name, input, command);
      return answers.get(name)?.(send) ?? send();
    },
  });
  const { world, team } = cluster;
  Object.assign(world.region.settings, { statusCheckMilliseconds: MINUTE, impairedSinceMilliseconds: 0 });
  await cluster.deployDatabase();
  await cluster.pass(4);
  const old = onlyManagerOf(world) ?? assert.fail();
  const isTerminated = () => old.state !== 'running';
  const read = async (command: string) => (await team.type(`everswarm ${command}`)).text.replace(/\s+/g, ' ');
  return {
    cluster,
    world,
    old,
    answers,
    read,
    failHost: (recoversAfter?: number) => void world.region.ec2.failHost(old.id, recoversAfter),
    deny: (call: string) => answers.set(call, () => Promise.reject(awsError('UnauthorizedOperation', 403))),
    /** EC2 reports a failed host without a date, whatever the machine does. */
    reportHost: () =>
      answers.set('DescribeInstanceStatus', async () => ({
        InstanceStatuses: [{ InstanceId: old.id, SystemStatus: { Status: 'impaired' } }],
      })),
    expectKept: async (minutes: number) => assert.equal(await cluster.pass(minutes, isTerminated), false),
    expectBack: async (minutes: number, service = 'db') => {
      const isBack = () =>
        isTerminated() &&
        world.truth.state() !== undefined &&
        cluster.findMachines(service).some(({ id }) => id !== old.id);
      if (!(await cluster.pass(minutes, isBack))) assert.fail(await read('status'));
    },
  };
}
