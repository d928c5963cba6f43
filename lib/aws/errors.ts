import { isCapacityCode } from '../base/capacity-codes.ts';
import { printableLine } from '../base/text/printable.ts';

/**
 * Classifies AWS errors by their stable codes, never by their messages.
 *
 * The SDK puts the error code into `error.name` and the HTTP status into `error.$metadata`. Errors that did not come from
 * AWS (socket, timeout) have no status. A code that is in no list means nothing here, and above all not "gone".
 * Sources: https://docs.aws.amazon.com/AWSEC2/latest/APIReference/errors-overview.html and the "Errors" section of each
 * Systems Manager and DynamoDB action.
 */

const NOT_FOUND: ReadonlySet<string> = new Set([
  'InvalidInstanceID.NotFound',
  'InvalidVolume.NotFound',
  'InvalidNetworkInterfaceID.NotFound',
  'InvalidSubnetID.NotFound',
  'InvalidGroup.NotFound',
  'InvalidAMIID.NotFound',
  'InvalidAMIID.Unavailable',
  'InvalidLaunchTemplateId.NotFound',
  'InvalidLaunchTemplateId.VersionNotFound',
  'InvalidAllocationID.NotFound',
  'InvalidSnapshot.NotFound',
  'InvalidVpcID.NotFound',
  'ListenerNotFoundException',
  'LoadBalancerNotFoundException',
  'ParameterNotFound',
  'ResourceNotFoundException',
  'RuleNotFoundException',
  'TargetGroupNotFoundException',
]);

const THROTTLE: ReadonlySet<string> = new Set([
  'BandwidthLimitExceeded',
  'EC2ThrottledException',
  'LimitExceededException',
  'PriorRequestNotComplete',
  'ProvisionedThroughputExceededException',
  'RequestLimitExceeded',
  'RequestThrottled',
  'RequestThrottledException',
  'SlowDown',
  'ThrottledException',
  'Throttling',
  'ThrottlingException',
  'TooManyRequestsException',
  'TransactionInProgressException',
]);

const TRANSIENT: ReadonlySet<string> = new Set([
  'AbortError',
  'InternalError',
  'InternalFailure',
  'InternalServerError',
  'RequestTimeout',
  'RequestTimeoutException',
  'ServiceUnavailable',
  'TimeoutError',
  'Unavailable',
]);

const UNAUTHORIZED: ReadonlySet<string> = new Set([
  'AccessDenied',
  'AccessDeniedException',
  'AuthFailure',
  'Blocked',
  'ExpiredToken',
  'ExpiredTokenException',
  'InvalidClientTokenId',
  'OptInRequired',
  'PendingVerification',
  'RequestExpired',
  'SignatureDoesNotMatch',
  'UnauthorizedOperation',
  'UnrecognizedClientException',
]);

const BUSY: ReadonlySet<string> = new Set([
  'DependencyViolation',
  'IncorrectInstanceState',
  'IncorrectState',
  'InvalidIPAddress.InUse',
  'InvalidNetworkInterface.InUse',
  'ResourceInUseException',
  'VolumeInUse',
]);

/** Codes of Node's sockets and resolver. AWS may or may not have received the request. */
const CONNECTION: ReadonlySet<string> = new Set([
  'EADDRNOTAVAIL',
  'EAI_AGAIN',
  'ECONNABORTED',
  'ECONNREFUSED',
  'ECONNRESET',
  'EHOSTDOWN',
  'EHOSTUNREACH',
  'ENETDOWN',
  'ENETUNREACH',
  'ENOTFOUND',
  'EPIPE',
  'ETIMEDOUT',
]);

/** The SDK's names for an answer without an error code, such as the HTML page of a proxy. */
const UNREADABLE: ReadonlySet<string> = new Set(['Error', 'SyntaxError', 'Unknown']);

function isUnreadable(error: Error): boolean {
  return UNREADABLE.has(error.name) && httpStatus(error) !== undefined;
}

