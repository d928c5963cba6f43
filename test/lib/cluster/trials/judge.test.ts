import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Cluster, hasQuorum } from '../../../../lib/cluster/cluster.ts';
import { LIMITS } from '../../../../lib/cluster/limits.ts';
import type { PlacedService } from '../../../../lib/cluster/seen/trial-seen.ts';
import { baselineOf, continueFinding, hasFailureLasted, judgeTrial } from '../../../../lib/cluster/trials/judge.ts';
import type { TrialCandidate } from '../../../../lib/cluster/trials/records.ts';
import { addressed, balance, route, targets } from '../../../support/balancer.ts';
import { nodeIdOf, planInput, terminate, wholeCluster } from '../../../support/cluster.ts';
import { withIngress } from '../../../support/ingress.ts';
import { openTo } from '../../../support/sites.ts';
import { W1, W2 } from '../../controller/plan/planned.ts';

const WEB: PlacedService = {
  ...{ name: 'web', mode: 'replicated', wanted: 1, running: 1, done: 0, unplaced: 0, failures: [], lastEnd: undefined },
  ...{ changedFor: 3_600_000, isUpdating: false, isStarting: false, isWatched: true },
  ...{ version: 'one', runningHere: 0, failedHere: 0, troubledNodes: [] },
};

interface Moment {
  readonly web?: Partial<PlacedService>;
  readonly reach?: Readonly<Record<string, boolean>>;
  /** Whether the tasks of `web` have opened a port. @default unknown */
  readonly listens?: boolean;
}

function answersAt({ web, reach = { ingress: true }, listens }: Moment) {
  const listeners = new Map(listens === undefined ? [] : [['web', listens]]);
  return { services: [{ ...WEB, ...web }], reach: new Map(Object.entries(reach)), listeners };
}

/** The first worker is on trial. */
function judged(before: Moment, now: Moment, { world = wholeCluster(), age = 0 } = {}) {
  const cluster = new Cluster(planInput(world));
  assert.ok(hasQuorum(cluster));
  const { services, reach, listeners } = answersAt(before);
  const baseline = baselineOf(cluster, {
    services,
    reach: new Map([[W2, reach]]),
    listeners: new Map([[W2, listeners]]),
  });
  const candidate = { instanceId: W1, since: cluster.now - age, setbacks: 0 };
  const finding = judgeTrial(cluster, { baseline, candidate, ...answersAt(now) });
  return { ...finding, isVerdictAfter: (lasted: number) => hasFailureLasted(cluster, finding, cluster.now - lasted) };
}

