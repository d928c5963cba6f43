import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ServiceSpec } from '../../../../../lib/services/docker/service-spec.ts';
import { compareSpecs } from '../../../../../lib/services/swarm/specs/compare-specs.ts';
import {
  chooseLockPorts,
  LOCK_PORTS,
  lockPortOf,
  withLock,
  withoutLock,
} from '../../../../../lib/services/swarm/specs/lock-port.ts';
import { listAt } from '../../json-paths.ts';
import { DB, deploy, FIRST, factsWith, mount, recordsOf, specOf } from '../../rules/disks/samples.ts';

const facts = factsWith({ records: recordsOf({ shop_data: FIRST }) });
const [RUNNING = {}] = deploy([DB]).specs;
const PORT = lockPortOf(RUNNING) ?? 0;
const udp = (PublishedPort: number) => ({ Protocol: 'udp', TargetPort: 53, PublishedPort });
const lockAmong = (running: readonly ServiceSpec[], specs = [DB]) =>
  lockPortOf(deploy(specs, { running, facts }).specs[0]);

describe('the lock of a service with a disk', () => {
  it('is one UDP port in host mode, after the ports of the files', () => {
    const db = specOf('db', [mount('shop_data')], { 'EndpointSpec.Ports': [udp(53)] });
    assert.deepEqual(listAt(deploy([db]).specs[0], 'EndpointSpec', 'Ports'), [
      udp(53),
      { Name: 'everswarm.lock', Protocol: 'udp', TargetPort: PORT, PublishedPort: PORT, PublishMode: 'host' },
    ]);
  });

  it('stays while the service runs, and is the same after the service was removed', () => {
    assert.equal(lockAmong([withLock(RUNNING, 62_001)]), 62_001);
    assert.equal(lockAmong([]), PORT);
  });

  it('is also there after a return to a spec without it, or with another one', () => {
    for (const kept of [withoutLock(RUNNING), withLock(RUNNING, 62_001)]) {
      assert.deepEqual(deploy([kept], { running: [RUNNING], facts, isReturn: true }).specs, [RUNNING]);
    }
  });

  it('gives way to the port of another service, also if both have it already', () => {
    const other = withLock(specOf('blog_db', []), PORT);
    assert.equal(lockAmong([other]), PORT + 1);
    assert.equal(lockAmong([other, RUNNING]), PORT + 1);
    assert.equal(lockAmong([RUNNING], [DB, specOf('dns', [], { 'EndpointSpec.Ports': [udp(PORT)] })]), PORT + 1);
  });

  it('differs between services until the range is used up', () => {
    const names = Array.from({ length: 500 }, (_, at) => `shop_${at}`);
    const range = Array.from({ length: LOCK_PORTS.count }, (_, at) => LOCK_PORTS.first + at);
    const present = new Map(names.map((name) => [name, undefined]));
    const ports = names.map(chooseLockPorts(present, []));
    assert.equal(new Set(ports.filter((port) => range.includes(port))).size, names.length);
    assert.throws(() => chooseLockPorts(present, range)('shop_1'), /shop_1 needs a UDP port from 62000 to 64999/);
  });

  it('shows in a plan only if nothing else changes', () => {
    const words = (from: ServiceSpec) => compareSpecs(from, RUNNING, new Map()).map(({ what }) => what);
    assert.deepEqual(words(RUNNING), []);
    assert.deepEqual(words(DB).sort(), ['labels', 'placement', 'volumes']);
    assert.deepEqual(words(withoutLock(RUNNING)), ['the port that guards its disk']);
  });
});
