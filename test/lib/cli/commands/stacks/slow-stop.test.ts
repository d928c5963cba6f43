import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { CONTAINER, withValue } from '../../../../../lib/services/docker/service-spec.ts';
import { CREATED_AT, planned, service, serviceSpec, write } from '../../../services/samples.ts';
import { createServicesWorld, task } from '../../services-world.ts';

const at = (seconds: number): string => new Date(Date.parse(CREATED_AT) + seconds * 1000).toISOString();
/** The old version's grace period counts, and the new one has none. */
const OLD = withValue(service('web').Spec, [...CONTAINER, 'StopGracePeriod'], 900e9);
const NEW = serviceSpec('web', { image: 'nginx:2' });
const PORT_IN_USE = 'no suitable node (host-mode port already in use on 1 node)';

/** The old task keeps a host port for `stops` seconds. Swarm places the new one a moment later. */
async function deploy({ stops = 700, isLost = false, becomes = 'running' }, ...flags: string[]) {
  const it = await createServicesWorld({
    plan: () => ({
      ...planned([write('web', NEW, OLD)], { services: [service('web', { more: { Spec: OLD } })] }),
      facts: { tasks: [task('web', 'running', { isOutdated: false })] },
    }),
    state(seconds) {
      const old = { desired: 'shutdown', isOutdated: true, isLost, createdAt: at(-500) };
      const tasks = [
        seconds < stops ? task('web', 'running', old) : task('web', 'shutdown', { ...old, changedAt: at(stops) }),
        seconds < stops + 3 ? task('web', 'pending', { desired: 'running', error: PORT_IN_USE }) : task('web', becomes),
      ];
      return { services: [service('web', { more: { Spec: NEW, PreviousSpec: OLD } })], tasks };
    },
  });
  for (const path of ['compose.yaml', `${process.cwd()}/compose.yaml`]) {
    it.files.set(path, 'services: { web: { image: "nginx:2" } }');
  }
  const { exit, notes } = await it.runFor(3_600_000, 'deploy', 'shop', '--yes', ...flags);
  return { exit, text: notes.join('\n') };
}

describe('an old task that uses its grace period', () => {
  it('is named with its time, which does not count against the default timeout', async () => {
    const { exit, text } = await deploy({});
    assert.equal(exit, 0, text);
    assert.match(text, /an old task is stopping, and has up to 15 min left.*up to 4 min left/s);
    assert.doesNotMatch(text, /been down|rollback/);
  });

  it('causes no rollback if a written timeout ends meanwhile', async () => {
    const { exit, text } = await deploy({}, '--rollback', '--timeout', '90s');
    assert.equal(exit, 3);
    assert.match(text, /Nothing has failed/);
    assert.doesNotMatch(text, /been down|Rolling|everswarm rollback/);
  });

  it('does not excuse a new task that never gets healthy', async () => {
    const { text } = await deploy({ stops: 20, becomes: 'starting' }, '--rollback', '--timeout', '90s');
    assert.match(text, /has been down.*Now web is down/s);
  });

  it('excuses nothing after that period, or if its machine is lost', async () => {
    assert.equal((await deploy({ stops: 2000 })).exit, 1);
    const lost = await deploy({ isLost: true });
    assert.equal(lost.exit, 1);
    assert.doesNotMatch(lost.text, /is stopping/);
  });
});
