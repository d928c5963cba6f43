import { Violation } from '../rules/findings.ts';
import { oneOf } from './project.ts';
import { answer, type Desk } from './remedies.ts';
import type { Deployment, Team } from './team.ts';

/** One answer can bring the next problem to light. */
const MOST_ANSWERS = 6;

/** `volumes keep` rightly stops, and asks for a decision about other data. */
const NEEDS_THOUGHT = [' also has ', 'copy would replace its data', 'two servers'];

const CHOICES = ['revert', 'remedy', 'remedy', 'consent'] as const;

/** Deploys. After a refusal, the person reverts, follows each remedy, or consents. */
export async function insist(team: Team, deployment: Deployment, choice = oneOf(team.dice, CHOICES)): Promise<void> {
  const desk = deskOf(team, deployment);
  const answered: string[] = [];
  for (;;) {
    const [refusal] = (await team.deploy(deployment)).refusals;
    if (refusal === undefined) break;
    if (choice === 'revert') return team.findings.count('refusals reverted');
    if (answered.includes(refusal.text) || answered.length === MOST_ANSWERS) {
      throw new Violation('remedy', `the ${choice} does not help: ${refusal.text}`);
    }
    // The person waits until the machine answers, because `volumes keep` needs it.
    team.swarm.engines.silent.clear();
    answered.push(refusal.text);
    if (!(await answer(refusal, choice, desk)))
      return team.findings.count(`refusals without a way: ${kindOf(refusal.text)}`);
  }
  if (answered.length > 0) team.findings.count(`refusals ended by a ${choice}`);
}

const kindOf = (text: string): string => /\. Use ((?:[a-z`]+ ?){1,4})/.exec(text)?.[1] ?? text;

function deskOf(team: Team, deployment: Deployment): Desk {
  const stack = team.stacks.get(deployment.stack);
  return {
    deployment,
    former: stack?.isBehind ? undefined : stack?.history[0],
    async keep(operands) {
      const { refusals } = await team.keep(operands);
      if (refusals.some(({ text }) => NEEDS_THOUGHT.some((words) => text.includes(words)))) return false;
      if (refusals[0] !== undefined) throw new Violation('remedy', `\`volumes keep\` fails: ${refusals[0].text}`);
      return true;
    },
  };
}
