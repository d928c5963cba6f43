import { loadSpecAndRecords } from '../../../lib/operate/situation.ts';
import type { Measuring } from '../cluster/measure.ts';
import { StepError } from '../findings.ts';
import { type Checking, runChecks, runStep } from '../needs.ts';
import { runningMachines } from '../service/machines.ts';
import type { PlainServices } from '../service/plain.ts';
import { checkAddress } from './address.ts';
import { type Balancing, visit } from './balancing.ts';
import { checkDrained } from './drained.ts';
import { checkRules } from './rules.ts';
import { checkTargets } from './targets.ts';

/** Checks the load balancer: its rules alone, and then with the plain services. */
export async function checkBalancer(plain: PlainServices, run: Measuring & Checking): Promise<void> {
  const { findings, tell } = run;
  await runChecks(run, ['rule-hosts'], async () => checkRules({ ...run, ingress: await readIngress(run) }, findings));
  await runStep(run, 'balancer-name', async () => {
    tell('load balancer: giving a service an address');
    await plain.deploy('caller', { hasAddress: true });
    // AWS's health checks pass now, even if this computer can't reach the load balancer.
    findings.markUsable('balancer-name');
    return checkAddress(await readBalancing(run));
  });
  await Promise.all([
    runChecks(run, ['drained-manager'], async () => checkDrained(await readBalancing(run), findings)),
    runChecks(run, ['registered-target', 'deregistered-target', 'draining-target'], async () => {
      tell('load balancer: registering and deregistering a manager');
      await checkTargets(await readBalancing(run), findings);
    }),
  ]);
}

async function readIngress({ operator }: Measuring): Promise<Balancing['ingress']> {
  const { ingress } = (await loadSpecAndRecords(operator)).committed.deployment;
  if (!ingress) throw new StepError('the cluster has no load balancer');
  return ingress;
}

async function readBalancing(measuring: Measuring): Promise<Balancing> {
  const ingress = await readIngress(measuring);
  const managers = await runningMachines(measuring.operator, 'managers');
  // Checks that run at the same time must agree on which manager is drained.
  const [first, second, third] = managers.toSorted((a, b) => a.privateIp.localeCompare(b.privateIp));
  if (!(first && second && third)) throw new StepError(`only ${managers.length} of 3 managers run`);
  return { ...measuring, ingress, visit: (path) => visit(ingress, path), managers: [first, second, third] };
}
