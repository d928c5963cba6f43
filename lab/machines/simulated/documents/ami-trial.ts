import { crc32 } from 'node:zlib';
import { answers } from '../swarm/client.ts';
import type { ServiceRecord, SwarmState } from '../swarm/log.ts';
import { EXIT, failed, type Outcome, type Script } from './document.ts';
import { listReport, packedReport } from './list-report.ts';

/** `ami-trial`. Simulated machines have no networks, so only their AMI decides what they reach. */
export async function amiTrial(script: Script): Promise<Outcome> {
  const { world, machine, parameter } = script;
  if (parameter('step') === 'places') {
    const [nodeId = '', age = 0] = parameter('candidate').split(':');
    const since = world.clock.now() - Number(age) * 1000;
    return await listReport(script, { name: 'places', timeout: 12_000 }, (state) =>
      [...state.services.values()]
        .filter(({ restart }) => restart !== 'none')
        .map((service) => placesOf(state, service, { nodeId, since })),
    );
  }
  await world.clock.sleep(world.draw(world.timings.read));
  if (machine.engine === undefined || !answers(machine.engine)) return failed(EXIT.other, 'the engine does not answer');
  // Simulated tasks have no sockets, so the report says nothing about them.
  if (parameter('step') === 'listeners') return packedReport(script, 'listeners', []);
  return packedReport(script, 'reach', [`ingress ${machine.launchRequest.flaw === 'drops-vxlan' ? 'cut' : 'ok'}`]);
}

function placesOf(
  state: SwarmState,
  { id, name, mounts, nodeLabels, memoryMiB, crashes = [], rejectedAt }: ServiceRecord,
  candidate: { readonly nodeId: string; readonly since: number },
): string {
  const isHere = ({ nodeId }: { readonly nodeId: string }) => nodeId === candidate.nodeId;
  const own = [...state.tasks.values()].filter((task) => task.serviceId === id && task.state !== 'stopping');
  const running = own.filter((task) => task.state === 'running');
  const rejections = [...(rejectedAt ?? [])].flatMap(([nodeId, times]) => times.map((at) => ({ nodeId, at })));
  const failures = [...crashes, ...rejections].filter(({ at }) => at >= candidate.since);
  const troubled = [...failures, ...own.filter((task) => task.state !== 'running')];
  const nodes = new Set([...troubled.filter(isHere), ...troubled].map(({ nodeId }) => nodeId));
  const version = crc32(JSON.stringify([id, mounts, nodeLabels, memoryMiB]));
  const counts = [running.filter(isHere).length, failures.filter(isHere).length];
  return [name, version.toString(16).padStart(8, '0'), ...counts, ...[...nodes].slice(0, 2)].join(' ');
}
