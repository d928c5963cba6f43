import type { ServiceInputTypes, ServiceOutputTypes } from '@aws-sdk/client-ec2';
import type {
  ServiceInputTypes as BalancerInput,
  ServiceOutputTypes as BalancerOutput,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import { createVirtualClock } from '../../../../lab/sim/clock.ts';
import { createLaunchRateLimiter } from '../../../../lib/aws/calls/launch-rate-limiter.ts';
import type { CommandOutcome, CommandRequest } from '../../../../lib/aws/ssm/run-command.ts';
import type { LastGoodGroup } from '../../../../lib/cluster/input.ts';
import { CommandSlots } from '../../../../lib/controller/act/command-slots.ts';
import type { ActContext } from '../../../../lib/controller/act/context.ts';
import { committed, NOW } from '../../../support/cluster.ts';
import { awsError, emptyEc2In, fakeBalancer, fakeEc2, fakeSsm } from '../../../support/fake-aws.ts';
import { createMemoryStore } from '../../../support/memory-store.ts';

/** A machine's answer to `make-key`. */
export const KEY = `MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEA${'k'.repeat(342)}IDAQAB`;
/** A join token, sealed for such a key. */
export const SEALED = `${'s'.repeat(342)}==`;

/** Outcomes of the scripts that pass a join token to new machines. */
export function handOver({ document, parameters }: CommandRequest): CommandOutcome | undefined {
  if (document === 'make-key') return finished(0, '', `${KEY}\n`);
  if (document !== 'seal-token') return undefined;
  return finished(0, '', `${parameters['keys']?.replaceAll(KEY, SEALED)}\n`);
}

/** A fake EC2 and Systems Manager with the given answers. They record their calls. */
export async function actor(
  options: {
    readonly ec2?: (command: string, input: ServiceInputTypes) => Omit<ServiceOutputTypes, '$metadata'>;
    readonly balancer?: (command: string, input: BalancerInput) => Omit<BalancerOutput, '$metadata'>;
    /** The values of parameters. @default none */
    readonly parameters?: Readonly<Record<string, string>>;
    readonly former?: ReadonlyMap<string, LastGoodGroup>;
    /** @default always */
    readonly isCurrent?: () => boolean;
    readonly script?: (order: CommandRequest, instanceId: string) => CommandOutcome;
  } = {},
) {
  const clock = createVirtualClock(NOW);
  const store = createMemoryStore({ clock, cluster: 'demo' });
  const acquired = await store.acquire('me');
  if (!acquired.acquired) throw new Error('the lease of a new store was not free');
  const calls: { command: string; input: ServiceInputTypes | BalancerInput }[] = [];
  const orders: (CommandRequest & { readonly expires: number })[] = [];
  const commandIds: string[] = [];
  const pace = createLaunchRateLimiter(clock);
  const slots = new CommandSlots();
  const script = options.script ?? ((order) => handOver(order) ?? finished(0));
  return {
    calls,
    orders,
    /** The id of each command. */
    commandIds,
    store,
    clock,
    lease: acquired.lease,
    /** Has the store's current records. */
    async context(): Promise<ActContext> {
      const { records } = await store.load();
      return {
        committed: committed(),
        records,
        lastGoodGroups: options.former ?? new Map(),
        lease: acquired.lease,
        isCurrent: options.isCurrent ?? (() => true),
        store,
        clock,
        pace,
        slots,
        signal: new AbortController().signal,
        ec2: fakeEc2((command, input) => {
          calls.push({ command, input });
          return { ...options.ec2?.(command, input), $metadata: {} };
        }),
        ec2In: emptyEc2In,
        balancer: fakeBalancer((command, input) => {
          calls.push({ command, input });
          return { ...options.balancer?.(command, input), $metadata: {} };
        }),
        ssm: fakeSsm((_, input) => {
          const Value = options.parameters?.['Name' in input ? String(input.Name) : ''];
          if (Value === undefined) throw awsError('ParameterNotFound');
          return { Parameter: { Value }, $metadata: {} };
        }),
        runner: {
          run: async (order) => {
            const { order: commandId, expires, ...parameters } = order.parameters;
            if (commandId !== undefined) commandIds.push(commandId);
            orders.push({ ...order, parameters, expires: Number(expires) * 1000 });
            return new Map(order.instanceIds.map((id) => [id, script(order, id)]));
          },
        },
      };
    },
  };
}

export function finished(exitCode: number, stderr = '', stdout = ''): CommandOutcome {
  return { kind: 'finished', exitCode, stdout, stderr };
}
