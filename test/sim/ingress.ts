import { SwarmError } from '../../lab/machines/simulated/swarm/errors.ts';
import type { Region } from '../../lab/region/region.ts';
import { ADDRESS_LABELS, PRIVATE_LABELS } from '../../lib/base/names.ts';
import type { ClusterSpec, CommittedSpec } from '../../lib/spec/spec.ts';
import { createDice, type Dice } from './dice.ts';
import type { World } from './world.ts';

/** The share of seeds with a load balancer. */
const RATE = 0.2;

/** Declares a load balancer in some seeds. The others stay as they would be without this. */
export function drawIngress(spec: ClusterSpec, seed: number): ClusterSpec {
  return createDice(seed, 14).chance(RATE) ? { ...spec, ingress: {} } : spec;
}

type Deployed = Omit<CommittedSpec, 'version'>;

/** Creates the load balancer as `cdk deploy` does, and a rule of other people on it. */
export async function deployBalancer({ internals }: Region, deployed: Deployed): Promise<Deployed> {
  const { deployment, spec } = deployed;
  if (spec.ingress === undefined) return deployed;
  const { balancer: world, balancerOperations: call } = internals;
  await call['CreateLoadBalancer']?.({ Name: spec.cluster, Subnets: deployment.subnets.map(({ id }) => id) });
  const [balancer] = world.balancers;
  if (balancer === undefined) throw new Error('The region has created no load balancer.');
  const { id: loadBalancerArn, dnsName, vpcId } = balancer;
  const fixed = { Type: 'fixed-response', FixedResponseConfig: { StatusCode: '404' } };
  await call['CreateListener']?.({
    LoadBalancerArn: loadBalancerArn,
    Port: 80,
    Protocol: 'HTTP',
    DefaultActions: [fixed],
  });
  const [listener] = world.listeners;
  if (listener === undefined) throw new Error('The region has created no listener.');
  const Conditions = [{ Field: 'path-pattern', PathPatternConfig: { Values: ['/foreign'] } }];
  await call['CreateRule']?.({ ListenerArn: listener.id, Priority: 25_000, Conditions, Actions: [fixed] });
  const ingress = { loadBalancerArn, listenerArn: listener.id, vpcId, dnsName, isInternal: false };
  return { ...deployed, deployment: { ...deployment, ingress } };
}

const NAMES = ['shop', 'api', 'blog', 'docs'] as const;
const HOSTS = ['a.example.com', 'b.example.com', '*.example.com', '*'] as const;
const PATHS = ['', '', '/api'] as const;
const PROTOCOLS = ['', '', 'https'] as const;
/** An empty one comes from a variable without a value. */
const KEYS = ['a1'.repeat(16), 'a1'.repeat(16), 'b2'.repeat(16), '', undefined, undefined, undefined];
const RANGES = ['203.0.113.0/24', '203.0.113.0/24', '198.51.100.7/32', undefined];

type Labels = Readonly<Record<string, string>>;

/** The same address for other guests: everybody, those with a key, a range, both, or none. */
function withGuests(labels: Labels, dice: Dice): Labels {
  const { privateHost, key, allow } = PRIVATE_LABELS;
  const { [ADDRESS_LABELS.host]: open, [privateHost]: host = open, [key]: _key, [allow]: _allow, ...rest } = labels;
  if (host === undefined) return labels;
  if (dice.chance(0.4)) return { ...rest, [ADDRESS_LABELS.host]: host };
  const [secret, range] = [dice.pick(KEYS), dice.pick(RANGES)];
  return {
    ...rest,
    [privateHost]: host,
    ...(secret !== undefined && { [key]: secret }),
    ...(range && { [allow]: range }),
  };
}

/** People give services an address, change it and take it away, until the faults end. */
export async function useAddresses(world: World): Promise<void> {
  if (world.truth.spec.ingress === undefined) return;
  const dice = world.dice(15);
  const own = world.dice(61);
  const privacy = own.chance(0.6) ? own : undefined;
  while (world.calmSince === undefined) {
    const via = world.truth.leader()?.engine.instanceId;
    const name = dice.pick([...NAMES]) ?? 'shop';
    try {
      const what = via === undefined ? undefined : await changeOne(world, dice, { via, name, privacy });
      if (what !== undefined) world.timeline.add('user', what);
    } catch (error) {
      if (!(error instanceof SwarmError) && world.truth.engine(via ?? '') !== undefined) throw error;
    }
    await world.clock.sleep(dice.within([5_000, 60_000]));
  }
}

async function changeOne(
  { fleet: { swarm } }: World,
  dice: Dice,
  { via, name, privacy }: { readonly via: string; readonly name: string; readonly privacy: Dice | undefined },
): Promise<string> {
  const open = {
    [ADDRESS_LABELS.host]: dice.pick([...HOSTS]) ?? '*',
    [ADDRESS_LABELS.path]: dice.pick([...PATHS]) ?? '',
    [ADDRESS_LABELS.protocol]: dice.pick([...PROTOCOLS]) ?? '',
  };
  const labels = privacy === undefined ? open : withGuests(open, privacy);
  const address = JSON.stringify(labels);
  const before = swarm.services().find((one) => one.name === name)?.labels;
  if (before === undefined) {
    await swarm.createService(via, { name, replicas: 1, labels, ports: [{ target: 80 }] });
    return `creates the service ${name} at ${address}`;
  }
  if (privacy?.chance(0.3)) {
    const next = withGuests(before, privacy);
    await swarm.changeService(via, name, { labels: next });
    return `changes the guests of ${name}: ${JSON.stringify(next)}`;
  }
  const choice = dice.random();
  if (choice < 0.25) {
    await swarm.removeService(via, name);
    return `removes the service ${name}`;
  }
  if (choice < 0.4) {
    await swarm.changeService(via, name, { labels: {} });
    return `takes the address of ${name} away`;
  }
  if (choice < 0.55) {
    await swarm.changeService(via, name, { ports: [{ target: 80 }] });
    return `publishes ${name} at another port`;
  }
  if (choice < 0.7) {
    const protocol = before[ADDRESS_LABELS.protocol] === 'https' ? '' : 'https';
    await swarm.changeService(via, name, { labels: { ...before, [ADDRESS_LABELS.protocol]: protocol } });
    return `has ${name} speak ${protocol || 'http'}`;
  }
  await swarm.changeService(via, name, { labels });
  return `moves ${name} to ${address}`;
}
