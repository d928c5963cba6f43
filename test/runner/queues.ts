import { availableParallelism, totalmem } from 'node:os';
import type { Batch } from './batches.ts';

/** More labs at once make the machines of each one so slow that Swarm's own network fails. */
const LAB_SLOTS = 2;
const NICED_SLOTS = 2;

interface Computer {
  readonly cores: number;
  readonly memoryGiB: number;
}

/** What the runner reserves for the slots that every computer has. */
const RESERVED: Computer = { cores: 2, memoryGiB: 8 };
/** An allowance for a batch's process and the programs that it starts. */
const GIB_PER_BATCH = 2;

/** In a container, the container's limits count. */
export function measureComputer(): Computer {
  const limit = process.constrainedMemory() || Number.POSITIVE_INFINITY;
  return { cores: availableParallelism(), memoryGiB: Math.min(totalmem(), limit) / 2 ** 30 };
}

function countExtraSlots({ cores, memoryGiB }: Computer): number {
  const byMemory = Math.floor((memoryGiB - RESERVED.memoryGiB) / GIB_PER_BATCH);
  return Math.max(0, Math.min(cores - RESERVED.cores, byMemory));
}

/**
 * Runs all batches. Those that only compute run under `nice`, so they fill the waits of the others and don't delay them.
 * Real machines wait much, so a further slot runs the long batches without machines beside them. When the others have
 * all begun, their slots help with the rest. A larger computer gets extra slots, which take no labs.
 */
export async function runInQueues(
  all: readonly Batch[],
  computer: Computer,
  run: (batch: Batch, niced: boolean) => Promise<void>,
): Promise<void> {
  const queueOf = (kind: Batch['kind']) => all.filter((batch) => batch.kind === kind);
  const [large, labs, long] = [queueOf('large lab'), queueOf('lab'), queueOf('waits long')];
  const [short, computing] = [queueOf('waits'), queueOf('computes')];
  const hasWaiting = computing.length < all.length;
  const slot = async (...queues: readonly Batch[][]): Promise<void> => {
    const take = () => queues.find(({ length }) => length > 0)?.shift();
    for (let batch = take(); batch !== undefined; batch = take()) {
      await run(batch, batch.kind === 'computes' && hasWaiting);
    }
  };
  const afterLarge = slot(large);
  await Promise.all([
    ...Array.from({ length: LAB_SLOTS }, () => afterLarge.then(() => slot(labs, long, short, computing))),
    slot(long),
    ...Array.from({ length: hasWaiting ? NICED_SLOTS : 0 }, () => slot(computing)),
    ...Array.from({ length: countExtraSlots(computer) }, () => slot(long, short, computing)),
  ]);
}
