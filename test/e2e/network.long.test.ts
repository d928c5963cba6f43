import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { canRunRealMachines } from '../../lab/state.ts';
import { sharedCluster } from './deployed-cluster.ts';
import { waitForController } from './wait-for-controller.ts';

const skip = canRunRealMachines() ? false : 'simulated machines have no networks';

/** Turns the lasting forwarding entries into learned ones, as Docker 29 does after a network cut (moby#52661). */
const LOSE_ENTRIES = `for network in /run/docker/netns/1-*; do
  nsenter --net=$network bridge fdb show | grep ' dst .*permanent' | while read -r mac rest; do
    machine=$(echo "$rest" | sed 's/.*dst \\([0-9.]*\\).*/\\1/')
    nsenter --net=$network bridge fdb del $mac dev vxlan0 dst $machine self
    nsenter --net=$network bridge fdb add $mac dev vxlan0 dst $machine self dynamic && echo $mac
  done
done`;
/** Prints the learned entries. Docker itself makes only lasting ones. */
const LEARNED = `for network in /run/docker/netns/1-*; do
  nsenter --net=$network bridge fdb show | grep ' dst ' | grep -v permanent
done; true`;
/** The kernel forgets a learned entry after this many seconds without a packet. */
const LEARNED_LASTS = 300;

describe('the network between tasks', { skip }, () => {
  const { get, lastTests } = sharedCluster('services');

  it('gets lost forwarding entries back before connections fail, and no task restarts', async () => {
    const { stage, progress } = get();
    const { engines } = stage;
    await engines.onLeader(['docker', 'network', 'create', '--driver', 'overlay', 'shop']);
    const web = ['--name', 'web', '--network', 'shop', '--replicas', '10', 'busybox:latest', 'sleep', '1000000'];
    await engines.onLeader(['docker', 'service', 'create', '--detach', '--no-resolve-image', ...web]);
    const tasks = async () => {
      const format = ['--filter', 'desired-state=running', '--format', '{{.ID}} {{.Node}} {{.CurrentState}}'];
      const lines = (await engines.onAnyManager(['docker', 'service', 'ps', ...format, 'web'])).trim().split('\n');
      return lines.map((line) => line.split(' ', 3)).filter(([, , state]) => state === 'Running');
    };
    const before = await progress.until('ten tasks run', 120, async () => {
      const running = await tasks();
      return running.length === 10 ? running : undefined;
    });
    const victim = (await stage.machines.running('workers'))[0]?.id ?? '';
    const run = async (script: string) => (await engines.run(victim, ['sh', '-c', script])).stdout.trim();
    const lost = (await run(LOSE_ENTRIES)).split('\n').length;
    assert.ok(lost >= 8, `only ${lost} entries`);
    assert.equal((await run(LEARNED)).split('\n').length, lost);
    const seconds = progress.seconds;
    const areBack = async () => (await run(LEARNED)) === '' || undefined;
    await waitForController(stage, progress.until('the entries are back', LEARNED_LASTS, areBack));
    progress.say(`${lost} forwarding entries were back after ${Math.round(progress.seconds - seconds)} s`);
    assert.deepEqual((await tasks()).sort(), before.sort());
  });

  lastTests();
});
