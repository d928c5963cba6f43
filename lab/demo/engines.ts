import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import type { LabClient } from '../cli/client.ts';
import type { Machines } from './machines.ts';

/** A node in the output of `docker node ls` on a manager. */
export interface SeenNode {
  readonly id: string;
  /** The instance id. */
  readonly hostname: string;
  readonly status: string;
  readonly availability: string;
  /** `Leader`, `Reachable` or `Unreachable`. Empty for workers. */
  readonly managerStatus: string;
}

const Ran = z.object({ code: z.number(), stdout: z.string(), stderr: z.string() });
type Ran = z.infer<typeof Ran>;

const NodeLine = z.object({
  ID: z.string(),
  Hostname: z.string(),
  Status: z.string(),
  Availability: z.string(),
  ManagerStatus: z.string(),
});

/** The other managers are asked if the usual one hasn't answered by then. */
const HEAD_START_MS = 500;

/** Runs commands on the machines directly, without the controller and Systems Manager. */
export class Engines {
  readonly #lab: LabClient;
  readonly #machines: Machines;
  readonly #open = new Map<string, Promise<Ran>>();
  #lastToAnswer: string | undefined;

  constructor(lab: LabClient, machines: Machines) {
    this.#lab = lab;
    this.#machines = machines;
  }

  get areReal(): boolean {
    return this.#lab.state.fleet === 'real';
  }

  async run(instanceId: string, command: readonly string[]): Promise<Ran> {
    return await this.#lab.post('exec', { instance: instanceId, command }, Ran);
  }

  /** Runs a command on the leader's machine, once. Use it for changes. @throws Error with the command's message */
  async onLeader(command: readonly string[]): Promise<string> {
    const leader = (await this.nodes())?.find(({ managerStatus }) => managerStatus === 'Leader');
    if (leader === undefined) throw new Error(`no manager names a leader, so this can't run: ${command.join(' ')}`);
    return succeeded(await this.run(leader.hostname, command));
  }

  /**
   * Runs a command that only reads on all managers, because some may not answer. Returns the first success.
   *
   * @throws AggregateError when all fail
   */
  async onAnyManager(command: readonly string[]): Promise<string> {
    const managers = await this.#machines.running('managers');
    return await Promise.any(managers.map(async ({ id }) => succeeded(await this.run(id, command))));
  }

  /** The node list of the first manager that answers, or `undefined` when none answers. */
  async nodes(): Promise<readonly SeenNode[] | undefined> {
    const managers = await this.#machines.running('managers');
    const ask = async ({ id }: { readonly id: string }) => ({ id, nodes: parseNodes(succeeded(await this.#list(id))) });
    const firstOf = (some: typeof managers) => Promise.any(some.map(ask)).catch(() => undefined);
    // Each question starts Docker's client, which takes a processor from the repair that the caller watches.
    const usual = firstOf(managers.filter(({ id }) => id === this.#lastToAnswer));
    const early = await Promise.race([usual, sleep(HEAD_START_MS, undefined, { ref: false })]);
    const answer = early ?? (await firstOf(managers));
    this.#lastToAnswer = answer?.id;
    return answer?.nodes;
  }

  /** Starts no second request on a machine while one is open: an engine without a leader answers late. */
  #list(instanceId: string): Promise<Ran> {
    const open = this.#open.get(instanceId);
    if (open !== undefined) return open;
    const request = this.run(instanceId, ['docker', 'node', 'ls', '--format', '{{json .}}']).finally(() =>
      this.#open.delete(instanceId),
    );
    this.#open.set(instanceId, request);
    return request;
  }
}

function succeeded(ran: Ran): string {
  if (ran.code === 0) return ran.stdout;
  throw new Error(ran.stderr.trim() || `exit code ${ran.code}`);
}

function parseNodes(stdout: string): readonly SeenNode[] {
  return stdout
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => NodeLine.parse(JSON.parse(line)))
    .map(({ ID, Hostname, Status, Availability, ManagerStatus }) => ({
      id: ID,
      hostname: Hostname,
      status: Status,
      availability: Availability,
      managerStatus: ManagerStatus,
    }));
}
