import {
  CloudWatchLogsClient,
  GetLogEventsCommand,
  type LogStream,
  paginateDescribeLogStreams,
} from '@aws-sdk/client-cloudwatch-logs';
import { HOUR, type Timestamp } from '../base/time.ts';
import { parseRunDueTime, runPrefix } from '../spec/jobs/run-name.ts';
import { SLOW_CALL_LIMITS } from './calls/call-limits.ts';
import { type AwsOptions, createSdkClient } from './clients.ts';

export interface ServiceLogLine {
  readonly at: Timestamp;
  /** The container and its machine, e.g. `shop_web.1.k8mvgmdocx1rpz0iqsn5wvq1s/i-0abc`. */
  readonly stream: string;
  readonly text: string;
}

export interface ServiceLogRequest {
  readonly logGroup: string;
  /** The service's full name, e.g. `shop_web`. */
  readonly service: string;
  /** Whether the service is a job, whose logs come from the containers of its runs. @default false */
  readonly isJob?: boolean;
  /** The maximum number of containers to read, beginning with the newest. @default 100 */
  readonly most?: number;
  /** The time of the oldest line to read. */
  readonly from: Timestamp;
  /** The maximum number of lines to read from the end of each container's log. */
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

/**
 * How many containers' logs are read by default. A limit is needed, because a service that crashes has a new container,
 * and so a new log stream, every few seconds.
 */
const MAX_STREAMS = 100;
/** How outdated the time of a stream's last line can be. CloudWatch typically updates it within an hour. */
const LAST_EVENT_LAG = HOUR;

/** Creates a reader of services' logs. It is not in `createAwsClients`, so that Lambda bundles need no Logs client. */
export function createServiceLogReader(awsOptions: AwsOptions): ServiceLogReader {
  return async (request) => {
    const client = createSdkClient(CloudWatchLogsClient, awsOptions, { ...SLOW_CALL_LIMITS, maxAttempts: 5 });
    try {
      return await readCloudWatchLogs(client, request);
    } finally {
      client.destroy();
    }
  };
}

/**
 * Reads what the containers of a service wrote, from the newest containers. It needs no machine. A stream is named
 * `<container>/<instance id>`, and a container's name begins with its service and a dot, which no service name contains.
 */
export async function readCloudWatchLogs(
  client: CloudWatchLogsClient,
  request: ServiceLogRequest,
): Promise<ServiceLogs> {
  const { logGroup: logGroupName, from, limit, isJob, most = MAX_STREAMS } = request;
  const lines: ServiceLogLine[] = [];
  const names = await (isJob ? listJobRunStreams : listTaskStreams)(client, request, most + 1);
  for (const name of names.slice(0, most)) {
    lines.push(...(await readNewestLines(client, { logGroupName, name, from, limit })));
  }
  return { lines, isCut: names.length > most };
}

/**
 * Lists the newest log streams of a service's tasks. CloudWatch has two ways to list streams, and either can be very
 * long: by name, which gives all streams that the service ever had, or by time, which includes all other services,
 * whose jobs may add thousands a day. So this reads a page of each list in turn, and stops as soon as one of them has
 * shown the service's newest streams.
 */
async function listTaskStreams(
  client: CloudWatchLogsClient,
  { logGroup: logGroupName, service, from, except }: ServiceLogRequest,
  most: number,
): Promise<readonly string[]> {
  const prefix = `${service}.`;
  const lastEventTimeOf = ({ lastEventTimestamp: last = Number.MAX_VALUE }: LogStream) => last;
  const isRecent = (stream: LogStream) => lastEventTimeOf(stream) >= from - LAST_EVENT_LAG;
  const isRequested = (name: string) => name.startsWith(prefix) && !except.has(name);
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
      const recent = logStreams
        .filter(isRecent)
        .map((stream) => [stream.logStreamName ?? '', lastEventTimeOf(stream)] as const);
      for (const [name, last] of recent.filter(([streamName]) => isRequested(streamName))) found.set(name, last);
      const hasNewest = isByTime && (found.size >= most || !logStreams.every(isRecent));
      if (!hasNewest && nextToken !== undefined) continue;
      const newestFirst = [...found].sort(([, a], [, b]) => b - a);
      return newestFirst.slice(0, most).map(([name]) => name);
    }
  }
}

/** Lists the newest log streams of a job's runs. A run's name ends with its time, so the order by name is by age. */
async function listJobRunStreams(
  client: CloudWatchLogsClient,
  { logGroup: logGroupName, service, from, except }: ServiceLogRequest,
  most: number,
): Promise<readonly string[]> {
  const names: string[] = [];
  // A log stream of a job's run is named after the job and the run's date. The `2` in the prefix is the first digit of
  // the year, which keeps out the streams of services such as `shop_report-mailer`.
  const request = { logGroupName, logStreamNamePrefix: `${runPrefix(service)}2`, descending: true };
  for await (const page of paginateDescribeLogStreams({ client }, request)) {
    for (const { logStreamName: name = '', lastEventTimestamp: last = Number.MAX_VALUE } of page.logStreams ?? []) {
      if (parseRunDueTime(service, name.replace(/\..*/s, '')) === undefined || except.has(name)) continue;
      // Stop at the first log stream that is too old, or when there are enough. A job's runs don't overlap, so all
      // further streams are even older.
      if (last < from - LAST_EVENT_LAG || names.push(name) === most) return names;
    }
  }
  return names;
}

async function readNewestLines(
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
