import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { publishImage } from '../../../lab/region/ec2/images.ts';
import { DAY, MINUTE } from '../../../lib/base/time.ts';
import { commitProposal, proposeSpec } from '../../../lib/operate/change/proposal.ts';
import { awsError } from '../aws-error.ts';
import { createSimOperator, Team } from '../bad-days/team.ts';
import { withGroup } from '../changes.ts';
import type { Overrides } from '../overrides.ts';
import { run } from '../planted/scenario.ts';
import { specOf } from '../spec.ts';
import { createWorld } from '../world.ts';
import { withoutWindow } from './new-amis.ts';

/** A whole cluster whose AMIs have this age, and whose refresh is due. */
async function oldCluster(managers: 1 | 3, workers: number, age: number) {
  let lookupError: Error | undefined;
  const carry: Overrides['carry'] = (real) => async (service, name, input, command) => {
    if (lookupError !== undefined && name === 'GetParameter') throw lookupError;
    return await real(service, name, input, command);
  };
  const spec = withoutWindow(specOf(managers, workers));
  const world = await createWorld({ seed: 1, spec, scheduled: false, overrides: { carry } });
  const { clock, store, region, outlets } = world;
  const { ec2 } = region.internals;
  const work = async (minutes: number) => {
    for (let minute = 0; minute < minutes; minute += 1) {
      world.lambda.invoke('schedule');
      await run(world, MINUTE);
    }
    assert.deepEqual(world.violations, []);
  };
  await work(5);
  for (const image of ec2.images) Object.assign(image, { createdAt: new Date(clock.now() - age).toISOString() });
  await world.pin((pin) => ({ ...pin, pinnedAt: clock.now() - 31 * DAY }));
  return {
    world,
    ec2,
    work,
    team: new Team(world),
    mails: () => outlets.mails.filter((mail) => mail.includes('security updates')),
    holds: async () => (await store.status())?.held.filter(({ rule }) => rule === 'ami-stale') ?? [],
    failLookups(error: Error | undefined) {
      lookupError = error;
    },
    async nextDay() {
      await clock.advance(DAY);
      await work(4);
    },
  };
}

describe('an AMI that is no longer updated', () => {
  for (const [managers, workers] of [
    [3, 1],
    [1, 0],
  ] as const) {
    it(`gets one message and a warning, in a cluster that stays whole: ${managers} managers`, async () => {
      const { world, work, team, mails, nextDay } = await oldCluster(managers, workers, 700 * DAY);
      await work(4);
      await nextDay();
      await nextDay();
      assert.equal(mails().length, 1);
      assert.match(mails()[0] ?? '', /is 700 d old, and the parameter \S+ names no newer AMI\. Write another AMI/);
      assert.equal(mails()[0]?.includes('everswarm machine replace'), managers === 1);
      assert.equal((await world.store.status())?.whole, true);
      assert.match((await team.type('everswarm doctor')).text, /gets\s+no\s+more\s+security\s+updates/);
    });
  }

  it('is reported on its 90th day, and no longer once it has a successor', async () => {
    const { world, ec2, work, mails, holds, nextDay } = await oldCluster(1, 0, 89 * DAY);
    await work(4);
    assert.deepEqual(mails(), []);
    await nextDay();
    assert.equal((await holds()).length, 1);
    const [machine] = world.truth.live();
    for (const parameter of ec2.publicParameters.keys()) publishImage(ec2, parameter);
    await nextDay();
    assert.deepEqual([await holds(), mails().length], [[], 1]);
    assert.deepEqual(world.truth.live(), [machine], 'the only manager stays');
  });

  it('is replaced by the step that the message names', async () => {
    const { world, ec2, work, team, holds } = await oldCluster(3, 0, 700 * DAY);
    await work(4);
    const [, name] =
      /`ami: \{ parameter: (\S+-6\.1-arm64), docker: install \}`/.exec((await holds())[0]?.reason ?? '') ?? [];
    const ami = {
      source: { kind: 'parameter', name: name ?? assert.fail('no AMI is suggested') },
      docker: 'install',
    } as const;
    const newer = publishImage(ec2, ami.source.name);
    const spec = withGroup(withGroup(world.truth.spec, 'managers', { ami }), 'workers', { ami });
    const operator = createSimOperator(world);
    await team.finish(proposeSpec(operator, spec, { ask: true }).then((change) => commitProposal(operator, change)));
    await work(20);
    assert.deepEqual(await holds(), []);
    assert.deepEqual(
      world.truth.live().map(({ imageId }) => imageId),
      [newer, newer, newer],
    );
  });

  it('is reported if its parameter is deleted', async () => {
    const { ec2, work, mails, nextDay } = await oldCluster(3, 0, 100 * DAY);
    ec2.publicParameters.clear();
    await work(4);
    await nextDay();
    assert.equal(mails().length, 1);
    assert.match(mails()[0] ?? '', /the search for a newer AMI fails: .*is not an AMI id/);
  });

  it('is reported if the controller may not read its parameter, but only once the AMI is old', async () => {
    const { work, mails, nextDay, failLookups } = await oldCluster(3, 0, 89 * DAY);
    failLookups(awsError('AccessDeniedException', 400));
    await work(4);
    assert.deepEqual(mails(), []);
    await nextDay();
    await nextDay();
    assert.equal(mails().length, 1);
    assert.match(mails()[0] ?? '', /the search for a newer AMI fails: .*AccessDeniedException/);
  });

  it('gets no second message after a search that has failed for an unknown reason', async () => {
    const { work, mails, holds, nextDay, failLookups } = await oldCluster(1, 0, 700 * DAY);
    await work(4);
    failLookups(awsError('ValidationException', 400));
    await nextDay();
    assert.match((await holds())[0]?.reason ?? '', /ValidationException/);
    failLookups(undefined);
    await nextDay();
    assert.equal(mails().length, 1);
  });
});
