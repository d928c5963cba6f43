import { AGENT_FAILED, type CommandOutcome } from '../../aws/ssm/command-outcome.ts';
import type { CommandRunner } from '../../aws/ssm/run-command.ts';
import type { NetworkSeen } from '../../cluster/seen/observation.ts';
import { parseLookups, parseNetworkReport } from './reports/network-report.ts';

interface NetworkOptions {
  readonly runner: CommandRunner;
  /** The manager that says which DNS names the machines should look up. */
  readonly via: string;
  readonly instanceIds: readonly string[];
  readonly signal?: AbortSignal | undefined;
}

/**
 * Asks machines whether their tasks reach the tasks on other machines. A machine that gives no valid answer is missing
 * from the result and counts as unknown, unless its SSM agent has said that it could not run the script.
 */
export async function observeNetwork({
  runner,
  via,
  instanceIds,
  signal,
}: NetworkOptions): Promise<ReadonlyMap<string, NetworkSeen>> {
  const ask = (ids: readonly string[], parameters: Readonly<Record<string, string>>) =>
    runner.run({ document: 'network', instanceIds: ids, parameters, signal });
  const listed = (await ask([via], { step: 'list' })).get(via);
  if (listed?.kind !== 'finished') return new Map();
  const lookups = parseLookups(listed.stdout, via);
  if (lookups === undefined || signal?.aborted === true) return new Map();
  const outcomes = await ask(instanceIds, { step: 'check', lookups });
  return new Map(
    [...outcomes].flatMap(([id, outcome]) => {
      const seen = readAnswer(outcome, id);
      return seen === undefined ? [] : [[id, seen] as const];
    }),
  );
}

function readAnswer(outcome: CommandOutcome, instanceId: string): NetworkSeen | undefined {
  if (outcome.kind === 'finished') return parseNetworkReport(outcome.stdout, instanceId);
  if (outcome.kind !== 'failed' || outcome.code !== AGENT_FAILED) return undefined;
  return { lostEntries: 0, hopelessEntries: 0, wrongNames: undefined, hasAgentFailed: true };
}
