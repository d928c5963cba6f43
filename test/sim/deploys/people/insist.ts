import type { Deployment } from '../commands.ts';
import { Violation, type World } from '../world.ts';
import { oneOf } from './project.ts';
import { answer, type Desk } from './remedies.ts';

/** One answer can bring the next problem to light. */
const MOST_ANSWERS = 6;

/** `volumes keep` rightly stops, and asks for a decision about other data. */
const NEEDS_THOUGHT = [' also has ', 'which a copy must not replace', 'two servers'];

/** Deploys. After a refusal, the person reverts, follows each remedy, or consents. */
export async function insist(world: World, deployment: Deployment): Promise<void> {
  const choice = oneOf(world.dice, ['revert', 'remedy', 'remedy', 'consent'] as const);
  const desk = deskOf(world, deployment);
  const answered: string[] = [];
  for (;;) {
    const [refusal] = (await world.deploy(deployment)).refusals;
    if (refusal === undefined) break;
    if (choice === 'revert') return world.count('refusals reverted');
    if (answered.includes(refusal.text) || answered.length === MOST_ANSWERS) {
      throw new Violation('remedy', `the ${choice} does not help: ${refusal.text}`);
    }
    // The person waits until the machine answers, because `volumes keep` needs it.
    world.swarm.silent.clear();
    answered.push(refusal.text);
    if (!(await answer(refusal, choice, desk))) return world.count(`refusals without a way: ${kindOf(refusal.text)}`);
  }
  if (answered.length > 0) world.count(`refusals ended by a ${choice}`);
}

const kindOf = (text: string): string => /\. Use ((?:[a-z`]+ ?){1,4})/.exec(text)?.[1] ?? text;

function deskOf(world: World, deployment: Deployment): Desk {
  const stack = world.stacks.get(deployment.stack);
  return {
    deployment,
    former: stack?.isRolledBack ? undefined : stack?.history[0],
    async keep(operands) {
      const { refusals } = await world.keep(operands);
      if (refusals.some(({ text }) => NEEDS_THOUGHT.some((words) => text.includes(words)))) return false;
      if (refusals[0] !== undefined) throw new Violation('remedy', `\`volumes keep\` fails: ${refusals[0].text}`);
      return true;
    },
  };
}
