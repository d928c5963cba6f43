import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  CreateFunctionCommand,
  InvokeCommand,
  LambdaClient,
  PutFunctionEventInvokeConfigCommand,
} from '@aws-sdk/client-lambda';
import { CreateQueueCommand, SQSClient } from '@aws-sdk/client-sqs';
import type { Stack } from '../../../lab/cloudformation/stack/stack.ts';
import { createLambdaService } from '../../../lab/region/lambda/service.ts';
import { createLogsService } from '../../../lab/region/logs/service.ts';
import type { Permissions } from '../../../lab/region/permissions/permissions.ts';
import { createSqsService } from '../../../lab/region/sqs/service.ts';
import { testContext } from '../region/support/context.ts';
import { clientConfig } from '../region/support/service-handler.ts';
import type { FunctionRole } from './roles.ts';

/** Logs one line, then fails. */
const CODE = `export async function handler() { console.log('a line'); throw new Error('for the queue'); }`;

/** Parts of the logical IDs by which a function's role and log group are found. */
const PARTS = [
  'ControllerReconcile',
  'DeploymentHandler',
  'NetworkZonesHandler',
  'TableProtectionHandler',
  'VersionHandler',
];

/** Checks what Lambda does with a function's role: it writes the log, and sends failed events to the queue. */
export interface FunctionCheck {
  /** Invokes a function with the role once. Returns what Lambda could not do. */
  run(fn: FunctionRole): Promise<string | undefined>;
  stop(): Promise<void>;
}

/** The log groups and the failure queue get the same names as in the stack. */
export async function createFunctionCheck(permissions: Permissions, stack: Stack): Promise<FunctionCheck> {
  const directory = await mkdtemp(join(tmpdir(), 'function-check-'));
  await writeFile(join(directory, 'index.mjs'), CODE);
  const context = testContext();
  const logs = createLogsService(context);
  const sqs = createSqsService(context, () => 'http://127.0.0.1:4566');
  const work: Promise<void>[] = [];
  const unused = { accessKeyId: 'A', secretAccessKey: 'A', sessionToken: 'A' };
  const lambda = createLambdaService({
    context,
    logs: logs.store,
    queues: sqs.queues,
    credentials: () => unused,
    permits: ({ name, roleArn }, action, resource) =>
      permissions.permits(
        { kind: 'function', name, role: roleArn.slice(roleArn.lastIndexOf('/') + 1) },
        { action, resource, context: {} },
      ),
    endpoint: () => undefined,
    background: (_what, promise) => {
      work.push(promise);
    },
  });
  lambda.assets.register('code', 'code', directory);
  const client = new LambdaClient(clientConfig(lambda));
  const physical = (type: string, part: string): string =>
    stack.resources.find((one) => one.type === type && one.logicalId.includes(part))?.identity?.physicalId ?? '';
  const queueName = physical('AWS::SQS::Queue', 'ControllerFailures').split('/').at(-1) ?? '';
  await new SQSClient(clientConfig(sqs)).send(new CreateQueueCommand({ QueueName: queueName }));
  const [queue] = sqs.queues.list();
  assert.ok(queue !== undefined);
  let runs = 0;

  return {
    async run({ role }) {
      runs += 1;
      const FunctionName = `check-${runs}`;
      const part = PARTS.find((one) => role.includes(one)) ?? '';
      const LogGroup = physical('AWS::Logs::LogGroup', part);
      await client.send(
        new CreateFunctionCommand({
          FunctionName,
          Runtime: 'nodejs26.x',
          Handler: 'index.handler',
          Role: `arn:aws:iam::${context.account}:role/${role}`,
          Code: { S3Bucket: 'code', S3Key: 'code' },
          LoggingConfig: { LogGroup },
        }),
      );
      // Only the reconciler has a queue.
      const OnFailure = part === 'ControllerReconcile' ? { Destination: queue.arn } : {};
      const DestinationConfig = { OnFailure };
      await client.send(
        new PutFunctionEventInvokeConfigCommand({ FunctionName, MaximumRetryAttempts: 0, DestinationConfig }),
      );
      const [linesBefore, sentBefore] = [lines(LogGroup), queue.counts().visible];
      await client.send(new InvokeCommand({ FunctionName, InvocationType: 'Event' }));
      await Promise.all(work);
      if (
        !lines(LogGroup)
          .slice(linesBefore.length)
          .some((line) => line.includes('a line'))
      )
        return 'Lambda could not write the log';
      const arrived = queue.counts().visible > sentBefore;
      return part === 'ControllerReconcile' && !arrived
        ? 'Lambda could not send the failed event to the queue'
        : undefined;
    },
    async stop() {
      await lambda.stop();
      await rm(directory, { recursive: true });
    },
  };

  function lines(group: string): readonly string[] {
    return (logs.store.find(group)?.lines ?? []).map(({ message }) => message.trim());
  }
}
