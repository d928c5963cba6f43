import assert from 'node:assert/strict';
import { join, relative } from 'node:path';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { defaultStateDirectory } from '../../lab/state.ts';
import { deployedCluster, FLEET } from './deployed-cluster.ts';
import { publishNextMonth } from './next-month.ts';
import { waitForController } from './wait-for-controller.ts';

const FLAVOR = join(import.meta.dirname, '../../examples/one-machine/flavors/web-ports');
/** A flavor's path is relative to the spec, which is in the lab's state directory. */
const PORTS = relative(defaultStateDirectory('any'), FLAVOR);
const SPEC = `cluster: demo
network: { cidr: 10.42.0.0/16 }
volumes: { window: any }
groups:
  managers:
    flavor: [swarm-manager, ${PORTS}]
    allocation: { logicalIds: [10.42.0.10] }
    update: { outage: window }
`;
const CREATE = 'docker service create --detach --no-resolve-image --init --network shop';
const SERVE = 'echo Hello > index.html; exec httpd -f -p 8080';

describe('a new AMI on one machine with a proxy', { skip: FLEET !== 'real' }, () => {
  const { get, lastTests } = deployedCluster('ami-one', DEFAULT_DOCKER, SPEC);
  const onLeader = (script: string) => get().stage.engines.onLeader(['sh', '-ec', script]);
  const machine = async () => (await get().stage.machines.running('managers'))[0]?.id;
  const imageOf = (id: string | undefined) => get().lab.region.internals.ec2.instances.get(id ?? '')?.imageId;

  async function isSiteUp(): Promise<boolean> {
    const id = await machine();
    if (id === undefined) return false;
    const visit = get().stage.engines.run(id, ['curl', '--silent', '--max-time', '2', 'http://10.42.0.10/']);
    // The machine may be booting or shutting down.
    return await visit.then(
      ({ stdout }) => stdout.startsWith('Hello'),
      () => false,
    );
  }

  async function until(what: string, isTrue: () => Promise<boolean>): Promise<void> {
    const { stage, progress } = get();
    await waitForController(
      stage,
      progress.until(what, 600, async () => (await isTrue()) || sleep(1_000, undefined)),
    );
  }

  async function eventsSince(since: number): Promise<string> {
    const events = (await get().stage.store.events(200)).filter(({ at }) => at >= since).reverse();
    return events.map(({ at, name, reason }) => `${Math.round((at - since) / 1000)} s ${name}: ${reason}`).join('\n');
  }

  it('is taken back if the proxy no longer reaches the app', async (test) => {
    await onLeader(`docker network create --driver overlay shop
      ${CREATE} --name web --label everswarm.host=shop.example.com busybox sh -c '${SERVE}'
      ${CREATE} --name proxy --publish mode=host,published=80,target=80 busybox nc -ll -p 80 -e nc web 8080`);
    await until('the site answers', isSiteUp);

    const badImage = await publishNextMonth(get(), 'managers', { flaw: 'breaks-sites' });
    await until('the site goes down', async () => !(await isSiteUp()));
    const downAt = Date.now();
    await until('the machine has the new AMI', async () => imageOf(await machine()) === badImage);
    await until('the site is back', async () => imageOf(await machine()) !== badImage && (await isSiteUp()));
    test.diagnostic(`the site was down for ${Math.round((Date.now() - downAt) / 1000)} s`);
    const events = await eventsSince(downAt);
    get().progress.say(events);
    assert.match(events, /ami-failed: .* web worked before, .* the previous AMI is coming back/);
  });

  it('stays if an app without a health check opens its port only after a minute', async () => {
    await onLeader(`docker service update --detach --no-resolve-image --args "sh -c 'sleep 75; ${SERVE}'" web`);
    await until('the app restarts', async () => !(await isSiteUp()));
    await until('the site answers', isSiteUp);

    const began = Date.now();
    const goodImage = await publishNextMonth(get(), 'managers');
    await until('the trial is over', async () => /all machines may get|has failed/.test(await eventsSince(began)));
    const events = await eventsSince(began);
    get().progress.say(events);
    assert.match(events, /web worked before, but now it doesn't open its port.*all machines may get/s);
    assert.equal(imageOf(await machine()), goodImage);
  });

  lastTests();
});
