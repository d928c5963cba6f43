import { IncompleteAnswerError } from '../../../aws/calls/incomplete-answer.ts';
import { ObservationError } from '../../../aws/calls/observation-error.ts';
import { errorCode, errorMessage, isNotFound } from '../../../aws/errors.ts';
import { ADDRESS_LABELS } from '../../../base/names.ts';
import { hideAccessKeys } from '../../../cluster/addresses/key-page.ts';
import { type ActionOutcome, failed } from '../../plan/action-outcome.ts';

const QUOTA_REMEDY = `remove the label ${ADDRESS_LABELS.host} from a service, or raise this quota in Service Quotas`;

/**
 * The advice for people that is added to some errors of the load balancer's API, and whether a retry helps soon.
 * Source: the ELB API Reference, with the error names of the SDK.
 */
const REMEDIES: Readonly<Record<string, { readonly remedy: string; readonly retry: 'soon' | 'backoff' }>> = {
  PriorityInUseException: { remedy: 'the next pass chooses another one', retry: 'soon' },
  RuleNotFoundException: { remedy: 'the next pass plans again', retry: 'soon' },
  TargetGroupNotFoundException: { remedy: 'the next pass plans again', retry: 'soon' },
  TooManyRulesException: { remedy: QUOTA_REMEDY, retry: 'backoff' },
  TooManyTargetGroupsException: { remedy: QUOTA_REMEDY, retry: 'backoff' },
  TooManyTargetsException: { remedy: QUOTA_REMEDY, retry: 'backoff' },
  TooManyUniqueTargetGroupsPerLoadBalancerException: { remedy: QUOTA_REMEDY, retry: 'backoff' },
};

/** Runs calls to the load balancer. A known refusal becomes an outcome with a remedy; other errors are thrown. */
export async function withRemedies(act: () => Promise<ActionOutcome>): Promise<ActionOutcome> {
  try {
    return await act();
  } catch (error) {
    if (error instanceof Error && error.message !== hideAccessKeys(error.message)) {
      error.message = hideAccessKeys(error.message);
    }
    if (error instanceof IncompleteAnswerError) return failed(error.code, error.message, 'soon');
    if (error instanceof ObservationError) return failed(error.code, error.reason, 'soon');
    const code = errorCode(error);
    const known = Object.hasOwn(REMEDIES, code) ? REMEDIES[code] : undefined;
    if (known === undefined) throw error;
    return failed(code, `${errorMessage(error).replace(/\.$/, '')}; ${known.remedy}`, known.retry);
  }
}

const INVALID_RULE_CODES = [
  'IncompatibleProtocolsException',
  'InvalidConfigurationRequestException',
  'InvalidLoadBalancerActionException',
  'ValidationError',
];

/** True if AWS refuses the conditions or the action of a rule. */
export function isInvalidRule(error: unknown): boolean {
  return INVALID_RULE_CODES.includes(errorCode(error));
}

/** Awaits a call about a listener rule or a target group. Returns false if the rule or group no longer exists. */
export async function ignoreMissingBalancerResource(call: Promise<unknown>): Promise<boolean> {
  try {
    await call;
    return true;
  } catch (error) {
    if (isNotFound(error)) return false;
    throw error;
  }
}

export function failWithoutBalancer(): ActionOutcome {
  return failed('NoLoadBalancer', 'the cluster no longer has a load balancer; the next pass plans again', 'soon');
}
