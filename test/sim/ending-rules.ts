import type { AgentTask } from '../../lab/machines/host.ts';
import type { Instance } from '../../lab/region/ec2/model.ts';
import { clusterDocument } from '../../lib/aws/ssm/documents/documents.ts';
import { TAG } from '../../lib/base/names.ts';
import type { RuleParts } from './invariants.ts';
import { RefusedLaunches } from './outages/refused-launches.ts';
import { HOST_FAILED_FOR, lacksSnapshot } from './outages/rules.ts';
import type { Truth } from './truth.ts';

/**
 * The controller ends a suspicious machine after 60 s (lib/cluster/limits.ts). The clocks of two invocations may differ
 * by 5 s, and delivery takes some time too.
 */
const MIN_SUSPICION = 50_000;
/** How old the controller's data on the other machines may be when it ends one: a probe, a renewal and a read of EC2. */
const MAX_DATA_AGE = 45_000;
/** How old the machine's own answer and its state in the Swarm may be when the controller ends it because of them. */
const MAX_ANSWER_AGE = 20_000;
/** EC2 may not list a machine yet that is younger than this. */
const LISTED_AFTER = 60_000;

/** The controller waits ten minutes for a successor. It counts them from its checks, which precede the termination. */
const SUCCESSOR_AWAITED_FOR = 9 * 60_000;

/** Why the controller may end a running machine. */
export interface EndReason {
  /** The cluster has more machines than declared. */
  readonly surplus: boolean;
  /** The machine's present state didn't matter for the decision: it is outdated, or the function was frozen since. */
  readonly decidedBefore: boolean;
  /**
   * Milliseconds for which the function was frozen right before it sent the request. It can't know what happened in
   * that time.
   */
  readonly heldBack: number;
}

interface Parts {
  readonly inside: RuleParts['inside'];
  readonly truth: Truth;
  /** Milliseconds since the epoch, like EC2's launch times. */
  now(): number;
  report(rule: string, what: string): void;
  isSurplus(instance: Instance): boolean;
}

interface Life {
  works: boolean;
  /** When it last started to work. */
  worksSince: number;
  /** When it first stopped working. */
  firstBreak: number | undefined;
  /** Since when its engine has Raft state in this boot, or `undefined` if it has none. */
  stateSince: number | undefined;
}

