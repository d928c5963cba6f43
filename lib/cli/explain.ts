import { ObservationError } from '../aws/calls/observation-error.ts';
import {
  errorCode,
  errorMessage,
  isAwsError,
  isForbiddenByOrganisation,
  isTransient,
  isUnauthorized,
} from '../aws/errors.ts';
import { SelfExplainingError } from '../base/errors.ts';
import { OperateError, type OperateErrorCode } from '../operate/errors.ts';
import { SessionError } from '../services/swarm/session.ts';
import { formatSpecError, SpecError } from '../spec/error.ts';
import { CliError } from './cli-error.ts';
import { EXIT, type ExitCode } from './exit-codes.ts';

/**
 * The advice that follows the error if the environment variable AWS_ENDPOINT_URL, which redirects all calls to AWS, is
 * not a URL or can't be reached.
 */
export const ENDPOINT_URL_REMEDY =
  'To use AWS, unset AWS_ENDPOINT_URL. For the lab, run `eval "$(npm run -s lab -- env)"` again.';

/** An error message for people, with what to do about it. */
export interface ErrorExplanation {
  readonly exit: ExitCode;
  readonly message: string;
  readonly remedy: string | undefined;
  /** Whether AWS denied a permission. The caller then names the IAM policy that its command needs. */
  readonly isDenied?: true;
}

const EXPIRED: ReadonlySet<string> = new Set(['ExpiredToken', 'ExpiredTokenException', 'RequestExpired']);
const UNKNOWN_KEYS: ReadonlySet<string> = new Set([
  'AuthFailure',
  'InvalidClientTokenId',
  'SignatureDoesNotMatch',
  'UnrecognizedClientException',
]);
const NO_CREDENTIALS: ReadonlySet<string> = new Set(['CredentialsProviderError', 'TokenProviderError']);
const UNREACHABLE: ReadonlySet<string> = new Set([
  'EAI_AGAIN',
  'ECONNREFUSED',
  'ECONNRESET',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'ENOTFOUND',
  'ETIMEDOUT',
  'TimeoutError',
]);

/** The exit codes of the `OperateError`s that don't exit with `EXIT.failed`. */
const EXITS: Readonly<Partial<Record<OperateErrorCode, ExitCode>>> = {
  WrongArguments: EXIT.usage,
  OnlyCopyLeft: EXIT.usage,
  StackName: EXIT.usage,
  UnknownTarget: EXIT.usage,
  Interrupted: EXIT.interrupted,
  StackUnfinished: EXIT.notWhole,
  NoTable: EXIT.aws,
  SecretsUnread: EXIT.aws,
  MayNotDelete: EXIT.aws,
};

/**
 * Explains an error that an operator can act on.
 * @param endpoint the URL that replaces AWS's endpoints, if any
 * @returns `undefined` for a bug of this program; the caller rethrows it
 */
export function explainError(
  error: unknown,
  color: boolean,
  endpoint: string | undefined,
): ErrorExplanation | undefined {
  // A call that AWS denied gets the same explanation, whichever step of the command made the call.
  if (error instanceof Error && isUnauthorized(error.cause)) return explainAws(error.cause, endpoint);
  if (error instanceof CliError) return { exit: error.exit, message: error.message, remedy: error.remedy };
  if (error instanceof OperateError) {
    return { exit: EXITS[error.code] ?? EXIT.failed, message: error.message, remedy: error.remedy };
  }
  if (error instanceof SessionError) {
    const remedy =
      'The manager may have carried out the command. Check with `everswarm services`, then run the command again.';
    return { exit: EXIT.failed, message: error.message, remedy };
  }
  if (error instanceof SpecError) {
    return { exit: EXIT.usage, message: formatSpecError(error, { color }).trimEnd(), remedy: undefined };
  }
  // The cause of an `ObservationError` is AWS's own error, which has the better remedy.
  if (error instanceof ObservationError) return explainAws(error.cause, endpoint) ?? messageOnly(error);
  return explainAws(error, endpoint) ?? (error instanceof SelfExplainingError ? messageOnly(error) : undefined);
}

function explainAws(error: unknown, endpoint: string | undefined): ErrorExplanation | undefined {
  const code = errorCode(error);
  if (NO_CREDENTIALS.has(code)) {
    return awsExplanation(
      "can't find AWS credentials",
      'Log in with `aws sso login` or `aws configure`. If you use a profile, check --profile or AWS_PROFILE.',
    );
  }
  if (EXPIRED.has(code)) {
    return awsExplanation('the AWS credentials have expired', 'Log in again, e.g. with `aws sso login`.');
  }
  if (UNKNOWN_KEYS.has(code)) {
    return awsExplanation(
      `AWS rejects these credentials (${code})`,
      'Check that AWS_PROFILE, or the keys in the environment, belong to the account.',
    );
  }
  if (UNREACHABLE.has(code)) {
    if (endpoint !== undefined)
      return awsExplanation(`can't reach AWS_ENDPOINT_URL, ${endpoint} (${code})`, ENDPOINT_URL_REMEDY);
    return awsExplanation(`can't reach AWS (${code})`, 'Check the network connection and the name of the Region.');
  }
  if (isForbiddenByOrganisation(error)) {
    const remedy =
      'No role can allow it, because a policy of your AWS organisation forbids it. ' +
      'Check the Region, or ask the administrator of your organisation.';
    return awsExplanation(`permission denied: ${errorMessage(error)}`, remedy);
  }
  if (isUnauthorized(error)) {
    return {
      ...awsExplanation(`permission denied: ${errorMessage(error)}`, 'Ask an administrator for it.'),
      isDenied: true,
    };
  }
  if (code === 'ResourceNotFoundException') {
    const remedy = '`everswarm doctor` says what is missing, and how to bring it back.';
    return awsExplanation(`the cluster's table or function does not exist: ${errorMessage(error)}`, remedy);
  }
  if (isTransient(error)) {
    const remedy = 'Try again in a minute. If the whole Region is down, see `everswarm docs disasters`.';
    return awsExplanation(`${code}: ${errorMessage(error)}`, remedy);
  }
  if (isAwsError(error)) return awsExplanation(`${code}: ${errorMessage(error)}`, 'Try again in a minute.');
  return undefined;
}

function awsExplanation(message: string, remedy: string): ErrorExplanation {
  return { exit: EXIT.aws, message, remedy };
}

function messageOnly(error: Error): ErrorExplanation {
  return { exit: EXIT.failed, message: error.message, remedy: undefined };
}
