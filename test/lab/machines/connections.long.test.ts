import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { renderBoot } from '../../../lib/aws/boot/boot.ts';
import { createSmallSwarm, MANAGER, type SmallSwarm, WORKER } from '../../e2e/small-swarm.ts';
import { committed } from '../../support/cluster.ts';
import { FakeRegion } from './fake-region.ts';
import { unfitHost } from './unfit-host.ts';

const WORKER_ID = 'i-0000000b';
const IN_CLIENT = `nsenter --net=$(docker inspect --format '{{.NetworkSettings.SandboxKey}}' client)`;

/** Holds a connection to an echo server, and writes its port to a file. Sends nothing more until it gets SIGUSR1. */
const IDLE_CLIENT = `import signal, socket, sys
connection = socket.create_connection((sys.argv[1], sys.argv[2]), 2)
connection.send(b"x")
assert connection.recv(1)
signal.signal(signal.SIGUSR1, lambda *_: connection.send(b"x"))
print(connection.getsockname()[1], flush=True)
while True: signal.pause()`;

describe('connections to a real machine that stops', { skip: await unfitHost() }, () => {
  const region = new FakeRegion();
  let swarm: SmallSwarm;
  let clients = 0;
  const onManager = (script: string) => swarm.succeed(MANAGER, script);
  const until = (condition: string) => onManager(`until ${condition}; do sleep 0.2; done`);

  before(async () => {
    const boot = renderBoot({ committed: committed(), group: 'workers' });
    swarm = await createSmallSwarm(`connections-${process.pid}`, region, boot);
    await onManager('docker network create --driver overlay --attachable app');
    for (const [role, ports] of Object.entries({
      worker: '-p 7007:7 -p mode=host,published=7008,target=7',
      manager: '',
    })) {
      const options = `--name on-${role} --constraint node.role==${role} --network app --init ${ports}`;
      await onManager(`docker service create --detach --no-resolve-image ${options} busybox nc -ll -p 7 -e cat`);
    }
    await onManager('docker run --detach --name client --network app busybox sleep 1000000');
  });
  after(() => swarm?.[Symbol.asyncDispose]());

  /** @param enter the command that enters the client's network namespace, if that is not the manager's */
  async function connect(address: string, port: number, enter = '') {
    const unit = `client-${clients++}`;
    const options = `--unit ${unit} -p Restart=on-failure -p RestartSec=1 -p StartLimitIntervalSec=0`;
    const command = `${enter} python3 -c '${IDLE_CLIENT}' ${address} ${port}`;
    await onManager(`systemd-run ${options} -p StandardOutput=file:/run/${unit} -p StandardError=null ${command}`);
    const ownPort = await until(`grep -s . /run/${unit}`);
    const isOpen = `${enter} ss -Htn state established sport ${ownPort} dport ${port} | grep -q .`;
    return {
      assertOpen: () => onManager(isOpen),
      untilClosed: () => until(`! ${isOpen}`),
      send: () => onManager(`systemctl kill --signal USR1 ${unit}`),
    };
  }

  async function connectToService(name: string) {
    const template = `{{(index .Services "${name}").VIP}}`;
    const address = await until(`docker network inspect --verbose --format '${template}' app | grep '^10[.]'`);
    return connect(address, 7, IN_CLIENT);
  }

  async function startWorker(): Promise<void> {
    await swarm.fleet.start(WORKER_ID);
    await region.agentOf(WORKER);
  }

  it('stay open after a power cut, until a client sends to the vanished task and gets a reset', async () => {
    const balanced = [await connectToService('on-worker'), await connect(MANAGER, 7007)];
    const direct = await connect(WORKER, 7008);
    const unrelated = await connectToService('on-manager');

    await swarm.fleet.stop(WORKER_ID, 'kill');
    await until('! docker network inspect --verbose app ingress | grep -q on-worker');
    await direct.assertOpen();

    // Docker removes the virtual address of a service without tasks, so nothing answers until the successor runs.
    await startWorker();
    await connectToService('on-worker');
    await connect(MANAGER, 7007);
    for (const connection of balanced) await connection.assertOpen();

    for (const connection of [unrelated, ...balanced]) await connection.send();
    for (const connection of balanced) await connection.untilClosed();
    await unrelated.assertOpen();
  });

  it('time out, instead of finding no route to a dead machine', async () => {
    await swarm.fleet.stop(WORKER_ID, 'kill');
    const attempt = `ip neigh flush to ${WORKER}; timeout 6 bash -c ': < /dev/tcp/${WORKER}/7008'; echo $?`;
    assert.equal(await onManager(attempt), '124');
  });

  for (const how of ['quick', 'clean'] as const) {
    it(`close in a ${how} stop`, async () => {
      await startWorker();
      const connections = [await connectToService('on-worker'), await connect(WORKER, 7008)];
      await swarm.fleet.stop(WORKER_ID, how);
      for (const connection of connections) await connection.untilClosed();
    });
  }

  for (const ending of ['is forced', 'times out'] as const) {
    it(`stay open if a hanging shutdown ${ending}`, async () => {
      await startWorker();
      await swarm.succeed(WORKER, `systemd-run -p KillSignal=SIGCONT -p TimeoutStopSec=1h busybox nc -ll -p 7 -e cat`);
      const connection = await connect(WORKER, 7);
      const stopped = swarm.fleet.stop(WORKER_ID, 'clean');
      await sleep(1_000);
      if (ending === 'is forced') await swarm.fleet.stop(WORKER_ID, 'kill');
      await stopped;
      await connection.assertOpen();
    });
  }
});
