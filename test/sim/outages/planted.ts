import type { PlanInput } from '../../../lib/cluster/input.ts';
import type { ClusterSpec } from '../../../lib/spec/spec.ts';
import { withGroup } from '../changes.ts';
import type { Overrides } from '../overrides.ts';
import { changedInput, changedPlan, type PlantedBug } from '../planted/planted-bug.ts';
import { run, runScenario } from '../planted/scenario.ts';
import { specOf } from '../spec.ts';
import { MINUTE, scenarioOf } from '../stories/story.ts';
import type { World } from '../world.ts';
import { AFTER_SILENCE, BY_ORDER, bothFail, IN_WINDOW, noWayBack } from './stories.ts';

function withSpec(change: (spec: ClusterSpec) => ClusterSpec): () => Overrides {
  return changedInput((input: PlanInput) => ({
    ...input,
    committed: { ...input.committed, spec: change(input.committed.spec) },
  }));
}

const anyTime = (spec: ClusterSpec): ClusterSpec => ({ ...spec, volumes: { window: 'any' } });

const skipsPreparation = (): Overrides => ({
  plan: (real) => (input) => {
    const plan = real(input);
    const actions = plan.actions.map((action) =>
      action.kind === 'prepareOutage' ? { kind: 'recordOutage' as const, outage: action.outage, reason: '' } : action,
    );
    return { ...plan, actions };
  },
});

async function loseHost(world: World): Promise<void> {
  Object.assign(world.region.settings, { statusCheckMilliseconds: 2 * MINUTE });
  await run(world, 2 * MINUTE);
  for (const { id } of world.truth.live()) void world.region.ec2.failHost(id);
  await run(world, 10 * MINUTE);
}

/** The hosts of all three managers fail, and from then on a quota refuses each real launch. */
async function loseHostsWithoutQuota(world: World): Promise<void> {
  world.weather.launchRefusal = 'VcpuLimitExceeded';
  await loseHost(world);
  await run(world, 25 * MINUTE);
}

/** Hides from the planner why launches have failed, as if each zone had a fault of its own. */
const forgetsLaunchErrors = changedInput((input) => {
  const launches = [...input.records.launches].map(
    ([slot, launch]) => [slot, { ...launch, lastError: undefined }] as const,
  );
  return { ...input, records: { ...input.records, launches: new Map(launches) } };
});

/** Bugs in the replacement of managers for which no quorum vouches. */
export const outageBugs: readonly PlantedBug[] = [
  {
    name: 'outage-without-consent',
    breaks: 'the controller replaces an outdated only manager without an order or the setting',
    caughtBy: ['outage-needs-consent'],
    scenario: scenarioOf(BY_ORDER),
    plant: withSpec((spec) => {
      const update = spec.groups['managers']?.update;
      return update ? withGroup(anyTime(spec), 'managers', { update: { ...update, outage: 'window' } }) : spec;
    }),
  },
  {
    name: 'outage-outside-the-window',
    breaks: 'with the setting, the controller replaces the only manager at any time',
    caughtBy: ['outage-needs-consent'],
    scenario: scenarioOf(IN_WINDOW),
    plant: withSpec(anyTime),
  },
  {
    name: 'outage-without-snapshot',
    breaks: 'the controller ends the only manager without a snapshot of its volume',
    caughtBy: ['outage-has-a-snapshot'],
    scenario: scenarioOf(BY_ORDER),
    plant: skipsPreparation,
  },
  {
    name: 'failed-host-without-wait',
    breaks: 'the controller ends the only manager before EC2 has had five minutes to move it to another host',
    caughtBy: ['outage-needs-consent'],
    scenario: (seed, overrides) => runScenario(seed, overrides, loseHost, BY_ORDER.spec),
    plant: changedPlan((plan, { records }) => {
      if (!plan.held.some(({ rule }) => rule === 'host-failed')) return plan;
      const instanceIds = [...records.suspicions.keys()];
      return { ...plan, actions: [{ kind: 'terminate', instanceIds, reason: '' }] };
    }),
  },
  {
    name: 'failed-hosts-despite-quota',
    breaks: "the controller ends a second manager on a failed host, although a quota refuses the first one's successor",
    caughtBy: ['successor-can-launch'],
    scenario: (seed, overrides) => runScenario(seed, overrides, loseHostsWithoutQuota, specOf(3, 0)),
    plant: forgetsLaunchErrors,
  },
  {
    name: 'way-back-unchecked',
    breaks: 'the controller checks only the new configuration, although the image of the present one is gone',
    caughtBy: ['outage-has-a-way-back'],
    scenario: (seed, overrides) => runScenario(seed, overrides, noWayBack, BY_ORDER.spec),
    plant: changedPlan((plan) => ({
      ...plan,
      actions: plan.actions.map((one) => (one.kind === 'prepareOutage' ? { ...one, goodVersion: one.version } : one)),
    })),
  },
  {
    name: 'way-back-needs-a-quorum',
    breaks: 'without a quorum, the controller never gives up a new only manager',
    caughtBy: ['whole-again'],
    scenario: scenarioOf(AFTER_SILENCE),
    plant: changedPlan((plan) => ({ ...plan, actions: plan.actions.filter(({ kind }) => kind !== 'pauseRollout') })),
  },
  {
    name: 'way-back-without-end',
    breaks: 'the controller terminates one machine after the other, although the last good configuration fails too',
    caughtBy: ['returns-once'],
    scenario: (seed, overrides) => runScenario(seed, overrides, bothFail, BY_ORDER.spec),
    plant: changedPlan((plan, { records }) => {
      const instanceId = records.outage?.failing?.instanceId;
      if (instanceId === undefined || !plan.held.some(({ rule }) => rule === 'outage-failed')) return plan;
      return { ...plan, actions: [...plan.actions, { kind: 'terminate', instanceIds: [instanceId], reason: '' }] };
    }),
  },
];