const found = (...moments: Parameters<typeof judged>) => judged(...moments).kind;
const lackingOn = (instanceId: string) => ({ running: 0, troubledNodes: [nodeIdOf(instanceId)] });
const downOn = (instanceId: string) => ({ ...lackingOn(instanceId), failures: [5_000, 15_000, 25_000], lastEnd: 1 });
const answering = (answer: number) => ({
  visits: [{ url: 'https://a.example/', host: 'a.example', path: '/', answer }],
});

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

  it('does not pass while a service that exits with 0 has no healthy task', () => {
    const waiting = { isBetweenRounds: true, done: 1 } as const;
    assert.equal(found({}, { web: { ...waiting, wanted: 0, running: 0 } }), 'starting');
    assert.equal(found({}, { web: waiting }), 'works');
    assert.equal(found({}, { web: { ...waiting, troubledNodes: [nodeIdOf(W1)] } }), 'starting');
  });

  it("counts a worker's gaps between two rounds towards the time for which everything has worked", () => {
    const gap = { isBetweenRounds: true, done: 1, wanted: 0, running: 0 } as const;
    const starts = { running: 0, isStarting: true };
    /** Judges one moment after the other, and returns the last result with the moment at which it began. */
    const follow = (...moments: Partial<PlacedService>[]) => {
      let stored: TrialCandidate['finding'];
      for (const [time, web] of moments.entries()) stored = continueFinding(stored, judged({}, { web }), time);
      return `${stored?.kind} since ${stored?.since}`;
    };
    assert.equal(follow({}, gap, gap, {}, gap, {}), 'works since 0');
    assert.equal(follow(gap, gap, {}), 'works since 2');
    assert.equal(follow({}, gap, gap, gap), 'starting since 1');
    assert.equal(follow({}, gap, starts, gap, {}), 'works since 4');
    assert.equal(follow({}, gap, downOn(W1), gap, {}), 'works since 4');
  });

  it('fails by a page that worked before, and now gives 400, 403 or 404', () => {
    const foundFor = (before: number, now: number) => found({ web: answering(before) }, { web: answering(now) });
    assert.deepEqual([foundFor(200, 400), foundFor(200, 403), foundFor(200, 404)], ['fails', 'fails', 'fails']);
    assert.deepEqual([foundFor(404, 404), foundFor(200, 401), foundFor(200, 429)], ['works', 'works', 'works']);
    assert.equal(found({ web: answering(200) }, { web: { ...answering(404), version: 'two' } }), 'works');
  });

  it('gives a proxy that listens already time to find its routes', () => {
    const finding = judged({ web: answering(200), listens: true }, { web: answering(404), listens: true });
    assert.equal(finding.why, 'a.example answers GET / with status 404, but with 200 before');
    assert.deepEqual([finding.rulesOutSlowStart, finding.isVerdictAfter(100_000)], [undefined, false]);
  });

  it("doesn't take a visit that has run out of time for a closed port", () => {
    const foundFor = (more: object) => {
      const visits = answering(200).visits.map((one) => ({ ...one, answer: 'unknown' as const, ...more }));
      return found({ web: answering(200) }, { web: { visits } }, { world: openTo() });
    };
    assert.deepEqual([foundFor({}), foundFor({ unfinished: 'other-hosts' })], ['fails', 'works']);
  });

  it('fails if Swarm has moved its failing tasks elsewhere', () => {
    assert.equal(found({}, { web: { failedHere: 4 } }), 'fails');
    assert.equal(found({}, { web: { failedHere: 4, runningHere: 1 } }), 'works');
  });

  it('waits for a slow start', () => {
    assert.equal(found({}, { web: { ...lackingOn(W1), isStarting: true } }), 'starting');
  });

  it('is not blamed for a single failed task, or for failures that have stopped', () => {
    assert.equal(found({}, { web: { failedHere: 1 } }), 'works');
    const failures = [90_000, 95_000, 100_000];
    assert.equal(found({}, { web: { ...lackingOn(W1), failedHere: 3, failures, lastEnd: 1 } }), 'starting');
  });

  it('counts a crash loop only up to its last failure', () => {
    const { isVerdictAfter } = judged({}, { web: downOn(W1) });
    assert.deepEqual([isVerdictAfter(LIMITS.trialFails), isVerdictAfter(LIMITS.trialFails + 5_000)], [false, true]);
  });

  it('fails by a site only if that answered before', () => {
    assert.equal(found({ web: answering(200) }, { web: answering(502) }), 'fails');
    assert.equal(found({ web: answering(502) }, { web: answering(502) }), 'works');
  });

  it('waits for a site whose task runs, but has not opened its port yet', () => {
    const before = { web: answering(200), listens: true };
    assert.equal(found(before, { web: answering(502), listens: false }), 'starting');
  });

  it('rules out a slow start only if the port is open, and the proxy still does not get through', () => {
    const rulesOut = (now: Moment) => judged({ web: answering(200), listens: true }, now).rulesOutSlowStart;
    assert.equal(rulesOut({ web: answering(502), listens: true }), true);
    assert.equal(rulesOut({ web: answering(503), listens: true }), false);
    assert.equal(rulesOut({ web: answering(502) }), false);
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

describe('a manager on trial behind the load balancer', () => {
  function clusterWith(reasons: readonly string[]) {
    const world = withIngress(wholeCluster());
    const checks = reasons.map((reason) => ({ state: 'unhealthy', reason }) as const);
    balance(world, [addressed('web')], [route('web', { targets: targets(...checks) })]);
    const cluster = new Cluster(planInput(world));
    assert.ok(hasQuorum(cluster));
    return cluster;
  }

  function foundWith(before: readonly string[], now: readonly string[], status: number) {
    const { services, reach } = answersAt({ web: answering(200) });
    const baseline = baselineOf(clusterWith(before), { services, reach: new Map([[W2, reach]]) });
    const cluster = clusterWith(now);
    const candidate = {
      instanceId: cluster.allManagers[0]?.machine?.instance.id ?? '',
      since: cluster.now,
      setbacks: 0,
    };
    return judgeTrial(cluster, { baseline, candidate, ...answersAt({ web: answering(status) }) }).kind;
  }

  it('fails if visitors get errors, although the checks pass', () => {
    assert.deepEqual([foundWith([], [], 200), foundWith([], [], 500)], ['works', 'fails']);
  });

  it('is still judged by a site that has always dropped the checks', () => {
    const dropped = Array.from({ length: 3 }, () => 'Target.FailedHealthChecks');
    assert.equal(foundWith(dropped, dropped, 200), 'works');
    assert.equal(foundWith(dropped, dropped, 500), 'fails');
    assert.equal(foundWith(dropped, dropped.with(0, 'Target.Timeout'), 200), 'fails');
  });
});
