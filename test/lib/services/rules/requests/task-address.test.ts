import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { CONTAINER, containerSeen, deployed, plan, type Scene } from '../data/samples.ts';
import { mount, specOf } from '../disks/samples.ts';

const app = (hostname?: string) =>
  specOf('app', [mount('shop_data')], hostname ? { [`${CONTAINER}.Hostname`]: hostname } : {});

async function notesFor(hostname: string | undefined, upstream: string, scene: Scene = {}): Promise<string> {
  const proxy = specOf('proxy', [], { [`${CONTAINER}.Env`]: ['UPSTREAM=backend'] });
  const texts = new Map([['/etc/nginx/nginx.conf', `proxy_pass http://${upstream}:8000;`]]);
  const results = { proxyFiles: new Map([['proxy', { image: 'nginx', texts }]]) };
  const running = await deployed([app(hostname), proxy], { results });
  const { notes, changes } = await plan([app(), proxy], { running, results, ...scene });
  assert.deepEqual(changes, []);
  return notes;
}

describe('a running service behind a proxy', () => {
  it('is told how to change a host name that the proxy uses', async () => {
    assert.match(await notesFor('app', 'app'), /`hostname: app.task`, .*`everswarm restart shop_proxy`/);
    assert.match(await notesFor('backend', '$UPSTREAM'), /`hostname: backend.task` and the network alias backend/);
  });

  it('is told nothing if the proxy uses another name, or if its data needs the name', async () => {
    assert.equal(await notesFor(undefined, 'app'), '');
    assert.equal(await notesFor('app', 'other'), '');
    const container = containerSeen({ hostname: 'app', byHostName: ['/data'] });
    assert.equal(await notesFor('app', 'app', { container }), '');
  });
});
