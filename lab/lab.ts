import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { LambdaClient } from '@aws-sdk/client-lambda';
import type { Clock } from '../lib/base/clock.ts';
import { systemClock } from '../lib/base/system-clock.ts';
import { LAB_CREDENTIALS } from './cli/credentials.ts';
import { createConsole } from './console/console.ts';
import { createControl } from './control/control.ts';
import { EventHistory } from './event-history.ts';
import { startLabServer } from './lab-server.ts';
import { AgentBucket } from './machines/agent-package.ts';
import { Authority } from './machines/authority.ts';
import { createProxyTraffic } from './machines/balancers/proxy.ts';
import { createSimulatedTraffic, engineAnswers } from './machines/balancers/simulated.ts';
import type { Fleet } from './machines/fleet.ts';
import type { DockerRelease } from './machines/image/recipe.ts';
import { PackageArchive } from './machines/package-archive.ts';
import { writeDockerProgram } from './machines/real/engine.ts';
import { createRealFleet, DEFAULT_CACHE_DIRECTORY, LeftoversError } from './machines/real/fleet.ts';
import { HostUnfitError } from './machines/real/requirements.ts';
import { createSimulatedFleet } from './machines/simulated/fleet.ts';
import { startNames } from './names/names.ts';
import { serveGateway } from './region/gateway.ts';
import type { InvocationJournal } from './region/lambda/journal.ts';
import { createRegion, type Region, type RegionOptions } from './region/region.ts';
import { DEFAULT_SETTINGS, type RegionSettings } from './region/settings.ts';
import { LabRunningError, livenessOf } from './running.ts';
import { registerServices, type Services } from './services.ts';
import { readState, removeState, writeState } from './state.ts';

export interface LabOptions {
  /** Matches `^[a-z][a-z0-9-]{0,29}$`. Every name that the lab uses on this computer starts with it. */
  readonly name: string;
  readonly fleet: 'real' | 'simulated';
  /** Makes this lab the second Region of that lab's account. Both need the same kind of fleet. @default the first */
  readonly beside?: Lab;
  /** Which Docker real machines run. @default 'recent' */
  readonly docker?: DockerRelease;
  /** The port on 127.0.0.1. 0 picks a free one. @default 0 */
  readonly port?: number;
  /** Holds the state file, the gateway's socket and the machines' volumes. */
  readonly stateDirectory: string;
  /** Holds the machine image, which several labs share. @default /var/cache/everswarm-lab */
  readonly cacheDirectory?: string;
  /** Receives a line for each step that takes time. */
  readonly progress: (line: string) => void;
  /** @default no latency, no throttle, no lost event */
  readonly settings?: Partial<RegionSettings>;
  /**
   * How often one function may run at the same time. Further asynchronous events wait, as with reserved concurrency.
   * @default 1000, as on AWS
   */
  readonly functionConcurrency?: number;
  /** Whether IAM policies limit what functions and machines may do. @default true */
  readonly enforcePermissions?: boolean;
  /** @default real time */
  readonly clock?: Clock;
  /** 0 ≤ x < 1. @default Math.random */
  readonly random?: () => number;
  /** Called when a control request asks the lab to go down. @default the lab stops */
  readonly onDown?: () => void;
}

/** A running AWS region on this computer. */
export interface Lab {
  readonly name: string;
  /** For `AWS_ENDPOINT_URL`. */
  readonly endpoint: string;
  readonly region: Region;
  readonly fleet: Fleet;
  /** Every function invocation. */
  readonly journal: InvocationJournal;
  readonly services: Services;
  readonly events: EventHistory;
  readonly stateDirectory: string;
  /** Milliseconds since the epoch. */
  readonly startedAt: number;
  /** Removes machines, functions, volumes, network and state. Safe to call twice. */
  stop(): Promise<void>;
}

export const LAB_REGION = {
  account: '123456789012',
  region: 'us-east-1',
  zones: ['us-east-1a', 'us-east-1b', 'us-east-1c'],
} as const;

export const SECOND_REGION = {
  account: LAB_REGION.account,
  region: 'us-west-2',
  zones: ['us-west-2a', 'us-west-2b', 'us-west-2c'],
} as const;

/**
 * Starts a lab in this process. Resolves when it can launch machines. If a later part fails, it removes what it
 * started.
 *
 * @throws LabRunningError, LabNameError, HostUnfitError, LeftoversError, PortTakenError, DynamoDbLocalError
 */
