import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { documentScript } from '../../../lib/aws/ssm/documents/documents.ts';
import { parseAddressReport } from '../../../lib/controller/observe/addresses.ts';
import { StubMachine } from '../../lib/aws/machine.ts';
import { ME } from '../../lib/aws/ssm/documents/manager-machine.ts';

const port = (TargetPort: number, change = {}) => ({
  Protocol: 'tcp',
  TargetPort,
  PublishedPort: 29_921 + TargetPort,
  PublishMode: 'ingress',
  ...change,
});

/** A service in the engine's list. */
function listed(id: string, labels: Readonly<Record<string, string>>, Ports = [port(80)]) {
  return {
    ID: id,
    CreatedAt: '2026-01-05T10:00:00.123456789Z',
    Spec: { Name: id, Labels: labels },
    Endpoint: { Ports },
  };
}

async function manager(services: readonly object[]): Promise<StubMachine> {
  const made = await StubMachine.create();
  await made.serveEngine();
  await made.put('services', JSON.stringify(services));
  await made.put('unit', 'active');
  await made.stub('systemctl', 'cat unit');
  await made.stub(
    'curl',
    `case "$*" in
      */api/token*) echo token ;; */instance-id*) echo ${ME} ;; */_ping*) echo -n OK ;; */services*) cat services ;;
    esac`,
  );
  return made;
}

const run = (made: StubMachine) => made.run(documentScript('demo', 'addresses', made.paths));

async function listOf(made: StubMachine) {
  const { stdout, stderr } = await run(made);
  const list = parseAddressReport(stdout, ME);
  assert.ok(list !== undefined, stdout + stderr);
  return list;
}

describe("a manager's list of addresses", () => {
  it('has a private host, and tells an empty key from none', async () => {
    await using made = await manager([
      listed('web', { 'everswarm.private-host': 'a.example.com', 'everswarm.key': '' }),
    ]);
    const { host, privateHost, key, allow } = (await listOf(made)).addressed?.[0]?.labels ?? assert.fail();
    assert.deepEqual([host, privateHost, key, allow], ['', 'a.example.com', '', undefined]);
  });

  it("has the paths for the load balancer's check", async () => {
    await using made = await manager([
      listed('web', { 'everswarm.host': '*', 'everswarm.balancer-check': '/a', 'everswarm.derived-check': '/b' }),
    ]);
    const { balancerCheck, derivedCheck } = (await listOf(made)).addressed?.[0]?.labels ?? assert.fail();
    assert.deepEqual([balancerCheck, derivedCheck], ['/a', '/b']);
  });

  it('has the services with a host, with labels and ports', async () => {
    const services = [
      listed('web', { 'everswarm.host': 'web.example.com', 'everswarm.path': '/api', 'everswarm.port': '80' }),
      listed('db', { 'everswarm.drain': 'start-first' }),
    ];
    await using made = await manager(services);
    assert.deepEqual(await listOf(made), {
      addressed: [
        {
          id: 'web',
          name: 'web',
          createdAt: Date.UTC(2026, 0, 5, 10),
          labels: { host: 'web.example.com', path: '/api', port: '80', health: '', protocol: '' },
          ports: [{ target: 80, published: 30_001, mode: 'ingress' }],
        },
      ],
      isCut: false,
    });
  });

  it('has the first eight published TCP ports, and the chosen one', async () => {
    const ports = Array.from({ length: 20 }, (_, at) => port(at + 1));
    const useless = [port(53, { Protocol: 'udp' }), port(54, { PublishedPort: undefined })];
    await using made = await manager([
      listed('web', { 'everswarm.host': 'a.example.com', 'everswarm.port': '17' }, [...useless, ...ports]),
    ]);
    const [web] = (await listOf(made)).addressed;
    assert.deepEqual(
      web?.ports.map(({ target }) => target),
      [1, 2, 3, 4, 5, 6, 7, 8, 17],
    );
  });

  it('has a service whose containers have the label, but none that only had it before', async () => {
    const Labels = { 'everswarm.host': 'web.example.com' };
    await using made = await manager([
      { ...listed('misplaced', {}), Spec: { Name: 'misplaced', TaskTemplate: { ContainerSpec: { Labels } } } },
      { ...listed('former', {}), PreviousSpec: { Labels } },
    ]);
    assert.deepEqual(
      (await listOf(made)).addressed.map(({ name, labels }) => [name, labels.host]),
      [['misplaced', '']],
    );
  });

  it('is empty if no service has a label', async () => {
    await using made = await manager([listed('db', {})]);
    assert.deepEqual(await listOf(made), { addressed: [], isCut: false });
    await made.put('services', '[]');
    assert.deepEqual(await listOf(made), { addressed: [], isCut: false });
  });

  it('keeps texts with quotes, commands and megabytes as text', async () => {
    const host = `"$(touch pwned)\`touch pwned\`\n'},{"ID":"no"\\ $L{{.ID}}`;
    const services = [listed('odd', { 'everswarm.host': host }), listed('big', { 'everswarm.host': 'a'.repeat(2e6) })];
    await using made = await manager(services);
    assert.deepEqual(
      (await listOf(made)).addressed.map(({ labels }) => labels.host),
      [host.replace('\n', ' '), '(2000000 characters)'],
    );
    await assert.rejects(made.read('pwned'), { code: 'ENOENT' });
  });

  it('says that it lacks services if they would make the report too long', async () => {
    const ids = Array.from({ length: 2000 }, () => crypto.randomUUID().replaceAll('-', '').slice(0, 25));
    const services = ids.map((id) => listed(id, { 'everswarm.host': id }));
    await using made = await manager(services);
    const { stdout } = await run(made);
    assert.ok(stdout.length < 24_000);
    const list = parseAddressReport(stdout, ME);
    assert.ok(list?.isCut && list.addressed.length > 300);
  });

  it('is missing if the engine does not list its services, is stopped, or another machine answers', async () => {
    await using made = await manager([listed('web', { 'everswarm.host': 'web.example.com' })]);
    assert.equal(parseAddressReport((await run(made)).stdout, 'i-0000000b'), undefined);
    await made.put('services', 'not JSON');
    assert.match((await run(made)).stderr, /^everswarm: 1 the engine does not list its services/);
    await made.put('calls', '');
    await made.put('unit', 'inactive');
    assert.equal((await run(made)).code, 1);
    assert.ok((await made.calls()).every((call) => !call.includes('localhost')));
  });
});
