import { type DynamoDBClient, GetItemCommand } from '@aws-sdk/client-dynamodb';
import { DisableRuleCommand, EnableRuleCommand, ListRulesCommand } from '@aws-sdk/client-eventbridge';
import { InvokeCommand } from '@aws-sdk/client-lambda';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { z } from 'zod';
import { createDynamoStore } from '../../lib/aws/store/dynamo/dynamo.ts';
import { clusterKey, SK } from '../../lib/aws/store/keys.ts';
import type { Store } from '../../lib/aws/store/store.ts';
import { systemClock } from '../../lib/base/system-clock.ts';
import type { LabClient } from '../cli/client.ts';
import { type Clients, destroyClients } from '../cloudformation/clients.ts';
import { Engines } from './engines.ts';
import { Machines } from './machines.ts';
import { type Expected, whyNotWhole } from './why-not-whole.ts';

export type Death = 'kill' | 'switch-off' | 'fail-host' | 'freeze';

/** The stack's outputs that the demo uses. */
export interface Deployed {
  readonly cluster: string;
  readonly table: string;
  readonly reconcileFunction: string;
}

const Call = z.object({
  at: z.number(),
  service: z.string(),
  action: z.string(),
  principal: z.object({ kind: z.string(), name: z.string() }).optional(),
});
const Invocation = z.object({ functionName: z.string(), startedAt: z.number(), durationMs: z.number() });
const Functions = z.object({
  functions: z.array(z.object({ name: z.string(), busy: z.number(), undelivered: z.number() })),
});

/** A cluster in a running lab: what the demo can read and do. */
export class Stage {
  readonly lab: LabClient;
  readonly clients: Clients;
  readonly deployed: Deployed;
  readonly expected: Expected;
  readonly machines: Machines;
  readonly engines: Engines;
  readonly store: Store;
  /** EC2 and the Swarm notice later that these machines are dead. */
  readonly #killed = new Set<string>();

  constructor(lab: LabClient, clients: Clients, deployed: Deployed, expected: Expected) {
    this.lab = lab;
    this.clients = clients;
    this.deployed = deployed;
    this.expected = expected;
    this.machines = new Machines(clients.ec2, deployed.cluster);
    this.engines = new Engines(lab, this.machines);
    this.store = createDynamoStore({
      client: DynamoDBDocumentClient.from(clients.dynamodb),
      table: deployed.table,
      cluster: deployed.cluster,
      clock: systemClock,
    });
  }

  /** Why the Swarm is not whole according to its engines, or `undefined` when it is whole. */
  async shortfall(): Promise<string | undefined> {
    const [nodes, machines] = await Promise.all([this.engines.nodes(), this.machines.all()]);
    const alive = machines.filter(({ id }) => !this.#killed.has(id));
    return whyNotWhole(nodes, alive, this.expected);
  }

  /**
   * @param how after `switch-off`, EC2 terminates the instance. After `fail-host` and `freeze`, it stays `running`.
   * `kill` is `fail-host` at EC2's pace, and otherwise `switch-off`.
   */
  async kill(instanceId: string, how: Death = 'kill'): Promise<void> {
    this.#killed.add(instanceId);
    await this.lab.post(how, { instance: instanceId }, z.unknown());
  }

  /** AWS calls of the reconciler since a time in milliseconds since the epoch. */
  async controllerCalls(since: number): Promise<readonly { readonly at: number; readonly action: string }[]> {
    const calls = await this.lab.get(`calls?since=${Math.floor(since)}`, z.array(Call));
    return calls.filter(({ principal }) => principal?.name === this.deployed.reconcileFunction);
  }

  /** Total duration of the reconciler's invocations that began since a time, in milliseconds. */
  async controllerMilliseconds(since: number): Promise<number> {
    const runs = await this.lab.get(`invocations?since=${Math.floor(since)}`, z.array(Invocation));
    const own = runs.filter(({ functionName }) => functionName === this.deployed.reconcileFunction);
    return Math.round(own.reduce((sum, { durationMs }) => sum + durationMs, 0));
  }

  /** True when no invocation runs and no event waits for one. */
  async controllerIsIdle(): Promise<boolean> {
    const { functions } = await this.lab.get('instances', Functions);
    const own = functions.filter(({ name }) => name === this.deployed.reconcileFunction);
    return own.every(({ busy, undelivered }) => busy === 0 && undelivered === 0);
  }

  /** Stops all events that wake the controller. A running invocation continues to its end. */
  async switchControllerOff(): Promise<void> {
    await this.#forEachRule((Name) => this.clients.events.send(new DisableRuleCommand({ Name })));
  }

  async switchControllerOn(): Promise<void> {
    await this.#forEachRule((Name) => this.clients.events.send(new EnableRuleCommand({ Name })));
    await this.wakeController();
  }

  /** Invokes the controller, as its schedule does once a minute. */
  async wakeController(): Promise<void> {
    await this.clients.lambda.send(
      new InvokeCommand({ FunctionName: this.deployed.reconcileFunction, InvocationType: 'Event' }),
    );
  }

  /** The highest fence so far. Machines refuse commands with a lower one. */
  async fence(): Promise<string> {
    const client: DynamoDBClient = this.clients.dynamodb;
    const { Item } = await client.send(
      new GetItemCommand({
        TableName: this.deployed.table,
        Key: { pk: { S: clusterKey(this.deployed.cluster) }, sk: { S: SK.lease } },
        ConsistentRead: true,
      }),
    );
    return Item?.['fence']?.N ?? '0';
  }

  /** Closes the connections. */
  close(): void {
    destroyClients(this.clients);
  }

  async #forEachRule(change: (name: string) => Promise<unknown>): Promise<void> {
    const { Rules = [] } = await this.clients.events.send(new ListRulesCommand({}));
    await Promise.all(Rules.flatMap(({ Name }) => (Name === undefined ? [] : [change(Name)])));
  }
}
