import assert from 'node:assert/strict';
import type { Instance } from '../../../lab/region/ec2/model.ts';
import { TAG } from '../../../lib/base/names.ts';
import { MINUTE } from '../../../lib/base/time.ts';
import { WINDOW_OPENS } from '../amis/new-amis.ts';
import type { Overrides } from '../overrides.ts';
import { OrdinaryCluster } from '../refresh/ordinary-cluster.ts';
import { isManager } from '../victims.ts';

type Answer = (send: () => Promise<object>, input: object) => Promise<object>;

const addressOf = ({ tags }: Instance) => tags.get(TAG.logicalId) ?? '';

/** Starts three or five managers at EC2's pace. The database is on the first of `managers`. */
export async function startManagers(count: 3 | 5) {
  /** By the name of an AWS call: what answers the controller instead of the lab. */
  const answers = new Map<string, Answer>();
  const carry: Overrides['carry'] = (real) => (service, name, input, command) => {
    const send = () => real(service, name, input, command);
    return answers.get(name)?.(send, input) ?? send();
  };
  const addedManagers = count === 5 ? ['10.42.0.11', '10.42.1.11'] : [];
  const cluster = await OrdinaryCluster.start({
    machines: 3,
    addedManagers,
    startsAt: WINDOW_OPENS - 24 * 60 * MINUTE,
    carry,
  });
  const { world, team } = cluster;
  await cluster.deployDatabase();
  await cluster.pass(6);
  const managers = world.truth
    .live()
    .filter(isManager)
    .toSorted((a, b) => addressOf(a).localeCompare(addressOf(b)));

  assert.equal(managers.length, count);

  const read = async (command: string) => (await team.type(`everswarm ${command}`)).text.replace(/\s+/g, ' ');
  /** The machines that have ended, in that order, and what people were asked to do meanwhile. */
  const ended: Instance[] = [];
  const requests = new Set<string>();
  const pass = (minutes: number, isDone = () => false) =>
    cluster.pass(minutes, () => {
      ended.push(...managers.filter((one) => one.state !== 'running' && !ended.includes(one)));
      for (const { nextStep } of world.sideRules.lastFindings)
        if (nextStep.by === 'person') requests.add(nextStep.text);
      return isDone();
    });
  const expect = async (minutes: number, isDone: () => boolean) => {
    if (!(await pass(minutes, isDone))) assert.fail(await read('status'));
  };
  return {
    cluster,
    world,
    answers,
    managers,
    ended,
    read,
    pass,
    expect,
    at: (address: string) => managers.find((one) => addressOf(one) === address) ?? assert.fail(address),
    listRequestsToStop: () => [...requests].filter((text) => text.includes('stop-instances')),
    failHosts: (...victims: readonly Instance[]) => {
      for (const { id } of victims) void world.region.ec2.failHost(id);
    },
    expectQuorum: async (minutes: number) => {
      await pass(1);
      await expect(minutes - 1, () => world.truth.leader() !== undefined);
    },
    expectWhole: (minutes: number) => expect(minutes, () => world.truth.flaws().length === 0),
  };
}