/** Rules for ending machines and removing nodes: never because of a single observation, and never two at once. */
export class EndingRules {
  readonly refusedLaunches: RefusedLaunches;
  readonly #parts: Parts;
  readonly #lives = new Map<string, Life>();
  /** When the member at each address last worked. */
  readonly #workedAt = new Map<string, number>();
  /** The addresses of the Raft group's members when it last had a leader. `undefined` if it never had one. */
  #members: ReadonlySet<string> | undefined;
  /** When the Swarm last had a leader, and when it last had none. */
  #ledAt = 0;
  #leaderlessAt = 0;
  #isLed = false;
  /** The manager that the controller has last ended without a quorum, until its successor has booted. */
  #replaced: { readonly instance: Instance; readonly at: number } | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.refusedLaunches = new RefusedLaunches(parts.inside.ec2);
  }

  /** Must run after any change of a machine or the Swarm. */
  changed(): void {
    const { truth, now } = this.#parts;
    const at = now();
    const leading = truth.leader()?.engine.instanceId;
    if (this.#isLed || leading !== undefined) this.#ledAt = at;
    if (!this.#isLed || leading === undefined) this.#leaderlessAt = at;
    this.#isLed = leading !== undefined;
    const awaited = this.#replaced?.instance;
    const isSuccessor = ({ id, tags, machine }: Instance) =>
      id !== awaited?.id && tags.get(TAG.logicalId) === awaited?.tags.get(TAG.logicalId) && machine === 'on';
    if (awaited !== undefined && truth.live().some(isSuccessor)) this.#replaced = undefined;
    this.#members = truth.memberAddresses() ?? this.#members;
    for (const instance of truth.instances()) {
      const known = this.#lives.get(instance.id);
      if (instance.state === 'terminated' && known?.works !== true) continue;
      const works = truth.works(instance);
      const life = known ?? { works: false, worksSince: 0, firstBreak: undefined, stateSince: undefined };
      if (life.works && !works) life.firstBreak ??= at;
      if (!life.works && works) life.worksSince = at;
      const logicalId = instance.tags.get(TAG.logicalId);
      // A machine that leads, or votes and reports it, works, although its node may still have the former machine's
      // name.
      const takesPart = instance.id === leading || (truth.votes(instance.id) && truth.answers(instance.id));
      if (logicalId !== undefined && (works || life.works || takesPart)) this.#workedAt.set(logicalId, at);
      life.works = works;
      life.stateSince = truth.hasState(instance.id) ? (life.stateSince ?? at) : undefined;
      this.#lives.set(instance.id, life);
    }
  }

  /** The controller is about to end a running machine. */
  ends(instance: Instance, { surplus, decidedBefore, heldBack }: EndReason): void {
    if (surplus || instance.state !== 'running') return;
    this.changed();
    const { truth, now, report } = this.#parts;
    const life = this.#lives.get(instance.id);
    // The machine may have recovered after the controller asked it.
    const working = life?.works === true && now() - life.worksSince >= MAX_ANSWER_AGE;
    const since = working ? now() : (life?.firstBreak ?? instance.launchedAt);
    if (!decidedBefore && !truth.canNeverWork(instance) && now() - since < MIN_SUSPICION) {
      report('looked-at-twice', `the controller ends ${instance.id}, which worked ${now() - since} ms ago`);
    }
    const own = instance.tags.get(TAG.logicalId);
    const isWithoutQuorum =
      instance.hostFailedAt !== undefined && own !== undefined && now() - this.#ledAt >= MAX_DATA_AGE;
    const refusal = isWithoutQuorum && !decidedBefore ? this.refusedLaunches.describeWidespreadRefusal() : undefined;
    if (refusal !== undefined) report('successor-can-launch', `the controller ends ${instance.id} although ${refusal}`);
    // A machine that was rebooted a moment ago had no state while its boot failed.
    if (own === undefined || life?.stateSince === undefined || now() - life.stateSince < MAX_ANSWER_AGE) return;
    const hasLostHost = instance.hostFailedAt !== undefined;
    const isOnFailedHost = (logicalId: string) =>
      truth
        .live()
        .some(({ tags, hostFailedAt }) => tags.get(TAG.logicalId) === logicalId && hostFailedAt !== undefined);
    for (const logicalId of truth.managerIds()) {
      if (logicalId === own) continue;
      // An address that was removed and declared again is no member until it has joined.
      if (this.#members !== undefined && !this.#members.has(logicalId)) continue;
      // An address that has never worked is no member yet.
      const downFor = now() - (this.#workedAt.get(logicalId) ?? now());
      if (downFor - heldBack < MAX_DATA_AGE) continue;
      // Safety 2 has two exceptions for a failed host: with a quorum beside another failed host, and without a quorum.
      if (hasLostHost && isOnFailedHost(logicalId) && now() - heldBack - this.#ledAt < MAX_DATA_AGE) continue;
      if (hasLostHost && now() - heldBack - this.#leaderlessAt < MAX_DATA_AGE) {
        this.#endsWithoutQuorum(instance, heldBack);
        return;
      }
      report(
        'others-work-first',
        `the controller ends ${instance.id} at ${own} while ${logicalId} has been down for ${downFor} ms`,
      );
    }
  }

  /** Without a quorum, a manager on a failed host ends only after EC2's time and a snapshot, and one at a time. */
  #endsWithoutQuorum(instance: Instance, heldBack: number): void {
    const { inside, now, report } = this.#parts;
    const { id, hostFailedAt = now() } = instance;
    if (now() - hostFailedAt < HOST_FAILED_FOR) {
      report('outage-needs-consent', `the controller ends ${id} ${now() - hostFailedAt} ms after its host has failed`);
    }
    if (heldBack > 0) return;
    if (lacksSnapshot(inside, id)) report('outage-has-a-snapshot', `the controller ends ${id} without one`);
    const previous = this.#replaced;
    if (previous !== undefined && previous.instance.id !== id && now() - previous.at < SUCCESSOR_AWAITED_FOR) {
      report('others-work-first', `the controller ends ${id} before ${previous.instance.id} has a successor`);
    }
    this.#replaced = { instance, at: now() };
  }

  /** A machine starts a script. */
  began(task: AgentTask): void {
    if (task.documentName !== clusterDocument(this.#parts.truth.spec.cluster, 'node-remove').name) return;
    for (const id of task.parameters['nodes']?.[0]?.split(',') ?? []) this.#removes(id);
  }

  #removes(nodeId: string): void {
    const { truth, now, report, isSurplus } = this.#parts;
    const state = truth.state();
    const node = state?.nodes.get(nodeId);
    const machine = truth.live().find(({ id }) => node !== undefined && id === truth.machineOf(node));
    if (node === undefined || machine === undefined || machine.tags.has(TAG.logicalId) || isSurplus(machine)) return;
    if (truth.lies(machine.id)) return;
    const successor = [...(state?.nodes.values() ?? [])].some(
      (other) => other.id !== node.id && truth.machineOf(other) === machine.id,
    );
    const age = now() - machine.launchedAt;
    // Somebody had the machine leave the Swarm.
    const engine = truth.engine(machine.id);
    if (engine !== undefined && engine.disk.swarm?.nodeId !== node.id) return;
    if (successor || node.availability === 'drain' || age < LISTED_AFTER) return;
    report(
      'only-dead-nodes-are-removed',
      `the controller removes node ${node.id} of ${machine.id}, which is ${machine.state} and declared`,
    );
  }
}
