import type { Findings } from '../findings.ts';
import { type Asking, runningMachines, runScript } from './machines.ts';
import { SERVICE } from './script.ts';

/** Reads one of Docker's settings for IPVS on each machine. Without it, a connection to a dead task hangs. */
export async function checkIpvs(asking: Asking, findings: Findings): Promise<void> {
  const values: string[] = [];
  for (const { id } of await runningMachines(asking.operator)) {
    const { output, refusal } = await runScript(asking, id, SERVICE.readIpvs);
    values.push(refusal === undefined ? output : `unreadable (${refusal.trim()})`);
  }
  const found = [...Map.groupBy(values, (value) => value)].map(([value, all]) => `${value} on ${all.length}`);
  const holds = values.length > 0 && values.every((value) => value === '1');
  findings.check('ipvs-settings', holds, `\`expire_nodest_conn\` is ${found.join(', ')} of ${values.length} machines`);
}