/** The stable code of an error: AWS's own, the socket's, or e.g. `HTTP 503` if the answer has none. */
export function errorCode(error: unknown): string {
  if (!(error instanceof Error)) return 'UnknownError';
  const systemCode = readProperty(error, 'code');
  if (typeof systemCode === 'string' && CONNECTION.has(systemCode)) return systemCode;
  return isUnreadable(error) ? `HTTP ${httpStatus(error)}` : error.name;
}

/**
 * The message of an error as one printable line, because AWS quotes text that others wrote. The encoded details of a
 * denied call are left out, because they are longer than everything else, and CloudTrail has them.
 */
export function errorMessage(error: unknown): string {
  if (error instanceof Error && isUnreadable(error)) return 'AWS or a proxy sent an unreadable answer';
  const message = error instanceof Error ? error.message : String(error);
  return printableLine(message.replace(/\s*Encoded authorization failure message: \S+/, ''));
}

/** Whether AWS says that a resource does not exist. Right after a launch it may exist anyway (eventual consistency). */
export function isNotFound(error: unknown): boolean {
  return NOT_FOUND.has(errorCode(error));
}

export function isThrottle(error: unknown): boolean {
  return THROTTLE.has(errorCode(error));
}

/** Whether a call failed in the network or inside AWS. The request may have taken effect, and a retry can help. */
export function isTransient(error: unknown): boolean {
  const code = errorCode(error);
  const status = httpStatus(error);
  return (
    TRANSIENT.has(code) || CONNECTION.has(code) || (status !== undefined && status >= 500 && !isCapacityCode(code))
  );
}

/** Whether no answer of AWS has arrived, because the connection failed, or because a proxy could not reach AWS. */
export function isUnreachable(error: unknown): boolean {
  const code = errorCode(error);
  return CONNECTION.has(code) || code === 'TimeoutError' || /^HTTP 50[234]$/.test(code) || isBrokenTunnel(error);
}

/** The proxy agents report a broken connection without a code, so the SDK passes on a plain error without a status. */
function isBrokenTunnel(error: unknown): boolean {
  return isAwsError(error) && errorCode(error) === 'Error' && readProperty(error, 'code') === undefined;
}

/** Whether Node.js doesn't trust the issuer of a server's certificate, as behind a proxy that inspects TLS. */
export function isUntrustedIssuer(error: unknown): boolean {
  return /SELF_SIGNED_CERT|^UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)|^CERT_UNTRUSTED/.test(
    String(readProperty(error, 'code')),
  );
}

/** Whether the SDK could not get or renew credentials. */
export function isMissingCredentials(error: unknown): boolean {
  return ['CredentialsProviderError', 'TokenProviderError'].includes(errorCode(error));
}

/** Whether AWS can't answer at the moment. Such an error says nothing about the resource that the call was about. */
export function isUnavailable(error: unknown): boolean {
  return isThrottle(error) || isTransient(error);
}

export function isConditionalCheckFailed(error: unknown): boolean {
  return errorCode(error) === 'ConditionalCheckFailedException';
}

/** Whether a launch failed because its client token belongs to an instance that is already terminated. */
export function isTokenOfTerminated(error: unknown): boolean {
  return errorCode(error) === 'IdempotentInstanceTerminated';
}

/** Whether a call failed because its client token was used before with other parameters. */
export function isTokenMismatch(error: unknown): boolean {
  return errorCode(error) === 'IdempotentParameterMismatch';
}

/** Whether a call failed because AWS has no capacity in the zone or subnet at the moment. */
export function isCapacity(error: unknown): boolean {
  return isCapacityCode(errorCode(error));
}

const IMAGE_REFUSED: ReadonlySet<string> = new Set([
  // EC2 answers "Not authorized for images" for a withdrawn AMI. It uses the same code for wrong credentials.
  'AuthFailure',
  'InvalidAMIID.NotFound',
  'InvalidAMIID.Unavailable',
]);

/** Whether a launch may have failed because its AMI is gone. Only EC2's description of the AMI can prove that. */
export function isImageRefused(error: unknown): boolean {
  return IMAGE_REFUSED.has(errorCode(error));
}

