import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runChecks } from '../../../../lib/operate/doctor/doctor.ts';
import { gatherFacts } from '../../../../lib/operate/doctor/facts.ts';
import { checkData } from '../../../../lib/services/commands/check-data.ts';
import { MANAGER_IPS, pinFromParameter, type TestCluster, wholeCluster } from '../../../support/cluster.ts';
import { awsError } from '../../../support/fake-aws.ts';
import { createOperateWorld, type OperateWorld } from '../world.ts';

const DAY = 24 * 60 * 60_000;

/** What `doctor` says about the images, as `severity what → remedy`. */
async function sayings(cluster: TestCluster, before: (world: OperateWorld) => unknown = () => {}): Promise<string[]> {
  const world = await createOperateWorld(cluster);
  await before(world);
  const checked = runChecks(
    await gatherFacts(world.operator, { alarms: async () => [], declared: undefined, checkData }),
  );
  const own = checked.find(({ check }) => check === 'images');
  assert.ok(own !== undefined);
  if (own.findings.length === 0) return [`${own.looked ? 'ok' : 'skipped'} ${own.said}`];
  return own.findings.map(({ severity, what, remedy }) => `${severity} ${what} → ${remedy}`);
}

async function says(text: RegExp, ...given: Parameters<typeof sayings>): Promise<void> {
  const [first, ...more] = await sayings(...given);
  assert.deepEqual(more, []);
  assert.match(first ?? '', text);
}

/** The workers' image was pinned this long ago, the managers' one now. */
function pinned(age: number, managers: readonly string[] = MANAGER_IPS): TestCluster {
  const cluster = wholeCluster({ managers });
  pinFromParameter(cluster, 'workers', age);
  pinFromParameter(cluster, 'managers', 0);
  return cluster;
}

describe('everswarm doctor, about images,', () => {
  const created = (age: number) => (world: OperateWorld) => {
    world.images.set('ami-1', { CreationDate: new Date(world.clock.now() - age).toISOString() });
  };

  it('says how old the oldest is, if all are young enough', async () => {
    await says(/^ok the oldest AMI for new machines is 12 d old$/, pinned(DAY), created(12 * DAY));
    await says(/^ok EC2 names no date for the groups' AMIs$/, pinned(31 * DAY), undefined);
  });

  it('reports one that is gone, and how to replace it', async () => {
    const found = await sayings(pinned(DAY), (world) => world.images.set('ami-1', undefined));
    assert.equal(found.length, 2, 'for each group that uses it');
    assert.match(
      found[1] ?? '',
      /^error .*workers, ami-1 \(gone\), can no longer.*`everswarm machine refresh workers`/,
    );
  });

  it('reports a deprecated one', async () => {
    const deprecate = (world: OperateWorld) =>
      world.images.set('ami-1', { DeprecationTime: new Date(world.clock.now() - DAY).toISOString() });
    assert.match((await sayings(pinned(DAY), deprecate))[0] ?? '', /^warning .*managers.*is deprecated/);
  });

  it('reports one that should have been replaced, and what keeps the controller from it', async () => {
    await says(/^warning .*workers.*replaced 10 d ago → The controller waits/, pinned(40 * DAY));
    const note = (problem: string | undefined) => async (world: OperateWorld) => {
      const check = { group: 'workers', at: world.clock.now(), problem, refreshedTo: undefined };
      await world.write((lease) => world.store.put(lease, 'imageChecks', check));
    };
    await says(
      /stays: no such parameter → .*`everswarm machine refresh workers`/,
      pinned(40 * DAY),
      note('no such parameter'),
    );
    await says(/^ok/, pinned(40 * DAY), note(undefined));
  });

  it('reports the image of a single manager, which only a person can replace', async () => {
    const cluster = pinned(0, MANAGER_IPS.slice(0, 1));
    pinFromParameter(cluster, 'managers', 33 * DAY);
    await says(
      /^warning .*3 d ago, but .* an outage → .*`everswarm machine refresh managers`, and then `everswarm machine replace/,
      cluster,
    );
  });

  describe('whose parameter', () => {
    const naming = (newest: string | undefined, age: number) => (world: OperateWorld) => {
      created(age)(world);
      if (newest === undefined) world.failures.set('GetParameterCommand', awsError('AccessDeniedException'));
      else world.parameters.set('/images/base', newest);
    };
    const checked = (age: number, at: number, refreshedTo?: string) => async (world: OperateWorld) => {
      naming(undefined, age)(world);
      const check = { group: 'workers', at: world.clock.now() - at, problem: undefined, refreshedTo };
      await world.write((lease) => world.store.put(lease, 'imageChecks', check));
    };
    const STALE =
      /^warning .*700 d old\), gets no more security updates, .* \/images\/base names no newer AMI → Write another AMI/;

    it('has named nothing newer for 90 days, advises another AMI instead of a refresh', async () => {
      const [managers = '', workers = ''] = await sayings(pinned(DAY, MANAGER_IPS.slice(0, 1)), (world) => {
        naming('ami-1', 700 * DAY)(world);
        const DeprecationTime = new Date(world.clock.now() - DAY).toISOString();
        world.images.set('ami-1', { ...world.images.get('ami-1'), DeprecationTime });
      });
      assert.match(workers, STALE);
      assert.match(workers, /kernel-6\.1-arm64, docker: install \}`, into swarm.yaml, and run `npx cdk deploy`\.$/);
      assert.match(managers, /cdk deploy`\. Then run `everswarm machine replace 10\.42\.0\.10`/);
      await says(/^ok/, pinned(DAY), naming('ami-1', 89 * DAY));
    });

    it('names a newer one, passes an old AMI that only waits for its refresh', async () => {
      await says(/^ok the oldest AMI for new machines is 100 d old$/, pinned(35 * DAY), naming('ami-2', 100 * DAY));
    });

    it("can't be read, believes only what the controller has found", async () => {
      await says(STALE, pinned(31 * DAY), checked(700 * DAY, 0));
      await says(/^ok/, pinned(35 * DAY), naming(undefined, 100 * DAY));
      await says(/^ok/, pinned(36 * DAY), checked(92 * DAY, 5 * DAY));
      await says(/^ok/, pinned(31 * DAY), checked(100 * DAY, 0, 'the hash of a refresh that was rolled back'));
    });
  });

  it('recommends a newer one to groups that never refresh', async () => {
    const cluster = wholeCluster();
    assert.match((await sayings(cluster, created(100 * DAY)))[0] ?? '', /^note .*100 d old\), is never refreshed/);
    await says(/^ok/, cluster, created(80 * DAY));
  });

  it('skips the check without permission', async () => {
    const deny = (world: OperateWorld) =>
      world.failures.set('DescribeImagesCommand', awsError('UnauthorizedOperation', 403));
    await says(/^skipped can't read them: UnauthorizedOperation/, pinned(DAY), deny);
  });
});
