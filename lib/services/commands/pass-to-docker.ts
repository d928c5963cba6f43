import type { Operator } from '../../operate/operator.ts';
import { readStack } from '../follow/follow-stack.ts';
import { lacksBeginning, OUTPUT_CUT, runDocker } from '../swarm/manager.ts';
import { withSession } from '../swarm/session.ts';
import { describeScalingAfterCommand, mayScale } from './replicas/by-hand.ts';

/**
 * Runs a person's Docker command on a manager, for `everswarm docker`.
 * @returns Docker's result, with notes about what the person should know afterwards
 */
export function passToDocker(operator: Operator, words: readonly string[], input: Uint8Array) {
  return withSession(operator, async (session) => {
    const ended = await runDocker(session, words, { input });
    const read = ended.exitCode === 0 && mayScale(words) ? await readStack(session, undefined) : undefined;
    const truncationNotes = lacksBeginning(ended) ? [`the output lacks its beginning, because ${OUTPUT_CUT}`] : [];
    return { ...ended, notes: [...truncationNotes, ...describeScalingAfterCommand(words, read?.services ?? [])] };
  });
}
