import { EverswarmError } from '../../base/errors.ts';
import { shortList } from '../../base/text/few.ts';
import type { AwsDelay } from '../../cluster/aws-delays.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { holdsRefresh } from '../../cluster/groups/refresh-window.ts';
import type { HeldRule } from '../../cluster/held-rules.ts';
import type { LoadsNoted, Wait } from '../../cluster/input.ts';
import { isWaitForWork } from '../../cluster/jobs/running-work.ts';
import { LIMITS } from '../../cluster/limits.ts';
import type { TrialQuestion } from '../../cluster/seen/trial-seen.ts';
import type { SkippableWork } from '../../cluster/unreadable.ts';
import type { WaitReason } from '../../cluster/waits/wait-kinds.ts';
import { describeWaitReason, toStoredWait, waitKey } from '../../cluster/waits/waits.ts';
import type { Action, Held, Plan } from './action.ts';
import { dueActions } from './failing-actions.ts';
import { ImpactCheck } from './impact/impact-check.ts';
import { determinePlanScope, type PlanScope } from './scope.ts';
import { createWait } from './waits.ts';

/** Up to this many machines that wait for the same thing get a line each; more share one line. */
const MAX_SEPARATE_WAITS = 10;
const MANY = 'many machines';

interface PlannedWait {
  readonly reason: WaitReason;
  readonly subject: string;
}

/** A request to drain, activate or remove one Swarm node. */
interface NodeOrder {
  readonly nodeId: string;
  /** The manager that runs the command. */
  readonly via: string;
  readonly reason: string;
}

/** Planning some work that repairs don't need has thrown `cause`. The planner then plans again without that work. */
export class SideStepError extends EverswarmError {
  override readonly name = 'SideStepError';
  readonly code = 'SideStepFailed';
  readonly work: SkippableWork;

  constructor(work: SkippableWork, cause: unknown) {
    super(`planning ${work} failed`, { cause });
    this.work = work;
  }
}

/**
 * A plan while it is being written. Each part of the planner adds its actions, in the order in which they should run,
 * along with what it postpones, waits for, or must ask the machines.
 */
export class Draft {
  readonly #actions: Action[] = [];
  /** The changes to nodes that are combined into one action, by the index of that action. */
  readonly #orders = new Map<number, NodeOrder[]>();
  readonly #held: Held[] = [];
  readonly #waiting: PlannedWait[] = [];
  readonly #cluster: Cluster;
  #hurry = false;
  #isPressing = false;
  readonly #ask = new Set<string>();
  #askAboutNetwork: readonly string[] = [];
  #askAboutTrial: TrialQuestion | undefined;
  #askAboutLoads: readonly string[] = [];
  #askAboutKey = false;
  #loads: LoadsNoted | undefined;

  readonly scope: PlanScope;
  /** Checks each action, before it enters the plan, for services or data that it would stop for good. */
  readonly impact: ImpactCheck;

  constructor(cluster: Cluster, scope = determinePlanScope(cluster)) {
    this.#cluster = cluster;
    this.scope = scope;
    this.impact = new ImpactCheck(cluster, this);
  }

  /** Plans work that repairs don't need, unless this plan's scope leaves that work out. @throws SideStepError */
  side<T>(work: SkippableWork, steps: () => T): T | undefined {
    if (this.scope.skipped.has(work)) return undefined;
    try {
      return steps();
    } catch (error) {
      throw error instanceof SideStepError ? error : new SideStepError(work, error);
    }
  }

  /**
   * Adds an action. If it would stop something that can't come back, the plan lists it as postponed instead (Safety
   * 46).
   */
  act(action: Action): void {
    const allowed = this.impact.filter(action);
    if (allowed !== undefined) this.#actions.push(allowed);
  }

  /**
   * Changes a node with the same command as other nodes, because a manager's SSM agent runs only a few commands at
   * once. One command changes a limited number of nodes, and the others are planned again in the next round.
   */
  actOnNode(kind: 'drainNodes' | 'activateNodes' | 'removeNodes', order: NodeOrder): void {
    const { nodeId, via } = order;
    if (this.impact.filter({ kind, nodeIds: [nodeId], via, reason: order.reason }) === undefined) return;
    const existingIndex = [...this.#orders.keys()].find((at) => {
      const action = this.#actions[at];
      return action?.kind === kind && action.via === via;
    });
    const index = existingIndex ?? this.#actions.length;
    const orders = [...(this.#orders.get(index) ?? []), order];
    if (orders.length > LIMITS.nodesInCommand) return;
    this.#orders.set(index, orders);
    const reason = shortList([...new Set(orders.map((nodeOrder) => nodeOrder.reason))]);
    this.#actions[index] = { kind, nodeIds: orders.map((nodeOrder) => nodeOrder.nodeId), via, reason };
  }

  hold(rule: HeldRule, subject: string, reason: string, until?: number): void {
    this.#addHold({ rule, subject, reason, until });
  }

  /** Keeps a machine for the data in its local volumes. People get one message for all machines with those volumes. */
  holdForData(subject: string, reason: string, localVolumes: readonly string[]): void {
    this.#addHold({ rule: 'impact', subject, reason, until: undefined, localVolumes });
  }

  #addHold(hold: Held): void {
    this.#held.push(holdsRefresh(this.#cluster, hold) ? { ...hold, isRefresh: true } : hold);
  }

