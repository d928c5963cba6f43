import type { AwsClients } from '../clients.ts';
import { isThrottle } from '../errors.ts';

/** Counts calls that AWS throttled, including those that the SDK retried by itself. */
export interface ThrottleCount {
  /** The number of throttled calls since the last `take`. */
  take(): number;
}

/** This step sees every attempt, because the SDK retries above it. */
const EVERY_TRY = { step: 'deserialize', priority: 'high', name: 'everswarmThrottleCount' } as const;

export function countThrottles({ ec2, ssm, balancer, dynamo }: Omit<AwsClients, 'lambda' | 'ec2In'>): ThrottleCount {
  let count = 0;
  const look = (error: unknown): never => {
    if (isThrottle(error)) count += 1;
    throw error;
  };
  ec2.middlewareStack.add((next) => (args) => next(args).catch(look), EVERY_TRY);
  ssm.middlewareStack.add((next) => (args) => next(args).catch(look), EVERY_TRY);
  balancer.middlewareStack.add((next) => (args) => next(args).catch(look), EVERY_TRY);
  dynamo.middlewareStack.add((next) => (args) => next(args).catch(look), EVERY_TRY);
  return {
    take() {
      const taken = count;
      count = 0;
      return taken;
    },
  };
}
