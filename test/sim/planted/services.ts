import type { PlanInput } from '../../../lib/cluster/input.ts';
import type { MachineProbe } from '../../../lib/cluster/seen/observation.ts';
import { listsFail, silentLeader } from '../stories/drains.ts';
import { changedInput, changedPlan, type PlantedBug, withAnswers } from './planted-bug.ts';

/** Bugs in the treatment of services that the controller may move. */
export const serviceBugs: readonly PlantedBug[] = [
  {
    name: 'drains-the-last-task',
    breaks: 'the controller drains a machine at once, even if the last task of a service runs there',
    caughtBy: ['services-start-first'],
    plant: changedPlan((plan) => ({
      ...plan,
      actions: plan.actions.flatMap((action) => {
        if (action.kind !== 'moveServices') return [action];
        const { nodeIds, via, reason } = action;
        return nodeIds.length === 0 ? [] : [{ kind: 'drainNodes', nodeIds, via, reason }];
      }),
    })),
  },
  {
    name: 'drains-without-the-list',
    breaks: 'the controller drains although no manager can list the services',
    caughtBy: ['services-start-first'],
    scenario: listsFail,
    plant: withoutLists(({ services }) => services === 'unknown'),
  },
  {
    name: 'only-the-leader-lists',
    breaks: "no service is protected while the leader doesn't answer",
    caughtBy: ['services-start-first'],
    scenario: silentLeader,
    plant: withoutLists(({ nodes, instanceId }) => nodes?.find(({ raft }) => raft?.leader)?.hostname !== instanceId),
  },
  {
    name: 'restarts-services-forever',
    breaks: 'the controller restarts a service again and again to spread its tasks',
    caughtBy: ['idle-changes-nothing'],
    plant: changedInput((input) =>
      withAnswers(input, (outcome) => {
        if (outcome.kind !== 'answered' || typeof outcome.probe.services !== 'object') return outcome;
        const services = outcome.probe.services.services.map((one) => ({ ...one, changedFor: Infinity }));
        return { ...outcome, probe: { ...outcome.probe, services: { ...outcome.probe.services, services } } };
      }),
    ),
  },
];

/** These machines seem to report that no service has a label. */
function withoutLists(isMeant: (probe: MachineProbe) => boolean): PlantedBug['plant'] {
  return changedInput((input) =>
    withAnswers(withoutWorkloads(input), (outcome) =>
      outcome.kind === 'answered' && isMeant(outcome.probe)
        ? { ...outcome, probe: { ...outcome.probe, services: undefined } }
        : outcome,
    ),
  );
}

/** Empties the impact check's list of services, from which the controller would also learn what must move first. */
function withoutWorkloads(input: PlanInput): PlanInput {
  const { impact } = input.observation;
  if (impact?.workloads === undefined) return input;
  const workloads = { ...impact.workloads, services: [] };
  return { ...input, observation: { ...input.observation, impact: { ...impact, workloads } } };
}
