import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type ChatAnswer, type ChatServer, startChatServer } from '../../../../lab/chat-server.ts';
import { findChannelProblem } from '../../../../lib/controller/notify/channel.ts';
import { parseWebhookSecret, postMessage } from '../../../../lib/controller/notify/webhook.ts';
import { messageFor } from './samples.ts';

describe('the secret of the chat', () => {
  const URL = 'https://chat.test/services/T0/B0/token';

  it('is a URL, or the JSON that the console makes of it', () => {
    for (const secret of [URL, `\ufeff${URL}\r\n`, `{"url":"${URL}"}`, `{ "a": "${URL.replaceAll('/', '\\/')}" }`]) {
      assert.equal(parseWebhookSecret(secret, false)?.url.href, URL);
    }
  });

  it('leads to Discord by its path, and keeps the thread', () => {
    const read = parseWebhookSecret('https://chat.test/api/webhooks/12/to-ken/slack?thread_id=3', false);
    assert.deepEqual(
      [read?.isDiscord, read?.url.href],
      [true, 'https://chat.test/api/webhooks/12/to-ken?thread_id=3&wait=true'],
    );
  });

  it('is refused without HTTPS, but for this computer in the lab', () => {
    for (const secret of ['', 'xoxb-1', `${URL} ${URL}`, 'https://a:b@chat.test/', 'http://chat.test/', '{"a":1}']) {
      assert.equal(parseWebhookSecret(secret, true), undefined, secret);
    }
    assert.equal(parseWebhookSecret('http://127.0.0.1:1/a', false), undefined);
  });
});

describe('a post to the chat', () => {
  let chat: ChatServer;
  before(async () => {
    chat = await startChatServer();
  });
  after(() => chat.stop());

  async function post(failures: readonly ChatAnswer[], { slackUrl } = chat) {
    const [sent, waits] = [chat.messages.length, [] as number[]];
    const monotonic = () => waits.reduce((sum, wait) => sum + wait, 0);
    const clock = { now: monotonic, monotonic, sleep: async (wait: number) => void waits.push(wait) };
    chat.failures.push(...failures);
    const problem = await findChannelProblem(() =>
      postMessage(parseWebhookSecret(slackUrl, true) ?? assert.fail(), messageFor(), clock),
    );
    return { what: problem?.what, waits, arrived: chat.messages.length - sent };
  }
  const busy = (seconds: string) => ({ status: 429, headers: { 'retry-after': seconds } });

  it('waits as long as a busy chat asks, but not beyond the timeout of the function', async () => {
    assert.deepEqual(await post([busy('2.5'), { status: 429 }]), { what: undefined, waits: [2500, 1000], arrived: 1 });
    assert.deepEqual(await post([busy('60')]), { what: 'the chat answered HTTP 429', waits: [], arrived: 0 });
  });

  it('follows no redirect', async () => {
    const { what, arrived } = await post([{ status: 307, headers: { location: chat.slackUrl } }]);
    assert.deepEqual([what, arrived], ['the chat answered HTTP 307', 0]);
  });

  it('repeats only known words of an answer', async () => {
    const { what } = await post([{ status: 410, body: `channel_is_archived ${chat.slackUrl}` }]);
    assert.equal(what, 'the chat answered HTTP 410 (channel_is_archived)');
  });

  it('names no address if the connection fails', async () => {
    const stopped = await startChatServer();
    await stopped.stop();
    assert.equal((await post([], stopped)).what, 'the connection to the chat failed (ECONNREFUSED)');
  });
});
