import type { PlannedStack } from '../model/planned.ts';
import { formatChangeLabel, type StackChange, type StackPlan } from '../model/stack-plan.ts';
import type { ManagerSession } from '../swarm/session.ts';
import type { AddressCloser } from './address-closer.ts';
import { type ApplyOptions, type ApprovedPlan, applyPlan, planRest } from './write-plan.ts';

export interface WriterOptions extends ApplyOptions {
  /**
   * Makes the load balancer restrict access to private hosts before their services change.
   * @default the stack has no URL on a load balancer
   */
  readonly closer?: AddressCloser | undefined;
}

/**
 * Sends the changes of an approved plan to the Swarm in several batches, and remembers which changes are made. That
 * lets a release wait for some services before it changes others.
 */
export class StackWriter<Source extends PlannedStack | ApprovedPlan = PlannedStack> {
  readonly session: ManagerSession;
  readonly approved: Source;
  readonly #options: WriterOptions;
  readonly #made: string[] = [];
  #plan: StackPlan;

  constructor(session: ManagerSession, approved: Source, options: WriterOptions) {
    this.approved = approved;
    this.#options = options;
    this.#plan = approved.plan;
    this.session = session;
  }

  /** The changes that are not made yet. */
  get left(): readonly StackChange[] {
    return this.#plan.changes.filter((change) => !this.#made.includes(formatChangeLabel(change)));
  }

  /**
   * The IDs of the services that Swarm has rolled back to the very version that the plan deploys, before or during the
   * release. Their rollback is no failure.
   */
  get rolledBack(): ReadonlySet<string> {
    return new Set([...this.approved.plan.rolledBack, ...this.#plan.rolledBack]);
  }

  /**
   * Makes the load balancer refuse visitors of private hosts who lack the access key and an allowed IP address. Call it
   * before any service is changed.
   * @throws OperateError
   */
  async closeAddresses(): Promise<void> {
    if (await this.#options.closer?.closeRunning()) await this.planAgain();
  }

  /**
   * Makes those of the plan's remaining changes for which `chosen` returns true.
   * @throws the errors of `applyPlan`
   */
  async write(chosen: (change: StackChange) => boolean): Promise<void> {
    const { closer } = this.#options;
    const changesTakingPorts = this.left.filter((change) => chosen(change) && closer?.takesPort(change));
    if (closer !== undefined && changesTakingPorts.length > 0) {
      // A service with a private host may get a published port only once the load balancer no longer sends the requests
      // for other hosts to that port. So all other changes are made first, because one of them may free the port.
      const isEarly = (change: StackChange) => chosen(change) && !closer.takesPort(change);
      if (this.left.some(isEarly)) await this.#apply(isEarly);
      await closer.awaitPorts(changesTakingPorts);
    }
    await this.#apply(chosen);
  }

  async #apply(chosen: (change: StackChange) => boolean): Promise<void> {
    const only = (change: StackChange): boolean => chosen(change) && !this.#made.includes(formatChangeLabel(change));
    const toWrite = (plan: StackPlan): StackPlan => this.#options.closer?.withoutNewRanges(plan) ?? plan;
    const part = { plan: toWrite(this.#plan), planRest: async () => toWrite(await this.planAgain()) };
    const made = await applyPlan(this.session, part, { ...this.#options, only, earlier: this.#made });
    this.#made.push(...made);
  }

  /**
   * Plans the remaining changes again, so that their specs have the ids of new secrets and configs.
   * @throws OperateError `StackChanged`
   */
  async planAgain(): Promise<StackPlan> {
    this.#plan = await planRest(this.session, this.approved, this.#made);
    return this.#plan;
  }
}
