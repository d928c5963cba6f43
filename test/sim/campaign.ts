import { availableParallelism } from 'node:os';
import { Worker } from 'node:worker_threads';
import { Coverage } from './coverage.ts';
import type { SimulationResult } from './simulate.ts';

export interface CampaignOptions {
  readonly from: number;
  readonly seeds: number;
  /** True: every seed has services with volumes. @default some have */
  readonly volumes?: boolean | undefined;
  /** True: every seed has replicas that follow CPU. @default some have */
  readonly replicas?: boolean | undefined;
  /** True: every seed has one manager. @default some have */
  readonly outages?: boolean | undefined;
  /** True: every seed has side faults that never end. @default some have */
  readonly side?: boolean | undefined;
  /** True: every seed has jobs on a schedule. @default some have */
  readonly jobs?: boolean | undefined;
  /** @default the number of processors */
  readonly workers?: number;
  /** Stops the campaign after this many seeds with a violation. @default 20 */
  readonly mostFailures?: number;
  /** Runs about once a second. */
  onProgress?(done: number, failures: number): void;
}

export interface Failure {
  readonly seed: number;
  readonly violations: SimulationResult['violations'];
}

export interface CampaignResult {
  readonly seeds: number;
  readonly seconds: number;
  readonly failures: readonly Failure[];
  readonly coverage: Coverage;
  readonly calls: number;
  readonly virtualHours: number;
  /** The longest time from calm to whole, and its seed. */
  readonly longest: { readonly seed: number; readonly milliseconds: number };
}

/** The seeds that a worker runs, and their results. */
export type Batch = Pick<CampaignOptions, 'from' | 'seeds' | 'volumes' | 'jobs' | 'replicas' | 'outages' | 'side'>;
export interface BatchResult {
  readonly seeds: number;
  readonly failures: readonly Failure[];
  readonly coverage: readonly (readonly [string, number])[];
  readonly calls: number;
  readonly virtualMilliseconds: number;
  readonly longest: CampaignResult['longest'];
}

const BATCH = 2;
/**
 * A world creates much garbage. A larger young generation collects it in fewer steps, which makes runs a sixth faster.
 */
const WORKER_MEMORY = { maxYoungGenerationSizeMb: 192 };

/**
 * Runs seeds on all processors. Results don't depend on which worker runs a seed, because each seed has its own world.
 */
export async function runCampaign(options: CampaignOptions): Promise<CampaignResult> {
  const { from, seeds, volumes, jobs, replicas, outages, side, mostFailures = 20, onProgress } = options;
  const started = performance.now();
  const failures: Failure[] = [];
  const coverage = new Coverage();
  let [done, calls, virtual, next] = [0, 0, 0, from];
  let longest = { seed: from, milliseconds: 0 };
  let reportedAt = started;

  const take = (): Batch | undefined => {
    if (next >= from + seeds || failures.length >= mostFailures) return undefined;
    const batch = { from: next, seeds: Math.min(BATCH, from + seeds - next), volumes, jobs, replicas, outages, side };
    next += batch.seeds;
    return batch;
  };
  const collect = (result: BatchResult) => {
    done += result.seeds;
    calls += result.calls;
    virtual += result.virtualMilliseconds;
    failures.push(...result.failures);
    coverage.add(result.coverage);
    if (result.longest.milliseconds > longest.milliseconds) longest = result.longest;
    if (performance.now() - reportedAt < 1_000) return;
    reportedAt = performance.now();
    onProgress?.(done, failures.length);
  };
  const count = Math.min(options.workers ?? availableParallelism(), Math.ceil(seeds / BATCH));
  await Promise.all(Array.from({ length: count }, () => runWorker(take, collect)));
  return {
    seeds: done,
    seconds: (performance.now() - started) / 1000,
    failures: failures.toSorted((a, b) => a.seed - b.seed),
    coverage,
    calls,
    virtualHours: virtual / 3_600_000,
    longest,
  };
}

/** Runs one worker thread from its first batch to its last. */
function runWorker(take: () => Batch | undefined, collect: (result: BatchResult) => void): Promise<void> {
  const first = take();
  if (first === undefined) return Promise.resolve();
  const worker = new Worker(new URL('./campaign-worker.ts', import.meta.url), { resourceLimits: WORKER_MEMORY });
  return new Promise((resolve, reject) => {
    const end = (settle: () => void) => {
      void worker.terminate().then(settle);
    };
    worker.on('error', (error) => end(() => reject(error)));
    worker.on('message', (result: BatchResult) => {
      collect(result);
      const batch = take();
      if (batch === undefined) end(resolve);
      else worker.postMessage(batch);
    });
    worker.postMessage(first);
  });
}
