import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { after, before, describe, it } from 'node:test';
import type { BalancerAction } from '../../../../lab/machines/balancers/traffic.ts';
import { KEY_PAGE } from '../../../../lib/cluster/addresses/key-page.ts';
import { unfitHost } from '../unfit-host.ts';
import { EchoedRequest, send, targetOf } from './client.ts';
import { ARN, balancer, forward, group, TARGETS, VpcWithTargets } from './vpc-with-targets.ts';

const [FIRST] = TARGETS;

describe("the load balancer's rules", { skip: await unfitHost() }, () => {
  let vpc: VpcWithTargets;
  let address = '';
  before(async () => {
    vpc = await VpcWithTargets.create(`balancer-rules-${process.pid}`);
    address = vpc.traffic.addressOf(ARN);
  });
  after(() => vpc[Symbol.asyncDispose]());

  it('compare any line of a header without its case, and the address of the connection', async () => {
    const all = { hosts: [], paths: [] };
    await vpc.traffic.apply(
      balancer([
        { ...all, headers: [{ name: 'Cookie', values: ['*key=abc*'] }], action: text('key') },
        { ...all, sources: ['127.0.0.76/31'], action: text('office') },
        { ...all, paths: ['/page'], action: text(KEY_PAGE) },
      ]),
    );
    const clients = [
      { headers: ['host', 'a.test', 'cookie', 'a=1,2; KEY=ABC', 'cookie', 'b=1'] },
      { localAddress: '127.0.0.77' },
      { headers: { cookie: 'key=ab', 'x-forwarded-for': '127.0.0.77' } },
      { path: '/page' },
    ];
    const answers = await Promise.all(
      clients.map((client) => send(address, 'a.test', '/', { ...client, agent: false })),
    );
    assert.deepEqual(
      answers.map(({ body }) => body),
      ['key', 'office', 'no service', KEY_PAGE],
    );
  });

  it('answer with the first one that matches host and path', async () => {
    const rule = (name: string, hosts: readonly string[], paths: readonly string[]) => ({
      hosts,
      paths,
      action: text(name),
    });
    await vpc.traffic.apply(
      balancer([
        rule('api', ['shop.example.com'], ['/api', '/api/*']),
        rule('shop', ['shop.example.com', 'www.example.com'], []),
        rule('wildcard', ['*.Example.com'], []),
        rule('letter', ['?.example.org'], []),
        rule('everywhere', [], ['/health']),
      ]),
    );
    const expected = [
      ['shop.example.com', '/api', 'api'],
      ['shop.example.com', '/api/orders?id=1', 'api'],
      ['shop.example.com', '/apis', 'shop'],
      ['SHOP.example.com:80', '/', 'shop'],
      ['www.example.com', '/api', 'shop'],
      ['a.b.example.com', '/', 'wildcard'],
      ['example.com', '/', 'no service'],
      ['shopxexample.com', '/', 'no service'],
      ['a.example.org', '/', 'letter'],
      ['ab.example.org', '/', 'no service'],
      ['ab.example.org', '/health', 'everywhere'],
    ] as const;
    const found = await Promise.all(
      expected.map(async ([host, path]) => [host, path, (await send(address, host, path)).body]),
    );
    assert.deepEqual(found, expected);
  });

  it('take every character of an answer for text', async () => {
    const body = `"quotes" 'more' $HOME \${HOME} %[src] 100% # no comment\n\\x41 \\ é 漢 {}`;
    const action = { kind: 'fixed', status: 503, contentType: 'text/html', body } as const;
    await vpc.traffic.apply(balancer([{ hosts: [], paths: [`/~"'$%+&:@-_.`], action }]));
    const { status, headers, ...answer } = await send(address, 'shop.example.com', `/~"'$%+&:@-_.`);
    assert.deepEqual([status, headers['content-type'], answer.body], [503, 'text/html', body]);
  });

  it('answer without a body', async () => {
    const action = { kind: 'fixed', status: 404, contentType: 'text/plain', body: '' } as const;
    await vpc.traffic.apply(balancer([{ hosts: [], paths: [], action }]));
    const { status, body } = await send(address, 'shop.example.com');
    assert.deepEqual([status, body], [404, '']);
  });

  it('redirect to an address that has parts of the request', async () => {
    const action = { kind: 'redirect', status: 301, url: 'https://#{host}:443/new/#{path}?#{query}' } as const;
    await vpc.traffic.apply(balancer([{ hosts: [], paths: [], action }]));
    const locationOf = async (path: string) => (await send(address, 'shop.example.com', path)).headers.location;
    assert.equal(await locationOf('/a/b?c=%20d'), 'https://shop.example.com:443/new/a/b?c=%20d');
    assert.equal(await locationOf('/'), 'https://shop.example.com:443/new/');
  });

  it('answer 503 for a group without targets, and 502 if a target refuses the connection', async () => {
    const nothing = forward({ ...group([]), arn: 'empty' }, ['empty.example.com']);
    const refusing = forward(group(['127.0.0.11:9']), ['refusing.example.com']);
    await vpc.traffic.apply(balancer([nothing, refusing]));
    const hosts = ['empty.example.com', 'refusing.example.com'];
    const answers = await Promise.all(hosts.map((host) => send(address, host)));
    assert.deepEqual(
      answers.map(({ status }) => status),
      [503, 502],
    );
  });

  it("tell the target the client's address, protocol and port", async () => {
    await vpc.traffic.apply(balancer([forward(group([FIRST]))]));
    const headers = { host: 'shop.example.com', 'x-forwarded-for': '192.0.2.1', 'x-forwarded-proto': 'https' };
    const answer = await send(address, 'shop.example.com', '/a?b', { headers });
    const echo = EchoedRequest.parse(JSON.parse(answer.body));
    assert.deepEqual(echo, {
      name: FIRST,
      url: '/a?b',
      headers: {
        host: 'shop.example.com',
        'x-forwarded-for': '192.0.2.1, 127.0.0.1',
        'x-forwarded-proto': 'http',
        'x-forwarded-port': '80',
      },
    });
  });

  it('carry web sockets, also through a change', async () => {
    await vpc.traffic.apply(balancer([forward(group([FIRST]))]));
    const opening = request({ host: address, headers: { connection: 'upgrade', upgrade: 'echo' } }).end();
    const [, socket] = await once(opening, 'upgrade');
    await vpc.traffic.apply(balancer([forward(group(TARGETS))]));
    socket.write('hello');
    assert.equal(String((await once(socket, 'data'))[0]), 'hello');
    socket.destroy();
    assert.ok(targetOf(await send(address, 'shop.example.com')));
  });
});

function text(body: string): BalancerAction {
  return { kind: 'fixed', status: 200, contentType: 'text/plain', body };
}
