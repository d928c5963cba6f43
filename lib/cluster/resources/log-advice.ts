/** Decides when the logs of a service cost too much or lose lines, and puts that into words. */
import { formatDollars } from '../../spec/cost/dollars.ts';
import { CONTROLLER_PRICES } from '../../spec/cost/prices.ts';
import type { LogVolume } from './findings.ts';

export interface LogAdvice {
  /** A clause that says what has happened. */
  readonly why: string;
  /** What to do, in complete sentences. */
  readonly remedy: string;
  /**
   * True if no message should be sent yet: a flood of logs is younger than five minutes, and one later message can
   * report both its cost and the lost lines.
   */
  readonly isQuiet: boolean;
}

const MAX_DOLLARS_PER_DAY = 1;
const MINUTES_PER_DAY = 24 * 60;
/** The gigabyte in which CloudWatch bills. */
const GB = 2 ** 30;

function dollarsPerDay(bytesPerMinute: number): number {
  return ((bytesPerMinute * MINUTES_PER_DAY) / GB) * CONTROLLER_PRICES.logs;
}

/** Rounds the number of lost lines, because the machines only estimate it from the sizes of files. */
function describeLoss(lostLines: number): string {
  return `about ${lostLines.toLocaleString('en-US', { maximumSignificantDigits: 2 })} lines`;
}

/**
 * Explains what is wrong with a service's logs, and what to do. Returns `undefined` if the service has lost no line,
 * and has not logged for more than $1 a day in each of the last five minutes. One burst, such as the output of a
 * migration, is no flood.
 * @param volumes what each machine reports about this service
 */
export function adviseOnLogs(service: string, volumes: readonly LogVolume[]): LogAdvice | undefined {
  const bytesInMinute = (minute: number) =>
    volumes.reduce((sum, volume) => sum + (volume.bytesByMinute[minute] ?? 0), 0);
  const paces = (volumes[0]?.bytesByMinute ?? []).map((_, minute) => dollarsPerDay(bytesInMinute(minute)));
  const lostLines = volumes.reduce((sum, volume) => sum + volume.lostLines, 0);
  const isTooFast = (pace = 0) => pace > MAX_DOLLARS_PER_DAY;

  if (paces.length > 0 && paces.every(isTooFast)) {
    const median = paces.toSorted((a, b) => a - b)[Math.floor(paces.length / 2)] ?? 0;
    const loss =
      lostLines > 0 ? `, and ${describeLoss(lostLines)} were lost because it logs faster than its machine sends` : '';
    const cost = `CloudWatch charges about ${formatDollars(median)} a day`;
    return {
      why: `for 5 minutes, ${service} has logged at a pace for which ${cost}${loss}`,
      remedy: `See what it writes with \`everswarm logs ${service}\`. Then fix that error, or lower its log level.`,
      isQuiet: false,
    };
  }

  if (lostLines === 0) return undefined;
  return {
    why:
      `${describeLoss(lostLines)} of ${service} did not reach CloudWatch in the last 10 min, ` +
      'because Docker had deleted them before its machine could send them',
    remedy: `\`everswarm doctor\` tells you if the machine can't reach CloudWatch. Otherwise let ${service} log less.`,
    isQuiet: isTooFast(paces[0]) && !isTooFast(paces.at(-1)),
  };
}
