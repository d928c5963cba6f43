import { type Duration, RemovalPolicy } from 'aws-cdk-lib';
import * as iam from 'aws-cdk-lib/aws-iam';
import { Architecture, Function as CdkFunction, Runtime } from 'aws-cdk-lib/aws-lambda';
import { LogGroup, type RetentionDays } from 'aws-cdk-lib/aws-logs';
import { Construct } from 'constructs';
import { SelfExplainingError } from '../../base/errors.ts';
import { acknowledgeWildcards, type Wildcard } from './acknowledge.ts';
import { lambdaCode } from './lambda-code.ts';

class OldCdkError extends SelfExplainingError {
  override readonly name = 'OldCdkError';
  readonly code = 'OldCdk';

  constructor() {
    super("This app's aws-cdk-lib doesn't know Lambda's runtime nodejs26.x. Install aws-cdk-lib 2.280.0 or newer.");
  }
}

export interface LambdaFunctionProps {
  /** Directory under `lambdas/` whose `index.ts` exports `handler`. */
  readonly name: string;
  /** The function's name in AWS. @default a generated name, so that CloudFormation can replace the function */
  readonly functionName?: string;
  readonly description: string;
  readonly timeout: Duration;
  /** The function's memory in MiB. */
  readonly memorySize: number;
  readonly environment: Readonly<Record<string, string>>;
  readonly statements: readonly iam.PolicyStatement[];
  /**
   * Keeps the statements in a resource of their own. A large policy can't move into its role, because the role would
   * have both copies during that update, and IAM allows only 10 KB.
   * @default the statements are part of the role, because a stack may have only 500 resources
   */
  readonly hasSeparatePolicy?: boolean;
  /** Each resource with a wildcard in the IAM `statements`, with the reason that is given to cdk-nag for it. */
  readonly wildcards: readonly Wildcard[];
  readonly logRetention: RetentionDays;
}

/**
 * A Lambda function with what all functions of this project share: a bundle that contains its SDK clients (so
 * production runs the code that was tested), the templates, its own log group, and a role that can write only to that
 * log group.
 */
export class LambdaFunction extends Construct {
  readonly function: CdkFunction;
  readonly role: iam.Role;
  readonly logGroupName: string;

  constructor(scope: Construct, id: string, props: LambdaFunctionProps) {
    super(scope, id);
    // Some package managers only warn if a peer dependency is too old.
    if (Runtime.NODEJS_26_X === undefined) throw new OldCdkError();
    // The logs are retained, because after the rollback of a first deployment only they say what went wrong. No removal
    // policy keeps them then but deletes them with `cdk destroy`. Each log group gets a new name, so a retained group
    // blocks nothing.
    const logGroup = new LogGroup(this, 'Logs', {
      retention: props.logRetention,
      removalPolicy: RemovalPolicy.RETAIN,
    });
    this.logGroupName = logGroup.logGroupName;
    // The role doesn't use AWSLambdaBasicExecutionRole, which can write to every log group of the account.
    const writeLogs = new iam.PolicyStatement({
      actions: ['logs:CreateLogStream', 'logs:PutLogEvents'],
      resources: [logGroup.logGroupArn],
    });
    const statements = [writeLogs, ...props.statements];
    this.role = new iam.Role(this, 'Role', {
      assumedBy: new iam.ServicePrincipal('lambda.amazonaws.com'),
      ...(!props.hasSeparatePolicy && { inlinePolicies: { function: new iam.PolicyDocument({ statements }) } }),
    });
    if (props.hasSeparatePolicy) for (const statement of statements) this.role.addToPrincipalPolicy(statement);
    acknowledgeWildcards(this.role, props.wildcards);

    this.function = new CdkFunction(this, 'Function', {
      ...(props.functionName !== undefined && { functionName: props.functionName }),
      description: props.description,
      code: lambdaCode(this, props.name),
      handler: 'index.handler',
      runtime: Runtime.NODEJS_26_X,
      architecture: Architecture.ARM_64,
      timeout: props.timeout,
      memorySize: props.memorySize,
      role: this.role,
      logGroup,
      environment: { ...props.environment, NODE_OPTIONS: '--enable-source-maps' },
    });
  }
}
