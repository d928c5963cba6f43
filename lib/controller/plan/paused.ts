import type { Pause } from '../../cluster/records.ts';
import type { Plan } from './action.ts';

/**
 * The plan of a paused controller. It still asks the machines, so that the metrics stay correct, but has no actions. It
 * waits for nothing either, because no action would follow, so each invocation needs to plan only once.
 */
export function pausePlan(plan: Plan, { by, reason, at }: Pause, cluster: string): Plan {
  const kinds = [...new Set(plan.actions.map(({ kind }) => kind))].sort();
  const pending = kinds.length === 0 ? 'no action is pending' : `pending: ${kinds.join(', ')}`;
  const resume = 'to continue, run "everswarm cluster resume"';
  const why = `paused by ${by} at ${new Date(at).toISOString()}: ${reason}; ${pending}; ${resume}`;
  return {
    actions: [],
    held: [
      { rule: 'paused', subject: cluster, reason: why, until: undefined },
      ...plan.held.map((held) => ({ ...held, until: undefined })),
    ],
    waiting: [],
    ask: plan.ask,
    askCanWait: false,
  };
}
