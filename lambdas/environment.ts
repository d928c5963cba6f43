import * as z from 'zod';
import { EverswarmError } from '../lib/base/errors.ts';
import type { NotifySpec } from '../lib/spec/spec.ts';

/** The function's environment variables are missing or invalid. */
export class EnvironmentError extends EverswarmError {
  readonly code = 'InvalidEnvironment';
  constructor(problems: readonly string[]) {
    super(`the function's environment is invalid: ${problems.join('; ')}. Deploy the stack again.`);
    this.name = 'EnvironmentError';
  }
}

type Variables = Readonly<Record<string, string | undefined>>;

const RECONCILE = z.object({
  EVERSWARM_CLUSTER: z.string().regex(/^[a-z][a-z0-9-]{0,29}$/),
  EVERSWARM_TABLE: z.string().min(1),
});
const WAKE = RECONCILE.extend({ EVERSWARM_RECONCILE_FUNCTION: z.string().min(1) });
const STACK = z.object({
  EVERSWARM_STACK_ID: z.string().startsWith('arn:'),
  EVERSWARM_URL_SUFFIX: z.string().min(1),
  AWS_ENDPOINT_URL: z.url().optional(),
});
const DEPLOYMENT = WAKE.extend({
  ...STACK.shape,
  EVERSWARM_SPEC_HASH: z.string().length(64),
  EVERSWARM_RECONCILE_LOG_GROUP: z.string().min(1),
});
const ZONES = z.object({ EVERSWARM_INSTANCE_TYPES: z.string().min(1) });
const CONSOLE = WAKE.extend({ EVERSWARM_ORDERS_FUNCTION: z.string().min(1) });
const NOTIFY = RECONCILE.extend({
  EVERSWARM_NOTIFY: z
    .string()
    .transform((text): unknown => JSON.parse(text))
    .pipe(z.object({ email: z.array(z.string()), chat: z.string().optional() })),
  EVERSWARM_TOPIC_PREFIX: z.string().startsWith('arn:'),
  EVERSWARM_ALARM_TOPIC: z.string().startsWith('arn:').optional(),
  AWS_REGION: z.string().min(1),
  AWS_ENDPOINT_URL: z.url().optional(),
});

export interface ReconcileEnvironment {
  readonly cluster: string;
  readonly table: string;
}

export interface WakeEnvironment extends ReconcileEnvironment {
  /** The name or ARN of the controller's Lambda function, which checks and repairs the cluster. */
  readonly reconcileFunction: string;
}

/** The settings that the Lambda function of a custom resource needs to send its response to CloudFormation. */
export interface StackEnvironment {
  /** The ARN of the CloudFormation stack that contains this Lambda function. */
  readonly stackId: string;
  /** The partition's domain, e.g. `amazonaws.com`. */
  readonly urlSuffix: string;
  /**
   * The URL in `AWS_ENDPOINT_URL`, to which the SDK sends all calls instead of to AWS. The lab sets it to its emulated
   * Region.
   */
  readonly endpoint: string | undefined;
}

export interface DeploymentEnvironment extends WakeEnvironment, StackEnvironment {
  /** The SHA-256 hash (`textHash`) of the settings from `swarm.yaml` that the CloudFormation template contains. */
  readonly specHash: string;
  readonly reconcileLogGroup: string;
}

export interface ConsoleEnvironment extends WakeEnvironment {
  /** ARN of the Lambda function that the dashboard's buttons invoke. */
  readonly ordersFunction: string;
}

export interface NotifyEnvironment extends ReconcileEnvironment, NotifySpec {
  readonly region: string;
  /** The ARN of an SNS topic in this account and Region, without the topic's name. */
  readonly topicPrefix: string;
  /** The ARN of the SNS topic that the CloudFormation stack has created for the cluster's CloudWatch alarms. */
  readonly alarmTopic: string | undefined;
  /**
   * Whether the function runs against an emulated AWS, as in the lab, which sets `AWS_ENDPOINT_URL`. A chat's webhook
   * may then be `http://127.0.0.1` instead of an HTTPS URL.
   */
  readonly isLab: boolean;
}

/**
 * Reads the environment variables of the controller's Lambda function, which checks and repairs the cluster.
 * @throws EnvironmentError
 */
export function reconcileEnvironment(variables: Variables = process.env): ReconcileEnvironment {
  const { EVERSWARM_CLUSTER, EVERSWARM_TABLE } = parse(RECONCILE, variables);
  return { cluster: EVERSWARM_CLUSTER, table: EVERSWARM_TABLE };
}

/**
 * Reads the environment variables of a Lambda function that invokes the controller's function, so that the controller
 * acts on a change at once.
 * @throws EnvironmentError
 */
export function wakeEnvironment(variables: Variables = process.env): WakeEnvironment {
  const { EVERSWARM_RECONCILE_FUNCTION, ...rest } = parse(WAKE, variables);
  return { ...reconcileEnvironment(rest), reconcileFunction: EVERSWARM_RECONCILE_FUNCTION };
}

/** Reads the environment of a function that answers CloudFormation. @throws EnvironmentError */
export function stackEnvironment(variables: Variables = process.env): StackEnvironment {
  const { EVERSWARM_STACK_ID, EVERSWARM_URL_SUFFIX, AWS_ENDPOINT_URL } = parse(STACK, variables);
  return { stackId: EVERSWARM_STACK_ID, urlSuffix: EVERSWARM_URL_SUFFIX, endpoint: AWS_ENDPOINT_URL };
}

/** Reads the environment of the function that stores `swarm.yaml` at `cdk deploy`. @throws EnvironmentError */
export function deploymentEnvironment(variables: Variables = process.env): DeploymentEnvironment {
  const {
    EVERSWARM_SPEC_HASH: specHash,
    EVERSWARM_RECONCILE_LOG_GROUP: reconcileLogGroup,
    ...rest
  } = parse(DEPLOYMENT, variables);
  return { ...wakeEnvironment(rest), ...stackEnvironment(rest), specHash, reconcileLogGroup };
}

/** Reads the environment of the function that draws the dashboard's widget. @throws EnvironmentError */
export function consoleEnvironment(variables: Variables = process.env): ConsoleEnvironment {
  const { EVERSWARM_ORDERS_FUNCTION, ...rest } = parse(CONSOLE, variables);
  return { ...wakeEnvironment(rest), ordersFunction: EVERSWARM_ORDERS_FUNCTION };
}

/** Reads the environment of the function that sends notifications. @throws EnvironmentError */
export function notifyEnvironment(variables: Variables = process.env): NotifyEnvironment {
  const parsed = parse(NOTIFY, variables);
  return {
    ...reconcileEnvironment(variables),
    ...parsed.EVERSWARM_NOTIFY,
    region: parsed.AWS_REGION,
    topicPrefix: parsed.EVERSWARM_TOPIC_PREFIX,
    alarmTopic: parsed.EVERSWARM_ALARM_TOPIC,
    isLab: parsed.AWS_ENDPOINT_URL !== undefined,
  };
}

/** The EC2 instance types in `swarm.yaml`, for the Lambda function that chooses the availability zones. */
export function instanceTypes(variables: Variables = process.env): readonly string[] {
  return parse(ZONES, variables).EVERSWARM_INSTANCE_TYPES.split(',');
}

function parse<T extends z.ZodType>(schema: T, variables: Variables): z.output<T> {
  const result = z.safeParse(schema, variables);
  if (result.success) return result.data;
  throw new EnvironmentError(result.error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`));
}
