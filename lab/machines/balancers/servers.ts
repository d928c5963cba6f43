import { backendName } from './configuration.ts';
import { activeTargets, type BalancerTraffic, type CheckResult, type TargetGroupPlan, targetKey } from './traffic.ts';

export type Health = Awaited<ReturnType<BalancerTraffic['health']>>;
export type Groups = ReadonlyMap<string, TargetGroupPlan>;
type Target = Pick<TargetGroupPlan['targets'][number], 'address' | 'port'>;

/** A target as HAProxy lists it. */
export interface Server {
  /** `BACKEND/SERVER`, as in HAProxy's commands. */
  readonly name: string;
  readonly isUp: boolean;
  /** Whether a health check has ended since the target was registered. */
  readonly isChecked: boolean;
  /** How many checks in a row an unhealthy target has passed. */
  readonly passed: number;
  /** Why the last check has failed, unless the connection was refused or closed. */
  readonly failure?: CheckResult;
}

/** HAProxy's numbers for the statuses L4TOUT, L6TOUT, L7TOUT and L7STS of a check. */
const FAILURES: Readonly<Record<string, CheckResult>> = {
  7: 'timeout',
  10: 'timeout',
  12: 'timeout',
  17: 'wrong-status',
};

/** The fields for a server's state, its check's status and its check's result. */
const STORED_FIELDS = {
  healthy: [2, 15, 3],
  unhealthy: [0, 8, 2],
  timeout: [0, 7, 2],
  'wrong-status': [0, 17, 2],
  unknown: [0, 1, 0],
};

/** A request or connection that a target has now. */
export interface Session {
  readonly id: string;
  /** The name of its server. */
  readonly target: string;
}

export function serverName(groupArn: string, { address, port }: Target): string {
  return `${backendName(groupArn)}/${address}:${port}`;
}

/** Reads the answer to `show servers state`. Source: chapter 9.3 of HAProxy's management guide. */
export function parseServers(answer: string): Server[] {
  const lines = answer.split('\n').filter((line) => /^\d+ group-\S+ \d+ \d/.test(line));
  return lines.map((line) => {
    const fields = line.split(' ');
    const [, backend, , server, , state, , , , , status = '', , health] = fields;
    const failure = FAILURES[status];
    return {
      name: `${backend}/${server}`,
      isUp: state !== '0',
      isChecked: status !== '1',
      passed: Number(health),
      ...(failure && { failure }),
    };
  });
}

/** Reads the answer to `show sess`. A request that has no server yet is left out: nothing may cut it. */
export function parseSessions(answer: string): Session[] {
  const found = answer.matchAll(/^(0x[0-9a-f]+): .* be=(group-\S+) srv=(?:spare-)?([\d.]+:\d+) /gm);
  return Array.from(found, ([, id = '', backend, server]) => ({ id, target: `${backend}/${server}` }));
}

/** Names of the servers that have no result in `health`. */
export function uncheckedServers(groups: Groups, health: Health): readonly string[] {
  return [...groups.values()].flatMap((group) =>
    activeTargets(group)
      .filter((target) => !health.has(targetKey(group.arn, target)))
      .map((target) => serverName(group.arn, target)),
  );
}

/**
 * The file from which HAProxy takes the health of its servers when it starts. It has the fields of `show servers state`.
 * Targets without a result begin as unhealthy.
 */
export function healthFile(groups: Groups, health: Health): string {
  const lines = [...groups.values()].flatMap((group) =>
    activeTargets(group).map((target) => {
      const found = health.get(targetKey(group.arn, target)) ?? 'unknown';
      const [state, status, result] = STORED_FIELDS[found];
      const { address, port } = target;
      const server = `1 ${backendName(group.arn)} 1 ${address}:${port} ${address}`;
      // HAProxy would speak HTTP with targets for which this says 0, also if its configuration says `ssl`.
      const usesTls = group.protocol === 'HTTPS' ? 1 : 0;
      return `${server} ${state} 0 1 1 0 ${status} ${result} 0 6 0 0 0 - ${port} - ${usesTls} 0 - - 0`;
    }),
  );
  return `${['1', ...lines].join('\n')}\n`;
}
