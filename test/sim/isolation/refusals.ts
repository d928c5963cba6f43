import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import type { Store } from '../../../lib/aws/store/store.ts';
import { TAG } from '../../../lib/base/names.ts';
import type { ActionKind } from '../../../lib/controller/plan/action.ts';
import { namesOf, subjectOf } from '../../../lib/controller/plan/action-table.ts';
import { awsError } from '../aws-error.ts';
import type { Overrides } from '../overrides.ts';
import { isWholeWithin, run } from '../planted/scenario.ts';
import { MINUTE, type Story } from '../stories/story.ts';
import { createWorld, type World } from '../world.ts';

/** What makes the controller plan an action. Without `prepare`, it is the cluster's first start. */
export type Occasion = Pick<Story, 'spec'> & Partial<Pick<Story, 'prepare'>>;

const WORDS = 'a policy forbids this';

/** AWS and the table deny every call of the first action of a kind, and of all its repetitions. */
class LastingRefusal {
  readonly #isRefused = new AsyncLocalStorage<boolean>();
  kind: ActionKind | undefined;
  subject: string | undefined;
  names: readonly string[] = [];
  denials = 0;

  readonly overrides: Overrides = {
    checksServices: true,
    perform: (real) => (action, context) => {
      if (action.kind === this.kind) this.subject ??= subjectOf(action);
      const isRefused = action.kind === this.kind && subjectOf(action) === this.subject;
      if (isRefused) this.names = namesOf(action);
      return this.#isRefused.run(isRefused, () => real(action, context));
    },
    carry: (real) => this.#guard(real),
    store: (real): Store => {
      const methods = Object.entries(real).map(([name, method]) => [name, this.#guard(method)]);
      return Object.fromEntries(methods);
    },
  };

  #guard<A extends unknown[], R>(call: (...given: A) => Promise<R>): (...given: A) => Promise<R> {
    return (...given) => {
      if (this.#isRefused.getStore() !== true) return call(...given);
      this.denials += 1;
      return Promise.reject(Object.assign(awsError('AccessDeniedException', 403), { message: WORDS }));
    };
  }
}

/** Refuses an action for good. People must hear why, and another manager must still be repaired. @returns the course */
export async function refuseForGood(kind: ActionKind, { spec, prepare }: Occasion): Promise<string> {
  const refusal = new LastingRefusal();
  const world = await createWorld({ seed: 7, spec, overrides: refusal.overrides });
  if (prepare !== undefined) assert.ok(await isWholeWithin(world, 10 * MINUTE));
  const begin = await prepare?.(world);
  refusal.kind = kind;
  await begin?.();
  assert.ok(await world.clock.run(() => refusal.denials > 0, 20 * MINUTE), 'the controller never tried it');

  const isTold = await world.clock.run(() => world.outlets.sent.some((text) => text.includes(WORDS)), 10 * MINUTE);
  if (!isTold) {
    const { denials } = refusal;
    await run(world, 2 * MINUTE);
    assert.equal(refusal.denials, denials, `it keeps failing, but people heard only: ${world.outlets.sent.join('\n')}`);
  }
  const repair = await repairAnother(world, refusal.names);
  assert.deepEqual(world.violations, []);
  return `${isTold ? 'told' : 'no longer tried'}; ${repair}`;
}

async function repairAnother(world: World, concerned: readonly string[]): Promise<string> {
  const { truth, fleet, clock } = world;
  const managers = truth.live().filter(({ tags }) => truth.managerIds().includes(tags.get(TAG.logicalId) ?? ''));
  const isComplete = managers.length === truth.managerIds().length && managers.every((one) => truth.works(one));
  const victim = managers.findLast(({ id }) => !concerned.includes(id) && fleet.machines.get(id)?.agent === 'on');
  const { records } = await world.store.load();
  if (!isComplete || victim === undefined || records.recovery !== undefined) return 'the managers need the action';
  const began = world.now();
  fleet.faults.killEngine(victim.id);
  await run(world, 5_000);
  const isBack = await clock.run(() => truth.works(victim), 5 * MINUTE);
  assert.ok(isBack, `${victim.id} is not repaired: ${JSON.stringify((await world.store.status())?.held)}`);
  return `a killed engine is back after ${Math.round((world.now() - began) / 1000)} s`;
}
