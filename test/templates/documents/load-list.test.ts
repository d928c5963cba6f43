import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { documentScript } from '../../../lib/aws/ssm/documents/documents.ts';
import { parseLoadReport } from '../../../lib/controller/observe/reports/load-report.ts';
import { StubMachine } from '../../lib/aws/machine.ts';
import { idOf, ME } from '../../lib/aws/ssm/documents/manager-machine.ts';

const GIB = 2 ** 30;

interface Shown {
  readonly tasks: readonly object[];
  readonly services: readonly object[];
}

async function manager({ tasks, services }: Shown): Promise<StubMachine> {
  const made = await StubMachine.create();
  await made.serveEngine();
  // A machine's memory is rounded down, and a task's up.
  const node = { ID: 'n1', Description: { Resources: { NanoCPUs: 2e9, MemoryBytes: 4 * GIB + 1 } } };
  await made.put('nodes', JSON.stringify([node]));
  await made.put('tasks', JSON.stringify(tasks));
  await made.put('services', JSON.stringify(services));
  await made.put('unit', 'active');
  await made.stub('systemctl', 'cat unit');
  await made.stub(
    'curl',
    `case "$*" in
      */api/token*) echo token ;; */instance-id*) echo ${ME} ;; */_ping*) echo -n OK ;;
      */tasks*) cat tasks ;; */nodes*) cat nodes ;; */services*) cat services ;;
    esac`,
  );
  return made;
}

async function loadsOf(made: StubMachine) {
  const { stdout, stderr } = await made.run(documentScript('demo', 'loads', made.paths));
  const loads = parseLoadReport(stdout, ME);
  assert.ok(loads !== undefined, stdout + stderr);
  return loads;
}

/** A task as the engine's API lists it: https://docs.docker.com/reference/api/engine/version/v1.47/#tag/Task */
const task = (ServiceID: string, NodeID?: string, Status: object = { State: 'running', Message: 'started' }) => ({
  ID: 'x',
  Version: { Index: 1 },
  Spec: { ContainerSpec: { Image: 'web', Env: ['A="},{"ID":"'] } },
  ServiceID,
  Slot: 1,
  ...(NodeID && { NodeID }),
  Status: { Timestamp: '2026-01-05T10:00:00Z', ...Status },
});

const service = (ID: string, Spec: object = {}) => ({
  ID,
  Spec: { Name: `shop_${ID.slice(-5)}`, Mode: { Replicated: {} }, TaskTemplate: {}, ...Spec },
});

const PENDING = { State: 'pending', Message: 'pending task scheduling' };
const REFUSAL = 'no suitable node (insufficient resources on 1 node)';

describe("a manager's list of loads", () => {
  it('has what machines have, what services reserve, and tasks without a place', async () => {
    const web = service('s1', {
      Name: 'web',
      TaskTemplate: {
        Resources: { Reservations: { NanoCPUs: 250_000_000, MemoryBytes: GIB - 1 } },
        Placement: {
          Constraints: ['node.labels.zone==a'],
          MaxReplicas: 2,
          Platforms: [{ Architecture: 'amd64', OS: 'linux' }],
        },
      },
      EndpointSpec: {
        Ports: [
          { Protocol: 'tcp', TargetPort: 80, PublishedPort: 8080, PublishMode: 'host' },
          { Protocol: 'tcp', TargetPort: 80, PublishedPort: 80, PublishMode: 'ingress' },
        ],
      },
    });
    const agent = service('s2', {
      Name: 'agent',
      Mode: { Global: {} },
      TaskTemplate: { Placement: { Platforms: [{ OS: 'linux' }] } },
    });
    await using made = await manager({
      tasks: [
        ...[task('s1', 'n1'), task('s1', 'n1'), task('s2', 'n1')],
        ...[task('s1', undefined, PENDING), task('s1', undefined, { ...PENDING, Err: REFUSAL })],
        task('s1', 'n1', { State: 'complete', Message: 'finished' }),
      ],
      services: [agent, web, service('stopped')],
    });
    assert.deepEqual(await loadsOf(made), {
      machines: [{ nodeId: 'n1', resources: { cpus: 2000, memoryMiB: 4096 } }],
      services: [
        {
          ...{ id: 's2', name: 'agent', mode: 'global', reserved: { cpus: 0, memoryMiB: 0 } },
          ...{ constraints: [], mostPerNode: undefined, hostPorts: [], architectures: [] },
          tasks: [{ nodeId: 'n1', count: 1 }],
        },
        {
          ...{ id: 's1', name: 'web', mode: 'replicated', reserved: { cpus: 250, memoryMiB: 1024 } },
          ...{
            constraints: ['node.labels.zone==a'],
            mostPerNode: 2,
            hostPorts: ['tcp/8080'],
            architectures: ['x86_64'],
          },
          tasks: [
            { nodeId: undefined, count: 1 },
            { nodeId: undefined, count: 1, refusal: REFUSAL },
            { nodeId: 'n1', count: 2 },
          ],
        },
      ],
      isCut: false,
    });
  });

  it('is empty in a Swarm without services', async () => {
    await using made = await manager({ tasks: [], services: [] });
    assert.deepEqual((await loadsOf(made)).services, []);
  });

  for (const [count, isCut] of [
    [300, false],
    [900, true],
  ] as const) {
    it(`${isCut ? 'is marked as cut' : 'is whole'} with ${count} services, and unplaced ones come first`, async () => {
      const ids = Array.from({ length: count }, (_, at) => idOf(100 + at));
      const nodesOf = (id: string) => [...id.slice(-3)].map((digit) => idOf(Number.parseInt(digit, 36) % 20));
      const tasks = ids.flatMap((id) => nodesOf(id).map((node) => task(id, node)));
      const last = idOf(99 + count);
      await using made = await manager({
        tasks: [...tasks, task(last, undefined, { ...PENDING, Err: REFUSAL })],
        services: ids.map((id) => service(id)),
      });
      const loads = await loadsOf(made);
      assert.deepEqual([loads.isCut, loads.services.length < count, loads.services[0]?.id], [isCut, isCut, last]);
    });
  }
});
