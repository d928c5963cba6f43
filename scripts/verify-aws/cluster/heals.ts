import { TerminateInstancesCommand } from '@aws-sdk/client-ec2';
import type { Clock } from '../../../lib/base/clock.ts';
import type { Operator } from '../../../lib/operate/operator.ts';
import { buildClusterOverview } from '../../../lib/operate/overview/overview.ts';
import { isWhole, readSituation } from '../../../lib/operate/situation.ts';
import type { CheckName, Findings } from '../findings.ts';
import type { Asking } from '../service/machines.ts';
import { untilAnswered } from '../service/service.ts';
import { until } from '../until.ts';

/** A machine with its node in the Swarm. */
interface Member {
  readonly instanceId: string;
  readonly nodeId: string | undefined;
  readonly isManager: boolean;
  readonly isLeader: boolean;
}

export interface Fault {
  readonly check: CheckName;
  readonly title: string;
  readonly isVictim: (member: Member) => boolean;
  readonly skipOsShutdown: boolean;
}

export const FAULTS = {
  leader: { check: 'leader-repair', title: 'the leader', isVictim: ({ isLeader }) => isLeader, skipOsShutdown: false },
  managers: {
    check: 'managers-repair',
    title: 'all managers at once',
    isVictim: ({ isManager }) => isManager,
    skipOsShutdown: true,
  },
  worker: { check: 'worker-repair', title: 'a worker', isVictim: ({ isManager }) => !isManager, skipOsShutdown: false },
} as const satisfies Readonly<Record<string, Fault>>;

/** A repair may take this long, seconds. */
const PATIENCE = 20 * 60;
/** Enough for the replacement of a machine that an earlier check has upset. */
const SETTLE_SECONDS = 10 * 60;
const RECHECK_SECONDS = 30;

/**
 * Terminates machines through EC2, and measures the repair.
 * @throws TooSlowError if the cluster does not become whole
 */
export async function measureHeal(asking: Asking, fault: Fault, findings: Findings): Promise<string> {
  const { operator, clock } = asking;
  const { title, isVictim, skipOsShutdown } = fault;
  const before = await untilWhole(asking, []);
  const victims = before.found.filter(isVictim);
  const ids = victims.map(({ instanceId }) => instanceId);
  await operator.aws.ec2.send(new TerminateInstancesCommand({ InstanceIds: ids, SkipOsShutdown: skipOsShutdown }));
  const killed = clock.monotonic();
  const repaired = async () => {
    const gone = (await untilGone(operator, clock, ids, findings)) - killed;
    if (skipOsShutdown) findings.delay('shutdownMilliseconds', gone);
    return { gone, after: await untilWhole(asking, ids) };
  };
  const parts = [repaired(), untilServiceAnswers(asking, ids, findings)] as const;
  // Also after a failed repair, the requests must end before the next check begins.
  await Promise.allSettled(parts);
  const [{ gone, after }, answered] = await Promise.all(parts);
  const nodes = new Set(after.found.map(({ nodeId }) => nodeId));
  findings.heals.push({
    killed: title,
    goneSeconds: gone / 1000,
    wholeSeconds: (after.at - killed) / 1000,
    answeredSeconds: answered === undefined ? undefined : (answered - killed) / 1000,
    sameNodes: victims.filter(({ nodeId }) => nodeId !== undefined && nodes.has(nodeId)).length,
  });
  return 'whole again';
}

/** Sends requests during the repair. @returns when they were answered; `undefined` if never, or without a service */
async function untilServiceAnswers(
  asking: Asking,
  victims: readonly string[],
  findings: Findings,
): Promise<number | undefined> {
  const hasStayedSilent = findings.heals.some(({ answeredSeconds }) => answeredSeconds === undefined);
  if (!findings.isUsable('published-port') || hasStayedSilent) return undefined;
  let at: number | undefined;
  await findings.experiment('requests during a repair', async () => {
    at = await untilAnswered(asking, { what: 'the service answers again', seconds: PATIENCE }, victims);
  });
  return at;
}

/** Waits until every declared machine is healthy and none of the victims is left. */
export function untilWhole({ operator, clock }: Asking, victims: readonly string[], seconds = PATIENCE) {
  return until(clock, { what: 'the cluster is whole', seconds }, async () => {
    // The controller's own verdict costs one read. Ask the machines only to confirm it.
    if ((await operator.store.status())?.whole !== true) return undefined;
    const situation = await readSituation(operator, { ask: true });
    const members = membersOf(buildClusterOverview(situation));
    return isWhole(situation) && !members.some(({ instanceId }) => victims.includes(instanceId)) ? members : undefined;
  });
}

/** Returns a function that waits for a whole cluster. It waits only briefly if the run has waited in vain before. */
export function wholeCondition(asking: Asking, { checks }: Findings): () => Promise<void> {
  let hasFailed = false;
  return async () => {
    const isBroken = hasFailed || Object.values(FAULTS).some(({ check }) => checks.get(check)?.holds === false);
    await untilWhole(asking, [], isBroken ? RECHECK_SECONDS : SETTLE_SECONDS).catch((error: unknown) => {
      hasFailed = true;
      throw error;
    });
  };
}

function membersOf({ groups }: ReturnType<typeof buildClusterOverview>): readonly Member[] {
  return groups
    .flatMap(({ machines }) => machines)
    .flatMap(({ instanceId, logicalId, node }) => {
      if (instanceId === undefined) return [];
      return [{ instanceId, nodeId: node?.id, isManager: logicalId !== undefined, isLeader: node?.leader === true }];
    });
}

/** @returns when EC2 reported all of them as terminated: monotonic milliseconds */
async function untilGone(
  operator: Operator,
  clock: Clock,
  ids: readonly string[],
  findings: Findings,
): Promise<number> {
  const { found, at } = await until(
    clock,
    { what: `${ids.join(', ')} are terminated`, seconds: PATIENCE },
    async () => {
      const { instances, interfaces } = await operator.observe();
      const gone = instances.filter(({ id, state }) => ids.includes(id) && state === 'terminated');
      return gone.length === ids.length ? { gone, interfaces } : undefined;
    },
  );
  const dated = found.gone.filter(({ endedAt }) => endedAt !== undefined).length;
  findings.check('termination-time', dated === ids.length, `${dated} of ${ids.length} times`);
  const held = found.interfaces.filter(({ attachedTo = '' }) => ids.includes(attachedTo)).length;
  findings.check('free-interface', held === 0, held === 0 ? 'free at once' : `${held} still attached`);
  return at;
}
