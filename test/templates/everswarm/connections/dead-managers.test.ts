import assert from 'node:assert/strict';
import { it } from 'node:test';
import { withoutSocketIterators } from '../../../support/computer.ts';
import { python } from '../resources/python.ts';

/** The test has a network namespace of its own, where Linux resends data within milliseconds. */
const STORY = `
import socket, subprocess, time
from everswarm.connections.dead_managers import close_dead_connections
from everswarm.network.namespaces import CLONE_NEWNET, LIBC
assert LIBC.unshare(CLONE_NEWNET) == 0
subprocess.run("ip link set lo up && ip route add local 10.1.0.0/24 dev lo rto_min 1ms", shell=True, check=True)

def connect(address, port):
    with socket.create_server((address, port)) as listener:
        return socket.create_connection((address, port)), listener.accept()[0]

def lose_packets(client, server):
    """A socket with IP_MINTTL 255 drops every packet without an answer."""
    server.setsockopt(socket.IPPROTO_IP, 21, 255)
    client.send(b"data")

def count_resends(client):
    return client.getsockopt(socket.SOL_TCP, socket.TCP_INFO, 3)[2]

pairs = {
    "dead": connect("10.1.0.1", 2377), "otherPort": connect("10.1.0.1", 5432),
    "working": connect("10.1.0.1", 2377), "hiccup": connect("127.0.0.1", 2377),
}
# Linux shows ten resends as "0A". TCP_THIN_LINEAR_TIMEOUTS gets there sooner, because the first pauses don't double.
pairs["otherPort"][0].setsockopt(socket.SOL_TCP, 16, 1)
for name, resends in {"otherPort": 10, "dead": 7, "hiccup": 1}.items():
    lose_packets(*pairs[name])
    while count_resends(pairs[name][0]) < resends:
        time.sleep(0.01)
close_dead_connections()
print(json.dumps([name for name, (client, _) in pairs.items() if client.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)]))
`;

it('closes only a connection to a manager that has long been silent', { skip: withoutSocketIterators() }, async () => {
  assert.deepEqual(await python(STORY, []), ['dead']);
});
