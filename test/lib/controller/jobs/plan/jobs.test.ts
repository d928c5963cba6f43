import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { at, each, Scene, template } from './scene.ts';

const MINUTELY = '* * * * *';

/** An hourly job whose run of minute 60 has begun, and never ends. */
function hanging(timeout = '10m'): Scene {
  const scene = new Scene('');
  scene.templates = [template('', { labels: { 'everswarm.schedule': '@hourly', 'everswarm.timeout': timeout } })];
  scene.minutes = Infinity;
  scene.check(1, 60, 61);
  return scene;
}

describe('a schedule', () => {
  it('begins with its deployment, and only reports the due times if that was long ago', () => {
    const [fresh, old] = [new Scene(MINUTELY), new Scene(MINUTELY)];
    fresh.check(1.5);
    old.check(30.5, 31.5);
    assert.deepEqual(
      [fresh.started, old.started, old.told],
      [[1], [31], ['30 missed: the controller had no record of the job']],
    );
  });

  it('loses no minute, if the controller wakes at any second of each minute', async () => {
    const seconds = fc.array(fc.integer({ min: 50, max: 70 }), { minLength: 30, maxLength: 30 });
    const anySeconds = fc.array(fc.integer({ min: 0, max: 59 }), { minLength: 30, maxLength: 30 });
    await fc.assert(
      fc.property(fc.oneof(seconds, anySeconds), (all) => {
        const scene = new Scene(MINUTELY);
        scene.minutes = 0.01;
        scene.check(...all.map((second, minute) => minute + second / 60));
        assert.deepEqual([scene.started.slice(0, 27), scene.told], [each(1, 27, 0), []]);
      }),
      { seed: 51, numRuns: 20 },
    );
  });

  it('is not shifted by a deployment, and a changed one starts no past time', () => {
    const scene = new Scene('10 * * * *');
    scene.check(1);
    scene.templates = [template('10 * * * *', { changedAt: at(10.5) })];
    scene.check(11);
    scene.templates = [template('12,20 * * * *', { changedAt: at(12.5) })];
    scene.check(13, 20);
    assert.deepEqual([scene.started, scene.told], [[10, 20], []]);
  });

  it('makes up only the newest time after an outage, and only within an hour', () => {
    const [often, daily] = [new Scene('*/5 * * * *'), new Scene('10 0 * * *')];
    often.check(1, 23);
    daily.check(1, 71);
    assert.deepEqual([often.history, daily.history], [['15 missed ×3', '20 starting'], ['10 missed']]);
    assert.deepEqual(often.told, [
      '3 missed: the controller or the Swarm was not available, or the job waited for a service with a disk',
    ]);
  });

  it('copes with an outage of a year', () => {
    const scene = new Scene(MINUTELY);
    scene.check(0.5, 525_600.5);
    assert.deepEqual([scene.started, scene.history.length], [[525_600], 2]);
  });

  it('starts nothing during a pause, and reports what it misses', () => {
    const scene = new Scene('10 0 * * *');
    const commands = [1, 11, 71].flatMap((time) => scene.plan(time, { mayAct: false, isPaused: true }).commands);
    assert.deepEqual([commands, scene.told], [[], ['1 missed: the controller was paused']]);
  });

  it('keeps its history while a restore has stopped it, and then makes up for the due run', () => {
    const scene = new Scene('@hourly');
    scene.check(1, 60, 61);
    scene.templates = [template('@hourly', { isStopped: true })];
    assert.deepEqual(scene.check(119, 120, 125), []);
    scene.templates = [template('@hourly')];
    scene.check(126, 127);
    assert.deepEqual([scene.history, scene.told], [['60 succeeded', '120 succeeded'], []]);
  });

  it('is reported once if it is wrong, or if its service has tasks', () => {
    const scene = new Scene('61 * * * *');
    scene.templates.push(template(MINUTELY, { name: 'web', isIdle: false }));
    assert.deepEqual(scene.check(...each(0, 5)), []);
    assert.match(scene.told.join('\n'), /^1 invalid: .*"61 \* \* \* \*" has a wrong minute.*\n.*0 replicas\.$/);
  });

  it('is one of at most 50, and no check has more events than a transaction holds', () => {
    const scene = new Scene('');
    scene.templates = each(1, 120, 0).map((number) => template(MINUTELY, { name: `job${number}` }));
    assert.ok(scene.plan(1).messages.length < 50);
    assert.equal(scene.plan(1.5).commands.length, 50);
    assert.deepEqual([scene.records.length, scene.messages.length], [100, 50]);
  });
});

