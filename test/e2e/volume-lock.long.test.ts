import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SERVICE } from '../../lib/services/docker/service-spec.ts';
import { LOCK_NAME, LOCK_PORTS, lockPortOf, withLock } from '../../lib/services/swarm/specs/lock-port.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { MANAGER, sharedSwarm } from './small-swarm.ts';

const NOTES = '/var/lib/lock-notes';
const ENGINE = 'curl --silent --show-error --fail --unix-socket /var/run/docker.sock';

/** Its task notes its start and its end. It ends only when the file `go` exists. */
function slowService(Name: string, network: string, Mode = 'vip') {
  const end = `until [ -e /notes/go ]; do sleep 0.1; done; echo end >> /notes/${Name}; exit`;
  const ContainerSpec = {
    Image: 'busybox:latest',
    Args: ['sh', '-c', `trap "${end}" TERM; echo start >> /notes/${Name}; sleep 1d & wait`],
    Mounts: [{ Type: 'bind', Source: NOTES, Target: '/notes' }],
    StopGracePeriod: 300e9,
  };
  const Placement = { Constraints: ['node.role==manager'], MaxReplicas: 1 };
  const EndpointSpec = { Mode, Ports: [] };
  return { Name, TaskTemplate: { ContainerSpec, Placement, Networks: [{ Target: network }] }, EndpointSpec };
}

const LOCKED = {
  'lock-internal': withLock(slowService('lock-internal', 'lock-net', 'dnsrr'), LOCK_PORTS.first),
  'lock-host': withLock(slowService('lock-host', 'host'), LOCK_PORTS.first + 1),
};
const ALL = { ...LOCKED, 'lock-none': slowService('lock-none', 'host') };

describe('the lock of a service with a disk, on real engines', { skip: await unfitHost() }, () => {
  it('holds a task back while that of a removed service still stops', async (context) => {
    const swarm = await sharedSwarm('recent');
    const run = (...lines: readonly string[]) => swarm.succeed(MANAGER, ['set -e', ...lines].join('\n'));
    const until = (check: string) => `until ${check}; do sleep 0.2; done`;
    const started = (name: string, times: number) => until(`[ "$(grep -sc start ${NOTES}/${name})" = ${times} ]`);
    const [names, locked] = [Object.keys(ALL), Object.keys(LOCKED)];
    const create = Object.values(ALL).map(
      (spec) => `${ENGINE} -H 'Content-Type: application/json' -d '${JSON.stringify(spec)}' localhost/services/create`,
    );
    const remove = `docker service rm ${names.join(' ')}`;
    context.after(() => run(`touch ${NOTES}/go`, remove, until('docker network rm lock-net')));
    await run(`mkdir ${NOTES}`, 'docker network create --driver overlay --internal lock-net', ...create);
    await run(...names.map((name) => started(name, 1)));
    await run(remove, ...create, started('lock-none', 2));
    await run(
      ...locked.map((name) => until(`docker service ps --no-trunc ${name} | grep 'host-mode port already in use'`)),
    );
    await run(`touch ${NOTES}/go`, ...locked.map((name) => started(name, 2)));
    for (const name of locked) assert.equal(await run(`cat ${NOTES}/${name}`), 'start\nend\nstart');
    // Lists of ports know the lock by its name.
    const { Spec, Endpoint } = SERVICE.parse(JSON.parse(await run(`${ENGINE} localhost/services/lock-internal`)));
    assert.deepEqual([lockPortOf(Spec), Endpoint?.Ports?.[0]?.Name], [LOCK_PORTS.first, LOCK_NAME]);
  });
});
