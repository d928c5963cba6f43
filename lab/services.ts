import { LAB_CREDENTIALS } from './cli/credentials.ts';
import { createClients, destroyClients } from './cloudformation/clients.ts';
import { Background, type RegionFault } from './region/background.ts';
import { type CloudFormationService, createCloudFormationService } from './region/cloudformation/service.ts';
import { type CloudWatchService, createCloudWatchService } from './region/cloudwatch/service.ts';
import { connectLifecycleManager } from './region/dlm/connect.ts';
import type { LifecycleManager } from './region/dlm/service.ts';
import { createDomainServices, type DomainServices } from './region/domains.ts';
import { createDynamoDbService, type DynamoDbService } from './region/dynamodb/service.ts';
import { createEcrService, type EcrService } from './region/ecr/service.ts';
import { createEventsService, type EventsService } from './region/events/service.ts';
import { createFreeTierService } from './region/free-tier/service.ts';
import { createIamService, type IamService } from './region/iam/service.ts';
import { createLambdaService, type LambdaService } from './region/lambda/service.ts';
import { createLogsService, type LogsService } from './region/logs/service.ts';
import { enforcePermissions, type Permissions } from './region/permissions/permissions.ts';
import type { Region } from './region/region.ts';
import { createS3Service, type S3Service } from './region/s3/service.ts';
import { createSecretsManagerService, type SecretsManager } from './region/secrets-manager/service.ts';
import { createQuotasService } from './region/service-quotas/service.ts';
import { createSnsService, type SnsService } from './region/sns/service.ts';
import { createSqsService, type SqsService } from './region/sqs/service.ts';
import { createStsService } from './region/sts/service.ts';

/** The region's services except EC2 and Systems Manager, which are part of the region itself. */
export interface Services extends DomainServices {
  readonly cloudformation: CloudFormationService;
  readonly cloudwatch: CloudWatchService;
  readonly dynamodb: DynamoDbService;
  readonly ecr: EcrService;
  readonly events: EventsService;
  readonly iam: IamService;
  readonly lifecycle: LifecycleManager;
  readonly lambda: LambdaService;
  readonly logs: LogsService;
  readonly s3: S3Service;
  readonly secrets: SecretsManager;
  readonly sns: SnsService;
  readonly sqs: SqsService;
  /** `undefined` when the lab doesn't check permissions. */
  readonly permissions: Permissions | undefined;
  /** Failed background work: deliveries, schedules and asynchronous invocations. */
  readonly faults: readonly RegionFault[];
  /** Stops schedules, function processes and DynamoDB Local. */
  stop(): Promise<void>;
}

/** Where functions reach the lab, once it listens. */
export interface LabAddresses {
  /** For `AWS_ENDPOINT_URL`. Queue URLs begin with it. */
  readonly endpoint: () => string | undefined;
  /** For `dns.setServers`. */
  readonly nameServer: () => string | undefined;
}

/** Credentials of an execution role are valid for 12 hours, as in Lambda. */
const CREDENTIALS_MS = 12 * 3_600_000;

/** Creates the services, connects them and registers them with the region. */
export function registerServices(
  region: Region,
  { endpoint, nameServer }: LabAddresses,
  options: {
    /** How often one function may run at the same time. @default as on AWS */
    readonly functionConcurrency?: number | undefined;
    /** Whether IAM policies limit what functions and machines may do. @default true */
    readonly enforcePermissions?: boolean | undefined;
    /** The lab whose IAM and Route 53 this Region shares. @default it has its own */
    readonly beside?: { readonly services: Services };
  } = {},
): Services {
  const { context } = region;
  const background = new Background(() => context.clock.now());
  const follow = (what: string, work: Promise<void>): void => background.run(what, work);
  const logs = createLogsService(context);
  const sqs = createSqsService(context, () => endpoint() ?? `https://sqs.${context.region}.amazonaws.com`);
  const iam = options.beside?.services.iam ?? createIamService(context);
  const permissions = options.enforcePermissions === false ? undefined : enforcePermissions(region, iam.directory);
  const s3 = createS3Service(context);
  const lambda = createLambdaService({
    context,
    packages: (bucket, key) => s3.buckets.find(bucket, key)?.bytes,
    logs: logs.store,
    queues: sqs.queues,
    credentials: ({ name, roleArn }) =>
      region.credentials.issue({ kind: 'function', name, role: roleName(roleArn) }, CREDENTIALS_MS),
    permits: ({ name, roleArn }, action, resource) =>
      permissions?.permits({ kind: 'function', name, role: roleName(roleArn) }, { action, resource, context: {} }) ??
      true,
    endpoint,
    nameServer,
    maxTimeoutSeconds: region.settings.longestInvocationMilliseconds / 1000,
    background: follow,
    ...(options.functionConcurrency === undefined ? {} : { concurrency: options.functionConcurrency }),
  });
  const events = createEventsService({ context, functions: lambda, queues: sqs.queues, background: follow });
  const sns = createSnsService(context);
  const secrets = createSecretsManagerService(context);
  const ecr = createEcrService(context, {
    credentials: region.credentials,
    permits: (session, check) => permissions?.permits(session, check) ?? true,
    tokenMilliseconds: region.settings.registryTokenMilliseconds,
  });
  const cloudwatch = createCloudWatchService(context, {
    logs: logs.store,
    queues: sqs.queues,
    journal: lambda.journal,
    topics: sns.topics,
    background: follow,
  });
  const dynamodb = createDynamoDbService(context);
  const lifecycle = connectLifecycleManager(region, follow);

  // CloudFormation calls the other services through their APIs, with the operator's credentials.
  const clients = createClients({
    region: context.region,
    credentials: LAB_CREDENTIALS,
    requestHandler: region.requestHandler(),
  });
  const cloudformation = createCloudFormationService({
    context,
    clients,
    buckets: s3.buckets,
    background: follow,
    documentMilliseconds: region.settings.documentMilliseconds,
  });
  const sts = createStsService(context, {
    credentials: region.credentials,
    roles: iam.directory,
    longestMilliseconds: region.settings.longestSessionMilliseconds,
  });
  const names = createDomainServices(region, options.beside?.services.route53);
  const own = {
    cloudformation,
    cloudwatch,
    dynamodb,
    ecr,
    events,
    iam,
    lambda,
    lifecycle,
    logs,
    s3,
    secrets,
    sns,
    sqs,
  };
  const services = { ...own, ...names };
  for (const service of [
    ...Object.values(services),
    sts,
    createQuotasService(context, region.settings),
    createFreeTierService(context),
  ])
    region.register(service);
  region.onEvent((event) => events.publish(event));
  region.linkInstanceProfiles({ find: iam.directory.findProfile });

  return {
    ...services,
    permissions,
    faults: background.faults,
    async stop() {
      cloudformation.stop();
      cloudwatch.stop();
      events.stop();
      lifecycle.stop();
      await lambda.stop();
      await dynamodb.stop();
      destroyClients(clients);
    },
  };
}

function roleName(roleArn: string): string {
  return roleArn.slice(roleArn.lastIndexOf('/') + 1);
}
