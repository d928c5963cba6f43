import type { Progress } from '../progress.ts';
import type { Site } from './site.ts';

const INTERVAL_MS = 200;
/** The load balancer takes the machines in turn, so a single answer doesn't show that the site is back. */
const ANSWERS_IN_A_ROW = 10;
const TIMEOUT_SECONDS = 300;

/** What visitors noticed of one fault. */
export interface Outage {
  /** Each failed request counts from its start until the start of the next request. */
  readonly awaySeconds: number;
  readonly requests: number;
  readonly failedRequests: number;
}

interface Visit {
  /** When the request began, in milliseconds. */
  readonly at: number;
  readonly isAnswered: boolean;
}

/** Requests the site at a steady rate, without retries, during `work` and then until the site answers. */
export async function measureOutage<T>(
  site: Pick<Site, 'answers'>,
  progress: Progress,
  work: () => Promise<T>,
): Promise<{ readonly result: T; readonly outage: Outage }> {
  const visits: Promise<Visit>[] = [];
  const timer = setInterval(() => {
    const at = performance.now();
    visits.push(site.answers().then((isAnswered) => ({ at, isAnswered })));
  }, INTERVAL_MS);
  try {
    const result = await work();
    const duringWork = visits.length;
    const all = await progress.until('the site answers', TIMEOUT_SECONDS, async () => {
      const ended = await Promise.all(visits);
      const answersInARow = ended.length - 1 - ended.findLastIndex(({ isAnswered }) => !isAnswered);
      return ended.length > duringWork && answersInARow >= ANSWERS_IN_A_ROW ? ended : undefined;
    });
    return { result, outage: sumUpVisits(all) };
  } finally {
    clearInterval(timer);
  }
}

/** @param visits in the order in which they began */
export function sumUpVisits(visits: readonly Visit[]): Outage {
  const gaps = visits.flatMap(({ at, isAnswered }, index) => (isAnswered ? [] : (visits[index + 1]?.at ?? at) - at));
  const awayMs = gaps.reduce((sum, gap) => sum + gap, 0);
  return { awaySeconds: Math.round(awayMs / 100) / 10, requests: visits.length, failedRequests: gaps.length };
}
