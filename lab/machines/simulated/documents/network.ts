import { answers } from '../swarm/client.ts';
import { done, EXIT, failed, type Outcome, type Script } from './document.ts';
import { growableLine, spaceLine } from './probe.ts';

/** What a simulated manager says. Simulated machines have no networks, so only the faults decide what is wrong. */
const LOOKUPS = 'eNqLjgUAARUAuQ==';

/** `network` */
export async function network({ world, machine, parameter, text }: Script): Promise<Outcome> {
  await world.clock.sleep(world.draw(world.timings.read));
  const { engine } = machine;
  if (engine === undefined || !answers(engine)) return failed(EXIT.other, 'the engine does not answer');
  const { lostEntries, namesWrongFrom, namesWrongUntil } = machine.tasksNetwork;
  const now = world.clock.now();
  const wrong = `names wrong ${Math.floor((now - namesWrongFrom) / 1000)} 1 of 2 tasks of web are missing`;
  // A released controller refuses a report with lines that its own script doesn't print.
  const space = text.includes('root_free') ? [spaceLine(machine, text), ...growableLine(machine, text)] : [];
  const found =
    parameter('step') === 'list'
      ? [`lookups ${LOOKUPS}`]
      : [`forwarding ${lostEntries} 0`, now < namesWrongUntil ? wrong : 'names ok 2', ...space];
  const lines = ['everswarm-network 1', `instance ${machine.launchRequest.instanceId}`, ...found, 'end'];
  return { exitCode: EXIT.done, stdout: `${lines.join('\n')}\n`, stderr: '' };
}

/** `network-repair` */
export async function networkRepair({ world, machine }: Script): Promise<Outcome> {
  await world.clock.sleep(world.draw(world.timings.read));
  const { lostEntries } = machine.tasksNetwork;
  machine.tasksNetwork.lostEntries = 0;
  return done(`wrote ${lostEntries} of ${lostEntries} lost forwarding entries`);
}
