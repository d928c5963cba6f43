import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { documentScript } from '../../../lib/aws/ssm/documents/documents.ts';
import { parseLookups, parseNetworkReport } from '../../../lib/controller/observe/reports/network-report.ts';
import { ME, manager } from '../../lib/aws/ssm/documents/manager-machine.ts';

const TEMPLATES = fileURLToPath(new URL('../../../templates', import.meta.url));

/** test/e2e/network.long.test.ts runs the program on real machines. */
describe('the program for the network between tasks', () => {
  const directory = mkdtempSync(join(tmpdir(), 'everswarm-network-'));
  after(() => rmSync(directory, { recursive: true }));

  /** Runs Python code that can use the program as `network`, with an engine that gives these answers by path. */
  function python(code: string, answers: unknown = {}, step = 'check', lookups = ''): string {
    const load = `
import json, sys
sys.argv = ['network.py', '', '${directory}/netns', '${directory}/memory', '${step}', '${lookups}']
from everswarm.network import forwarding, main as network, names
answers = json.load(sys.stdin)
names.read_engine = forwarding.read_engine = lambda path, seconds, **query: answers[path]
`;
    return execFileSync('python3', ['-B', '-c', `${load}${code}`], {
      cwd: TEMPLATES,
      input: JSON.stringify(answers),
    }).toString();
  }

  const task = (service: string, node: string, networks: Readonly<Record<string, string>>, state = 'running') => ({
    ServiceID: service,
    NodeID: node,
    Status: { State: state, Timestamp: '2026-01-01T00:00:00Z' },
    NetworksAttachments: Object.entries(networks).map(([id, address]) => ({
      Network: { ID: id },
      Addresses: [`${address}/24`],
    })),
  });
  const ENGINE = {
    '/services': ['web', 'db', 'cache'].map((name) => ({ ID: `${name}-id`, Spec: { Name: name, Mode: {} } })),
    '/networks': [
      { Id: 'in', Name: 'ingress', Ingress: true },
      { Id: 'a', Name: 'front' },
      { Id: 'b', Name: 'back' },
    ],
    '/tasks': [
      task('web-id', 'n1', { in: '10.0.0.5', a: '10.0.1.5' }),
      task('web-id', 'n2', { a: '10.0.1.6' }),
      task('web-id', 'n3', { a: '10.0.1.7' }, 'starting'),
      task('db-id', 'n1', { b: '10.0.2.5', a: '10.0.1.8' }),
      task('cache-id', 'n1', { a: '10.0.1.9' }),
      task('gone-id', 'n1', { b: '10.0.2.9' }),
    ],
  };

  it('looks up two services of each network, those on the most machines first', () => {
    assert.deepEqual(JSON.parse(python('print(json.dumps(network.choose_lookups()))', ENGINE)), [
      ['a', 'web.front', ['10.0.1.5', '10.0.1.6']],
      ['a', 'cache.front', ['10.0.1.9']],
      ['b', 'db.back', ['10.0.2.5']],
    ]);
  });

  it('passes the lookups on in a form that the controller accepts', () => {
    const printed = python('network.main()', ENGINE, 'list');
    const lookups = parseLookups(`everswarm-network 1\ninstance i-0000000a\n${printed}end\n`, 'i-0000000a') ?? '';
    const read = python('print(len(network.unpack(network.LOOKUPS)))', {}, 'check', lookups);
    assert.equal(read.trim(), '3');
  });

  it('reads addresses from DNS answers, also with compressed names and other records', () => {
    const code = `
import struct
name = names.query('tasks.web')[12:-4]
record = lambda kind, data: b'\\xc0\\x0c' + struct.pack('>2HIH', kind, 1, 600, len(data)) + data
answer = struct.pack('>6H', 1, 0x8180, 1, 3, 0, 0) + name + struct.pack('>2H', 1, 1)
answer += record(1, bytes([10, 0, 1, 5])) + record(5, name) + record(1, bytes([10, 0, 1, 6]))
print(json.dumps(sorted(names.addresses_in(answer))))`;
    assert.deepEqual(JSON.parse(python(code)), ['10.0.1.5', '10.0.1.6']);
  });

  it('reports missing tasks and ended ones, and since when', () => {
    const code = `
import time
network.lost_entries = lambda _: []
names.networks_here = lambda: {'a': 'container'}
found = {'tasks.web.front': {'10.0.1.5', '10.0.1.99'}}
names.resolve = lambda _, name: found[name]
for address in (['10.0.1.5', '10.0.1.6'], ['10.0.1.5'], ['10.0.1.5', '10.0.1.99']):
    network.LOOKUPS = network.pack([['a', 'web.front', address], ['elsewhere', 'db.back', ['10.0.2.5']]])
    network.main()
    clock = time.monotonic() + 42
    network.time.monotonic = lambda: clock`;
    const [, first, , second, , third] = python(code).split('\n');
    assert.deepEqual(
      [first, second?.replace(/4[23]/, '42'), third],
      [
        'names wrong 0 1 of 2 tasks of web.front are missing',
        'names wrong 42 1 ended tasks of web.front are listed',
        'names ok 1',
      ],
    );
  });

  it('finds the only machine whose load balancer has no entry', () => {
    const code = `
lost = forwarding.Lost('/netns/1-abc', {'dst': '10.0.1.2', 'lladdr': 'mac', 'dev': 'vxlan0'}, None, given)
print(json.dumps([machine for _, machine in network.with_machines([lost])]))`;
    const engine = {
      '/info': { Swarm: { NodeAddr: '10.42.0.10' } },
      '/networks/abc': {
        Services: { web: { Tasks: [{ EndpointIP: '10.0.1.5', Info: { 'Host IP': '10.42.0.11' } }] } },
        Peers: [10, 11, 12].map((last) => ({ IP: `10.42.0.${last}` })),
      },
    };
    const found = (lasting: Readonly<Record<string, string>>) =>
      JSON.parse(python(`given = ${JSON.stringify(lasting)}${code}`, engine));
    assert.deepEqual(found({ '10.0.1.5': '10.42.0.11', '10.0.1.3': '10.42.0.12' }), ['10.42.0.11']);
    assert.deepEqual(found({ '10.0.1.5': '10.42.0.11' }), [null], 'two machines are possible');
  });

  it('writes only entries that have been missing for long, and counts those whose machine is unknown', () => {
    const code = `
import time
neighbour = lambda address: {'dst': address, 'lladdr': 'mac ' + address, 'dev': 'vxlan0'}
lost = [forwarding.Lost('/netns/1-abc', neighbour(address), learned, {'10.0.1.4': '10.42.0.13'}) for address, learned in
        (('10.0.1.5', None), ('10.0.1.2', '10.42.0.11'), ('10.0.1.3', '6.6.6.6'))]
network.lost_entries = lambda _: lost
network.check_names = lambda _: (0, None)
written = []
forwarding.subprocess.run = lambda words, **_: written.append(words[-3]) or type('Ended', (), {'returncode': 0})
network.main()
clock = time.monotonic() + network.LASTING
network.time.monotonic = lambda: clock
network.main()
network.STEP = 'repair'
network.main()
print(json.dumps(written))`;
    const engine = {
      '/info': { Swarm: { NodeAddr: '10.42.0.10' } },
      '/networks/abc': {
        Services: { web: { Tasks: [{ EndpointIP: '10.0.1.5', Info: { 'Host IP': '10.42.0.12' } }] } },
        Peers: [10, 11, 12, 13].map((last) => ({ IP: `10.42.0.${last}` })),
      },
    };
    assert.deepEqual(python(code, engine).trim().split('\n'), [
      'forwarding 0 0',
      'names ok 0',
      'forwarding 2 1',
      'names ok 0',
      'wrote 2 of 3 lost forwarding entries',
      '["10.42.0.12", "10.42.0.11"]',
    ]);
  });
});

