import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Clock } from '../../../lib/base/clock.ts';
import { Findings } from '../../../scripts/verify-aws/findings.ts';
import { measureForce } from '../../../scripts/verify-aws/trials/crash.ts';
import type { Trials } from '../../../scripts/verify-aws/trials/trial-machine.ts';

/** Whether the check holds, if a termination without Force has taken 4 s. All times are in milliseconds. */
async function judgeForce({ ec2Needs, answerTakes }: { ec2Needs: number; answerTakes: number }) {
  let time = 0;
  let forcedAt = Infinity;
  const clock: Clock = {
    now: () => time,
    monotonic: () => time,
    async sleep(milliseconds) {
      time += milliseconds;
    },
  };
  const ec2 = {
    async send({ input }: { input: { Force?: boolean } }) {
      const Instances = [
        { InstanceId: 'i-1', State: { Name: time >= forcedAt + ec2Needs ? 'terminated' : 'running' } },
      ];
      time += answerTakes;
      if (input.Force) forcedAt = time;
      return { Instances, Reservations: [{ Instances }] };
    },
  };
  const ssm = { send: async () => ({ InstanceInformationList: [{ PingStatus: 'Online' }] }) };
  const committed = { spec: { cluster: 'demo', groups: {} }, deployment: { subnets: [] }, images: {} };
  const findings = new Findings();
  findings.delay('cleanStopMilliseconds', 4_000);
  await measureForce({ clients: { ec2, ssm }, clock, committed, outputs: {} } as unknown as Trials, findings);
  return findings.checks.get('forced-termination')?.holds;
}

describe("the check of a forced termination's speed", () => {
  it('holds if EC2 is fast, also if the answers reach a busy computer late', async () => {
    assert.equal(await judgeForce({ ec2Needs: 300, answerTakes: 10 }), true);
    assert.equal(await judgeForce({ ec2Needs: 300, answerTakes: 1_200 }), true);
  });

  it('fails if Force does not help', async () => {
    assert.equal(await judgeForce({ ec2Needs: 4_000, answerTakes: 10 }), false);
    assert.equal(await judgeForce({ ec2Needs: 4_000, answerTakes: 1_200 }), false);
  });
});
