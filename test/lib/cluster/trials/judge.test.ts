import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Cluster, hasQuorum } from '../../../../lib/cluster/cluster.ts';
import { LIMITS } from '../../../../lib/cluster/limits.ts';
import type { PlacedService } from '../../../../lib/cluster/seen/trial-seen.ts';
import { baselineOf, findingOf } from '../../../../lib/cluster/trials/judge.ts';
import { nodeIdOf, planInput, terminate, wholeCluster } from '../../../support/cluster.ts';
import { W1, W2 } from '../../controller/plan/planned.ts';

const WEB: PlacedService = {
  ...{ name: 'web', mode: 'replicated', wanted: 1, running: 1, done: 0, unplaced: 0, failures: [], lastEnd: undefined },
  ...{ changedFor: 3_600_000, isUpdating: false, isStarting: false, isWatched: true },
  ...{ version: 'one', runningHere: 0, failedHere: 0, troubledNodes: [] },
};

interface Moment {
  readonly web?: Partial<PlacedService>;
  readonly reach?: Readonly<Record<string, boolean>>;
}

function answersAt({ web, reach = { ingress: true } }: Moment) {
  return { services: [{ ...WEB, ...web }], reach: new Map(Object.entries(reach)) };
}

/** The first worker is on trial. */
function found(before: Moment, now: Moment, { world = wholeCluster(), age = 0 } = {}): string {
  const cluster = new Cluster(planInput(world));
  assert.ok(hasQuorum(cluster));
  const { services, reach } = answersAt(before);
  const baseline = baselineOf(cluster, { services, reach: new Map([[W2, reach]]) });
  const candidate = { instanceId: W1, since: cluster.now - age, setbacks: 0 };
  return findingOf(cluster, { baseline, candidate, ...answersAt(now) }).kind;
}

const downOn = (instanceId: string) => ({ running: 0, troubledNodes: [nodeIdOf(instanceId)] });

describe('a machine on trial', () => {
  it('fails by a network only if that was not broken before', () => {
    const cut = { reach: { ingress: true, shop: false } };
    assert.deepEqual([found({}, {}), found({}, cut), found(cut, cut)], ['works', 'fails', 'works']);
  });

  it('fails if it knows no other machine, unless the Swarm has no routing mesh', () => {
    assert.deepEqual([found({}, { reach: {} }), found({ reach: {} }, { reach: {} })], ['fails', 'works']);
  });

  it('fails by a service only if that worked before, and has had no release since', () => {
    const web = downOn(W1);
    assert.equal(found({}, { web }), 'fails');
    assert.equal(found({ web }, { web }), 'works');
    assert.equal(found({}, { web: { ...web, version: 'two' } }), 'works');
  });

  it('fails if Swarm has moved its failing tasks elsewhere', () => {
    assert.equal(found({}, { web: { failedHere: 4 } }), 'fails');
    assert.equal(found({}, { web: { failedHere: 1 } }), 'fails');
    assert.equal(found({}, { web: { failedHere: 4, runningHere: 1 } }), 'works');
  });

  it('waits for a slow start', () => {
    assert.equal(found({}, { web: { ...downOn(W1), isStarting: true } }), 'starting');
  });

  it('is neither ended nor held for good by the word of one other worker', () => {
    assert.equal(found({}, { web: downOn(W2) }), 'unclear');
    assert.equal(found({}, { web: downOn(W2) }, { age: LIMITS.trialDoubt }), 'works');
  });

  it('is not blamed while another machine is missing', () => {
    const world = wholeCluster();
    terminate(world, W2);
    assert.equal(found({}, { web: { running: 0, unplaced: 1 } }, { world }), 'unclear');
  });
});
