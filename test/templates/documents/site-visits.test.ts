import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { createServer as createPlainServer, type RequestListener } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { it } from 'node:test';
import { createSecureContext } from 'node:tls';
import { documentScript } from '../../../lib/aws/ssm/documents/documents.ts';
import { listServices } from '../../../lib/controller/observe/services.ts';
import { StubMachine } from '../../lib/aws/machine.ts';
import { ME } from '../../lib/aws/ssm/documents/manager-machine.ts';
import { createCertificate } from '../../support/certificate.ts';
import {
  describeOutcome,
  hostOfCase,
  OTHER_LISTENER_PORT,
  REDIRECT_CASES,
  serveRedirectCases,
} from '../../support/redirect-cases.ts';

const AT = '2026-01-05T12:00:00Z';

/**
 * Runs the document with a service for each set of labels. A service with the label `idle` has no task. `port` takes the
 * place of 443.
 */
async function visited(
  port: number | Record<number, number>,
  labels: readonly Record<string, string>[],
  now = Date.now(),
  sites = '443,80',
) {
  const services = labels.map((own, index) => {
    const Labels = Object.fromEntries(Object.entries(own).map(([name, value]) => [`everswarm.${name}`, value]));
    const Spec = { Name: `s${index}`, Labels, TaskTemplate: {}, Mode: { Replicated: { Replicas: 1 } } };
    const Ports = [{ Protocol: 'tcp', PublishMode: 'ingress', TargetPort: 80, PublishedPort: 30_000 }];
    return { ID: Spec.Name, UpdatedAt: AT, Spec, Endpoint: { Ports } };
  });
  const running = services.filter(({ Spec }) => !('everswarm.idle' in Spec.Labels));
  const tasks = running.map(({ ID }) => ({
    ...{ ServiceID: ID, Version: { Index: 1 }, Spec: {}, CreatedAt: AT, UpdatedAt: AT, Slot: 1, NodeID: 'n' },
    ...{ DesiredState: 'running', Status: { State: 'running' } },
  }));
  const nodes = [{ ID: 'n', Spec: {}, Status: { State: 'ready' }, ManagerStatus: { Addr: '127.0.0.1:2377' } }];
  const made = await StubMachine.create();
  await made.serveEngine();
  for (const [name, list] of Object.entries({ services, tasks, nodes })) await made.put(name, JSON.stringify(list));
  await made.stub('systemctl', 'echo active');
  await made.stub(
    'curl',
    `case "$*" in */api/token*) echo token ;; */instance-id*) echo ${ME} ;; */_ping*) echo -n OK ;;
      */tasks) cat tasks ;; */nodes) cat nodes ;; */services) cat services ;; esac`,
  );
  const asked = sites === 'https' ? 30_000 : 443;
  const ports = typeof port === 'number' ? { [asked]: port } : port;
  const outside = [
    'import socket, time',
    `time.time = lambda: ${now / 1000}`,
    'connect = socket.create_connection',
    `socket.create_connection = lambda to, seconds: connect((to[0], ${JSON.stringify(ports)}[str(to[1])]), seconds)\n`,
  ];
  const script = documentScript('demo', 'services', made.paths).replace(/^(?=PACKED =)/m, outside.join('\n'));
  const { stdout, stderr } = await made.run(script, { sites });
  const runner = { run: async () => new Map([[ME, { kind: 'finished', exitCode: 0, stdout, stderr } as const]]) };
  const exposedPorts = [{ from: OTHER_LISTENER_PORT, to: OTHER_LISTENER_PORT }];
  const list = await listServices(runner, ME, undefined, { ports: [], exposedPorts, certified: ['former.test'] });
  assert.ok(list.seen, stdout + stderr);
  return list.value.services.flatMap(({ visits = [] }) => visits);
}

