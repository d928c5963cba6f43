import type { Clients } from '../../cloudformation/clients.ts';
import { deleteStack } from '../../cloudformation/delete-stack.ts';
import { reasonOf } from '../../cloudformation/errors.ts';
import { newStackId, provision } from '../../cloudformation/provision.ts';
import { type Stack, StackError, type StackEvent, type StackStatus } from '../../cloudformation/stack/stack.ts';
import { updateStack } from '../../cloudformation/update-stack.ts';
import { uuid } from '../ids.ts';
import type { RegionContext } from '../service.ts';
import type { ShownParameter, StackBook, StackRecord, Target } from './record.ts';

export interface OperatorOptions {
  readonly context: RegionContext;
  readonly clients: Clients;
  readonly book: StackBook;
  /** Tracks background work and records its failures. */
  readonly background: (what: string, work: Promise<void>) => void;
  /** See `RegionSettings`. @default 0 */
  readonly documentMilliseconds?: number | undefined;
}

/**
 * The CDK checks a stack right after starting an operation, then only every five seconds. This delay lets the first
 * check see a short operation as complete.
 */
const ANSWER_MS = 1500;

/** Runs stack operations in the background and updates the stacks' records. */
export class Operator {
  readonly #options: OperatorOptions;

  constructor(options: OperatorOptions) {
    this.#options = options;
  }

  /** Adds a stack without resources. It stays so until one of its change sets is executed. */
  review(name: string): StackRecord {
    const { context, book } = this.#options;
    const record: StackRecord = {
      name,
      id: newStackId({ account: context.account, region: context.region, stackName: name, random: context.random }),
      createdAt: context.clock.now(),
      updatedAt: undefined,
      deletedAt: undefined,
      status: 'REVIEW_IN_PROGRESS',
      reason: 'User Initiated',
      target: undefined,
      parameters: {},
      stack: undefined,
      terminationProtection: false,
      events: [],
      changeSets: new Map(),
      cancel: undefined,
      work: undefined,
    };
    book.add(record);
    this.#note(record, this.#stackEvent(record, 'REVIEW_IN_PROGRESS', 'User Initiated'));
    return record;
  }

  create(record: StackRecord, target: Target, parameters: Readonly<Record<string, ShownParameter>>): void {
    const { account, region } = this.#options.context;
    record.target = target;
    record.parameters = parameters;
    this.#run(record, 'CREATE_IN_PROGRESS', 'ROLLBACK_COMPLETE', (common) =>
      provision({
        ...common,
        ...asOptions(target),
        stackName: record.name,
        stackId: record.id,
        disableRollback: record.disableRollback ?? false,
        account,
        region,
      }),
    );
  }

  /** @param lost logical IDs of deleted resources that the update creates again */
  update(
    record: StackRecord,
    target: Target,
    parameters: Readonly<Record<string, ShownParameter>>,
    lost: ReadonlySet<string> = new Set(),
  ): void {
    const stack = without(this.#stackOf(record), lost);
    this.#run(record, 'UPDATE_IN_PROGRESS', 'UPDATE_ROLLBACK_COMPLETE', async (common) => {
      const { documentMilliseconds } = this.#options;
      const updated = await updateStack({ ...common, ...asOptions(target), stack, documentMilliseconds });
      record.target = target;
      record.parameters = parameters;
      return updated;
    });
    record.updatedAt = this.#options.context.clock.now();
  }

  /** Cancels the current operation, then deletes the stack. */
  delete(record: StackRecord): void {
    const before = record.work;
    record.cancel?.abort(new Error('the stack is being deleted'));
    this.#run(record, 'DELETE_IN_PROGRESS', 'DELETE_FAILED', async (common) => {
      await before;
      return deleteStack({ ...common, stack: this.#stackOf(record) });
    });
  }

  /** Resolves when the current operation ends, but at most after the time that a call to AWS takes. */
  async settle(record: StackRecord): Promise<void> {
    const done = new AbortController();
    const pause = this.#options.context.clock.sleep(ANSWER_MS, done.signal).catch(() => {});
    await Promise.race([record.work, pause]);
    done.abort();
  }

  #stackOf(record: StackRecord): Stack {
    const { account, region } = this.#options.context;
    const { name, id, status } = record;
    const nothing = { name, id, account, region, status, parameters: {}, outputs: {}, resources: [], events: [] };
    return record.stack ?? nothing;
  }

  /** @param fallback the status when the operation fails before it starts */
  #run(
    record: StackRecord,
    first: StackStatus,
    fallback: StackStatus,
    operate: (common: {
      readonly clients: Clients;
      readonly clock: RegionContext['clock'];
      readonly random: RegionContext['random'];
      readonly signal: AbortSignal;
      readonly progress: (event: StackEvent) => void;
    }) => Promise<Stack>,
  ): void {
    const { context, clients, background } = this.#options;
    const cancel = new AbortController();
    record.cancel = cancel;
    record.status = first;
    record.reason = undefined;
    const progress = (event: StackEvent): void => this.#note(record, event);
    const common = { clients, clock: context.clock, random: context.random, signal: cancel.signal, progress };
    const work = operate(common).then(
      (stack) => {
        record.stack = stack;
      },
      (error: unknown) => {
        if (error instanceof StackError) record.stack = error.remaining;
        // Report a final status. Without it, tools would wait for further events without limit.
        else this.#note(record, this.#stackEvent(record, fallback, reasonOf(error)));
      },
    );
    record.work = work;
    background(`stack ${record.name}`, work);
  }

  #note(record: StackRecord, event: StackEvent): void {
    // Tools sort events by time, so each event needs its own time to keep the order.
    const at = Math.max(event.at, (record.events.at(-1)?.event.at ?? 0) + 1);
    record.events.push({ id: uuid(this.#options.context.random), event: { ...event, at } });
    const status =
      event.type === 'AWS::CloudFormation::Stack' && event.physicalId === record.id ? event.status : undefined;
    if (!isStackStatus(status)) return;
    record.status = status;
    record.reason = event.reason;
    if (status === 'DELETE_COMPLETE') record.deletedAt = event.at;
  }

  #stackEvent(record: StackRecord, status: StackStatus, reason: string): StackEvent {
    const at = this.#options.context.clock.now();
    const { name: logicalId, id: physicalId } = record;
    return { at, logicalId, type: 'AWS::CloudFormation::Stack', physicalId, status, reason };
  }
}

/** The stack as if it had never had these resources. */
export function without(stack: Stack, lost: ReadonlySet<string>): Stack {
  return { ...stack, resources: stack.resources.filter(({ logicalId }) => !lost.has(logicalId)) };
}

function asOptions({ template, parameters, tags }: Target) {
  return { template: template.value, parameters, tags };
}

/** Only resources have these statuses, never the stack itself. */
function isStackStatus(status: StackEvent['status'] | undefined): status is StackStatus {
  return status !== undefined && !['DELETE_SKIPPED', 'UPDATE_FAILED'].includes(status);
}
