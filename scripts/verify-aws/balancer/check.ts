import { loadMemory } from '../../../lib/operate/situation.ts';
import type { Findings } from '../findings.ts';
import { runningMachines } from '../service/machines.ts';
import { checkAddress } from './address.ts';
import type { Balancing } from './balancing.ts';
import { checkDrained } from './drained.ts';
import { checkRules } from './rules.ts';
import { checkTargets } from './targets.ts';

/** Checks the load balancer with the run's service, which must run already. Needs all managers. */
export async function checkBalancer(
  asking: Omit<Balancing, 'ingress' | 'client' | 'managers'>,
  findings: Findings,
  tell: (line: string) => void,
): Promise<void> {
  if (findings.checks.get('published-port')?.holds !== true) return;
  await findings.experiment('the load balancer', async () => {
    const { operator } = asking;
    const { ingress } = (await loadMemory(operator)).committed.deployment;
    const [client] = await runningMachines(operator, 'workers');
    const [first, second, third] = await runningMachines(operator, 'managers');
    if (!(ingress && client && first && second && third)) return;
    const balancing: Balancing = { ...asking, ingress, client, managers: [first, second, third] };
    tell('load balancer: giving the service an address');
    await findings.experiment('the address of a service', () => checkAddress(balancing, findings));
    await findings.experiment('unusual rules', () => checkRules(balancing, findings));
    tell('load balancer: draining a manager, registering and deregistering another one');
    await Promise.all([
      findings.experiment('a drained manager', () => checkDrained(balancing, findings)),
      findings.experiment('a new and a deregistered target', () => checkTargets(balancing, findings)),
    ]);
  });
}