it("a manager requests each host at its machine's address", async (test) => {
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout - -subj /CN=x -days 20000';
  const pem = execFileSync('openssl', [...request.split(' '), '-addext', 'subjectAltName=DNS:*.shop.test'], {
    stdio: 'pipe',
  });
  const context = createSecureContext({ key: pem, cert: pem });
  const server = createServer(
    { SNICallback: (name, done) => done(null, name.includes('shop') ? context : undefined) },
    ({ headers, url }, response) => {
      if (url !== '/hangs') response.writeHead(headers.host === 'down.shop.test' ? 503 : 200).end();
    },
  ).listen(0, '127.0.0.1');
  test.after(() => server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;

  const visits = await visited(port, [
    { host: 'WWW.shop.test, down.shop.test,*.shop.test', health: '/up' },
    { host: 'www.shop.test', path: '/api/', health: '/up' },
    { host: 'new.test,former.test,othershop.test' },
    { host: 'a b\r\n,*' },
    { host: 'www.shop.test', health: '/a b' },
    { host: 'slow.shop.test', health: '/hangs' },
  ]);
  const lines = visits.map(({ url, path, answer }) => `${url} ${path} ${answer}`);
  // On a busy computer, the report's deadline comes first.
  assert.match(lines.pop() ?? '', /hangs (silent|unknown)$/);
  assert.deepEqual(lines, [
    'https://www.shop.test/ /up 200',
    'https://down.shop.test/ /up 503',
    'https://*.shop.test/ /up 200',
    'https://www.shop.test/api /api 200',
    'https://new.test/ / uncertified',
    'https://former.test/ / lost',
    'https://othershop.test/ / uncertified',
  ]);
  const { validFrom, validTo } = new X509Certificate(pem);
  assert.deepEqual(visits[0]?.certificate, { startsAt: Date.parse(validFrom), endsAt: Date.parse(validTo) });

  const [forwarded] = await visited(port, [{ host: 'othershop.test', protocol: 'https' }], Date.now(), 'https');
  assert.deepEqual(
    [forwarded?.answer, forwarded?.certificate],
    [200, undefined],
    'the load balancer takes any certificate',
  );

  const one = [{ host: 'www.shop.test' }];
  assert.equal((await visited(port, one, Date.parse(validTo) + 1000))[0]?.answer, 'expired');
  server.close();
  assert.equal((await visited(port, one))[0]?.answer, 'refused');
});

it('a manager sends the request that the load balancer would forward', async (test) => {
  const server = createPlainServer(({ headers, url }, response) => {
    const isSecure = headers['x-forwarded-proto'] === 'https' && headers.host !== 'loop.test';
    response.writeHead(isSecure ? 200 : 301, { location: `https://${headers.host}${url}` }).end();
  }).listen(0, '127.0.0.1');
  test.after(() => server.close());
  await once(server, 'listening');
  const labels: Record<string, string>[] = [
    { host: 'shop.test,loop.test' },
    { 'private-host': 'staging.test' },
    { host: 'closed.test', port: '81' },
  ];
  const visits = await visited((server.address() as AddressInfo).port, labels, Date.now(), 'https');
  assert.deepEqual(
    visits.map(({ url, answer, isLoop }) => `${url} ${isLoop ? 'loops' : answer}`),
    ['https://shop.test/ 200', 'https://loop.test/ loops', 'https://staging.test/ 200'],
  );
});

it('a manager follows redirects as the table of cases says', async () => {
  await using server = await serveRedirectCases();
  const labels = REDIRECT_CASES.flatMap(({ path = '', neighbours = [] }, index) => [
    { host: hostOfCase(index), path },
    // A neighbour without a published port gets no visit of its own.
    ...neighbours.map((one) => ({ host: one.host ?? hostOfCase(index), path: one.path, port: '81' })),
  ]);
  const visits = await visited(server.port, labels, Date.now(), 'https');
  assert.deepEqual(
    REDIRECT_CASES.map(({ what }, index) => {
      const visit = visits.find(({ host }) => host === hostOfCase(index));
      return `${what}: ${visit && describeOutcome(visit)}`;
    }),
    REDIRECT_CASES.map(({ what, outcome }) => `${what}: ${outcome}`),
  );
});

it('a manager follows no redirect to the path of a service that has no task', async (test) => {
  const server = createPlainServer((_, response) => response.writeHead(302, { location: '/auth/form' }).end());
  test.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const labels: Record<string, string>[] = [{ host: 'shop.test' }, { host: 'shop.test', path: '/auth', idle: '' }];
  const visits = await visited((server.address() as AddressInfo).port, labels, Date.now(), 'https');
  assert.deepEqual(visits.map(describeOutcome), ['302']);
});

it("a manager follows redirects between the two ports of the cluster's own proxy", async (test) => {
  const answer: RequestListener = ({ headers: { host, cookie }, url, socket }, response) => {
    const isSecure = 'encrypted' in socket;
    const location = `${isSecure ? 'http' : 'https'}://${host}/`;
    if (host === 'loop.test' || isSecure) response.writeHead(301, { location, 'set-cookie': ['a=1; Secure', 'b=2'] });
    else response.writeHead(url === '/' && cookie === 'b=2' ? 200 : 500);
    response.end();
  };
  const servers = [
    createServer(await createCertificate(['loop.test', 'plain.test'], 30), answer),
    createPlainServer(answer),
  ];
  for (const server of servers) {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    test.after(() => server.close());
  }
  const [secure = 0, plain = 0] = servers.map((server) => (server.address() as AddressInfo).port);
  const labels = [{ host: 'loop.test,plain.test' }];
  assert.deepEqual((await visited({ 443: secure, 80: plain }, labels)).map(describeOutcome), ['loop', '200']);
  assert.deepEqual((await visited(secure, labels, Date.now(), '443')).map(describeOutcome), ['301', '301']);
});

it("a manager asks a service's hosts in turn, and begins with different ones", async (test) => {
  const asked: string[] = [];
  let open = 0;
  const server = createPlainServer(({ headers }, response) => {
    asked.push(headers.host ?? '');
    open += 1;
    setTimeout(() => response.writeHead(open-- > 1 ? 503 : 200).end(), 10);
  }).listen(0, '127.0.0.1');
  test.after(() => server.close());
  await once(server, 'listening');
  const hosts = Array.from({ length: 20 }, (_, index) => `host${index}.test`);
  const firstHosts = new Set<string | undefined>();
  for (let check = 0; check < 8 && firstHosts.size < 2; check++) {
    asked.length = 0;
    const visits = await visited((server.address() as AddressInfo).port, [{ host: hosts.join() }], Date.now(), 'https');
    assert.deepEqual(
      visits.map(({ host, answer }) => [host, answer]),
      hosts.map((host) => [host, 200]),
    );
    assert.ok(visits.every(({ firstAnswerMs }) => firstAnswerMs !== undefined && firstAnswerMs > 0));
    firstHosts.add(asked[0]);
  }
  assert.equal(firstHosts.size, 2);
});
