import {
  CloudWatchLogsClient,
  GetLogEventsCommand,
  type LogStream,
  paginateDescribeLogStreams,
} from '@aws-sdk/client-cloudwatch-logs';
import { dueOfRun, runPrefix } from '../spec/jobs/run-name.ts';
import { type AwsOptions, clientOptions } from './clients.ts';

export interface ServiceLogLine {
  /** Milliseconds since the epoch. */
  readonly at: number;
  /** The container and its machine, e.g. `shop_web.1.k8mvgmdocx1rpz0iqsn5wvq1s/i-0abc`. */
  readonly stream: string;
  readonly text: string;
}

export interface ServiceLogRequest {
  readonly logGroup: string;
  /** E.g. `shop_web`. */
  readonly service: string;
  /** Read the containers of its runs. @default false */
  readonly isJob?: boolean;
  /** At most so many of the newest containers. @default 100 */
  readonly most?: number;
  /** Milliseconds since the epoch. */
  readonly from: number;
  /** At most so many of the newest lines of each container. */
  readonly limit: number;
  /** Containers to leave out, as in `ServiceLogLine.stream`. */
  readonly except: ReadonlySet<string>;
}

export interface ServiceLogs {
  readonly lines: readonly ServiceLogLine[];
  /** True if older containers are left out, because there are more than `most`. */
  readonly isCut: boolean;
}

export type ServiceLogReader = (request: ServiceLogRequest) => Promise<ServiceLogs>;

/** At most so many containers, because a service that crashes has a new one every few seconds. */
const MOST_STREAMS = 100;
/** CloudWatch typically knows the last line of a stream after less than an hour. */
const HOUR = 3_600_000;

/** Separate from `createAwsClients`, so that the functions don't bundle the client. */
export function createServiceLogReader(given: AwsOptions): ServiceLogReader {
  return async (request) => {
    const client = new CloudWatchLogsClient({ maxAttempts: 5, ...clientOptions(given) });
    try {
      return await readServiceLogs(client, request);
    } finally {
      client.destroy();
    }
  };
}

/**
 * Reads what the containers of a service wrote, from the newest containers. It needs no machine. A stream is named
 * `<container>/<instance id>`, and a container's name begins with its service and a dot, which no service name contains.
 */
export async function readServiceLogs(client: CloudWatchLogsClient, request: ServiceLogRequest): Promise<ServiceLogs> {
  const { logGroup: logGroupName, from, limit, isJob, most = MOST_STREAMS } = request;
  const lines: ServiceLogLine[] = [];
  const names = await (isJob ? streamsOfRuns : streamsOfTasks)(client, request, most + 1);
  for (const name of names.slice(0, most)) {
    lines.push(...(await newestLines(client, { logGroupName, name, from, limit })));
  }
  return { lines, isCut: names.length > most };
}

/**
 * CloudWatch never deletes a stream. It lists either all streams that a service ever had, or those of all services by
 * time, of which jobs may add thousands a day. So this reads a page of each list in turn, until one has the answer.
 */
async function streamsOfTasks(
  client: CloudWatchLogsClient,
  { logGroup: logGroupName, service, from, except }: ServiceLogRequest,
  most: number,
): Promise<readonly string[]> {
  const prefix = `${service}.`;
  const lastOf = ({ lastEventTimestamp: last = Number.MAX_VALUE }: LogStream) => last;
  const isRecent = (stream: LogStream) => lastOf(stream) >= from - HOUR;
  const lists = [{ logStreamNamePrefix: prefix }, { orderBy: 'LastEventTime', descending: true } as const].map(
    (order) => ({
      isByTime: 'orderBy' in order,
      pages: paginateDescribeLogStreams({ client }, { logGroupName, ...order }),
      found: new Map<string, number>(),
    }),
  );
  for (;;) {
    for (const { isByTime, pages, found } of lists) {
      const { logStreams = [], nextToken } = (await pages.next()).value ?? {};
      for (const stream of logStreams.filter(isRecent)) {
        const { logStreamName: name = '' } = stream;
        if (name.startsWith(prefix) && !except.has(name)) found.set(name, lastOf(stream));
      }
      const hasNewest = isByTime && (found.size >= most || !logStreams.every(isRecent));
      if (!hasNewest && nextToken !== undefined) continue;
      const newestFirst = [...found].sort(([, a], [, b]) => b - a);
      return newestFirst.slice(0, most).map(([name]) => name);
    }
  }
}

/** A job can add 1,440 streams a day. But the name of a run ends with its time, so the newest ones come first. */
async function streamsOfRuns(
  client: CloudWatchLogsClient,
  { logGroup: logGroupName, service, from, except }: ServiceLogRequest,
  most: number,
): Promise<readonly string[]> {
  const names: string[] = [];
  // With the first digit of the year, it skips services such as `shop_report-mailer`.
  const request = { logGroupName, logStreamNamePrefix: `${runPrefix(service)}2`, descending: true };
  for await (const page of paginateDescribeLogStreams({ client }, request)) {
    for (const { logStreamName: name = '', lastEventTimestamp: last = Number.MAX_VALUE } of page.logStreams ?? []) {
      if (dueOfRun(service, name.replace(/\..*/s, '')) === undefined || except.has(name)) continue;
      // Runs don't overlap, so all further ones are older.
      if (last < from - HOUR || names.push(name) === most) return names;
    }
  }
  return names;
}

async function newestLines(
  client: CloudWatchLogsClient,
  stream: { readonly logGroupName: string; readonly name: string; readonly from: number; readonly limit: number },
): Promise<readonly ServiceLogLine[]> {
  const { logGroupName, name, from: startTime, limit } = stream;
  const lines: ServiceLogLine[] = [];
  let nextToken: string | undefined;
  // A page can be empty before the end. At the end, CloudWatch returns the same token again.
  while (lines.length < limit) {
    const request = { logGroupName, logStreamName: name, startTime, limit: limit - lines.length, nextToken };
    const page = await client.send(new GetLogEventsCommand(request));
    const older = (page.events ?? []).map(({ timestamp: at = 0, message: text = '' }) => ({ at, stream: name, text }));
    lines.unshift(...older);
    if (page.nextBackwardToken === nextToken) break;
    nextToken = page.nextBackwardToken;
  }
  return lines;
}
