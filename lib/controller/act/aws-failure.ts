import {
  errorCode,
  errorMessage,
  isAwsError,
  isBusyResource,
  isSnapshotRateExceeded,
  isUnavailable,
} from '../../aws/errors.ts';
import { type ActionOutcome, failed } from '../plan/action-outcome.ts';

/** Turns an error of AWS into the outcome of a failed action. @throws the error itself if it doesn't come from AWS */
export function failedInAws(error: unknown): ActionOutcome {
  if (!isAwsError(error)) throw error;
  const isTransient = isUnavailable(error) || isBusyResource(error) || isSnapshotRateExceeded(error);
  return failed(errorCode(error), errorMessage(error), isTransient ? 'soon' : 'backoff');
}
