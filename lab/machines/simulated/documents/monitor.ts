import { answers } from '../swarm/client.ts';
import { machineFaultOf } from '../swarm/start-faults.ts';
import { EXIT, failed, type Outcome, type Script } from './document.ts';
import { packedReport } from './list-report.ts';

/** `monitor`. A simulated machine never lacks memory or disk space, so only a silent Docker is reported. */
export async function monitor(script: Script): Promise<Outcome> {
  const { engine } = script.machine;
  if (engine === undefined || !answers(engine)) return failed(EXIT.other, 'the engine does not run');
  const fault = machineFaultOf(script.world, engine);
  const isSilent = fault === 'hang' || fault === 'overload';
  return packedReport(script, 'findings', isSilent ? [JSON.stringify({ kind: 'silent-engine' })] : []);
}