export function isUnauthorized(error: unknown): boolean {
  return UNAUTHORIZED.has(errorCode(error));
}

/**
 * Rebuilds AWS's error from a reason that the controller has kept as text, such as `AccessDeniedException: SendCommand:
 * …` or `DescribeRules failed (AccessDenied): …`.
 * @returns `undefined` unless the reason says that AWS denied the call
 */
export function parseDenialFromReason(reason: string): Error | undefined {
  const [, name = '', message] = /^(?:\w+ failed \()?(\w+)\)?: (.*)/.exec(reason) ?? [];
  return UNAUTHORIZED.has(name) ? Object.assign(new Error(message), { name, $metadata: {} }) : undefined;
}

/**
 * The account's organisation forbids the call, so no IAM policy can allow it. Only the text says so. Source:
 * https://docs.aws.amazon.com/IAM/latest/UserGuide/troubleshoot_access-denied.html
 */
export function isForbiddenByOrganisation(error: unknown): boolean {
  return isUnauthorized(error) && /service control polic/i.test(errorMessage(error));
}

/**
 * Tells from the error of a call in another Region whether AWS denies that Region to the whole `account`, or the call
 * only to this `caller`. Returns `undefined` for other errors, such as expired credentials, which say nothing about the
 * Region.
 * A Region that the account has not enabled answers `AuthFailure` or `OptInRequired`. Source:
 * github.com/rackerlabs/ebs_snapper/pull/91.
 */
export function classifyRegionDenial(error: unknown): 'account' | 'caller' | undefined {
  const code = errorCode(error);
  if (isForbiddenByOrganisation(error) || code === 'AuthFailure' || code === 'OptInRequired') return 'account';
  return ['UnauthorizedOperation', 'AccessDenied', 'AccessDeniedException'].includes(code) ? 'caller' : undefined;
}

/** Whether a call failed because the resource is in use or in a temporary state, so that a retry soon can help. */
export function isBusyResource(error: unknown): boolean {
  return BUSY.has(errorCode(error));
}

/**
 * Whether EC2 refused a snapshot by its limits: a disk gets one snapshot in 15 seconds, and five at a time.
 * Source: https://repost.aws/knowledge-center/ebs-snapshot-stuck
 */
export function isSnapshotTooSoon(error: unknown): boolean {
  return isSnapshotRateExceeded(error) || errorCode(error) === 'ConcurrentSnapshotLimitExceeded';
}

/** The disk's last snapshot began less than 15 seconds ago, so a short wait helps. */
export function isSnapshotRateExceeded(error: unknown): boolean {
  return errorCode(error) === 'SnapshotCreationPerVolumeRateExceeded';
}

/** The SSM document or its version does not exist, or its content has another hash than requested. */
export function isInvalidDocument(error: unknown): boolean {
  return ['InvalidDocument', 'InvalidDocumentVersion'].includes(errorCode(error));
}

/** Whether the error came from a call to AWS. Any other error is a bug, which callers must throw again. */
export function isAwsError(error: unknown): error is Error {
  if (!(error instanceof Error)) return false;
  const code = errorCode(error);
  return CONNECTION.has(code) || TRANSIENT.has(code) || readProperty(error, '$metadata') !== undefined;
}

function httpStatus(error: unknown): number | undefined {
  const metadata = readProperty(error, '$metadata');
  const status = readProperty(metadata, 'httpStatusCode');
  return typeof status === 'number' ? status : undefined;
}

function readProperty(value: unknown, name: string): unknown {
  return typeof value === 'object' && value !== null && name in value ? Reflect.get(value, name) : undefined;
}

/** EC2 refuses to terminate instances, because one of them has termination protection. */
export function hasTerminationProtection(error: unknown): boolean {
  return errorCode(error) === 'OperationNotPermitted';
}

/** An instance of the request has termination protection, or a policy forbids its termination. */
export function isProtectedInstance(error: unknown): boolean {
  return hasTerminationProtection(error) || errorCode(error) === 'UnauthorizedOperation';
}
