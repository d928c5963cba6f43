import type { PutKind, RemovedKind } from '../../aws/store/store.ts';
import type { LaunchRecord, RecordId, RecordOf, Records } from '../../cluster/records.ts';
import type { Action, ActionKind, ActionOf } from './action.ts';
import type { ActionOutcome } from './action-outcome.ts';

/**
 * The kinds of DynamoDB records that an action can write. `rollouts` and `orders` are listed separately, because
 * people's commands write them too, so the store has special methods for them.
 */
type WrittenKind = PutKind | 'rollouts' | 'orders';
type Put<K extends WrittenKind> = { readonly [P in K]: { readonly put: P; readonly record: RecordOf<P> } }[K];
type Removal<K extends RemovedKind> = { readonly [P in K]: { readonly remove: P; readonly id: RecordId<P> } }[K];

/**
 * One change in DynamoDB: either a record to store (`put`), or the id of a record to delete (`remove`), each with the
 * record's kind.
 */
export type RecordChange = Put<WrittenKind> | Removal<RemovedKind>;

/** A change to a record, with its description for the event log. */
export interface RecordWrite {
  /** The change to make in DynamoDB, or `undefined` if it already has the right record. */
  readonly change?: RecordChange;
  readonly detail: string;
}

type Refusal = Extract<ActionOutcome, { readonly ok: false }>;

/** The facts from which the action was planned, and the time. */
interface WriteContext {
  readonly records: Records;
  readonly now: number;
}

type Writes = { readonly [K in ActionKind]?: (action: ActionOf<K>, context: WriteContext) => RecordWrite | Refusal };

const put = <K extends WrittenKind>(kind: K, record: RecordOf<K>, detail: string) => ({
  change: { put: kind, record } satisfies Put<K>,
  detail,
});
const remove = <K extends RemovedKind>(kind: K, id: RecordId<K>, detail: string) => ({
  change: { remove: kind, id } satisfies Removal<K>,
  detail,
});

/** The actions that only write a record. The controller and the preview of a change carry them out in the same way. */
const WRITES = {
  confirmLaunch: (action, { records, now }) => {
    const record = findRecordedLaunch(action, records);
    if ('ok' in record) return record;
    const detail = `confirmed generation ${record.generation} of ${record.slot}`;
    return put('launches', { ...record, confirmedAt: now }, detail);
  },
  // A launch that is given up doesn't count as a failure, so it doesn't delay the next launch.
  abandonLaunch: (action, { records }) => {
    const record = findRecordedLaunch(action, records);
    if ('ok' in record) return record;
    if (record.state !== 'intended') {
      return refusal('NotIntended', `the launch is ${record.state} already; the next pass plans again`, 'soon');
    }
    const detail = `gave up generation ${record.generation} of ${record.slot}`;
    return put('launches', { ...record, state: 'failed', lastError: 'no longer needed' }, detail);
  },
  // Only one manager may ever be chosen to initialise the Swarm, because otherwise there would be two Swarms.
  claimGenesis: ({ seed }, { records: { genesis }, now }) => {
    if (genesis !== undefined && genesis.seed !== seed) {
      const message = `${genesis.seed} is already chosen to initialise the Swarm, so ${seed} can't`;
      return refusal('GenesisClaimed', message, 'backoff');
    }
    const detail = 'chosen to initialise the Swarm';
    return genesis === undefined ? put('genesis', { seed, claimedAt: now, clusterId: undefined }, detail) : { detail };
  },
  // Once the Swarm's id is recorded, no manager initialises another Swarm (Safety 4).
  recordGenesis: ({ seed, clusterId, replaces }, { records: { genesis }, now }) => {
    if (genesis?.clusterId !== undefined && genesis.clusterId !== clusterId && genesis.clusterId !== replaces) {
      const message = `this cluster's Swarm is ${genesis.clusterId}, but managers report ${clusterId}. Remove one by hand`;
      return refusal('OtherSwarm', message, 'backoff');
    }
    return put('genesis', { seed, claimedAt: genesis?.claimedAt ?? now, clusterId }, `recorded Swarm ${clusterId}`);
  },
  closeRecovery: () => remove('recovery', undefined, 'the recovery is over'),
  settleRollout: ({ record }) => put('rollouts', record, `recorded version ${record.good?.version ?? 'none'} as good`),
  pauseRollout: ({ record }) =>
    put('rollouts', record, `paused the rollout to configuration ${record.pause?.hash ?? 'unknown'}`),
  recordTrial: ({ group, trial }, { records, now }) => {
    const problem = trial.failure && `the newer ${trial.imageId} has failed, because ${trial.failure.why}`;
    return put('imageChecks', { group, at: now, ...records.imageChecks?.get(group), trial, problem }, '');
  },
  recordOutage: ({ outage }) => put('outage', outage, 'recorded the state of the new machine'),
  closeOutage: () => remove('outage', undefined, 'the replacement is over'),
  orderReplacement: ({ order }) => put('orders', order, 'recorded the order'),
  closeOrder: ({ instanceId }) => remove('orders', instanceId, 'removed the order'),
  suspect: ({ suspicion }) => put('suspicions', suspicion, `recorded the symptom ${suspicion.symptom}`),
  absolve: ({ instanceId }) => remove('suspicions', instanceId, 'removed the symptom'),
  recordStartRepair: ({ repair }) => put('startRepairs', repair, 'recorded the step'),
  forgetStartRepair: ({ instanceId }) => remove('startRepairs', instanceId, 'removed the record'),
  beginOperation: ({ operation }) => put('operations', operation, `recorded the operation ${operation.kind}`),
  endOperation: ({ instanceId }) => remove('operations', instanceId, 'removed the operation'),
  chooseSize: ({ record }) => put('sizes', record, `recorded ${record.size} machines for ${record.group}`),
  recordMissingVolume: ({ missing }) => put('missingVolumes', missing, 'recorded that its volume is missing'),
  forgetMissingVolume: ({ logicalId }) => remove('missingVolumes', logicalId, 'its volume is no longer missing'),
  recordDisk: ({ record }) => put('disks', record, `recorded the state ${record.state}`),
  forgetDisk: ({ volume }) => remove('disks', volume, 'removed its record'),
  closeDiskOrder: ({ volume }) => remove('diskOrders', volume, 'removed the order'),
} as const satisfies Writes;

export type RecordActionKind = keyof typeof WRITES;
export type RecordAction = ActionOf<RecordActionKind>;

/** True if the action only writes a record. */
export function isRecordAction(action: Action): action is RecordAction {
  return Object.hasOwn(WRITES, action.kind);
}

export function buildRecordWrite(action: RecordAction, context: WriteContext): RecordWrite | Refusal {
  // TypeScript can't see that the function found by an action's kind takes that action.
  const write = WRITES[action.kind] as (action: RecordAction, context: WriteContext) => RecordWrite | Refusal;
  return write(action, context);
}

/** Returns the record of a launch, if that is still the newest launch for its IP address or zone (slot). */
export function findRecordedLaunch(
  { slot, generation }: { readonly slot: string; readonly generation: number },
  { launches }: Records,
): LaunchRecord | Refusal {
  const record = launches.get(slot);
  if (record?.generation === generation) return record;
  const last = record === undefined ? 'it has none' : `the last one is ${record.generation}`;
  const message = `${slot} has no launch with generation ${generation} (${last}); the next pass plans again`;
  return refusal('NoRecord', message, 'soon');
}

function refusal(code: string, message: string, retry: Refusal['retry']): Refusal {
  return { ok: false, code, message, retry };
}
