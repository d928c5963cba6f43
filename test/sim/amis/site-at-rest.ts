import type { AmiFlaw } from '../../../lab/machines/fleet.ts';
import { isWholeWithin, run } from '../planted/scenario.ts';
import { MINUTE, viaLeader } from '../stories/story.ts';
import { isManager } from '../victims.ts';
import type { World } from '../world.ts';
import { publishAll, refreshByHand } from './new-amis.ts';
import { withWebPort } from './refresh-ordeal.ts';

const STREAM = 641;
const ROLLOUT_LIMIT = 90 * MINUTE;

export function hasSiteBreakingAmi(seed: number): boolean {
  return seed % 9 === 7;
}

/**
 * In the cluster that the other faults have left behind, a person opens a site, and then rolls out an AMI that closes
 * ports or breaks sites. These flaws come last, because only a site that worked before the refresh can show them.
 */
export async function refreshWithBrokenSites(world: World): Promise<void> {
  const { truth } = world;
  // The replacement of an only manager needs consent. `visitors.long.test.ts` has those stories.
  if (truth.managerIds().length === 1 || !(await openSite(world))) return;
  // The simulated load balancer knows nothing of services, so only Caddy can show a broken site.
  const flaws: AmiFlaw[] = truth.spec.ingress === undefined ? ['closes-ports', 'breaks-sites'] : ['closes-ports'];
  const flaw = world.dice(STREAM).pick(flaws) ?? 'closes-ports';
  world.coverage.fault(flaw);
  world.timeline.add('fault', `a person refreshes all groups, and the new AMI ${flaw}`);
  await refreshByHand(world, publishAll(world, flaw));

  // In the simulation, visitors enter only through managers, so these flaws do no harm on a worker.
  const countFlawedManagers = () =>
    truth.live().filter((one) => isManager(one) && truth.amiFlawOf(one) === flaw).length;
  let mostAtOnce = 0;
  const isOver = () => {
    const flawed = countFlawedManagers();
    mostAtOnce = Math.max(mostAtOnce, flawed);
    return world.violations.length > 0 || mostAtOnce > 1 || (mostAtOnce === 1 && flawed === 0);
  };
  await world.clock.run(isOver, ROLLOUT_LIMIT);
  if (world.violations.length > 0 || countFlawedManagers() === 0) return;
  world.report('bad-ami-is-taken-back', `${countFlawedManagers()} managers have an AMI that ${flaw}`);
}

/** @returns true if the site works in a whole cluster */
async function openSite(world: World): Promise<boolean> {
  if (world.truth.spec.ingress === undefined) {
    world.timeline.add('user', 'opens the port for a proxy on the managers');
    await world.commit(withWebPort);
  }
  if (!(await isWholeWithin(world, ROLLOUT_LIMIT))) return false;
  // A cluster with a domain gives the site a URL only if its certificate covers the host name.
  const site = { name: 'site', labels: { 'everswarm.host': 'site.example.com' }, ports: [{ target: 80 }] };
  world.timeline.add('user', 'deploys a site');
  void world.fleet.swarm.createService(viaLeader(world), { ...site, replicas: 1 });
  if (await run(world, 5 * MINUTE)) return false;
  const { services, tasks } = world.truth.state() ?? {};
  const isSite = (serviceId: string) => services?.get(serviceId)?.name === site.name;
  return [...(tasks?.values() ?? [])].some(({ serviceId, state }) => isSite(serviceId) && state === 'running');
}
