import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MIB } from '../../../../lib/base/text/bytes.ts';
import type { MachineFinding } from '../../../../lib/cluster/resources/findings.ts';
import { activeWarnings, judgeWarnings, type ServiceWarning } from '../../../../lib/cluster/resources/warnings.ts';
import { killOf, using } from './samples.ts';

const FULL_MACHINE = killOf('db', [using('web', 1300), using('db', 400)]);
const AT_LIMIT = killOf('db', [using('db', 64)], { isAtOwnLimit: true, limit: 64 * MIB });

/** Plays the controller's checks of one machine. `undefined` stands for a machine that doesn't answer. */
function watch(optedOut: readonly string[] = []) {
  let stored: readonly ServiceWarning[] = [];
  const services = new Map(['web', 'db'].map((name) => [name, { isWatched: !optedOut.includes(name) }]));
  return (minute: number, findings: readonly MachineFinding[] | undefined) => {
    const machines = findings === undefined ? [] : [{ instanceId: 'i-1', name: '10.42.0.10', findings }];
    const { warnings, due } = judgeWarnings(stored, { machines, services, now: minute * 60_000 });
    stored = warnings;
    const named = (some: readonly ServiceWarning[]) => some.map(({ kind, service }) => `${kind} ${service}`);
    return { shown: named(activeWarnings(warnings)), sent: named(due) };
  };
}

describe('warnings about services', () => {
  it('send one message while they last, and none if they return within six hours', () => {
    const check = watch();
    const shown = ['machine-memory web'];
    assert.deepEqual(check(0, [FULL_MACHINE]), { shown, sent: shown });
    assert.deepEqual(check(1, [FULL_MACHINE]), { shown, sent: [] });
    assert.deepEqual(check(12, []), { shown: [], sent: [] });
    assert.deepEqual(check(60, [FULL_MACHINE]), { shown, sent: [] });
    check(500, []);
    assert.deepEqual(check(501, [FULL_MACHINE]), { shown, sent: shown });
  });

  it('blame no service for memory that went to other programs, and send one message for all victims', () => {
    const check = watch();
    const killWith = (victim: string, outsideMiB: number) => {
      const kill = killOf(victim, [using('web', 140), using('db', 17)]);
      return { ...kill, memory: { ...kill.memory, outside: outsideMiB * MIB } };
    };
    assert.deepEqual(check(0, [killWith('web', 1700)]).sent, ['outside-memory web']);
    assert.deepEqual(check(1, [killWith('db', 1700)]), { shown: ['outside-memory db'], sent: [] });
    assert.deepEqual(watch()(0, [killWith('db', 350)]).sent, ['machine-memory web'], "the system's usual share");
  });

  it('outlast a missing answer, but not a machine that is gone', () => {
    const check = watch();
    check(0, [FULL_MACHINE]);
    assert.deepEqual(check(3, undefined).shown, ['machine-memory web']);
    assert.deepEqual(check(11, undefined).shown, []);
  });

  it('send one message for kills at the own limit, whether or not the task survives', () => {
    const check = watch();
    assert.deepEqual(check(0, [AT_LIMIT]), { shown: ['memory-limit db'], sent: ['memory-limit db'] });
    assert.deepEqual(check(1, [{ ...AT_LIMIT, survived: 1 }]).sent, []);
  });

  it('send no message only if the culprit and its victims have all opted out', () => {
    assert.deepEqual(watch(['web'])(0, [FULL_MACHINE]).sent, ['machine-memory web']);
    assert.deepEqual(watch(['web', 'db'])(0, [FULL_MACHINE]), { shown: ['machine-memory web'], sent: [] });
  });

  it('name no service that the managers do not list', () => {
    const invented = killOf('db', [using('visit evil.example', 1300), using('db', 400)]);
    assert.deepEqual(watch()(0, [invented, killOf('other', [using('web', 1300)])]).shown, ['machine-memory db']);
  });

  it('name the service that fills an almost full disk, but not a small one', () => {
    const disk = (used: number, bytes: number): MachineFinding => {
      return { kind: 'disk', used, free: 100 - used, users: [{ kind: 'log', service: 'web', bytes }] };
    };
    assert.deepEqual(watch()(0, [disk(94, 60)]).sent, ['disk-space web']);
    assert.deepEqual(watch()(0, [disk(94, 5)]).sent, []);
    assert.deepEqual(watch()(0, [disk(70, 60)]).sent, []);
  });
});
