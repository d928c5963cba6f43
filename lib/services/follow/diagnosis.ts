import { printable, printableLine } from '../../base/text/printable.ts';
import { truncate } from '../../base/text/truncate.ts';
import { adviseOnFullMachine, adviseOnOwnLimit } from '../../cluster/resources/memory-advice.ts';
import { whyReadOnly } from '../compose/mounts/writable/read-only.ts';
import { findHostsInCommand } from '../compose/order/hosts.ts';
import { PULL_LIMIT } from '../docker/pull-limit.ts';
import { shortName } from '../docker/service-spec.ts';
import type { TaskStatus } from '../docker/task-status.ts';
import type { TaskDiagnosis } from '../model/outcome.ts';
import { INHERITED_CHECK_ADVICE } from '../swarm/specs/check-settings.ts';
import type { ServiceState } from '../swarm/stack-state.ts';
import type { ContainerFacts } from '../swarm/terminal/examine.ts';
import { explainUnrunnableCheck } from './unrunnable-check.ts';

/** What is known about a task that does not work. */
export interface TaskEvidence {
  readonly service: Pick<ServiceState, 'name' | 'stack' | 'disks' | 'mounts'> & Partial<Pick<ServiceState, 'update'>>;
  readonly task: TaskStatus;
  /** The last lines that the task wrote; `undefined` if Docker did not return them. */
  readonly lines: readonly string[] | undefined;
  /**
   * What the machine reports about the container; `undefined` if the task never had one, or the machine didn't answer.
   */
  readonly facts: ContainerFacts | undefined;
  /** The service has its own command, but no health check of its own. @default false */
  readonly inheritsCheck?: boolean | undefined;
}

export const MAX_QUOTED_LINES = 20;
const MAX_CHECK_LINES = 5;
const MAX_LINE_LENGTH = 500;
/** The clients of MariaDB and MySQL begin each error with this character. */
const BELL = '\u0007';

export function diagnoseTask(evidence: TaskEvidence): TaskDiagnosis {
  const check = findFailedCheck(evidence);
  const causes = [
    explainLackOfMemory(evidence),
    explainOtherProcessor(evidence),
    explainLowMapCount(evidence),
    evidence.task.cause?.kind === 'pullLimit' ? `Its machine lacks the image: ${PULL_LIMIT}.` : undefined,
    whyReadOnly(evidence.service.mounts ?? [], evidence.lines ?? []),
    evidence.task.state === 'complete' ? explainCleanExit(check !== undefined) : undefined,
    explainDeniedWrite(evidence),
    check && (explainUnrunnableCheck(evidence.facts, check) ?? explainFailedCheck(evidence, check.output)),
  ];
  return {
    causes: causes.flatMap((cause) => (cause === undefined ? [] : [printableLine(cause)])),
    healthCheck: check && { exitCode: check.exitCode, lines: lastPrintableLines([check.output], MAX_CHECK_LINES) },
    lines: evidence.lines && lastPrintableLines(evidence.lines, MAX_QUOTED_LINES),
  };
}

/** A task that listens on a port is a server, for which the image's health check was presumably written. */
function hasForeignCheck({ inheritsCheck, facts }: TaskEvidence): boolean {
  return inheritsCheck === true && !facts?.listens?.some(({ address }) => address !== NAME_SERVER);
}

/** Elasticsearch and OpenSearch need a higher value than Linux's default, and no container may change that value. */
function explainLowMapCount({ lines = [] }: TaskEvidence): string | undefined {
  const [, needed] =
    /vm\.max_map_count \[\d+\] is too low, increase to at least \[(\d+)\]/.exec(lines.join('\n')) ?? [];
  if (needed === undefined) return undefined;
  return (
    'It needs a higher vm.max_map_count, which is a setting of the machine. ' +
    `Add \`sysctls: { vm.max_map_count: ${needed} }\` to the machine's group in swarm.yaml, and run ` +
    "`npx cdk deploy`, which replaces the group's machines."
  );
}

