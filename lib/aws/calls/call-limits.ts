/**
 * Limits for AWS clients: each of the 3 attempts times out after 5 s, so that a hanging call doesn't outlast the
 * controller's lock (lease). The SDK's default is no timeout.
 */
export const CALL_LIMITS = {
  maxAttempts: 3,
  requestHandler: { connectionTimeout: 2_000, requestTimeout: 5_000, throwOnRequestTimeout: true },
} as const;

/** Limits for the command line's calls that may take long, such as a search in logs or a sign-in. */
export const SLOW_CALL_LIMITS = {
  maxAttempts: 3,
  requestHandler: { connectionTimeout: 5_000, requestTimeout: 60_000, throwOnRequestTimeout: true },
} as const;
