import { z } from 'zod';
import { parseInput, TagList } from '../protocol/input.ts';
import { type JsonObject, parseJsonObject, targetOperation } from '../protocol/json-service.ts';
import { ServiceError } from '../protocol/service-error.ts';
import type { RegionContext, Service, ServiceRequest, ServiceResponse } from '../service.ts';
import { createBackups } from './backups.ts';
import { createExtras } from './extras.ts';
import { type DynamoDbLocal, startDynamoDbLocal } from './local.ts';
import { ProtectionLimit } from './protection-limit.ts';

export interface DynamoDbService extends Service {
  /** Starts DynamoDB Local now. Otherwise the first request starts it. @throws DynamoDbLocalError */
  start(): Promise<void>;
  stop(): Promise<void>;
}

/** The prefix of all ARNs in DynamoDB Local's answers, for any Region and account. */
const LOCAL_ARN = 'arn:aws:dynamodb:ddblocal:000000000000:';

/** Operations whose answer describes a table. The lab corrects the table's ARN in it. */
const DESCRIBING = new Set(['CreateTable', 'DescribeTable', 'UpdateTable', 'DeleteTable']);

const TableAnswer = z.object({ TableDescription: z.object({ TableName: z.string() }) });

/**
 * DynamoDB. Amazon's DynamoDB Local answers the requests, with one process per lab. The lab answers the operations that
 * it lacks.
 */
export function createDynamoDbService(
  context: RegionContext,
  startLocal: () => Promise<DynamoDbLocal> = startDynamoDbLocal,
): DynamoDbService {
  let starting: Promise<DynamoDbLocal> | undefined;
  const local = (): Promise<DynamoDbLocal> => {
    starting ??= startLocal();
    return starting;
  };
  const extras = createExtras(context, tableExists);
  const backups = createBackups(context, callLocal, extras.restored);
  const protection = new ProtectionLimit(context.clock);
  const operations = { ...extras.operations, ...backups.operations };
  const arnPrefix = `arn:aws:dynamodb:${context.region}:${context.account}:`;

  async function forward(request: ServiceRequest): Promise<ServiceResponse> {
    const { endpoint } = await local();
    const response = await fetch(endpoint + request.path, {
      method: 'POST',
      headers: passedHeaders(request.headers),
      body: request.body,
    });
    const type = response.headers.get('content-type') ?? 'application/x-amz-json-1.0';
    return { status: response.status, headers: { 'content-type': type }, body: await response.text() };
  }

  function ask(action: string, input: JsonObject): Promise<ServiceResponse> {
    const headers = { ...SELF, 'x-amz-target': `DynamoDB_20120810.${action}` };
    return forward({ method: 'POST', path: '/', query: {}, headers, body: JSON.stringify(input) });
  }

  async function callLocal(action: string, input: JsonObject): Promise<JsonObject> {
    const { status, body } = await ask(action, input);
    const answered = parseJsonObject(body);
    if (status === 200) return answered;
    throw new ServiceError(errorCode(body), String(answered['message'] ?? answered['Message']), status);
  }

  async function tableExists(table: string): Promise<boolean> {
    return (await ask('DescribeTable', { TableName: table })).status === 200;
  }

  async function answer(action: string, request: ServiceRequest): Promise<ServiceResponse> {
    const own = operations[action];
    if (own !== undefined) {
      const body = await own(parseJsonObject(request.body));
      const text = body === undefined ? '' : JSON.stringify(body).replaceAll(LOCAL_ARN, arnPrefix);
      return { status: 200, headers: JSON_1_0, body: text };
    }
    if (action === 'UpdateTable') protection.count(parseJsonObject(request.body));
    const deleted = action === 'DeleteTable' ? String(parseJsonObject(request.body)['TableName']) : '';
    const keep = extras.isRecoverable(deleted) ? await backups.copy(deleted) : undefined;
    const response = await forward(request);
    if (response.status === 200) keep?.();
    if (!DESCRIBING.has(action)) return response;
    if (response.status === 200) remember(action, request, response);
    return { ...response, body: response.body.replaceAll(LOCAL_ARN, arnPrefix) };
  }

  function remember(action: string, request: ServiceRequest, response: ServiceResponse): void {
    if (action !== 'CreateTable' && action !== 'DeleteTable') return;
    const table = TableAnswer.parse(JSON.parse(response.body)).TableDescription.TableName;
    protection.forget(table);
    if (action === 'DeleteTable') extras.forget(table);
    else extras.tagged(table, parseInput(TagList, parseJsonObject(request.body)['Tags'] ?? []));
  }

  return {
    names: ['dynamodb'],
    async start() {
      await local();
    },
    async stop() {
      // `start` has reported a failure already. A second error during the clean-up would hide that one.
      await (await starting?.catch(() => undefined))?.stop();
      starting = undefined;
    },
    async handle(request) {
      const action = targetOperation(request);
      let error: string | undefined;
      try {
        const response = await answer(action, request);
        if (response.status >= 400) error = errorCode(response.body);
        return response;
      } catch (thrown) {
        if (!(thrown instanceof ServiceError)) throw thrown;
        error = thrown.code;
        const body = JSON.stringify({ __type: `com.amazonaws.dynamodb.v20120810#${error}`, message: thrown.message });
        return { status: thrown.status, headers: JSON_1_0, body };
      } finally {
        context.called({ service: 'dynamodb', action, error });
      }
    },
  };
}

const JSON_1_0 = { 'content-type': 'application/x-amz-json-1.0' };

/** DynamoDB Local requires a signature but doesn't check it. */
const SELF = {
  'content-type': 'application/x-amz-json-1.0',
  authorization:
    'AWS4-HMAC-SHA256 Credential=LAB/20200101/us-east-1/dynamodb/aws4_request, SignedHeaders=host, Signature=0',
};

function passedHeaders(headers: Readonly<Record<string, string>>): Record<string, string> {
  const passed: Record<string, string> = {};
  for (const name of ['content-type', 'x-amz-target', 'x-amz-date', 'authorization']) {
    const value = headers[name];
    if (value !== undefined) passed[name] = value;
  }
  return passed;
}

function errorCode(body: string): string {
  const type = parseJsonObject(body)['__type'];
  return typeof type === 'string' ? type.slice(type.lastIndexOf('#') + 1) : 'UnknownError';
}
