import type { BalancerWorld, Listener } from '../../lab/region/balancer/model.ts';
import type { Region } from '../../lab/region/region.ts';
import { DeploymentError } from '../../lib/aws/deployment-error.ts';
import { awaitAddresses } from '../../lib/infra/custom-resources/cluster/update/await-addresses.ts';
import type { IngressDeployment, IngressSpec } from '../../lib/spec/spec.ts';
import { clientsOver, directCarrier } from './clients.ts';
import type { World } from './world.ts';

const DOMAIN: IngressSpec = { domain: 'example.com', certificate: 'arn:aws:acm:eu-west-1:111122223333:certificate/1' };
const SECURE_HOSTS = ['example.com', '*.example.com'];
/** The construct gives this to its redirect, so that the controller's rules come before it. */
const LAST_PRIORITY = 50_000;

/** The balancer of the simulation carries no requests, so this listener needs no certificate. */
const SECURE_PORT = 443;

/** The listener that should have the controller's rules. */
export function listenerFor({ listeners }: BalancerWorld, ingress: IngressSpec): Listener | undefined {
  return listeners.find(({ port }) => port === (ingress.domain === undefined ? 80 : SECURE_PORT));
}

/** Creates the second listener and the redirect, as `cdk deploy` does. */
export async function addDomain({ internals }: Region, ingress: IngressDeployment): Promise<IngressDeployment> {
  const { balancer: world, balancerOperations: call } = internals;
  const { loadBalancerArn, listenerArn: redirectListenerArn } = ingress;
  await call['CreateListener']?.({
    LoadBalancerArn: loadBalancerArn,
    Port: SECURE_PORT,
    Protocol: 'HTTP',
    DefaultActions: [{ Type: 'fixed-response', FixedResponseConfig: { StatusCode: '404' } }],
  });
  const listener = listenerFor(world, DOMAIN);
  if (listener === undefined) throw new Error('The region has created no second listener.');
  await call['CreateRule']?.({
    ListenerArn: redirectListenerArn,
    Priority: LAST_PRIORITY,
    Conditions: [{ Field: 'path-pattern', PathPatternConfig: { Values: ['*'] } }],
    Actions: [
      { Type: 'redirect', RedirectConfig: { StatusCode: 'HTTP_301', Protocol: 'HTTPS', Port: String(SECURE_PORT) } },
    ],
  });
  return { ...ingress, listenerArn: listener.id, redirectListenerArn, secureHosts: SECURE_HOSTS };
}

/** People give the cluster a domain and take it away again, until the faults end. */
export async function changeDomain(world: World): Promise<void> {
  const { region, clock, timeline, truth } = world;
  const dice = world.dice(16);
  if (truth.spec.ingress === undefined || dice.chance(0.4)) return;
  for (;;) {
    await clock.sleep(dice.within([20_000, 240_000]));
    const { ingress } = (await world.store.load()).committed?.deployment ?? {};
    if (world.calmSince !== undefined || world.removal.begun || ingress === undefined) return;
    if (ingress.redirectListenerArn === undefined) {
      timeline.add('user', 'gives the cluster a domain');
      const secure = await addDomain(region, ingress);
      await world.commit((spec) => ({ ...spec, ingress: DOMAIN }), secure);
    } else {
      timeline.add('user', "takes the cluster's domain away");
      world.addressRules.domainRemoval.begin();
      const { secureHosts: _, redirectListenerArn: listenerArn, ...rest } = ingress;
      await world.commit((spec) => ({ ...spec, ingress: {} }), { ...rest, listenerArn });
      await removeDomain(world, ingress);
      world.addressRules.domainRemoval.end();
    }
  }
}

/** CloudFormation deletes what the new template lacks when the deployment function has answered. Or it rolls back. */
async function removeDomain(world: World, before: IngressDeployment): Promise<void> {
  const { region, clock, store, truth, timeline, addressRules } = world;
  const { balancer, balancerOperations: call } = region.internals;
  const { committed } = await store.load();
  if (committed === undefined) return;
  const OldResourceProperties = { Deployment: { ingress: { ...before, isInternal: 'false' } } };
  const tools = { ...clientsOver(directCarrier(region)), cluster: truth.spec.cluster, clock, store };
  const limit = { giveUpAt: clock.monotonic() + 600_000, signal: new AbortController().signal };
  try {
    await awaitAddresses({ OldResourceProperties, committed, isRollback: false }, tools, limit);
  } catch (error) {
    if (!(error instanceof DeploymentError)) throw error;
    timeline.add('user', `CloudFormation rolls back: ${error.message}`);
    if (!world.removal.begun) await world.commit((spec) => ({ ...spec, ingress: DOMAIN }), before);
    return;
  }
  addressRules.listenersChange();
  const [redirect] = balancer.rules.filter(({ action }) => action.kind === 'redirect');
  await call['DeleteRule']?.({ RuleArn: redirect?.id });
  await call['DeleteListener']?.({ ListenerArn: before.listenerArn });
  timeline.add('user', 'CloudFormation deletes the listener for HTTPS');
  addressRules.listenersChange();
}
