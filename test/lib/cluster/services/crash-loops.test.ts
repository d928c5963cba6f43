import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ListedService } from '../../../../lib/cluster/seen/service-list.ts';
import { judgeServices } from '../../../../lib/cluster/services/judge.ts';
import { every, failing, heard, MINUTE, WORKS, when } from './checks.ts';

describe('the verdict on a service whose tasks fail', () => {
  it('says that a killed task probably lacked memory, and names the command that can tell', () => {
    const memory = 'exit code 137: killed, probably because it ran out of memory';
    const [loop] = heard(6, (minute) => ({ ...failing(every(18))(minute), lastEnd: 137 }));
    assert.match(loop ?? '', new RegExp(`again and again \\(${memory}\\), .*; run \`everswarm ps web\`$`));
    const [once] = heard(6, (minute) => ({ running: 0, failures: [minute * MINUTE], lastEnd: 137 }));
    assert.match(once ?? '', new RegExp(`0 of 2 tasks run \\(the last one failed: ${memory}\\)`));
    assert.doesNotMatch(heard(6, failing(every(18))).join(), /memory/);
  });

  it('comes within five minutes of a crash loop, and stays', () => {
    for (const pace of [5, 18, 45, 60, 100]) {
      for (const from of [1, 20, 40, 59]) {
        const [first = '', ...more] = when(55, failing(every(pace, from)));
        assert.ok(Number.parseInt(first, 10) * 60 - from <= 300, `${first}, each ${pace} s from ${from}`);
        assert.deepEqual(more, []);
      }
    }
    assert.deepEqual(when(55, failing(every(240))), ['9 down']);
  });

  it('is none for one failure long after two quick ones, unless the failures continue', () => {
    assert.deepEqual(when(30, failing([10, 27, 525])), []);
    assert.deepEqual(when(30, failing([10, 27, ...every(18, 525)])), ['11 down']);
    assert.equal(when(30, failing([10, 27, 525, 765, 1005]))[0], '17 down');
  });

  it('takes a lack of tasks for new trouble if it comes long after two quick failures', () => {
    const lacking = (from: number, until: number) => (minute: number) => ({
      ...failing([10, 141, 147])(minute),
      running: minute >= from && minute < until ? 1 : 2,
    });
    assert.deepEqual(when(20, lacking(6, 7)), []);
    assert.deepEqual(when(20, lacking(6, 20)), ['8 down']);
    assert.equal(when(20, lacking(3, 20)).length, 1);
    assert.ok(Number.parseInt(when(20, lacking(3, 20))[0] ?? '', 10) <= 7);
  });

  it('is none for failures that end soon, or are rare', () => {
    for (const seconds of [[1, 7, 13, 19], [1, 200], every(900)]) assert.deepEqual(when(55, failing(seconds)), []);
  });

  it('is none for two quick failures some minutes after another, unless they continue', () => {
    assert.deepEqual(when(55, failing([1, 220, 226])), []);
    assert.deepEqual(when(8, failing([1, ...every(6, 220)])), ['6 down']);
  });

  it('is none for short troubles with calm minutes between them, unless the last one continues', () => {
    assert.deepEqual(when(30, failing([1, 340, 378, 805, 811])), []);
    assert.deepEqual(when(30, failing([1, 340, 378, 820, 826, 832])), []);
    assert.deepEqual(when(30, failing([1, 340, 378, ...every(6, 805)])), ['16 down']);
  });

  it('is none for two short loops, if no check has seen the minutes between them', () => {
    const twoLoops = failing([30, 36, 42, 168, 174, 180]);
    assert.deepEqual(
      when(10, (minute) => (minute === 2 ? undefined : twoLoops(minute))),
      [],
    );
  });

  it('does not add a service to the message of another for one failure long after its loop', () => {
    const rested = { ...WORKS, name: 'rested', failures: [11_000, 397_000, 408_000], lastEnd: 1 };
    const looping = { ...WORKS, failures: [5_000, 65_000, 125_000], lastEnd: 1 };
    const list = { services: [rested, looping], total: 2, hasAllSuspects: true };
    const { down } = judgeServices([], { list, hasDeadAddress: () => false, isRollingOut: false, now: 60 * MINUTE });
    assert.deepEqual(
      down.map(({ name }) => name),
      ['web'],
    );
  });

  it('ends three minutes after the last failure, also if that came long after the others', () => {
    const found = (minute: number) => ({ ...failing([113, 121, 405])(minute), running: minute < 7 ? 0 : 2 });
    assert.deepEqual(when(20, found), ['2 down', '10 back']);
  });

  it('ends as soon as a slow loop is overdue, also if the ages of its failures are imprecise', () => {
    assert.deepEqual(when(20, failing([...every(15).slice(0, 16), 330])), ['3 down', '9 back']);
    // The gaps of 30 and 181 seconds are at the edge between one trouble and two.
    const imprecise = (minute: number) => {
      const { failures, ...others } = failing([...every(15).slice(0, 16), 407, 437])(minute);
      return { ...others, failures: failures.map((age, index) => age + (index === 1 ? (minute % 2) * 1000 : 0)) };
    };
    assert.equal(when(20, imprecise).at(-1), '11 back');
  });

  it('ends within five minutes although the last gap of its loop was long', () => {
    assert.deepEqual(when(20, failing([...every(45).slice(0, 6), 418])), ['3 down', '11 back']);
  });

  it('names a slow crash loop with two failures in the event of another service', () => {
    const services = [failing([1, 70, 139])(3), { ...failing([50, 119])(3), name: 'api' }].map((one) => ({
      ...WORKS,
      ...one,
    }));
    const check = { hasDeadAddress: () => false, isRollingOut: false, now: 3 * MINUTE };
    const verdict = (some: readonly ListedService[]) =>
      judgeServices([], { ...check, list: { services: some, total: some.length, hasAllSuspects: true } });
    assert.equal(verdict(services).down.length, 2);
    assert.deepEqual(verdict(services.slice(1)).services, []);
  });
});
