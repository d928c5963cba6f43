import { errorMessage, isUnauthorized } from '../../../lib/aws/errors.ts';
import type { TeamPolicy } from '../../../lib/base/team-policies.ts';
import { type CheckName, StepError } from '../findings.ts';
import { type Checking, failAsStep, runStep } from '../needs.ts';
import { DeniedError, type Rights } from './command-line.ts';

/** Runs a command with only this policy. If the policy denies it, repeats the command with the caller's own rights. */
type WithPolicy = <T>(policy: TeamPolicy, command: (rights: Rights) => Promise<T>) => Promise<T>;

/** Runs a step that tests the cluster's policies. A denial fails its row, but doesn't skip the checks that need it. */
export function runStepWithPolicies(
  checking: Checking,
  name: CheckName,
  perform: (withPolicy: WithPolicy) => Promise<string>,
): Promise<void> {
  const denials: string[] = [];
  const withPolicy: WithPolicy = async (policy, command) => {
    try {
      return await command(policy);
    } catch (error) {
      if (!(error instanceof DeniedError || isUnauthorized(error))) throw error;
      denials.push(`With only the policy \`${policy}\`: ${errorMessage(error)}`);
      checking.tell(`${name}: a command was denied with the policy \`${policy}\`. Repeating it with your own rights`);
      return command('caller');
    }
  };
  const denied = (outcome: string) => new StepError(`${denials.join(' ')} With the caller's own rights, ${outcome}`);
  return runStep(checking, name, async () => {
    const found = await failAsStep(checking, () => perform(withPolicy)).catch((error: unknown) => {
      throw denials.length > 0 && error instanceof StepError ? denied(`the step fails too: ${error.message}`) : error;
    });
    if (denials.length === 0) return found;
    checking.findings.markUsable(name);
    throw denied(`the step works: ${found}`);
  });
}
