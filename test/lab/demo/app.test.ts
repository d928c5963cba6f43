import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { measureOutage, sumUpVisits } from '../../../lab/demo/app/outage.ts';
import { Site } from '../../../lab/demo/app/site.ts';
import { Progress } from '../../../lab/demo/progress.ts';

async function serve(t: TestContext, listener: RequestListener): Promise<Site> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  return new Site(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
}

describe("the demo's check of its app", () => {
  it('names an entry that the app has confirmed and then lost', async (t) => {
    const site = await serve(t, (_, response) => response.end('<li>kept</li><li>by a visitor</li>'));
    await site.write('kept');
    assert.deepEqual(await site.readBack(), ['kept']);
    await site.write('dropped');
    await assert.rejects(site.readBack(), /lost entries: dropped$/);
  });

  it('counts an outage that lasts longer than the repair, despite single answers', async (t) => {
    const statuses = [503, 200, 502];
    const site = await serve(t, (_, response) => response.writeHead(statuses.shift() ?? 200).end());
    const silent = new Progress({ write: () => {} }, { coloured: false });
    const { outage } = await measureOutage(site, silent, () => Promise.resolve());
    assert.equal(outage.failedRequests, 2);
  });

  it('adds up only the times in which requests failed', () => {
    const visits = [0, 200, 900, 1_100, 5_000, 5_200].map((at) => ({
      at,
      isAnswered: ![200, 900, 5_000].includes(at),
    }));
    assert.deepEqual(sumUpVisits(visits), { awaySeconds: 1.1, requests: 6, failedRequests: 3 });
  });
});