function explainDeniedWrite({ service: { disks }, lines = [] }: TaskEvidence): string | undefined {
  if (disks === undefined || !lines.some((line) => /Permission denied|EACCES/.test(line))) return undefined;
  return 'If it now runs as another user, the files on its volumes need a new owner. See `everswarm docs mounts`.';
}

/**
 * Explains a task that ended with exit code 0. Compose leaves such a container alone, unless its `restart` is `always`
 * or `unless-stopped`, but Swarm restarts it.
 */
function explainCleanExit(wasUnhealthy: boolean): string {
  if (wasUnhealthy) return 'It was not healthy when it ended.';
  const remedy = 'If it is meant to end, add to deploy: restart_policy: { condition: on-failure }';
  return `It ended without an error, and Swarm starts it again. ${remedy}.`;
}

/** The last non-empty lines of these texts, made printable and cut to a readable length. */
export function lastPrintableLines(texts: readonly string[], maxLines: number): readonly string[] {
  const lines = texts
    .flatMap((text) => printable(text.replaceAll(BELL, '')).split('\n'))
    .filter((line) => line.trim() !== '');
  return lines.slice(-maxLines).map((line) => truncate(line.trimEnd(), MAX_LINE_LENGTH));
}

/**
 * Finds the last health check if it failed, unless a crash explains that failure. Swarm calls an unhealthy task
 * `complete` if the task exits with 0 when it is stopped.
 */
function findFailedCheck({ task, facts }: TaskEvidence) {
  const last = facts?.healthChecks.filter(hasRun).at(-1);
  const matters = task.state !== 'failed' || task.cause.kind === 'unhealthy';
  return matters && last?.exitCode !== 0 ? last : undefined;
}

export function explainLackOfMemory({ facts }: Pick<TaskEvidence, 'facts'>): string | undefined {
  const [kills] = facts?.memoryKills ?? [];
  const advice = kills && (kills.isAtOwnLimit ? adviseOnOwnLimit(kills) : adviseOnFullMachine([kills], 'the machine'));
  if (advice !== undefined) return printableLine(`It lacked memory: ${advice.why}. ${advice.remedy}`);
  // The memory monitor on the machine has not recorded the kill. That leaves only Docker's out-of-memory flag, which
  // doesn't say what used the memory, so the advice below is more general.
  if (facts?.isOutOfMemory !== true) return undefined;
  const killed = 'The kernel killed it for lack of memory';
  if (facts.memoryLimit === null) {
    const remedy = 'Find the largest service with `everswarm top`, and set its deploy.resources.limits.memory';
    return `${killed} on its machine. ${remedy}, or use larger machines.`;
  }
  return `${killed}. Its limit is ${Math.round(facts.memoryLimit / 2 ** 20)} MiB: raise deploy.resources.limits.memory.`;
}

/** Docker's names for processor architectures, by the names that Linux uses. */
const PROCESSORS: ReadonlyMap<string, string> = new Map([
  ['x86_64', 'amd64'],
  ['aarch64', 'arm64'],
]);

function explainOtherProcessor({ task: { cause }, lines = [], facts }: TaskEvidence): string | undefined {
  const machine = facts && PROCESSORS.get(facts.machineProcessor);
  const image = facts?.imageProcessor;
  const remedy = `Build it with \`docker build --platform linux/${machine ?? 'amd64,linux/arm64'}\`.`;
  if (machine !== undefined && image && image !== machine)
    return `The image is for ${image} processors, but the machine has ${machine}. ${remedy}`;
  if (cause?.kind === 'otherProcessor' || (cause?.kind === 'unplaced' && cause.isForOtherProcessor))
    return `The image is for another processor than the machines have. ${remedy}`;
  const isWrongFormat = cause?.kind === 'startFailed' && cause.isWrongFormat;
  if (!isWrongFormat && !lines.some((line) => line.includes('exec format error'))) return undefined;
  return `Its program is for another processor than the machine has, or is a script without a #! line. ${remedy}`;
}

const UNKNOWN_NAME = /bad address|(not|unable to) resolve host|no such host|ENOTFOUND|service not known|UnknownHost/i;

