import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { python } from './resources/python.ts';

const PROGRAM = `
import io
from everswarm import sockets
tables = {"/proc/7/net/tcp": sys.argv[1], "/proc/7/net/tcp6": sys.argv[2]}
sockets.open = lambda path, encoding: io.StringIO(tables[path])
print(json.dumps(list(sockets.listening_sockets(7))))`;

const tableOf = (rows: readonly string[]) => ['sl local_address rem_address st', ...rows].join('\n');
const readSockets = (tcp: readonly string[], tcp6: readonly string[]) => python(PROGRAM, [tcp, tcp6].map(tableOf));

describe("a container's listening sockets", () => {
  it("don't include a connection to another server", async () => {
    const rows = ['0: 00000000:0050 00000000:0000 0A', '1: 0500000A:C350 0600000A:1538 01'];
    assert.deepEqual(await readSockets(rows, []), [{ address: '0.0.0.0', port: 80 }]);
  });

  it('have an IPv4 address if the kernel maps that address into IPv6, as it does for Java', async () => {
    const rows = [`0: ${'0'.repeat(16)}FFFF00000100007F:0050 ${'0'.repeat(32)}:0000 0A`];
    assert.deepEqual(await readSockets([], rows), [{ address: '127.0.0.1', port: 80 }]);
  });
});

const REPORT = `
import io
from everswarm import sockets
from everswarm.reports import listeners
def open_table(path, *_, **__):
    if path != "/proc/7/net/tcp" or len(sys.argv) < 2:
        raise FileNotFoundError(path)
    return io.StringIO(sys.argv[1])
sockets.open = listeners.open = open_table
answers = {
    "/containers/json": [{"Id": "c1", "Labels": {"com.docker.swarm.service.name": "web"}}],
    "/containers/c1/json": {"State": {"Pid": 7}},
}
listeners.read_engine = lambda path, *_, **__: answers[path]
listeners.print_packed = lambda name, lines, most: print(json.dumps(lines))
listeners.main()`;

describe('the report of the services that listen', () => {
  it("counts a service's own port, but not that of Docker's name server", async () => {
    const nameServer = '0: 0B00007F:A001 00000000:0000 0A';
    const ownPort = '1: 00000000:0050 00000000:0000 0A';
    assert.deepEqual(await python(REPORT, [tableOf([nameServer])]), ['web closed']);
    assert.deepEqual(await python(REPORT, [tableOf([nameServer, ownPort])]), ['web open']);
  });

  it('says nothing about a container that has just ended', async () => {
    assert.deepEqual(await python(REPORT, []), []);
  });
});
