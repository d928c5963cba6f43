import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { HeldRule } from '../../../../../lib/cluster/held-rules.ts';
import { addManager, changeGroup, probeAll, terminate, wholeCluster } from '../../../../support/cluster.ts';
import { M1 } from '../../../controller/plan/planned.ts';
import { outdate } from '../../../controller/plan/worlds.ts';
import { createCliWorld, type TestCli } from '../../world.ts';

const [ONLY, NEW] = ['10.42.0.10', 'i-00000009'];
const line = (name: string, running: number) => `${name} replicated 1 ${running} 0 0 5 - - -`;

/** Orders the replacement in a terminal, and lets one thing happen every 10 s. */
async function replace(...happenings: readonly ((cli: TestCli) => unknown)[]) {
  const cluster = wholeCluster({ managers: [ONLY], workers: 0 });
  outdate(cluster, 'managers');
  const cli = await createCliWorld(cluster, { columns: 200 });
  cli.services.push(line('shop_web', 1), line('shop_broken', 0));
  for (const [at, happen] of happenings.entries()) void cli.clock.sleep((at + 1) * 10_000 - 1).then(() => happen(cli));
  const { exit, notes } = await cli.runFor(120_000, 'machine', 'replace', ONLY, '-y');
  return { exit, said: notes.filter((one) => !/^(note:|warning:| )/.test(one)) };
}

const ends = ({ cluster, services }: TestCli) => {
  terminate(cluster, M1);
  services[0] = line('shop_web', 0);
};
const launches = ({ cluster, store, write }: TestCli) => {
  addManager(cluster, ONLY, NEW, cluster.now);
  return write((lease) => store.put(lease, 'launches', [...cluster.records.launches.values()][0] ?? assert.fail()));
};
const answers = ({ cluster }: TestCli) => {
  cluster.agentsOnline = { seen: true, value: new Set([NEW]) };
  probeAll(cluster);
};
const serves = ({ services }: TestCli) => services.splice(0, 1, line('shop_web', 1));
const holds =
  (rule: HeldRule, reason: string) =>
  ({ store, clock, write }: TestCli) => {
    const held = [{ rule, subject: 'managers', reason, since: clock.now() }];
    const status = { whole: false, at: clock.now(), specVersion: 1, held, waiting: [] };
    return write((lease) => store.putStatus(lease, { ...status, fence: lease.fence }));
  };

describe('in a terminal, the replacement of the only manager', () => {
  it('is followed until the services that worked before are back', async () => {
    assert.deepEqual(await replace(ends, launches, answers, serves), {
      exit: 0,
      said: [
        'checking that the new machine can launch, and taking a snapshot',
        'launching the new machine',
        `starting ${NEW}`,
        'waiting for shop_web',
        `The services are back on ${NEW}, 40 s after the order.`,
      ],
    });
  });

  it('fails if the services came back with another configuration', async () => {
    const returns = ({ cluster }: TestCli) => changeGroup(cluster, 'managers', { instanceType: 't4g.nano' });
    const { exit, said } = await replace(ends, returns, launches, answers, serves);
    assert.equal(exit, 1);
    assert.match(said.at(-1) ?? '', /^The new configuration is not in effect/);
  });

  it('stops the waiting when a person must act, or at Ctrl-C', async () => {
    for (const [happenings, code, last] of [
      [[holds('outage-checks', 'no capacity')], 3, /^Not done: no capacity\./],
      [[ends, holds('outage-failed', 'nothing is left')], 3, /^Not done: nothing is left\./],
      [[({ store }: TestCli) => store.setOrder(M1, undefined)], 3, /^Not done: the order was withdrawn/],
      [[ends], 130, /^Stopped waiting\. The controller continues/],
    ] as const) {
      const { exit, said } = await replace(...happenings);
      assert.match(said.at(-1) ?? '', last);
      assert.equal(exit, code);
    }
  });
});

it('a plan names the commands that bring a change to the only manager', async () => {
  const cli = await createCliWorld(wholeCluster({ managers: [ONLY], workers: 0 }));
  const { committed } = cli.cluster;
  const group = (name: string, fields: string) =>
    `  ${name}: { ${fields}, ami: { parameter: /images/base, docker: preinstalled }, volume: { sizeGiB: 20 } }`;
  const managers = `flavor: swarm-manager, allocation: { logicalIds: [${ONLY}] }, backup: none, instanceType: t4g.medium`;
  const groups = [group('managers', managers), group('workers', 'flavor: swarm-worker, allocation: { size: 0 }')];
  const network = `network: { cidr: ${committed.spec.network.cidr}, zones: 3, subnetMask: 24 }`;
  cli.files.set('swarm.yaml', ['cluster: demo', network, 'groups:', ...groups].join('\n'));
  const plan = async (...words: string[]) => (await cli.run('cluster', 'plan', ...words)).out.join('\n');
  const before = await plan('-f', 'swarm.yaml');
  assert.match(before, /^ {2}Run `npx cdk deploy`, then run `everswarm machine replace 10\.42\.0\.10`\.$/m);
  assert.match(before, /^1 machine to replace with an outage\.$/m);
  assert.doesNotMatch(before, /Refused|Held/);
  await cli.run('cluster', 'apply', '-f', 'swarm.yaml', '-y', '--no-wait');
  assert.match(await plan(), /a new configuration waits.*\n {2}Run `everswarm machine replace 10\.42\.0\.10`\.$/m);
});
