import type { Operator } from '../../../operate/operator.ts';
import { diskPrice } from '../../../spec/cost/disk-items.ts';
import type { OwnPrices } from '../../../spec/cost/prices.ts';
import type { ManagerSession } from '../../swarm/session.ts';
import { readSpecs } from '../../swarm/stack-state.ts';
import { type Outline, outlineOf, volumesOf } from '../../swarm/specs/mounts.ts';
import { isOfStack } from './services.ts';
import { stayingDisk } from './words.ts';
import { readVolumeFacts, type VolumeFacts } from '../../model/volume-facts.ts';

/** A disk that outlives its last service. */
export interface StayingDisk {
  readonly volume: string;
  readonly sizeGiB: number;
  /** US dollars, with backups. */
  readonly month: number;
  /** One sentence for people. */
  readonly words: string;
}

/** The disks that only services in `before` mount. */
export function disksLeft(before: readonly Outline[], after: readonly Outline[], facts: VolumeFacts): StayingDisk[] {
  const used = volumesOf(after);
  return volumesOf(before).flatMap((volume) => {
    const record = facts.records.get(volume);
    if (record === undefined || record.state === 'wanted' || used.includes(volume)) return [];
    const { sizeGiB } = record;
    const { month } = diskPrice({ sizeGiB }, facts.backup, facts.prices);
    return [{ volume, sizeGiB, month, words: stayingDisk(volume, sizeGiB, facts) }];
  });
}

/** The disks that no service will use once this stack is removed. @throws SessionError, OperateError, AWS's errors */
export async function readStayingDisks(
  operator: Operator,
  session: ManagerSession,
  { stack, prices }: { readonly stack: string; readonly prices: OwnPrices },
): Promise<readonly StayingDisk[]> {
  const all = (await readSpecs(session)).map(({ Spec }) => outlineOf(Spec));
  const own = all.filter((service) => isOfStack(service, stack));
  if (volumesOf(own).length === 0) return [];
  const others = all.filter((service) => !own.includes(service));
  return disksLeft(own, others, await readVolumeFacts(operator, prices));
}
