import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { terminalDocument } from '../../../../../lib/aws/ssm/documents/terminal-document.ts';
import { startTerminal } from '../../../../../lib/aws/ssm/session-manager/start-terminal.ts';
import { awsError, fakeSsm } from '../../../../support/fake-aws.ts';

const OWN = terminalDocument('demo').name;
const RELEASED = 'everswarm-demo-terminal-bc69d7c55934';

/** An account that has one document, and refuses others with this error. */
function account(deployed: string, refusal: string) {
  const tried: unknown[] = [];
  const ssm = fakeSsm((_, input) => {
    tried.push(Reflect.get(input, 'DocumentName'));
    if (tried.at(-1) !== deployed) throw awsError(refusal);
    return { $metadata: {} };
  });
  return { tried, start: () => startTerminal(ssm, 'demo', 'i-a') };
}

describe('a terminal on an older cluster', () => {
  for (const refusal of ['InvalidDocument', 'AccessDeniedException']) {
    it(`uses the released document after ${refusal}`, async () => {
      const { tried, start } = account(RELEASED, refusal);
      await start();
      assert.deepEqual([tried[0], tried.at(-1)], [OWN, RELEASED]);
    });

    it(`fails with ${refusal} if the cluster has no known document`, async () => {
      await assert.rejects(account('another', refusal).start(), { name: refusal });
    });
  }

  it('tries no other document if the machine is offline', async () => {
    const { tried, start } = account('another', 'TargetNotConnected');
    await assert.rejects(start(), { name: 'TargetNotConnected' });
    assert.deepEqual(tried, [OWN]);
  });
});
