import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { stop, terminate } from '../../../lab/region/ec2/lifecycle.ts';
import { TAG } from '../../../lib/base/names.ts';
import { MINUTE } from '../../../lib/base/time.ts';
import type { Action } from '../../../lib/controller/plan/action.ts';
import { awsError } from '../aws-error.ts';
import { Team } from '../bad-days/team.ts';
import type { Overrides } from '../overrides.ts';
import { isWholeWithin, run, runScenario } from '../planted/scenario.ts';
import { specOf } from '../spec.ts';
import { finish } from '../stories/volumes.ts';
import { VolumeCommands } from '../volumes/commands.ts';
import { createWorld, type World } from '../world.ts';
import { startManagers } from './failed-hosts.ts';
import { declareType } from './people.ts';

const REASSURES = /You need not do anything/;
const refuse = () => Promise.reject(awsError('UnauthorizedOperation', 403));
const timeOut = () => Promise.reject(awsError('ServiceUnavailable', 503));

describe('without a quorum, managers whose hosts have failed', () => {
  for (const [count, failed, needed] of [
    [3, 2, 1],
    [5, 3, 1],
    [5, 4, 2],
    [5, 5, 3],
  ] as const) {
    it(`are replaced only as the quorum needs: ${needed} if ${failed} of ${count} have failed`, async () => {
      const { cluster, managers, ended, failHosts, expectQuorum, expectWhole, expect, listRequestsToStop } =
        await startManagers(count);
      failHosts(...managers.slice(0, failed));
      await expectQuorum(9 + 2 * needed);
      assert.equal(ended.length, needed);
      await expect(2, () => cluster.findMachines('db').length === 1);
      await expectWhole(3 * (failed - needed));
      assert.equal(ended.length, failed);
      assert.deepEqual(listRequestsToStop(), []);
    });
  }

  it('begin with a manager that has a disk', async () => {
    const { world, at, ended, failHosts, pass, expectQuorum } = await startManagers(3);
    await finish(world, new VolumeCommands(world, 'files').deploy({ home: '10.42.2.10', sizeGiB: 10 }));
    await pass(2);
    failHosts(at('10.42.1.10'), at('10.42.2.10'));
    await expectQuorum(12);
    assert.deepEqual(ended, [at('10.42.2.10')]);
  });

  it('all stay if EC2 recovers them during the snapshot', async () => {
    const { world, managers, answers, ended, failHosts, pass, expectWhole } = await startManagers(3);
    const victims = managers.slice(0, 2);
    answers.set('CreateSnapshot', async (send) => {
      for (const { id } of victims) void world.region.ec2.failHost(id, 0);
      await world.clock.sleep(100);
      return await send();
    });
    failHosts(...victims);
    await pass(12);
    await expectWhole(3);
    assert.deepEqual(ended, []);
  });

  it('stay if only the instance status checks fail', async () => {
    const { managers, answers, ended, failHosts, pass } = await startManagers(3);
    const InstanceStatuses = managers.map(({ id }) => ({ InstanceId: id, InstanceStatus: { Status: 'impaired' } }));
    answers.set('DescribeInstanceStatus', async () => ({ InstanceStatuses }));
    failHosts(...managers);
    await pass(20);
    assert.deepEqual(ended, []);
  });

  it('stay while the quorum is only unknown (Safety 7)', async () => {
    const { world, managers, ended, failHosts, pass } = await startManagers(3);
    for (const { id } of managers.slice(1)) world.fleet.faults.agentOffline(id);
    failHosts(...managers.slice(0, 1));
    await pass(20);
    assert.deepEqual(ended, []);
  });

  it('stay while the controller is paused', async () => {
    const { cluster, managers, ended, failHosts, pass, read, expectQuorum } = await startManagers(3);
    await cluster.team.run('everswarm cluster pause --yes');
    failHosts(...managers.slice(0, 2));
    await pass(15);
    assert.deepEqual(ended, []);
    assert.doesNotMatch(await read('status'), REASSURES);
    await cluster.team.run('everswarm cluster resume --yes');
    await expectQuorum(5);
  });

  it('keep their configuration while a rollout is under way', async () => {
    const { world, managers, failHosts, pass, expectQuorum, expectWhole } = await startManagers(3);
    failHosts(...managers.slice(0, 2));
    await pass(1);
    await declareType(world, 't4g.large');
    await expectQuorum(12);
    assert.deepEqual(new Set(world.truth.instances().map(({ type }) => type)), new Set([managers[0]?.type]));
    await expectWhole(30);
    assert.deepEqual(new Set(world.truth.live().map(({ type }) => type)), new Set(['t4g.large']));
  });

  it('wait for a terminated manager whose new machine is enough for the quorum', async () => {
    const { world, at, ended, failHosts, expectQuorum, expectWhole } = await startManagers(3);
    Object.assign(world.region.settings, { shutdownMilliseconds: 9 * MINUTE });
    failHosts(at('10.42.0.10'));
    terminate(world.region.internals.ec2, at('10.42.1.10'));
    await expectQuorum(11);
    assert.deepEqual(ended, [at('10.42.1.10')]);
    await expectWhole(12);
  });

  it("don't wait for a terminated manager that gets no new machine", async () => {
    const { world, at, ended, failHosts, expectQuorum } = await startManagers(3);
    world.region.ec2.setRoom(at('10.42.1.10').zone, -1);
    terminate(world.region.internals.ec2, at('10.42.1.10'));
    failHosts(at('10.42.0.10'));
    await expectQuorum(12);
    assert.equal(ended.length, 2);
  });

  it('give a termination that hangs ten minutes', async () => {
    const { world, at, ended, failHosts, pass, expect, expectQuorum } = await startManagers(3);
    const { shutdownMilliseconds } = world.region.settings;
    Object.assign(world.region.settings, { shutdownMilliseconds: 60 * MINUTE });
    failHosts(at('10.42.0.10'), at('10.42.1.10'));
    await expect(10, () => ended.length === 1);
    await pass(1);
    Object.assign(world.region.settings, { shutdownMilliseconds });
    await pass(8.5);
    assert.equal(ended.length, 1);
    await expectQuorum(4);
    assert.equal(at('10.42.0.10').state, 'shutting-down');
  });

  it('skip the second manager of a zone without capacity', async () => {
    const { world, at, ended, failHosts, expectQuorum } = await startManagers(5);
    world.region.ec2.setRoom(at('10.42.0.10').zone, -2);
    failHosts(at('10.42.0.10'), at('10.42.0.11'), at('10.42.2.10'));
    await expectQuorum(22);
    assert.deepEqual(ended, [at('10.42.0.10'), at('10.42.2.10')]);
  });

  it('ask for a person if only managers in a zone without capacity are left', async () => {
    const { world, at, ended, failHosts, pass, read } = await startManagers(5);
    for (const address of ['10.42.0.10', '10.42.2.10']) world.region.ec2.setRoom(at(address).zone, -2);
    failHosts(at('10.42.0.10'), at('10.42.0.11'), at('10.42.2.10'));
    await pass(35);
    assert.deepEqual(ended, [at('10.42.0.10'), at('10.42.2.10')]);
    const status = await read('status');
    assert.match(status, new RegExp(`keeps the machine, because .* --instance-ids ${at('10.42.0.11').id}\``));
    assert.doesNotMatch(status, REASSURES);
  });

  for (const [code, terminations] of [
    ['PendingVerification', 1],
    ['InsufficientInstanceCapacity', 2],
  ] as const) {
    it(`stay after ${terminations} of 3 if all launches fail with ${code}, until a launch succeeds`, async () => {
      const { world, managers, ended, failHosts, pass, read, expectWhole } = await startManagers(3);
      world.weather.launchRefusal = code;
      failHosts(...managers);
      await pass(35);
      assert.equal(ended.length, terminations);
      assert.match(await read('status'), /The controller keeps the machine/);
      delete world.weather.launchRefusal;
      await expectWhole(15);
      assert.deepEqual(world.violations, []);
    });
  }

  it('go on with the next manager if only one snapshot is refused', async () => {
    const { at, answers, ended, failHosts, expectQuorum } = await startManagers(3);
    answers.set('CreateSnapshot', (send, input) => (JSON.stringify(input).includes('10.42.0.10') ? refuse() : send()));
    failHosts(at('10.42.0.10'), at('10.42.1.10'));
    await expectQuorum(12);
    assert.deepEqual(ended, [at('10.42.1.10')]);
  });

  it("go on with the next manager if one zone's snapshots time out", async () => {
    const { at, answers, ended, failHosts, expectQuorum } = await startManagers(3);
    answers.set('CreateSnapshot', (send, input) => (JSON.stringify(input).includes('10.42.0.10') ? timeOut() : send()));
    failHosts(at('10.42.0.10'), at('10.42.1.10'));
    await expectQuorum(16);
    assert.deepEqual(ended, [at('10.42.1.10')]);
  });

  it('stay while all snapshots time out, and status keeps naming the command that skips them', async () => {
    const { managers, answers, ended, failHosts, pass, read } = await startManagers(3);
    answers.set('CreateSnapshot', timeOut);
    failHosts(...managers.slice(0, 2));
    await pass(15);
    for (let minute = 0; minute < 8; minute += 1) {
      assert.match(await read('status'), /keeps failing.*stop-instances --force/);
      await pass(1);
    }
    assert.deepEqual(ended, []);
  });

  it('go on with the next manager after ten minutes if only one termination is refused', async () => {
    const { at, answers, ended, failHosts, expectQuorum } = await startManagers(3);
    const { id } = at('10.42.0.10');
    answers.set('TerminateInstances', (send, input) => (JSON.stringify(input).includes(id) ? refuse() : send()));
    failHosts(at('10.42.0.10'), at('10.42.1.10'));
    await expectQuorum(22);
    assert.deepEqual(ended, [at('10.42.1.10')]);
  });

  for (const call of ['RunInstances', 'CreateSnapshot']) {
    it(`stay, and ask for a person without repeating that, until ${call} is allowed`, async () => {
      const { world, managers, answers, ended, failHosts, pass, read, expect, expectQuorum } = await startManagers(3);
      answers.set(call, refuse);
      failHosts(...managers.slice(0, 2));
      // The disk counts as stranded 15 minutes after the controller has seen EC2's report, which takes up to 6 minutes.
      await expect(22, () => world.outlets.mails.some((mail) => mail.includes('volume db_data')));
      const mails = [...world.outlets.mails];
      assert.equal(mails.length, 2, 'one mail for the refusal, and one for the disk');
      for (const mail of mails) assert.match(mail, /UnauthorizedOperation/);
      assert.doesNotMatch(mails.join(), /Wait for EC2/);
      await pass(16);
      assert.deepEqual([ended, world.outlets.mails], [[], mails]);
      for (const text of [await read('status'), await read('doctor')]) {
        assert.match(text, /UnauthorizedOperation.*Fix the cause/);
        assert.doesNotMatch(text, REASSURES);
      }
      answers.clear();
      await expectQuorum(8);
    });
  }

  it('are replaced without checks by the command that status names', async () => {
    const { world, managers, answers, failHosts, pass, read, expectWhole } = await startManagers(3);
    answers.set('CreateSnapshot', refuse);
    failHosts(...managers.slice(0, 2));
    await pass(12);
    const [, ids = ''] = /stop-instances --force .*? --instance-ids ([^`]+)`/.exec(await read('status')) ?? [];
    for (const id of ids.split(' ')) stop(world.region.internals.ec2, world.truth.instance(id) ?? assert.fail(id));
    await expectWhole(6);
  });
});

describe('with a quorum, two of five managers whose hosts have failed', () => {
  it('are replaced one after the other, and nobody is asked to stop them', async () => {
    const { world, at, ended, failHosts, pass, expect, expectWhole, listRequestsToStop } = await startManagers(5);
    failHosts(at('10.42.0.10'), at('10.42.2.10'));
    await expect(11, () => ended.length > 0);
    assert.deepEqual(ended, [at('10.42.0.10')]);
    await expect(4, () => ended.length === 2);
    const successor = world.truth.live().find(({ tags }) => tags.get(TAG.logicalId) === '10.42.0.10');
    assert.ok(successor !== undefined && world.truth.votes(successor.id));
    await expectWhole(4);
    await pass(1);
    assert.deepEqual(listRequestsToStop(), []);
  });
});

it('status asks for a person if an older controller only records the managers as silent', async () => {
  const plan: Overrides['plan'] = (real) => (input) => {
    const planned = real(input);
    const actions = planned.actions.flatMap((action): readonly Action[] => {
      if (action.kind !== 'suspect') return [action];
      const suspicion = { ...action.suspicion, symptom: 'silent' };
      return input.records.suspicions.has(suspicion.instanceId) ? [] : [{ ...action, suspicion }];
    });
    return { ...planned, actions };
  };
  const story = async (world: World) => {
    await run(world, 2 * MINUTE);
    for (const { id } of world.truth.live().slice(1)) void world.region.ec2.failHost(id);
    await run(world, 8 * MINUTE);
    const { text } = await new Team(world).type('everswarm status');
    assert.match(text.replace(/\s+/g, ' '), /too old for this repair.*aws ec2 stop-instances --force/);
  };
  assert.deepEqual(await runScenario(1, { plan }, story, specOf(3, 0)), []);
});

it('three managers whose hosts fail before they have started a Swarm are replaced, and then start one', async () => {
  const world = await createWorld({ seed: 1, spec: specOf(3, 0) });
  const { clock, truth, region } = world;
  assert.ok(await clock.run(() => truth.live().filter(({ state }) => state === 'running').length === 3, 5 * MINUTE));
  await clock.advance(2000);
  assert.equal(truth.leader(), undefined);
  for (const { id } of truth.live()) void region.ec2.failHost(id);
  assert.ok(await isWholeWithin(world, 30 * MINUTE), truth.flaws().join());
  assert.deepEqual(world.violations, []);
});