export async function startLab(options: LabOptions): Promise<Lab> {
  const { name, stateDirectory, progress, clock = systemClock, random = Math.random } = options;
  const earlier = await readState(stateDirectory);
  if (earlier !== undefined && (await livenessOf(earlier)) !== 'gone') throw new LabRunningError(earlier);
  await mkdir(stateDirectory, { recursive: true });
  // Undoes each step in reverse order, at the end or when a later step fails.
  await using undo = new AsyncDisposableStack();

  const socket = join(stateDirectory, 'gateway.sock');
  const { authority, ...machines } = createMachines(options, clock, random, socket);
  await authority?.prepare();
  const { fleet } = machines;
  const beside = options.beside?.region;
  const context = { clock, random, ...(beside ? SECOND_REGION : LAB_REGION) };
  const region = createRegion({
    context,
    settings: { throttle: 'balancer', ...options.settings },
    ...machines,
    beside,
  });
  undo.defer(() => region.setOutage(true));
  const events = new EventHistory(() => clock.now());
  undo.defer(region.onEvent((event) => events.add(event)));

  let endpoint: string | undefined;
  let nameServer: string | undefined;
  const addresses = { endpoint: () => endpoint, nameServer: () => nameServer };
  const services = registerServices(region, addresses, options);
  undo.defer(() => removeState(stateDirectory));
  const names = await startNames(services.route53.world, options, progress);
  undo.defer(() => names.close());
  nameServer = names.server;
  const { cacheDirectory = DEFAULT_CACHE_DIRECTORY } = options;
  if (fleet.kind === 'real') {
    const archive = new PackageArchive(join(cacheDirectory, 'packages'));
    const sites = { registry: services.ecr.registry, archive, agentBucket: new AgentBucket() };
    const gateway = await serveGateway(region, socket, sites);
    undo.defer(async () => {
      await gateway.close();
      await rm(socket, { force: true });
    });
  }
  progress('starting DynamoDB Local');
  undo.defer(() => services.stop());
  await Promise.all([services.dynamodb.start(), prepare(fleet, undo, progress)]);
  // Load balancers end before the machines' network.
  undo.defer(() => region.stop());

  const startedAt = clock.now();
  let stopping: Promise<void> | undefined;
  const stop = (): Promise<void> => {
    stopping ??= kept.disposeAsync();
    return stopping;
  };
  const control = createControl({
    lab: () => lab,
    down: options.onDown ?? (() => region.context.clock.sleep(0).then(stop)),
  });
  const viewer = new LambdaClient({
    region: context.region,
    credentials: LAB_CREDENTIALS,
    requestHandler: region.requestHandler(),
  });
  const { dashboards, metrics } = services.cloudwatch;
  const console = createConsole({ clock, dashboards, metrics, lambda: viewer });
  const door = await startLabServer(region, { control, console }, options.port ?? 0);
  undo.defer(() => door.close());
  endpoint = door.url;
  const docker = fleet.kind === 'real' ? await writeDockerProgram(name, stateDirectory, cacheDirectory) : undefined;
  const access = { endpoint, region: context.region, authorities: authority?.bundle, resolver: names.resolver, docker };
  await writeState(stateDirectory, { name, fleet: fleet.kind, pid: process.pid, ...access, startedAt });

  const kept = undo.move();
  const lab: Lab = {
    name,
    endpoint,
    region,
    fleet,
    journal: services.lambda.journal,
    services,
    events,
    stateDirectory,
    startedAt,
    stop,
  };
  return lab;
}

/** Removes a half-prepared fleet, but never leftovers that it found: they may belong to another lab. */
async function prepare(fleet: Fleet, undo: AsyncDisposableStack, progress: (line: string) => void): Promise<void> {
  try {
    await fleet.prepare(progress);
  } catch (error) {
    if (!(error instanceof LeftoversError || error instanceof HostUnfitError)) await fleet.destroy();
    throw error;
  }
  undo.defer(() => fleet.destroy());
}

function createMachines(
  options: LabOptions,
  clock: Clock,
  random: () => number,
  gatewaySocket: string,
): Pick<RegionOptions, 'fleet' | 'startTraffic'> & { readonly authority?: Authority } {
  const { cleanStopMilliseconds } = { ...DEFAULT_SETTINGS, ...options.settings };
  if (options.fleet === 'simulated') {
    const fleet = createSimulatedFleet({ clock, random, timings: { cleanStop: cleanStopMilliseconds } });
    const answers = (address: string) => engineAnswers(fleet, address);
    return { fleet, startTraffic: async () => createSimulatedTraffic(clock, answers) };
  }
  const { name, stateDirectory, docker, cacheDirectory = DEFAULT_CACHE_DIRECTORY } = options;
  const choice = docker === undefined ? {} : { docker };
  const authority = new Authority(join(stateDirectory, 'authority'));
  const place = { name, stateDirectory, cacheDirectory, gatewaySocket };
  return {
    fleet: createRealFleet({ ...place, cleanStopMilliseconds, ...choice }),
    authority,
    startTraffic: async () => createProxyTraffic({ lab: name, authority }),
  };
}
