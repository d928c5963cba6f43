import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { judgeServices } from '../../../../lib/cluster/services/judge.ts';
import type { WatchedService } from '../../../../lib/cluster/services/records.ts';
import { findStartOfOutage } from '../../../../lib/cluster/services/troubles.ts';
import { createServiceEvents } from '../../../../lib/controller/loop/events/service-events.ts';
import { every, type Found, failing, heard, MINUTE, WORKS, when } from './checks.ts';

/** No answer until the last minute. Then the service works. */
const after = (minute: number, last: number): Found => (minute > last ? {} : undefined);

describe('the verdict on a service', () => {
  it('says why, for how long, and what to run', () => {
    assert.deepEqual(
      heard(12, (minute) => (minute < 6 ? { running: 0, unplaced: 2 } : {})),
      [
        '2 down: 0 of 2 tasks run (no machine is suitable for 2), for 2 min; run `everswarm ps web`',
        '9 back: it works again, after 6 min',
      ],
    );
  });

  it('is none for a service whose replicas keep growing, unless its new tasks never start', () => {
    const growing = { follows: 'load', isStarting: true, changedFor: MINUTE } as const;
    assert.deepEqual(
      when(30, (minute) => ({ ...growing, wanted: 4 + minute, running: 2 + minute })),
      [],
    );
    assert.deepEqual(
      when(30, (minute) => ({ ...growing, wanted: 4 + minute, running: 3 })),
      ['8 down'],
    );
  });

  it('is none if each check meets the loss of another machine, until a task stays away', () => {
    const found = (minute: number): Found => ({ running: 1, ...(minute <= 5 && { wasJustWhole: true }) });
    assert.deepEqual(when(9, found), ['7 down']);
  });

  it('advises no restart for a task that may have finished its work', () => {
    const [message = ''] = heard(3, () => ({ running: 0, isAbandoned: true, mayBeUnhealthy: true }));
    assert.match(message, /unless it has finished.*run `everswarm ps web`$/);
  });

  it('waits for no other service if a failing health check has shown only late', () => {
    const found = (minute: number): Found => {
      const database = { ...WORKS, name: 'db', running: 0, mayBeUnhealthy: true } as const;
      const services = [database, { ...WORKS, running: minute < 1 ? 2 : 0 }];
      return { list: { services, total: 2, hasAllSuspects: true } };
    };
    assert.deepEqual(when(5, found), ['2 down', '3 down']);
  });

  it('waits one check for a service that went down a minute later, but not for a third one', () => {
    let known: readonly WatchedService[] = [];
    const events = [0, 1, 2, 3, 4].map((minute) => {
      const services = ['a', 'b', 'c'].map((name, from) => ({ ...WORKS, name, running: minute < from ? 2 : 0 }));
      const list = { services, total: 3, hasAllSuspects: true };
      const verdict = judgeServices(known, {
        list,
        hasDeadAddress: () => false,
        isRollingOut: false,
        now: minute * MINUTE,
      });
      known = verdict.services;
      return verdict.down.map(({ name }) => name).join();
    });
    assert.deepEqual(events, ['', '', '', 'a,b', 'c']);
  });

  it('names a service that a rollout has moved together with another one that is equally down', () => {
    let known: readonly WatchedService[] = [];
    const events = [0, 1, 2].map((minute) => {
      const moved = minute === 0 && { running: 0, isStarting: true };
      const services = [
        { ...WORKS, name: 'staging_web', ...moved },
        { ...WORKS, name: 'wild_web' },
      ];
      const list = { services, total: 2, hasAllSuspects: true };
      const verdict = judgeServices(known, {
        list,
        hasDeadAddress: () => true,
        isRollingOut: true,
        now: minute * MINUTE,
      });
      known = verdict.services;
      return verdict.down.map(({ name }) => name).join();
    });
    assert.deepEqual(events, ['', '', 'staging_web,wild_web']);
  });

  it('is blamed on the dead URL if the tasks only restart when the event is due', () => {
    const afterDeadUrl = (found: Found) =>
      heard(6, (minute) => (minute < 2 ? { hasDeadAddress: () => true } : found)).join();
    const restarts = { running: 0, isStarting: true };
    assert.match(afterDeadUrl(restarts), /^2 down: .*its URL has no healthy target.*`everswarm logs web`/);
    assert.match(afterDeadUrl({ running: 0 }), /^2 down: .*0 of 2 tasks run/);
    assert.match(afterDeadUrl({ running: 0, lastEnd: 1 }), /^2 down: .*0 of 2 tasks run .*exit code 1/);
    assert.match(heard(6, (minute) => (minute < 2 ? { running: 1 } : restarts)).join(), /^2 down: .*0 of 2 tasks run/);
  });

  it('stays the same if the reason changes', () => {
    const found = (minute: number): Found =>
      [{ running: 1 }, { hasDeadAddress: () => true }, failing(every(18))(minute)][Math.floor(minute / 4)];
    assert.deepEqual(when(12, found), ['2 down']);
  });

  it('neither begins nor ends through a time without answers', () => {
    assert.deepEqual(
      when(12, (minute) => (minute % 10 === 0 ? { running: 0 } : undefined)),
      [],
    );
    assert.deepEqual(
      when(21, (minute) => (minute < 3 ? { running: 0 } : minute % 10 === 0 ? {} : undefined)),
      ['2 down'],
    );
    assert.deepEqual(
      when(20, (minute) => ({ hasDeadAddress: () => (minute < 3 ? true : undefined) })),
      ['2 down'],
    );
  });

  it('is none for two short troubles with a time without answers between them', () => {
    const lacks = { running: 0, isStarting: true, changedFor: 0 };
    for (const early of [failing([-11, -6, -1]), () => ({ running: 0 })]) {
      assert.deepEqual(
        when(12, (minute) => [early(0), early(0), undefined, undefined, { running: 0 }][minute] ?? after(minute, 4)),
        [],
      );
    }
    assert.deepEqual(
      when(20, (minute) => (minute < 4 ? lacks : minute === 10 ? { running: 0 } : after(minute, 10))),
      [],
    );
  });

  it('comes for trouble that outlasts a time without answers, also if those stay rare', () => {
    assert.deepEqual(
      when(12, (minute) => (minute < 2 || minute > 4 ? { running: 0 } : undefined)),
      ['7 down'],
    );
    assert.deepEqual(
      when(30, (minute) => (minute % 3 === 0 ? { running: 0 } : undefined)),
      ['9 down'],
    );
  });

  it('does not take a service for removed that a list has no room for', () => {
    const cut = { list: { services: [], total: 900, hasAllSuspects: false } };
    assert.deepEqual(
      when(20, (minute) => (minute < 3 ? { running: 0 } : cut)),
      ['2 down'],
    );
  });

  it('ends when the service finishes, gets no replicas, or opts out', () => {
    for (const end of [{ wanted: 0, done: 2 }, { wanted: 0 }, { isWatched: false }]) {
      assert.deepEqual(
        when(9, (minute) => ({ running: 0, ...(minute > 2 && end) })),
        ['2 down', '6 back'],
      );
    }
  });

  it('waits for a deployment, but not forever', () => {
    const starts = (minute: number) => ({ running: 0, isStarting: true, changedFor: minute * MINUTE + 30_000 });
    assert.deepEqual(
      when(20, (minute) => (minute < 7 ? starts(minute) : {})),
      [],
    );
    assert.deepEqual(when(20, starts), ['8 down']);
    assert.deepEqual(
      when(20, () => ({ running: 0, isUpdating: true, changedFor: 0 })),
      ['8 down'],
    );
    assert.deepEqual(
      when(20, (minute) => ({ ...failing(every(18))(minute), changedFor: 0 })),
      ['9 down'],
    );
  });

  it('does not wait for a deployment that has ended', () => {
    const crashes = (minute: number) => ({ ...failing(every(18, 12))(minute), changedFor: minute * MINUTE });
    assert.deepEqual(when(20, crashes), ['3 down']);
    assert.deepEqual(
      when(20, (minute) => ({ hasDeadAddress: () => true, changedFor: (minute + 3) * MINUTE })),
      ['2 down'],
    );
  });

  it('takes no excuse from before a time without answers, because the service may have worked since', () => {
    const starting = (excuse: (minute: number) => Found) => (minute: number) =>
      minute > 0 && minute < 3 ? undefined : { running: 0, isStarting: true, ...excuse(minute) };
    const [deployed, moved] = [
      starting((minute) => ({ changedFor: minute * MINUTE })),
      starting((minute) => ({ isRollingOut: minute === 0 })),
    ];
    const stillUpdating = starting(() => ({ isUpdating: true }));
    assert.deepEqual(
      [when(12, deployed), when(12, moved), when(12, stillUpdating)],
      [['5 down'], ['5 down'], ['8 down']],
    );
  });

  it('waits for a rollout only if that moves the service', () => {
    assert.deepEqual(
      when(20, (minute) => ({ running: 1, isStarting: true, isRollingOut: minute === 0 })),
      ['8 down'],
    );
    assert.deepEqual(
      when(20, () => ({ running: 1, isRollingOut: true })),
      ['2 down'],
    );
    assert.deepEqual(
      when(20, (minute) => ({ ...failing(every(18))(minute), isRollingOut: true })),
      ['3 down'],
    );
  });

  it('alternates between down and back, regardless of what the checks find', async () => {
    const found = fc.record({
      running: fc.nat(2),
      wanted: fc.nat(2),
      failures: fc.array(fc.nat(900_000), { maxLength: 3 }).map((ages) => ages.sort((a, b) => a - b)),
      changedFor: fc.nat(900_000),
      isUpdating: fc.boolean(),
      isStarting: fc.boolean(),
    });
    const spells = fc.array(fc.option(found, { nil: undefined }), { minLength: 20, maxLength: 20 });
    const alternates = (all: readonly Found[]) =>
      when(60, (minute) => all[Math.floor(minute / 3)]).every((one, at) => one?.endsWith(at % 2 ? 'back' : 'down'));
    await fc.assert(fc.property(spells, alternates), { seed: 1, numRuns: 200 });
  });
});

