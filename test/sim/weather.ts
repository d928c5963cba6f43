import type { Span } from '../../lab/sim/random.ts';

/** The present rates of faults, from 0 to 1. Faults raise them, and calm resets them. */
export interface Weather {
  /** Milliseconds for each AWS call. `storeLatency` is for each call of the store. */
  latency: Span;
  storeLatency: Span;
  /** Calls that take seconds. */
  slow: number;
  /** Calls that are refused without effect. */
  throttled: number;
  failed: number;
  /** Calls that take effect, but whose answer gets lost. */
  lostAnswer: number;
  /** Describe calls that return an answer from some seconds ago. */
  stale: number;
  storeFailed: number;
  storeLostAnswer: number;
  /** Milliseconds from a change of state until its event arrives. */
  eventDelay: Span;
  eventLost: number;
  eventDoubled: number;
  eventLate: number;
  commandLost: number;
  commandDoubled: number;
  commandLate: number;
  /** Scripts that run, but are reported as failed. */
  commandFailed: number;
  outputCut: number;
  /** Calls before or after which the invocation is killed. */
  killed: number;
  frozen: number;
  /** The highest difference between an invocation's clock and the true time, in milliseconds. */
  skew: number;
  /** Boots that fail. */
  bootFails: number;
  /** Zones without capacity. */
  readonly full: Set<string>;
  /** The error with which EC2 refuses each real launch in all zones. @default none */
  launchRefusal?: string;
}

export function calmWeather(): Weather {
  return {
    latency: [20, 120],
    storeLatency: [3, 12],
    slow: 0,
    throttled: 0,
    failed: 0,
    lostAnswer: 0,
    stale: 0,
    storeFailed: 0,
    storeLostAnswer: 0,
    eventDelay: [50, 900],
    eventLost: 0,
    eventDoubled: 0,
    eventLate: 0,
    commandLost: 0,
    commandDoubled: 0,
    commandLate: 0,
    commandFailed: 0,
    outputCut: 0,
    killed: 0,
    frozen: 0,
    skew: 0,
    bootFails: 0,
    full: new Set(),
  };
}
