import { ADDRESS_LABELS } from '../base/names.ts';
import { OperateError } from '../operate/errors.ts';
import { isDue } from './model/data-return.ts';
import type { DeployOptions } from './model/options.ts';
import type { Outcome } from './model/outcome.ts';
import type { NextRelease } from './model/planned.ts';
import { type Deployment, openDeployment, type Tools } from './model/tools.ts';
import { nextRelease } from './plan/next-release.ts';
import { readSurroundings } from './plan/plan-deployment.ts';
import { readOffers, returnCommand, servicesWithDisks } from './plan/rollback/offers.ts';
import { planRestore, replacedDisks } from './plan/rollback/plan-restore.ts';
import { planReturn } from './plan/rollback/plan-return.ts';
import { readTarget, type TargetChoice } from './plan/rollback/target.ts';
import { refuseDuringRestore, stopsOf } from './plan/stops.ts';
import { holderInWords, locked, planAskAndLock, unlockAfter } from './release/lock.ts';
import { releaseFormer } from './release/release.ts';
import { restoreData } from './release/restore/restore-data.ts';
import { underLock } from './swarm/manager.ts';
import { withAnyManager } from './swarm/session.ts';
import { judge } from './verdict/judge-stack.ts';

export interface RollbackOptions extends TargetChoice, Pick<DeployOptions, 'skip' | 'waits' | 'timeout'> {
  /** The volumes whose data returns, too. @default none */
  readonly restore?: readonly string[];
}

/**
 * Returns a stack to specs that the Swarm has kept. It needs no files, and it stops a release that is under way.
 * @throws as `deploy`
 */
export async function rollback(tools: Tools, options: RollbackOptions): Promise<Outcome> {
  await using connected = await openDeployment(tools);
  const data = options.restore?.length ? ', with its data' : '';
  const question = `Return ${options.stack} to this deployment${data}?`;
  const planned = await planAskAndLock(connected, () => plan(connected, options), { ...options, question });
  return await returnAndUnlock(connected, planned, options);
}

/**
 * Rolls back the failed release of this command, which still has the lock. It asks nothing.
 * @returns `undefined` if there is nothing to undo, or if that is refused
 */
export async function undo(
  connected: Deployment,
  failed: NextRelease | undefined,
  { skip, timeout }: DeployOptions,
): Promise<Outcome | undefined> {
  if (failed === undefined || failed.about.isSame || failed.isTooLarge) return undefined;
  const { person, session } = connected;
  const options = { stack: failed.stack, skip, timeout, waits: true };
  person.tell(`Rolling ${failed.stack} back.`);
  // If another release has begun, this session refuses to plan.
  const own = { ...connected, session: underLock(session, failed), person: { ...person, confirm: async () => {} } };
  try {
    const planned = await planAskAndLock(own, () => plan(own, options, failed), { question: '', timeout });
    return await returnAndUnlock(connected, planned, options);
  } catch (error) {
    if (!(error instanceof OperateError) || error.code === 'Interrupted') throw error;
    person.tell({ kind: 'warnings', warnings: [`can't roll ${failed.stack} back: ${error.message}`] });
    return undefined;
  }
}

/** @param own the release of this command */
async function plan(deployment: Deployment, options: RollbackOptions, own?: NextRelease) {
  const { session, operator, newId } = deployment;
  const target = await readTarget(session, options);
  const { stack, holder, history, now } = target;
  const restored = [...new Set(options.restore)];
  const volumes = await planRestore(deployment, target, restored);
  const addresses = target.services.some(({ spec }) => spec.Labels?.[ADDRESS_LABELS.host] !== undefined);
  const around = await readSurroundings(deployment, { addresses, volumes: true });
  const given = { ...around, prune: true, skip: options.skip, restored };
  const found = await planReturn(session, target, given);
  refuseDuringRestore(found.before, around.volumes, restored);
  // The target belongs to this history, so a newer release must make the plan stale.
  const plan = { ...found, before: { ...found.before, kept: history } };
  const { commit } = target.release?.about ?? {};
  const intent = { id: newId(), by: operator.by, commit, from: holder.number, changes: plan.changes, migrations: [] };
  const release = nextRelease(plan.before, { ...intent, replacedDisks: replacedDisks(volumes) });
  const command = returnCommand(options, restored);
  const takesOver = now.isBusy || own !== undefined;
  const shown = {
    ...{ plan, release, to: target.release?.number, until: holder.beganAt },
    data: volumes.length === 0 ? undefined : { stack, volumes, command, ...stopsOf(plan, target) },
    offers: volumes.length === 0 ? await readOffers(deployment, target, options) : [],
    earlierUntil: plan.changes.length + volumes.length === 0 && !takesOver ? target.earlier?.beganAt : undefined,
    stops: now.isBusy && history[0]?.isOpen && own === undefined ? holderInWords(stack, history[0]) : undefined,
  };
  return { target, given, plan, release, shown, takesOver };
}

type Planned = Awaited<ReturnType<typeof plan>>;

async function returnAndUnlock(connected: Deployment, planned: Planned, options: RollbackOptions): Promise<Outcome> {
  const running = carryOut(locked(connected, planned), planned, options);
  const outcome = await unlockAfter(connected, planned, { running });
  const { data, until } = planned.shown;
  const restored = data?.volumes.map(({ volume, snapshot }) => ({ volume, backup: snapshot.id }));
  return { ...outcome, until, restored };
}

async function carryOut(
  deployment: Deployment,
  planned: Planned,
  { waits, timeout }: RollbackOptions,
): Promise<Outcome> {
  const { target, given, shown } = planned;
  const { session, person, operator, region } = deployment;
  // The release that this one has stopped may have written more since the plan.
  const isCurrent = shown.stops === undefined && !session.hasLostPlan?.();
  let plan = isCurrent ? planned.plan : await withAnyManager(deployment, () => planReturn(session, target, given));
  if (plan.changes.length !== planned.plan.changes.length) {
    person.tell({ kind: 'plan', cluster: operator.cluster, region, ...shown, plan, stops: undefined });
  }
  const planRest = () => planReturn(session, target, { ...given, approved: plan });
  if (shown.data !== undefined && isDue(shown.data)) {
    await restoreData(deployment, { ...shown.data, ...stopsOf(plan, target) }, timeout);
    plan = await withAnyManager(deployment, planRest);
  }
  const first = new Set(shown.data === undefined ? [] : servicesWithDisks(target, plan));
  const approved = { plan, planRest, first, ingress: given.ingress };
  const released = await releaseFormer(deployment, approved, waits ? timeout : 0);
  return await judge(deployment, { ...released, except: plan.untouched });
}