it('one event of limited size reports 4,000 services', () => {
  const services = Array.from({ length: 4_000 }, (_, at) => ({
    ...WORKS,
    name: `${at}`.padStart(63, 's'),
    running: 0,
  }));
  const check = {
    list: { services, total: 4_000, hasAllSuspects: true },
    hasDeadAddress: () => false,
    isRollingOut: false,
  };
  const first = judgeServices([], { ...check, now: 0 });
  const second = judgeServices(first.services, { ...check, now: MINUTE });
  const third = judgeServices(second.services, { ...check, now: 2 * MINUTE });
  const events = createServiceEvents(third, 'demo', 2 * MINUTE);
  assert.deepEqual(
    events.map(({ subject, notice }) => [subject, notice?.count, notice?.services?.length]),
    [['demo', 1_000, 50]],
  );
  assert.ok(JSON.stringify(events).length < 16_000 && JSON.stringify(third.services).length < 300_000);
});

describe('the outage that views show for a service that was reported down', () => {
  /** Checks once a minute. Returns the minute in which the outage began, for somebody who looks at the end. */
  function findStart(runningTasks: readonly number[]): number | undefined {
    let known: readonly WatchedService[] = [];
    for (const [minute, running] of runningTasks.entries()) {
      const list = { services: [{ ...WORKS, running }], total: 1, hasAllSuspects: true };
      const check = { list, hasDeadAddress: () => false, isRollingOut: false, now: minute * MINUTE };
      known = judgeServices(known, check).services;
    }
    const start = findStartOfOutage(known[0] ?? assert.fail(), runningTasks.length * MINUTE);
    return start === undefined ? undefined : start / MINUTE;
  }

  it('begins again after good minutes, also before the controller has seen the second outage', () => {
    assert.equal(findStart([0, 0, 0, 0, 2, 2, 2, 0, 0]), 7);
    assert.equal(findStart([0, 0, 0, 0, 2, 2, 2]), undefined);
  });

  it('continues if only one check has found the service working', () => {
    assert.equal(findStart([0, 0, 0, 0, 2, 0, 0]), 0);
  });
});