describe('a claimed run', () => {
  it('starts after a crash, but only on the manager of its claim', () => {
    const scene = new Scene('@hourly');
    scene.plan(1);
    scene.plan(60);
    const start = { step: 'start', run: 'report-202606010100', job: 'report', timeoutSeconds: 3600 };
    assert.deepEqual(scene.plan(62, { via: 'i-2' }).commands, [{ ...start, via: 'i-1', until: at(65) }]);
  });

  it('holds back the next one until its commands have expired, and is missed then', () => {
    const scene = new Scene('*/3 * * * *');
    const runs = each(1, 9).flatMap((time) => scene.plan(time).commands.map(({ run }) => run.slice(-2)));
    assert.deepEqual(runs, ['03', '03', '03', '03', '03']);
    scene.check(9.5);
    assert.deepEqual(scene.history, ['3 missed', '6 missed', '9 starting']);
  });

  it('is missed once its manager is terminated, unless it may last on an older machine without a node', () => {
    const scene = new Scene('* * * * *');
    scene.plan(1.1);
    const afterTermination = { via: 'i-2', terminated: new Set(['i-1']) };
    scene.plan(2.1, { ...afterTermination, oldestStray: at(0) });
    assert.deepEqual(scene.history, ['1 starting']);
    scene.plan(2.2, { ...afterTermination, oldestStray: at(2) });
    assert.deepEqual(scene.history, ['1 missed', '2 starting']);
    assert.deepEqual(scene.told, ['1 missed: manager i-1, which was to start it, was terminated']);
  });

  it('has failed if Docker refuses it', () => {
    const scene = new Scene('@hourly');
    scene.plan(1);
    scene.plan(60);
    scene.plan(60.1, { refusals: new Map([['report-202606010100', 'secret not found']]) });
    assert.deepEqual(scene.told, ['1 failed: Docker refused it: secret not found']);
  });

  it('is not repeated after the table is lost or restored, nor after the Swarm is', () => {
    const scene = new Scene(MINUTELY);
    scene.check(0.5);
    const backup = scene.records;
    for (const records of [scene.records, [], backup]) {
      scene.records = records;
      scene.check(1.1, 1.5);
    }
    scene.runs = [];
    scene.check(1.9);
    assert.deepEqual([scene.started, scene.history], [[1], ['1 succeeded']]);
  });
});

