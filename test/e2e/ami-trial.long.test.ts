import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { AmiFlaw } from '../../lab/machines/fleet.ts';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { createCommandRunner } from '../../lib/aws/ssm/run-command.ts';
import { systemClock } from '../../lib/base/system-clock.ts';
import { observeTrial } from '../../lib/controller/observe/trial.ts';
import { deployedCluster, FLEET } from './deployed-cluster.ts';
import { publishNextMonth } from './next-month.ts';
import { waitForController } from './wait-for-controller.ts';

const SPEC = `cluster: demo
network: { cidr: 10.42.0.0/16, zones: 3, subnetMask: 24 }
volumes: { window: any }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] }, instanceType: t4g.small }
  workers: { flavor: swarm-worker, allocation: { size: 1 }, instanceType: t4g.small }
`;

describe('a new AMI', { skip: FLEET !== 'real' }, () => {
  const { get, lastTests } = deployedCluster('ami', DEFAULT_DOCKER, SPEC);
  const workers = async () => (await get().stage.machines.running('workers')).map(({ id }) => id);
  const machinesWith = (imageId: string) =>
    get()
      .lab.region.internals.ec2.instances.filter((one) => one.imageId === imageId)
      .map(({ id }) => id);

  const nextMonth = (flaw?: AmiFlaw) => publishNextMonth(get(), 'workers', { flaw });

  /** Waits until one worker is left after the trial of this AMI. @returns the reasons of the events meanwhile */
  async function trialOf(imageId: string): Promise<string> {
    const { stage, progress } = get();
    const since = Date.now();
    let state = '';
    const isOver = async () => {
      const trial = (await stage.store.load()).records.imageChecks?.get('workers')?.trial;
      state = trial?.candidate?.finding?.why ?? '';
      const hasEnded = trial?.imageId === imageId && trial.baseline === undefined;
      return (hasEnded && (await workers()).length === 1) || undefined;
    };
    await waitForController(
      stage,
      progress.until('the trial is over', 700, isOver, () => state),
    );
    const events = (await stage.store.events(100)).filter(({ at }) => at >= since).reverse();
    const story = events
      .map(({ at, name, reason }) => `${Math.round((at - since) / 1000)} s ${name}: ${reason}`)
      .join('\n');
    progress.say(story);
    return story;
  }

  it('is asked about the routing mesh and the networks of its tasks', async () => {
    const { stage, progress } = get();
    await stage.engines.onLeader(['docker', 'network', 'create', '--driver', 'overlay', 'shop']);
    const web = ['--name', 'web', '--network', 'shop', '--replicas', '2', '--stop-grace-period', '1s'];
    const create = ['docker', 'service', 'create', '--detach', '--no-resolve-image'];
    await stage.engines.onLeader([...create, ...web, 'busybox:latest', 'sleep', '1000000']);
    const runner = createCommandRunner({ ssm: stage.clients.ssm, clock: systemClock, cluster: 'demo' });
    const via = (await stage.machines.running('managers'))[0]?.id ?? '';
    let seen = '';
    const reachesBoth = async () => {
      const { reach, services } = await observeTrial({ runner, via, instanceIds: await workers() });
      const running = services?.find(({ name }) => name === 'web')?.running;
      seen = [running, ...[...reach.values()].flatMap((networks) => [...networks])].join(' ');
      return seen === '2 ingress,true shop,true' || undefined;
    };
    await progress.until('the worker reaches the manager', 180, reachesBoth, () => seen);
  });

  it('that drops UDP 4789 gets one machine and no task, and the former one returns', async () => {
    const tasks = () => get().stage.engines.onLeader(['docker', 'service', 'ps', '--quiet', 'web']);
    const before = [await workers(), await tasks()];
    const imageId = await nextMonth('drops-vxlan');
    assert.match(await trialOf(imageId), /rollBack: .* reaches no other machine through the overlay network ingress/);
    assert.equal(machinesWith(imageId).length, 1);
    assert.deepEqual([await workers(), await tasks()], before);
  });

  it('that works gets tasks, and then replaces the former one', async () => {
    const imageId = await nextMonth();
    assert.match(await trialOf(imageId), /needs the tasks of .* all machines may get /s);
    assert.deepEqual(await workers(), machinesWith(imageId));
  });

  lastTests();
});
