import { answers } from '../swarm/client.ts';
import { machineFaultOf, VXLAN_ID } from '../swarm/start-faults.ts';
import { EXIT, failed, type Outcome, type Script } from './document.ts';

const CONTAINER = { runtime: 'failed', vxlan: 'started', hidden: 'started', hang: 'hangs', overload: 'unknown' };

/** `start-trial` */
export async function startTrial({ world, machine }: Script): Promise<Outcome> {
  await world.clock.sleep(world.draw(world.timings.startTask));
  const { engine } = machine;
  if (engine === undefined || !answers(engine)) return failed(EXIT.other, 'the engine does not answer');
  const fault = machineFaultOf(world, engine);
  const report = [
    'everswarm-start-trial 1',
    `instance ${engine.instanceId}`,
    `tasks ${engine.containers.size}`,
    ...(fault === 'vxlan' ? [`leftovers ${VXLAN_ID}`] : []),
    `container ${fault === undefined ? 'started' : CONTAINER[fault]}`,
    'end',
  ];
  return { exitCode: EXIT.done, stdout: `${report.join('\n')}\n`, stderr: '' };
}
