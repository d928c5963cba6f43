import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { variants } from '../support/variants.ts';
import { MANAGER, type SmallSwarm, sharedSwarm, WORKER } from './small-swarm.ts';

/** Each task answers with its own name. */
const SERVER = 'hostname > /tmp/index.html; exec httpd -f -p 80 -h /tmp';
const CREATE = `
docker network create --driver overlay app
docker service create --quiet --network app --name client --constraint node.role==worker busybox:latest sleep 1000000
docker service create --quiet --network app --replicas 2 --name web --publish 8080:80 --stop-grace-period 3s \\
  --constraint node.role==worker busybox:latest sh -c '${SERVER}'`;

/**
 * Shell commands that call the service once from the worker, which has all tasks: by its name and virtual address in a
 * container, and through its published port on the manager, which has no task and so only the ingress network.
 */
const CALLS = {
  'by its name':
    `docker exec "$(docker ps --quiet --filter name=client)" ` +
    `sh -c 'printf "GET / HTTP/1.0\\r\\n\\r\\n" | nc -w 3 web 80 | tail -n 1'`,
  'through a published port of another machine': `curl --silent --max-time 3 http://${MANAGER}:8080`,
} as const;

const createDatabase = (network: string) => `
docker network create --driver overlay ${network}
docker service create --quiet --network ${network} --name ${network}-db --constraint node.role==manager --init \\
  busybox:latest nc -ll -p 5432 -e echo connected`;
/** The migration tries only once to reach its database. A worker doesn't have the network until the migration comes. */
const createMigration = (network: string, role: 'manager' | 'worker') => `
docker service create --detach --network ${network} --name migrate-${network} --constraint node.role==${role} \\
  --restart-condition none busybox:latest nc ${network}-db 5432`;
const FIND_MIGRATION = 'docker ps --all --quiet --filter name=migrate';
const READ_MIGRATION = `
until ${FIND_MIGRATION} --filter status=exited | grep -q .; do sleep 0.2; done
docker logs "$(${FIND_MIGRATION})" 2>&1`;

/**
 * A manager still lists a network whose last task has left it, and for up to a minute keeps the file of that network's
 * namespace. The engine doesn't know of this copy of such a file, so the file stays for the whole test.
 */
const LEAVE_NAMESPACE_FILE = `
file=/run/docker/netns/lb_$(docker network create --driver overlay left | cut -c 1-9)
touch "$file"
echo "$file"`;

const signalMesh = (signal: string) => `systemctl kill --signal ${signal} everswarm-lab-mesh`;

for (const docker of ['recent', ...variants('oldest', 'newest')] as const)
  describe(`a service on real engines with the ${docker} Docker release`, { skip: await unfitHost() }, () => {
    let swarm: SmallSwarm;

    before(async () => {
      swarm = await sharedSwarm(docker);
      await swarm.succeed(MANAGER, CREATE);
    });

    /** Calls the service until so many tasks have answered. */
    const untilAnswered = (call: string, tasks: number) =>
      swarm.succeed(
        WORKER,
        `until [ "$(for i in {1..${2 * tasks}}; do ${call}; done | grep . | sort -u | wc -l)" = ${tasks} ]; do :; done`,
      );

    for (const [how, call] of Object.entries(CALLS)) {
      it(`is called ${how}, and each new task gets its share`, async () => {
        await untilAnswered(call, 2);
        await swarm.succeed(MANAGER, 'docker service scale --detach web=4');
        await untilAnswered(call, 4);
      });

      it(`is called ${how} without a failure while tasks stop`, async () => {
        const scaled = swarm.succeed(MANAGER, 'sleep 1; docker service scale --detach web=2');
        const running = 'docker ps --quiet --filter name=web';
        const script = `
calls=0 failed=0
call() { calls=$((calls + 1)); [ -n "$(${call})" ] || failed=$((failed + 1)); }
while [ "$(${running} | wc -l)" -gt 2 ]; do call; done
for i in {1..20}; do call; done
echo "$failed of $((calls > 20))"`;
        const [ended] = await Promise.all([swarm.succeed(WORKER, script), scaled]);
        assert.equal(ended, '0 of 1');
      });
    }

    it("is reached by a new container's first connection, even if the lab's mesh is slow", async () => {
      await swarm.succeed(MANAGER, createDatabase('data'));
      await swarm.succeed(WORKER, signalMesh('STOP'));
      try {
        await swarm.succeed(MANAGER, createMigration('data', 'worker'));
        // A connection fails if nobody has answered its ARP requests for three seconds.
        await swarm.succeed(WORKER, `until ${FIND_MIGRATION} | grep -q .; do sleep 0.2; done; sleep 8`);
      } finally {
        await swarm.succeed(WORKER, signalMesh('CONT'));
      }
      assert.equal(await swarm.succeed(WORKER, READ_MIGRATION), 'connected');
    });

    it('is reached on a new network just after another network has left the machine', async () => {
      const file = await swarm.succeed(MANAGER, LEAVE_NAMESPACE_FILE);
      try {
        await swarm.succeed(MANAGER, createDatabase('orders'));
        await swarm.succeed(MANAGER, createMigration('orders', 'manager'));
        assert.equal(await swarm.succeed(MANAGER, READ_MIGRATION), 'connected');
      } finally {
        await swarm.succeed(MANAGER, `rm ${file}`);
      }
    });
  });