describe('a run that lasts', () => {
  it('makes the controller skip due times, which share one entry and one event', () => {
    const scene = new Scene(MINUTELY);
    scene.minutes = 3.5;
    scene.check(...each(0, 5));
    assert.deepEqual(scene.history, ['1 succeeded', '4 skipped ×3', '5 starting']);
    assert.deepEqual(scene.told, ['1 skipped: the run before it had not ended']);
  });

  it('only delays the next one if it lasts because it started late', () => {
    const scene = new Scene(MINUTELY);
    scene.minutes = 0.7;
    scene.check(0.5, 1.9, 2.4, 2.9);
    assert.deepEqual([scene.started, scene.told], [[1, 2], []]);
  });

  it('keeps its time limit when the labels change or the job goes, and is removed after its end', () => {
    const scene = hanging();
    scene.templates = [template('', { labels: { 'everswarm.schedule': '@daily', 'everswarm.timeout': '1s' } })];
    assert.deepEqual(scene.check(62), []);
    scene.templates = [];
    assert.deepEqual([scene.check(69), scene.check(70)], [[], ['stop']]);
    scene.changeRuns({ phase: 'over', end: 'failed', exitCode: 137, endedAt: at(70.2) });
    assert.deepEqual([scene.check(71, 72), scene.records, scene.told], [['remove'], [], []]);
  });

  it('is stopped on its machine, then cancelled, and holds back the next one until it has ended', () => {
    const scene = hanging('59m');
    assert.deepEqual(scene.check(119, 120, 121, 122), ['stop', 'stop', 'stop', 'cancel']);
    scene.changeRuns({ phase: 'over', end: 'lost', isCancelled: true });
    scene.check(123);
    assert.deepEqual(scene.history, ['60 timed-out', '120 skipped']);
    assert.equal(scene.told.at(-1), '1 timed-out: it reached its time limit of 59 min');
  });

  it('is cancelled at once if it never got a machine', () => {
    const scene = hanging();
    scene.changeRuns({ phase: 'waiting', nodeId: undefined });
    assert.deepEqual(scene.check(69, 70), ['cancel']);
    scene.changeRuns({ phase: 'over', end: 'lost', isCancelled: true });
    scene.check(71);
    assert.deepEqual(scene.told, ['1 timed-out: it did not start within its time limit of 10 min']);
  });

  it('is lost at its time limit while its machine is down, and holds back the next until its node is gone', () => {
    const scene = hanging('90m');
    scene.changeRuns({ phase: 'cut-off' });
    assert.deepEqual([scene.check(121, 149), scene.check(150)], [[], ['cancel']]);
    scene.changeRuns({ isCancelled: true });
    scene.check(181);
    scene.changeRuns({ phase: 'over', end: 'lost' });
    scene.check(240);
    assert.deepEqual(scene.history, ['60 lost', '180 skipped ×2', '240 starting']);
  });

  it('holds back the next while a machine that it may be on has no node', () => {
    const scene = hanging('3h');
    scene.changeRuns({ phase: 'over', end: 'lost', endedAt: at(62) });
    scene.check(63);
    scene.plan(121, { oldestStray: at(59) });
    scene.plan(180, { oldestStray: at(61) });
    assert.deepEqual(scene.history, ['60 lost', '120 skipped', '180 starting']);
  });

  it('holds back the next if the table and the Swarm have forgotten it, while an older machine has no node', () => {
    const scene = hanging('3h');
    [scene.records, scene.runs] = [[], []];
    const startsAt = (minute: number, oldestStray?: number) => scene.plan(minute, { oldestStray }).commands.length;
    assert.deepEqual([startsAt(70, at(59)), startsAt(120, at(59)), startsAt(121, at(75))], [0, 0, 1]);
  });

  it('is lost with its service, and its container gets time to stop', () => {
    const scene = hanging('2h');
    scene.runs = [];
    assert.deepEqual([scene.check(120), scene.check(121)], [[], ['start']]);
    assert.deepEqual(scene.told, ['1 lost: its service is gone']);
  });

  it('is cancelled if a restored Swarm has forgotten its end', () => {
    const scene = hanging();
    scene.changeRuns({ phase: 'over', end: 'complete', endedAt: at(62) });
    scene.check(63);
    scene.changeRuns({ phase: 'waiting' });
    assert.deepEqual([scene.check(64), scene.history], [['cancel'], ['60 succeeded']]);
  });
});

describe('runs that fail', () => {
  it('are told at once after a failure of which people were not told', () => {
    const scene = new Scene(MINUTELY);
    scene.exitCode = 3;
    scene.templates = [template(MINUTELY, { notifies: false })];
    scene.check(...each(0, 2));
    scene.templates = [template(MINUTELY)];
    scene.check(3.25);
    assert.deepEqual(scene.told, ['1 failed: it exited with 3']);
  });

  it('say that a killed run probably lacked memory', () => {
    const scene = new Scene(MINUTELY);
    scene.exitCode = 137;
    scene.check(...each(0, 3));
    assert.deepEqual(scene.told, ['1 failed: it exited with 137: killed, probably because it ran out of memory']);
  });

  it('give four events in a day of minutes, and leave a short history and three services', () => {
    const scene = new Scene(MINUTELY);
    scene.exitCode = 3;
    scene.check(...each(0, 1440));
    assert.deepEqual(
      scene.told,
      [1, 360, 360, 360].map((count) => `${count} failed: it exited with 3`),
    );
    assert.deepEqual([scene.history.length, scene.runs.length], [10, 4]);
  });

  it('keep their output for longer, and none goes untold after the job works again', () => {
    const scene = new Scene(MINUTELY);
    scene.exitCode = 3;
    scene.check(...each(0, 3));
    scene.exitCode = 0;
    scene.check(...each(4, 9));
    assert.deepEqual(
      scene.runs.map(({ name }) => name.slice(-2)),
      ['02', '06', '07', '08', '09'],
    );
    scene.check(...each(10, 70));
    assert.deepEqual(
      scene.messages.map(({ due, isOver }) => [due, isOver]),
      [
        [at(1), false],
        [at(2), true],
      ],
    );
  });

  it('give no event if the job has opted out', () => {
    const scene = new Scene('');
    scene.templates = [template(MINUTELY, { notifies: false })];
    scene.exitCode = 3;
    scene.check(...each(0, 2));
    assert.deepEqual([scene.history[0], scene.told], ['1 failed', []]);
  });
});
