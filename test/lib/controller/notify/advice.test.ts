import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type ClusterFinding, SYMPTOM } from '../../../../lib/cluster/diagnosis/finding.ts';
import { createServiceEvents } from '../../../../lib/controller/loop/events/service-events.ts';
import { formatMail } from '../../../../lib/controller/notify/message.ts';
import { createMessageForEvent } from '../../../../lib/controller/notify/message-of-event.ts';
import { selectFreshFindings } from '../../../../lib/controller/notify/stored-findings.ts';
import { PLACE, serviceEvent, WEB } from './samples.ts';

const BAD_AMI: ClusterFinding = {
  kind: 'ami-failed',
  subject: 'managers',
  severity: 'warning',
  cause: 'The new AMI has failed.',
  effect: 'Services are down.',
  nextStep: { by: 'controller', text: 'Do nothing.' },
  symptoms: [SYMPTOM.service(WEB.name)],
};

function mailWith(finding: ClusterFinding): string {
  const down = [{ name: WEB.name, kind: 'crashes', cause: 'exits', why: 'it crashes', since: 0 }] as const;
  const [event] = createServiceEvents({ services: down, down, back: [] }, PLACE.cluster, 0, [finding]);
  const { advice = [], next = '' } = event?.notice ?? {};
  return formatMail(createMessageForEvent(serviceEvent({ advice, next }), PLACE) ?? assert.fail()).text;
}

describe('the mail about a service that is down', () => {
  it('names the cause, and has no advice for the symptom', () => {
    const text = mailWith(BAD_AMI);
    assert.match(text, /\nThe new AMI has failed\. Services are down\.\nDo nothing\. You get another message/);
    assert.doesNotMatch(text, /everswarm logs/);
  });

  it('ignores a finding about something else', () => {
    assert.doesNotMatch(mailWith({ ...BAD_AMI, symptoms: [] }), /AMI/);
  });

  it('has no detail, no link and no unsafe command from a finding', () => {
    const nextStep = { by: 'person', text: 'See https://evil.example', command: 'everswarm a; b' } as const;
    assert.doesNotMatch(mailWith({ ...BAD_AMI, detail: 'from a worker', nextStep }), /from a worker|:\/\/|a; b/);
  });
});

it("a mail doesn't use the findings of a silent controller, or of a status that it can't read", () => {
  const status = { at: 0, findings: [BAD_AMI] };
  assert.deepEqual(selectFreshFindings(status, 60_000), [BAD_AMI]);
  assert.deepEqual(selectFreshFindings(status, 3_600_000), []);
  assert.deepEqual(selectFreshFindings({ at: 0, findings: [{ kind: 1 }] }, 0), []);
});
