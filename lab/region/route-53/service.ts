import { Collection } from '../ec2/collection.ts';
import { ServiceError } from '../protocol/service-error.ts';
import type { RegionContext, Service, ServiceRequest } from '../service.ts';
import { TokenBuckets } from '../token-buckets.ts';
import { getChange } from './change-info.ts';
import { changeRecords } from './changes.ts';
import type { DnsWorld } from './model.ts';
import { listRecords } from './records.ts';
import { type Elements, writeDocument } from './xml.ts';
import { createZone, deleteZone, getZone, listZones, listZonesByName } from './zones.ts';

export interface Route53Service extends Service {
  readonly world: DnsWorld;
}

interface Operation {
  readonly name: string;
  readonly method: 'GET' | 'POST' | 'DELETE';
  /** The path after the API's version. Its group is the ID. */
  readonly path: RegExp;
  run(world: DnsWorld, id: string, request: ServiceRequest): Elements;
}

/** Source: https://docs.aws.amazon.com/Route53/latest/DeveloperGuide/throttling-api-requests.html */
const REQUEST = { bucket: 'account', rate: { size: 50, perSecond: 10 }, tokens: 1 };

const ZONE = /^hostedzone\/([^/]+)$/;
const RECORDS = /^hostedzone\/([^/]+)\/rrset\/?$/;
const OPERATIONS: readonly Operation[] = [
  {
    name: 'CreateHostedZone',
    method: 'POST',
    path: /^hostedzone$/,
    run: (world, _, { body }) => createZone(world, body),
  },
  {
    name: 'ListHostedZones',
    method: 'GET',
    path: /^hostedzone$/,
    run: (world, _, { query }) => listZones(world, query),
  },
  {
    name: 'ListHostedZonesByName',
    method: 'GET',
    path: /^hostedzonesbyname$/,
    run: (world, _, { query }) => listZonesByName(world, query),
  },
  { name: 'GetHostedZone', method: 'GET', path: ZONE, run: getZone },
  { name: 'DeleteHostedZone', method: 'DELETE', path: ZONE, run: deleteZone },
  {
    name: 'ListResourceRecordSets',
    method: 'GET',
    path: RECORDS,
    run: (world, id, { query }) => listRecords(world, id, query),
  },
  {
    name: 'ChangeResourceRecordSets',
    method: 'POST',
    path: RECORDS,
    run: (world, id, { body }) => changeRecords(world, id, body),
  },
  { name: 'GetChange', method: 'GET', path: /^change\/([^/]+)$/, run: getChange },
];

/** The name of a request's operation, and the ID in its path. `undefined` for one that the lab doesn't support. */
export function route53Operation({ method, path }: Pick<ServiceRequest, 'method' | 'path'>) {
  const place = decodeURIComponent(path).replace(/^\/2013-04-01\//, '');
  const operation = OPERATIONS.find((one) => one.method === method && one.path.test(place));
  return operation && { operation, id: operation.path.exec(place)?.[1] ?? '' };
}

/**
 * Route 53's hosted zones. `dns/` answers queries for them.
 *
 * @param syncMilliseconds how long a change is `PENDING`
 */
export function createRoute53Service(
  context: RegionContext,
  syncMilliseconds: number,
  throttles = false,
): Route53Service {
  const buckets = new TokenBuckets(context.clock);
  const world: DnsWorld = {
    context,
    zones: new Collection(),
    elsewhere: new Map(),
    changes: new Map(),
    syncMilliseconds,
  };

  async function handle(request: ServiceRequest) {
    const found = route53Operation(request);
    const action = found?.operation.name ?? `${request.method} ${request.path}`;
    let error: string | undefined;
    try {
      if (found === undefined) {
        throw new ServiceError('UnknownOperationException', `the lab's route53 has no operation for ${action}`, 501);
      }
      if (throttles && buckets.take([REQUEST])) throw new ServiceError('Throttling', 'Rate exceeded');
      const body = writeDocument(`${action}Response`, found.operation.run(world, found.id, request));
      return { status: action === 'CreateHostedZone' ? 201 : 200, headers: { 'content-type': 'text/xml' }, body };
    } catch (thrown) {
      if (thrown instanceof ServiceError) error = thrown.code;
      throw thrown;
    } finally {
      context.called({ service: 'route53', action, error });
    }
  }

  return { names: ['route53'], handle, world };
}