  /**
   * Reports to people that something has waited too long. Unlike `hold`, it also notes in the report what is waited
   * for, such as `diskAttached`.
   */
  holdForWait(rule: HeldRule, wait: PlannedWait, reason: string): void {
    this.#held.push({ rule, subject: wait.subject, reason, until: undefined, waitKind: wait.reason.kind });
  }

  wait(reason: WaitReason, subject: string): void {
    this.#waiting.push({ reason, subject });
  }

  /** Waits for AWS, and reports a problem if that takes too long. @returns false if the wait has taken too long */
  waitForAws({ what, remedy }: AwsDelay, subject: string): boolean {
    this.wait(what, subject);
    const since = this.#cluster.waitingSince(what, subject);
    if (this.#cluster.now - since < LIMITS.stuck) return true;
    const awaited = describeWaitReason(what, subject);
    this.hold('stuck', subject, `waiting for ${awaited} since ${new Date(since).toISOString()}; ${remedy}`);
    return false;
  }

  /**
   * Tells the controller not to ask the machines for their state in this round, because a wait will end within seconds.
   * Asking can take 8 s, which would delay the action that follows the wait.
   */
  hurry(): void {
    this.#hurry = true;
  }

  /**
   * Tells the controller to check the cluster again soon, because services are down until something happens for which
   * AWS sends no event, such as the end of a machine's boot.
   */
  press(): void {
    this.#isPressing = true;
  }

  ask(instanceId: string): void {
    this.#ask.add(instanceId);
  }

  /** Has the controller check the overlay networks of these machines, and then plan again. */
  askAboutNetwork(instanceIds: readonly string[]): void {
    this.#askAboutNetwork = instanceIds;
  }

  askAboutTrial(question: TrialQuestion): void {
    this.#askAboutTrial = question;
  }

  /**
   * Has the controller find out what the services reserve and how large these instance types are, and then plan again.
   */
  askAboutLoads(instanceTypes: readonly string[]): void {
    this.#askAboutLoads = instanceTypes;
  }

  askAboutKey(): void {
    this.#askAboutKey = true;
  }

  noteLoads(loads: LoadsNoted): void {
    this.#loads = loads;
  }

  /** What the plan has found out about the load of groups of machines that autoscale. `undefined` if no group does. */
  get loads(): LoadsNoted | undefined {
    return this.#loads;
  }

  /** True if the plan has no actions and no waits. */
  get isQuiet(): boolean {
    return this.dueActions.length === 0 && this.#waiting.length === 0;
  }

  /** True if the plan has no actions, no waits and no machines to ask. */
  get isIdle(): boolean {
    return this.isQuiet && this.#ask.size === 0;
  }

  /** True if the plan is idle, or only waits for jobs to end, which can take hours. */
  get isIdleButForWork(): boolean {
    return (
      this.dueActions.length === 0 && this.#ask.size === 0 && this.#waiting.every(({ reason }) => isWaitForWork(reason))
    );
  }

  /** True if the plan already terminates a machine. */
  get terminates(): boolean {
    return this.dueActions.some(({ kind }) => kind === 'terminate');
  }

  get restarts(): boolean {
    return this.dueActions.some(({ kind }) => kind === 'restartEngine' || kind === 'rebootMachine');
  }

  isHeld(rule: HeldRule): boolean {
    return this.#held.some((held) => held.rule === rule);
  }

  get actions(): readonly Action[] {
    return this.#actions;
  }

  /**
   * The actions that the controller will try now. An action that keeps failing is left out between retries (Safety 37).
   */
  get dueActions(): readonly Action[] {
    return dueActions(this.#cluster, this.#actions);
  }

  plan(): Plan {
    const askAboutImpact = this.impact.question;
    return {
      actions: this.#actions,
      held: this.#held,
      waiting: summariseWaits(this.#cluster, this.#waiting),
      ask: [...this.#ask].sort(),
      askCanWait: this.#hurry,
      ...(this.#isPressing && { isPressing: true }),
      ...(this.#askAboutLoads.length > 0 && { askAboutLoads: this.#askAboutLoads }),
      ...(this.#askAboutTrial && { askAboutTrial: this.#askAboutTrial }),
      ...(this.#askAboutKey && { askAboutKey: true }),
      ...(askAboutImpact && { askAboutImpact }),
      ...(this.#loads && { loads: this.#loads }),
      ...(this.#askAboutNetwork.length > 0 && { askAboutNetwork: this.#askAboutNetwork }),
    };
  }
}

/**
 * Turns the planned waits into the lines of the status. If many machines wait for the same thing, they share one line,
 * "many machines". That line has no count, because it would otherwise change with every machine.
 */
function summariseWaits(cluster: Cluster, planned: readonly PlannedWait[]): readonly Wait[] {
  const reasonKey = ({ reason }: PlannedWait) => waitKey(toStoredWait(reason, MANY));
  const waiting = [...new Map(planned.map((wait) => [`${wait.subject} ${reasonKey(wait)}`, wait])).values()];
  // Waits for jobs never share a line, because each machine has its own time limit.
  const groups = Map.groupBy(
    waiting.filter(({ reason }) => !isWaitForWork(reason)),
    reasonKey,
  );
  const named = waiting.filter((wait) => (groups.get(reasonKey(wait))?.length ?? 0) <= MAX_SEPARATE_WAITS);
  const many = [...groups.values()]
    .filter(({ length }) => length > MAX_SEPARATE_WAITS)
    .flatMap((group) => group.slice(0, 1));
  return [
    ...named.map(({ reason, subject }) => createWait(cluster, reason, subject)),
    ...many.map(({ reason }) => createWait(cluster, reason, MANY)),
  ];
}
