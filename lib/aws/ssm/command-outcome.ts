import type { GetCommandInvocationResult } from '@aws-sdk/client-ssm';
import { printable, printableLine } from '../../base/text/printable.ts';

/**
 * The outcome of a command on one machine. None is thrown, because callers handle each one differently. The texts are
 * printable, even if the machine wrote control characters.
 */
export type CommandOutcome =
  | { readonly kind: 'finished'; readonly exitCode: number; readonly stdout: string; readonly stderr: string }
  /** The agent did not take the command: not registered, not reachable, or silent for the delivery time. */
  | { readonly kind: 'offline'; readonly reason: string }
  /** No result came in time. The script may still be running, or the agent is away. */
  | { readonly kind: 'timeout'; readonly reason: string }
  /**
   * Systems Manager refused or cancelled the command, the request failed, or the script did not reach its end. `code` is
   * AWS's error code or status, `AGENT_FAILED` or `SCRIPT_KILLED`.
   */
  | { readonly kind: 'failed'; readonly code: string; readonly reason: string };

/** The code for a failure of the SSM agent itself. If the agent's worker process died, the script may have acted. */
export const AGENT_FAILED = 'AgentFailed';
/** The code for a script that a signal ended. The script may have done a part of its work. */
export const SCRIPT_KILLED = 'ScriptKilled';

/**
 * The agent appends these words to the standard error of every script that fails, even in the middle of a line.
 * Source: agent/plugins/runscript/runscript.go in aws/amazon-ssm-agent.
 */
const AGENT_ENDING = /failed to run commands: (?:exit status \d+|signal: (?<signal>[^\n]{1,60}))\n?$/;

/**
 * An invocation's outcome; `undefined` while it is in progress.
 * Statuses: https://docs.aws.amazon.com/systems-manager/latest/userguide/monitor-commands.html. `StatusDetails` has
 * spaces in the documentation ("Delivery Timed Out"), but not in answers.
 */
export function readInvocationOutcome(invocation: GetCommandInvocationResult): CommandOutcome | undefined {
  const details = (invocation.StatusDetails ?? '').replaceAll(' ', '');
  switch (invocation.Status) {
    case 'Pending':
    case 'InProgress':
    case 'Delayed':
    case 'Cancelling':
      return undefined;
    case 'Success':
    case 'Failed':
      return readEndedInvocation(invocation, details);
    case 'TimedOut':
      // `TimedOut` doesn't always mean that the script ran too long. The SSM agent also reports it for the exit code
      // 137, which a shell has after its command was killed.
      return details === 'DeliveryTimedOut'
        ? { kind: 'offline', reason: 'its SSM agent did not take the command within the delivery time' }
        : { kind: 'timeout', reason: 'the script was stopped at its execution time limit, or killed' };
    case 'Cancelled':
      return details === 'Undeliverable' || details === 'Terminated'
        ? { kind: 'offline', reason: `Systems Manager could not deliver the command (${details})` }
        : { kind: 'failed', code: 'Cancelled', reason: 'someone cancelled the command' };
    default:
      return {
        kind: 'failed',
        code: 'UnknownStatus',
        reason: `Systems Manager returned the undocumented status "${invocation.Status ?? 'none'}"`,
      };
  }
}

function readEndedInvocation(invocation: GetCommandInvocationResult, details: string): CommandOutcome {
  if (details === 'Undeliverable' || details === 'DeliveryTimedOut') {
    return { kind: 'offline', reason: `Systems Manager could not deliver the command (${details})` };
  }
  const { Status, ResponseCode: exitCode = -1, StandardOutputContent: stdout = '' } = invocation;
  const rawStderr = invocation.StandardErrorContent ?? '';
  const ending = AGENT_ENDING.exec(rawStderr);
  const signal = ending?.groups?.['signal'];
  if (exitCode < 0 && signal !== undefined) {
    const reason = `the script was killed while it ran (signal: ${printableLine(signal)}), for example for lack of memory`;
    return { kind: 'failed', code: SCRIPT_KILLED, reason };
  }
  // If no signal has killed the script, the exit code -1 means that it was never started, for example because the SSM
  // agent had no room for it.
  if (exitCode < 0) {
    const reason = `the script was not started: ${printableLine(rawStderr) || 'no reason given'}`;
    return { kind: 'failed', code: details === '' ? 'NotStarted' : details, reason };
  }
  // A failure without any output means that the SSM agent itself has failed, because the agent appends a line to the
  // output of every script that fails.
  if (Status === 'Failed' && exitCode <= 1 && stdout === '' && rawStderr === '') {
    const reason = 'its SSM agent could not run the script, usually because the root disk is full or read-only';
    return { kind: 'failed', code: AGENT_FAILED, reason };
  }
  const stderr = exitCode === 0 ? rawStderr : rawStderr.slice(0, ending?.index);
  return { kind: 'finished', exitCode, stdout: printable(stdout), stderr: printable(stderr) };
}
