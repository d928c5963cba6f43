/** The steps that the rounds are made of. Each fault returns when it has ended. */
import { setTimeout as sleep } from 'node:timers/promises';
import { systemClock } from '../../../lib/base/system-clock.ts';
import { MINUTE, type Milliseconds, SECOND } from '../../../lib/base/time.ts';
import { pollUntil } from '../../../lib/base/waiting.ts';
import { waitUntilWhole } from '../../demo/heal.ts';
import { ClaimError } from '../../demo/progress.ts';
import { freezeProcesses } from '../../machines/real/cgroups.ts';
import { losePackets } from '../../machines/real/network.ts';
import { signal } from '../../machines/real/processes.ts';
import { machineOf } from '../addresses/machine-of.ts';
import { processesNamed } from '../volumes/processes.ts';
import type { Service } from './evidence.ts';
import { isReachable, listContainers, type Shop } from './shop.ts';

/** Checks once a second, because quicker questions would slow the lab down. @returns whether the check has passed */
export async function waitFor(check: () => Promise<boolean>, timeout: Milliseconds): Promise<boolean> {
  const pacing = { clock: systemClock, interval: SECOND, deadline: systemClock.monotonic() + timeout };
  return (await pollUntil(async () => (await check()) || undefined, pacing)) ?? false;
}

/** Returns the instance ID of a machine that runs a service. */
export async function findMachineWith(shop: Shop, service: Service): Promise<string> {
  const container = (await listContainers(shop)).find((one) => one.service === service);
  if (container === undefined) throw new ClaimError(`${service} runs`, 'no machine has its container');
  return container.instanceId;
}

/** Lists the managers without the disks. Those with a replica of `web` come first. */
export async function listMachinesWithoutDisks(shop: Shop): Promise<readonly string[]> {
  const withDisks = await findMachineWith(shop, 'db');
  const withWeb = (await listContainers(shop)).filter(({ service }) => service === 'web').map((one) => one.instanceId);
  const all = (await shop.stage.machines.running('managers')).map(({ id }) => id);
  return [...new Set([...withWeb, ...all])].filter((id) => id !== withDisks);
}

/** Docker has no command to hand over, so this pauses the leader's engine until another manager leads. Its tasks stay. */
export async function makeFollower(
  { lab, stage, progress }: Pick<Shop, 'lab' | 'stage' | 'progress'>,
  instanceId: string,
): Promise<void> {
  if ((await machineOf(stage, 'leader')) !== instanceId) return;
  // A follower passes the question on to the paused leader, and would wait for that answer forever.
  const list = ['timeout', '2', 'docker', 'node', 'ls', '--format', '{{.ManagerStatus}} {{.Hostname}}'];
  const findOtherLeader = async () => {
    const leader = /^Leader (\S+)/m.exec(await stage.engines.onAnyManager(list).catch(() => ''))?.[1];
    return leader === instanceId ? undefined : leader;
  };
  const engines = processesNamed(lab.name, 'dockerd').filter((one) => one.instanceId === instanceId);
  for (const { pid } of engines) signal(pid, 'SIGSTOP');
  try {
    await progress.until('another manager leads', 120, findOtherLeader);
  } finally {
    for (const { pid } of engines) signal(pid, 'SIGCONT');
  }
  await waitUntilWhole(stage, 'the former leader follows', progress);
}

export async function waitUntilStarting(shop: Shop, service: Service): Promise<void> {
  const isStarting = async () => (await listContainers(shop)).some((one) => one.service === service && one.isStarting);
  if (!(await waitFor(isStarting, 300 * SECOND))) throw new ClaimError(`a task of ${service} starts`, 'none has');
}

export function isTerminated({ lab }: Shop, instanceId: string): boolean {
  return lab.region.ec2.instances().every((one) => one.instanceId !== instanceId || one.state === 'terminated');
}

/** Cuts a machine off from everything. The fault ends early if the controller has terminated the machine. */
export async function cut(shop: Shop, instanceId: string, duration: Milliseconds): Promise<void> {
  const endsAt = Date.now() + duration;
  await waitFor(async () => {
    if (isTerminated(shop, instanceId)) return true;
    // A reboot gives a machine of the lab its network back, so the cut may have to be repeated.
    if (isReachable(shop.lab, instanceId) && Date.now() < endsAt)
      await shop.lab.region.ec2.cutNetwork(instanceId, endsAt - Date.now());
    return false;
  }, duration);
}

/** Separates a manager from the other managers. The load balancer and Systems Manager still reach it. */
export async function losePeers({ lab, stage }: Shop, instanceId: string, duration: Milliseconds): Promise<void> {
  await using losses = new AsyncDisposableStack();
  const managers = await stage.machines.running('managers');
  for (const sender of managers) {
    const otherSide = managers.filter(({ id }) => (id === instanceId) !== (sender.id === instanceId));
    for (const { address } of otherSide) losses.use(await losePackets(lab.name, sender.id, address));
  }
  await sleep(duration);
}

/** The machines share this computer's kernel, which would still forward packets. So the network is cut as well. */
export async function freeze(shop: Shop, instanceId: string, duration: Milliseconds): Promise<void> {
  await using _frozen = await freezeProcesses(shop.lab.name, instanceId);
  await cut(shop, instanceId, duration);
}

/** Cuts the leader's power as soon as a new task of a service waits for its first successful health check. */
export async function killLeaderDuringStart(shop: Shop, service: Service): Promise<void> {
  await waitUntilStarting(shop, service);
  const leader = await machineOf(shop.stage, 'leader');
  shop.progress.say(`${service} is starting, and the leader ${leader} loses power`);
  await kill(shop, leader);
}

/** EC2 leaves a dead instance `running`, so this fault ends when the controller has terminated the instance. */
export async function kill(shop: Shop, instanceId: string): Promise<void> {
  await shop.stage.kill(instanceId);
  if (!(await waitFor(async () => isTerminated(shop, instanceId), 10 * MINUTE)))
    throw new ClaimError(`the dead ${instanceId} is terminated`, 'not after 10 minutes');
}
