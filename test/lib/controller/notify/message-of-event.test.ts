import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SWARM_EVENT } from '../../../../lib/cluster/swarm-events.ts';
import { formatMail } from '../../../../lib/controller/notify/message.ts';
import { createMessageForEvent } from '../../../../lib/controller/notify/message-of-event.ts';
import { templateOf } from '../../infra/constructs/synth.ts';
import { messageFor, PLACE, serviceEvent, WEB } from './samples.ts';

function alarmEvent(alarmName: string, change: string, description?: string) {
  const [from, to] = change.split(' → ');
  const detail = {
    alarmName,
    configuration: { description },
    previousState: { value: from, timestamp: '2026-12-22T21:00:40.987+0000' },
    state: { value: to, timestamp: '2026-12-22T21:26:40.989+0000' },
  };
  return { source: 'aws.cloudwatch', 'detail-type': 'CloudWatch Alarm State Change', detail };
}

describe('the message about services', () => {
  it('says which one is down, why, since when, and what to run', () => {
    assert.deepEqual(formatMail(messageFor()), {
      subject: 'demo: shop_web is down',
      text: `demo: shop_web is down

shop_web has been down since 2026-12-22 21:26 UTC: 0 of 2 tasks run.

Next, run:

    everswarm ps --all --cluster demo --region eu-west-1
`,
    });
  });

  it('says when the trouble has ended', () => {
    const back = serviceEvent({ services: [{ ...WEB, why: 'it was removed' }] }, SWARM_EVENT.serviceBack);
    const text = 'demo: shop_web is no longer down\n\nshop_web: it was removed (down since 2026-12-22 21:26 UTC)\n';
    assert.equal(formatMail(messageFor(back)).text, text);
  });

  it('is one for many, and counts those that the event does not name', () => {
    const { text } = formatMail(messageFor(serviceEvent({ services: [WEB, { ...WEB, name: 'shop_db' }], count: 60 })));
    assert.match(text, /^demo: 60 services are down\n\nshop_web .* 0 of 2.*\nshop_db .*\nAnd 58 more\.\n/);
  });

  it('advises only a command that is safe to paste', () => {
    const { next } = messageFor(serviceEvent({ next: 'everswarm logs a; echo b' }));
    assert.equal(next, 'everswarm ps --all --cluster demo --region eu-west-1');
  });

  it('is none for another cluster', () => {
    assert.equal(createMessageForEvent(serviceEvent({ cluster: 'demo-2' }), PLACE), undefined);
  });
});

describe('the message about an alarm', () => {
  it('has what happened, the first step and a command, for each alarm of the stack', () => {
    const alarms = Object.values(templateOf().findResources('AWS::CloudWatch::Alarm'));
    assert.ok(alarms.length > 10);
    for (const { Properties: alarm } of alarms) {
      const { lines, next } = messageFor(alarmEvent(alarm.AlarmName, 'OK → ALARM', alarm.AlarmDescription));
      assert.match(
        lines.join('\n'),
        /^[A-Z].+\.\n.+\nThe alarm has been on since 2026-12-22 21:26 UTC\. More: everswarm docs [a-z-]+$/,
      );
      // The mistakes of a refused spec are in CloudFormation, so no command of ours shows them.
      if (alarm.AlarmName.endsWith('spec-refused')) continue;
      assert.match(next ?? '', /^everswarm [a-z ]+ --cluster demo --region eu-west-1$/);
    }
  });

  it('says how long it lasted', () => {
    const ended = alarmEvent('everswarm-demo-strangers', 'ALARM → OK', 'Swarm "demo": it has a stranger. Ask.');
    assert.deepEqual(messageFor(ended).lines, [
      'The alarm began at 2026-12-22 21:00 UTC and lasted 26 min. `everswarm status` shows whether anything is left to do.',
      'This is no longer the case: A node has joined the Swarm, although it runs on no machine of this cluster.',
    ]);
  });

  it('is none for a new alarm, or for that of a cluster with a similar name', () => {
    assert.equal(
      createMessageForEvent(alarmEvent('everswarm-demo-strangers', 'INSUFFICIENT_DATA → OK'), PLACE),
      undefined,
    );
    assert.equal(createMessageForEvent(alarmEvent('everswarm-demo-2-strangers', 'OK → ALARM'), PLACE), undefined);
    assert.ok(createMessageForEvent(alarmEvent('everswarm-demo-strangers', 'INSUFFICIENT_DATA → ALARM'), PLACE));
  });
});

describe('the message about a job', () => {
  const name = 'shop_report';

  it('says which run has failed, why, and how to see its output', () => {
    const job = { name, outcome: 'failed', why: 'it exited with 3', due: '2026-12-22T01:30:00.000Z' } as const;
    const event = serviceEvent({ job, next: 'everswarm logs shop_report' }, SWARM_EVENT.jobFailed);
    assert.equal(
      formatMail(messageFor(event)).text,
      `demo: the job shop_report has failed

The run of 2026-12-22 01:30 UTC: it exited with 3.

Next, run:

    everswarm logs shop_report --cluster demo --region eu-west-1
`,
    );
  });

  it('counts the runs that had no message, and advises only a command that is safe to paste', () => {
    const job = { name, outcome: 'missed', why: 'the controller was paused', due: '2026-12-22T01:30:00.000Z' } as const;
    const { title, lines, next } = messageFor(serviceEvent({ job, count: 4, next: 'a; b' }, SWARM_EVENT.jobMissed));
    assert.equal(title, 'demo: the job shop_report has missed a run');
    assert.match(lines[1] ?? '', /^4 runs /);
    assert.equal(next, 'everswarm jobs --cluster demo --region eu-west-1');
  });
});

describe('the message about a held action', () => {
  const held = (rule: string) => {
    const text = 'Action Held: i-1 in demo: held for 3 min: OperationNotPermitted';
    return serviceEvent({ rule, subject: 'i-1', text }, SWARM_EVENT.actionHeld);
  };

  it('names the machine and the reason', () => {
    const { text } = formatMail(messageFor(held('action-fails')));
    assert.match(
      text,
      /^demo: i-1: the controller keeps failing at one of its steps\n\nHeld for 3 min: OperationNotPermitted\.\n/,
    );
  });

  it("has AWS's reason for a refused launch", () => {
    assert.match(
      formatMail(messageFor(held('refused'))).text,
      /EC2 refuses to launch a machine\n\n.*OperationNotPermitted/,
    );
  });

  it('has a move that works in any folder', () => {
    const text = 'run `everswarm volumes move shop_data 10.42.1.10 --from-backup`';
    const event = serviceEvent({ rule: 'stranded', subject: 'volume shop_data', text }, SWARM_EVENT.actionHeld);
    assert.match(formatMail(messageFor(event)).text, /10 --from-backup --cluster demo --region eu-west-1`/);
  });

  it('is left out for other rules', () => assert.equal(createMessageForEvent(held('window'), PLACE), undefined));
});
