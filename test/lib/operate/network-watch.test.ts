import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createVirtualClock } from '../../../lab/sim/clock.ts';
import { NetworkWatch } from '../../../lib/operate/network-watch.ts';

const REFUSED = Object.assign(new Error('connect'), { code: 'ECONNREFUSED' });

/** A computer that has no network for its first seconds. */
function offlineFor(seconds: number) {
  const clock = createVirtualClock(0);
  const network = new NetworkWatch(clock);
  const [notices, arrived]: [string[], string[]] = [[], []];
  const reach = async () => (clock.monotonic() < seconds * 1000 ? Promise.reject(REFUSED) : undefined);
  network.onNotice = (text) => notices.push(text);
  network.start(reach);
  async function send(...operations: readonly string[]) {
    let hasEnded = false;
    const calls = operations.map((name) => network.send(name, () => reach().then(() => arrived.push(name))));
    const results = Promise.allSettled(calls).finally(() => {
      hasEnded = true;
    });
    await clock.run(() => hasEnded, 3_600_000);
    return (await results).map((result) => (result.status === 'rejected' ? result.reason : 'sent'));
  }
  return { network, notices, arrived, send };
}

describe('a command whose computer loses its network', () => {
  it('says so once, and continues without counting the time against a machine', async () => {
    const { network, notices, send } = offlineFor(90);
    assert.deepEqual(await send('SendCommand', 'Query'), ['sent', 'sent']);
    assert.match(notices.join('\n'), /^This computer can't reach AWS .* 2 minutes\.\nReconnected to AWS after 90 s\.$/);
    assert.equal(network.onlineClock.monotonic(), 0);
  });

  it("gives up with the network's error, and doesn't wait again while it ends", async () => {
    const { network, notices, send } = offlineFor(200);
    assert.deepEqual([await send('SendCommand'), await send('PutItem')], [[REFUSED], [REFUSED]]);
    assert.deepEqual([network.givenUp.reason, notices.length], [REFUSED, 1]);
  });

  it('checks its lock before its next change', async () => {
    const { network, arrived, send } = offlineFor(60);
    using _ = network.guardChanges(async () => arrived.push('check'));
    for (const operation of ['GetCommandInvocation', 'StartSession', 'PutItem']) await send(operation);
    assert.deepEqual(arrived, ['GetCommandInvocation', 'check', 'StartSession', 'PutItem']);
  });

  it('starts no migration on any manager if another release has taken the lock', async () => {
    const { network, arrived, send } = offlineFor(60);
    const overtaken = new Error('overtaken');
    using _ = network.guardChanges(() => Promise.reject(overtaken));
    assert.deepEqual([await send('StartSession'), await send('StartSession'), arrived], [[overtaken], [overtaken], []]);
  });

  it("doesn't blame the network if only one service of AWS fails", async () => {
    const { network, notices } = offlineFor(0);
    await assert.rejects(
      network.send('DescribeRules', () => Promise.reject(REFUSED)),
      REFUSED,
    );
    assert.deepEqual(notices, []);
  });
});
