import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Guest } from './guest.ts';
import { createService } from './manager.ts';

const SERVER = `import socket
listener = socket.create_server(("", 7))
kept = [listener.accept() for _ in range(9)]`;

const CLIENT = `import socket
connection = socket.create_connection(("quiet-server", 7))
print("connected", flush=True)
try: connection.recv(1)
except OSError as error: print(type(error).__name__)`;

/** Needs a manager whose monitor runs. */
export function describeConnections(guest: Guest): void {
  it('ends the connection of an idle client whose server has vanished behind IPVS', async (test) => {
    const options = '--network quiet --stop-signal KILL';
    await guest.run('docker network create --driver overlay quiet');
    await createService(guest, `quiet-server ${options}`, `python3 -c '${SERVER}'`);
    await guest.until('docker ps -qf name=quiet-server | grep .');
    await createService(guest, `quiet-client ${options} --restart-condition on-failure`, `python3 -c '${CLIENT}'`);
    const logs = 'docker logs $(docker ps -lqf name=quiet-client) 2>&1';
    await guest.until(`${logs} | grep connected`);
    const balanced = await guest.run(
      'for one in /run/docker/netns/lb_*; do nsenter -n$one cat /proc/net/ip_vs_conn; done',
    );
    assert.match(balanced, / 0007 ESTABLISHED/);

    const cutAt = await guest.run(`server=$(docker inspect -f '{{.State.Pid}}' $(docker ps -qf name=quiet-server))
      nsenter -t $server -n ip link set eth0 down; kill -KILL $server; date +%s`);
    assert.match(await guest.until(`${logs} | grep Error`), /ConnectionResetError/);
    test.diagnostic(`the connection failed after ${await guest.run(`echo $(($(date +%s) - ${cutAt}))`)} s`);
    await guest.run('test ! -e /run/everswarm/keepalive-failure; docker service rm quiet-server quiet-client');
  });
}