function explainFailedCheck(evidence: TaskEvidence, output: string): string | undefined {
  if (hasForeignCheck(evidence)) return `It ${INHERITED_CHECK_ADVICE}.`;
  const { service, task, facts, lines = [] } = evidence;
  const { name, stack, disks } = service;
  const names = [name, shortName(name, stack ?? '')];
  const hosts = findHostsInCommand(facts?.healthCommand.join(' ') ?? '');
  const ownName = names.find((one) => hosts.includes(one));
  if (ownName !== undefined)
    return `The health check asks ${ownName}, but that name leads to a task only after it is healthy. Use 127.0.0.1.`;
  if (!UNKNOWN_NAME.test(output) && lines.some((line) => UNKNOWN_NAME.test(line))) return explainNameInLog(lines);
  if (UNKNOWN_NAME.test(output)) {
    return (
      "It can't find a name. Swarm gives a service's name only to a healthy task, so services whose health checks " +
      'need each other never start. Let each check ask only its own task, at 127.0.0.1.'
    );
  }
  if (!/connection refused|ECONNREFUSED|couldn't connect|could not connect/i.test(output)) return undefined;
  const hasLongStartPeriod = disks !== undefined && task.state === 'starting' && !service.update?.rollsBack;
  return (
    'Nothing listens where the health check asks. Check its port, ask 127.0.0.1, and let the server listen on ' +
    `0.0.0.0. If the server starts slowly, ${hasLongStartPeriod ? 'wait for it' : 'raise healthcheck.start_period'}.`
  );
}

/** Captures the name in the errors of BusyBox, curl, Node.js, Java and Go. A name with a dot is seldom a service's. */
const NAME_IN_ERROR = /(?:bad address '|resolve host: |ENOTFOUND |UnknownHostException: |lookup )([\w-]+)(?![\w.-])/;

/** Explains a server that can't find a name itself, so that no change of its health check would let it start. */
function explainNameInLog(lines: readonly string[]): string {
  const [, name] = NAME_IN_ERROR.exec(lines.filter((line) => UNKNOWN_NAME.test(line)).join('\n')) ?? [];
  return (
    `It can't find ${name === undefined ? 'a name' : `the name ${name}`}. Swarm gives a service's name only to a ` +
    `healthy task. If that is the service's own name or container_name, add \`hostname: ${name ?? 'NAME'}\` to ` +
    'the service. If two services need each other to start, let their health checks pass without the other service.'
  );
}

/** Why a running task refuses connections. */
export interface RefusedConnectionCause {
  readonly reason: string;
  /** True if the server listens at a wrong IP address. False if it may only need more time to open the port. */
  readonly isMistake: boolean;
}

/** Docker's DNS server listens at this IP address in each container. */
const NAME_SERVER = '127.0.0.11';

/** Explains why connections to a port of a container are refused; `undefined` if it listens there as it should. */
export function explainRefusedConnection(
  { listens }: Pick<ContainerFacts, 'listens'>,
  port: number,
): RefusedConnectionCause | undefined {
  if (listens === null) return undefined;
  const sockets = listens.filter(({ address }) => address !== NAME_SERVER);
  const addressesAtPort = sockets.filter((socket) => socket.port === port).map(({ address }) => address);
  if (addressesAtPort.includes('0.0.0.0') || addressesAtPort.includes('::')) return undefined;
  if (addressesAtPort.length > 0) {
    const problem = `the server listens on port ${port} only at ${addressesAtPort.join(' and ')}, where no request arrives`;
    return { reason: printableLine(`${problem}. Let it listen on 0.0.0.0`), isMistake: true };
  }
  const otherPorts = [...new Set(sockets.map((socket) => socket.port))].slice(0, 5);
  const hint =
    otherPorts.length === 0 ? ' yet' : `, but on ${otherPorts.join(' and ')}. If that stays, correct \`ports\``;
  return { reason: `the task doesn't listen on port ${port}${hint}`, isMistake: false };
}

/**
 * Whether a health check has really run. A check that Docker began while the task was stopping says nothing about the
 * task.
 */
function hasRun({ output }: { readonly output: string }): boolean {
  return !output.includes('cannot exec in a stopped');
}
