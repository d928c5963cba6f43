import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { findHost, requestPage } from '../../../../lib/cli/system/web.ts';
import { withoutPrograms } from '../../../support/computer.ts';
import { TlsServer } from './tls-server.ts';

describe('a request to a load balancer', () => {
  let server: Server;
  let balancer: string;
  before(async () => {
    server = createServer(({ headers, url }, response) => {
      if (url === '/hangs') return;
      response
        .writeHead(headers.host === 'shop.example.com' && url === '/api' ? 200 : 404, { Server: 'test' })
        .end('x');
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    balancer = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  });
  after(() => server.close());

  it('names the host, and returns who answered', async () => {
    const page = { balancer, host: 'shop.example.com', path: '/api' };
    assert.deepEqual(await requestPage(page), { status: 200, server: 'test' });
    assert.deepEqual(await requestPage({ ...page, host: 'example.com' }), { status: 404, server: 'test' });
  });

  it('tells a service that hangs from a balancer that it can not reach', async () => {
    const page = { balancer, host: 'shop.example.com', path: '/hangs' };
    assert.deepEqual(await requestPage(page, 500), { status: undefined, server: undefined });
  });

  it('returns nothing if there is no connection', async () => {
    server.close();
    await once(server, 'close');
    assert.equal(await requestPage({ balancer, host: 'shop.example.com', path: '/' }), undefined);
  });
});

describe('a request over HTTPS', { skip: withoutPrograms('openssl') }, () => {
  const page = { host: 'shop.example.com', path: '/', isSecure: true };
  const serve = (days: number) =>
    TlsServer.create(['example.com', '*.example.com'], days, ({ headers, url }, response) => {
      if (url === '/login') response.writeHead(301, { location: '/form', 'set-cookie': 'a=b' });
      else response.writeHead(headers.host === 'shop.example.com' ? 200 : 404);
      response.end();
    });

  it("connects to the balancer's own name, and verifies the certificate for the host", async () => {
    await using server = await serve(30);
    const answer = await server.ask({ ...page, path: '/page' });
    assert.ok(answer !== undefined && 'status' in answer, JSON.stringify(answer));
    assert.equal(answer.status, 200);
    const days = ((answer.certificateEndsAt ?? 0) - Date.now()) / 86_400_000;
    assert.ok(days > 29 && days <= 30, `ends in ${days} days`);
    assert.deepEqual(await server.ask({ ...page, host: 'a.b.example.com' }), {
      refused: 'the certificate is only for example.com, *.example.com',
    });
  });

  it('says that a certificate has expired, or that this computer does not trust it', async () => {
    await using expired = await serve(-1);
    assert.deepEqual(await expired.ask(page), { refused: 'the certificate has expired' });
    await using server = await serve(30);
    const answer = await server.ask(page, { isTrusted: false });
    assert.match(JSON.stringify(answer), /this computer doesn't trust who issued the certificate/);
  });

  it('returns where a redirect leads, and its cookies', async () => {
    await using server = await serve(30);
    const answer = await server.ask({ ...page, path: '/login' });
    assert.ok(answer !== undefined && 'status' in answer, JSON.stringify(answer));
    assert.deepEqual([answer.status, answer.location, answer.setCookies], [301, '/form', ['a=b']]);
  });
});

it('finds where a host leads', async () => {
  assert.ok((await findHost('localhost'))?.includes('127.0.0.1'));
});