describe('the report about the network', () => {
  const report = (...lines: readonly string[]) =>
    parseNetworkReport(['everswarm-network 1', 'instance i-0000000a', ...lines, 'end', ''].join('\n'), 'i-0000000a');

  it('has the space of the disks, as the script prints it', async () => {
    await using made = await manager(3);
    await made.stub('python3', `printf 'forwarding 0 0\\nnames ok 0\\n'`);
    await made.stub('df', `echo Title; case "$*" in *' /') echo 1 7 2 3 /none ;; *) echo 90 10 4 5 /none ;; esac`);
    const script = documentScript('demo', 'network', made.paths).replace('{{ step }}', 'check');
    const { stdout } = await made.run(script);
    assert.deepEqual(parseNetworkReport(stdout, ME)?.space, {
      usedBytes: 90,
      freeBytes: 10,
      rootFreeBytes: 7,
      fileSystem: { usedInodes: 4, freeInodes: 5 },
      rootFileSystem: { usedInodes: 2, freeInodes: 3 },
    });
  });

  it('gives what is wrong', () => {
    assert.deepEqual(report('forwarding 2 1', 'names wrong 42 1 of 2 tasks of web.front are missing'), {
      lostEntries: 2,
      hopelessEntries: 1,
      wrongNames: { lastFor: 42_000, what: '1 of 2 tasks of web.front are missing' },
    });
    assert.equal(report('forwarding 0 0', 'names ok 3')?.wrongNames, undefined);
  });

  it('is nothing if it was cut off, forged or comes from another machine', () => {
    assert.equal(report('forwarding 0 0'), undefined);
    assert.equal(report('forwarding 0 0 0', 'names ok 3'), undefined);
    assert.equal(report('forwarding 0 -1', 'names ok 3'), undefined);
    assert.equal(parseNetworkReport('everswarm-network 1\ninstance i-0000000b\nend\n', 'i-0000000a'), undefined);
    assert.equal(
      parseLookups('everswarm-network 1\ninstance i-0000000a\nlookups $(id)\nend\n', 'i-0000000a'),
      undefined,
    );
  });
});
