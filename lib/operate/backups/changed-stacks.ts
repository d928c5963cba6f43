import { STACK_EVENTS } from '../../aws/store/keys.ts';
import type { EventRecord, StackSetback } from '../../aws/store/store.ts';
import { compareText } from '../../base/text/text-order.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { Operator } from '../operator.ts';
import { setbacksInForce } from './setbacks.ts';

/** A stack that has changed since a backup of the Swarm. */
export interface ChangedStack extends Pick<StackSetback, 'returnsTo' | 'mounts' | 'wasRemoved'> {
  readonly stack: string;
  /** Its volumes that have got their disks since. */
  readonly newDisks: readonly string[];
}

/** The log of a quiet month has fewer. They take DynamoDB about three pages. */
const MOST_EVENTS = 10_000;

/** Needs no Swarm. @param takenAt the time of the backup @throws AWS's errors */
export async function readChangedStacks(
  { store }: Operator,
  cluster: Cluster,
  takenAt: number,
): Promise<readonly ChangedStack[]> {
  const [lasting, log] = await Promise.all([store.stackEvents(), store.events(MOST_EVENTS)]);
  const earlier = setbacksInForce(lasting, cluster.volumes);
  const all = [...log.toReversed(), ...lasting]
    .filter(({ name }) => STACK_EVENTS.has(name))
    .sort((a, b) => a.at - b.at);
  const disks = [...(cluster.records.disks?.values() ?? [])]
    .filter(({ state, since }) => state === 'used' && since > takenAt)
    .map(({ volume }) => volume);
  const isLogComplete = log.some(({ at }) => at <= takenAt);

  const changed = [...Map.groupBy(all, ({ subject }) => subject)].flatMap(([stack, own]): ChangedStack[] => {
    const before = own.findLast(({ at }) => at <= takenAt);
    const since = own.filter(({ at }) => at > takenAt);
    const wasRemoved = own.at(-1)?.name === 'remove-stack';
    const open = earlier.get(stack);
    const mounts = open ? open.setback.mounts : since.findLast((one) => one.mounts)?.mounts;
    const mounted = Object.values(mounts ?? {}).flatMap((paths) => Object.values(paths));
    // `volumes keep` makes no release.
    const newDisks = disks.filter((volume) => mounted.includes(volume) || volume.startsWith(`${stack}_unnamed.`));
    // The backup itself has the stack as an earlier restore left it.
    const inherited = open !== undefined && open.at <= takenAt ? open.setback : undefined;
    if (since.length + newDisks.length === 0 && inherited === undefined) return [];
    const wasAbsent = before === undefined ? firstNumberIn(since) === 1 : before.name === 'remove-stack';
    if (wasRemoved && wasAbsent && inherited === undefined) return [];
    const returnsTo = inherited ? inherited.returnsTo : releaseBetween(before, isLogComplete ? since : []);
    return [{ stack, returnsTo, mounts, wasRemoved, newDisks }];
  });
  return changed.sort((a, b) => compareText(a.stack, b.stack));
}

const firstNumberIn = ([first]: readonly EventRecord[]): number | undefined => first?.release?.number;

/** A release can be older than the log. Then only the number of the next one shows it. */
function releaseBetween(before: EventRecord | undefined, since: readonly EventRecord[]): StackSetback['returnsTo'] {
  if (before !== undefined) return before.release && { ...before.release, at: before.at };
  const next = firstNumberIn(since) ?? 1;
  return next > 1 ? { number: next - 1 } : undefined;
}

/** E.g. `returns to release 3`. */
export function setbackInWords({ returnsTo, wasRemoved, newDisks }: ChangedStack): string {
  if (wasRemoved) return 'comes back, although it was removed';
  const target = returnsTo === undefined ? 'loses its later releases' : `returns to release ${returnsTo.number}`;
  return newDisks.length === 0 ? target : `${target}, without the disk of ${newDisks.join(' and ')}`;
}
