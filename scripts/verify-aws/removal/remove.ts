import { errorMessage } from '../../../lib/aws/errors.ts';
import type { Clock } from '../../../lib/base/clock.ts';
import type { CliWorld } from '../../../lib/cli/command-context.ts';
import { removeAddresses } from '../../../lib/infra/custom-resources/cluster/delete/remove-addresses.ts';
import type { Account, Clients } from '../account.ts';
import type { Findings } from '../findings.ts';
import { type RunNames, trialOwner } from '../names.ts';
import { removeBucket } from './bucket.ts';
import { removeKept } from './kept.ts';
import { removeStack } from './stacks.ts';
import { removeTrialMachines } from './trial-machines.ts';

export interface Removing {
  readonly names: RunNames;
  readonly account: Account;
  readonly clients: Clients;
  readonly world: CliWorld;
  readonly clock: Clock;
  readonly tell: (line: string) => void;
  /** Receive what the removal shows. @default it has no report */
  readonly findings?: Findings;
}

/** A removal can fail because AWS frees something late, or lists a machine late. */
const TRIES = 3;
/** AWS may need some seconds until it deletes a target group whose rule is gone. */
const GROUP_MS = 60_000;

/**
 * Removes everything that a run has created, and nothing else. It can be repeated. Never rejects, because the user must
 * learn what is left.
 * @returns why something is left; `undefined` after a success
 */
export async function removeRun(removing: Removing): Promise<string | undefined> {
  for (let tries = 1; ; tries += 1) {
    try {
      await removeOnce(removing);
      return undefined;
    } catch (error) {
      if (tries === TRIES) return errorMessage(error);
      removing.tell(`trying again: ${errorMessage(error)}`);
    }
  }
}

/** In this order: a stack can't delete what a machine uses, and CloudFormation needs the roles of the toolkit's stack. */
async function removeOnce({ names, account, clients, world, clock, tell, findings }: Removing): Promise<void> {
  const { cluster, stack, toolkitStack } = names;
  tell(`removing the trial machines and the stack ${stack}`);
  await removeTrialMachines(clients.ec2, clock, cluster);
  const limit = { giveUpAt: clock.monotonic() + GROUP_MS, signal: new AbortController().signal };
  await removeAddresses({ balancer: clients.balancer, cluster: trialOwner(cluster), clock }, limit);
  await removeStack(clients.cloudformation, clock, stack, cluster);
  tell('removing its leftovers');
  await removeKept({ clients, world, names, findings });
  tell(`removing the stack ${toolkitStack} and its bucket`);
  await removeBucket(clients.s3, names, account);
  await removeStack(clients.cloudformation, clock, toolkitStack, cluster);
}
