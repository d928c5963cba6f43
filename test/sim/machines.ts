import { createSimulatedTraffic, engineAnswers } from '../../lab/machines/balancers/simulated.ts';
import type { AgentTask } from '../../lab/machines/host.ts';
import { createSimulatedFleet, type SimulatedFleet } from '../../lab/machines/simulated/fleet.ts';
import { createRegion, type Region } from '../../lab/region/region.ts';
import { DEFAULT_SETTINGS } from '../../lab/region/settings.ts';
import type { VirtualClock } from '../../lab/sim/clock.ts';
import { Adversary } from './adversary/adversary.ts';
import { withFaultyCommands } from './commands.ts';
import type { Dice } from './dice.ts';
import { withFailingBoots } from './failing-boots.ts';
import type { Overrides } from './overrides.ts';
import { ScriptRules } from './script-rules.ts';
import type { SideTroubles } from './side/troubles.ts';
import type { Timeline } from './timeline.ts';
import type { Weather } from './weather.ts';

const ZONES = ['us-east-1a', 'us-east-1b', 'us-east-1c'];

interface MachineParts {
  readonly clock: VirtualClock;
  readonly weather: Weather;
  readonly troubles: SideTroubles;
  readonly timeline: Timeline;
  readonly overrides: Overrides;
  dice(stream: number): Dice;
  report(rule: string, what: string): void;
  /** Runs when a machine starts a script. */
  began(instanceId: string, task: AgentTask): void;
}

/** Creates a region of simulated machines, with faults between them and Systems Manager. */
export function createMachines(parts: MachineParts): {
  readonly fleet: SimulatedFleet;
  readonly region: Region;
  readonly adversary: Adversary;
} {
  const { clock, weather, timeline, overrides, dice, report, began } = parts;
  const { cleanStopMilliseconds } = { ...DEFAULT_SETTINGS, ...overrides.settings };
  const fleet = createSimulatedFleet({ clock, random: dice(1).random, timings: { cleanStop: cleanStopMilliseconds } });
  overrides.machines?.(fleet);
  const scriptRules = new ScriptRules(report);
  const lifeOf = (instanceId: string) => `${instanceId} in life ${fleet.machines.get(instanceId)?.life ?? 0}`;
  const adversary = new Adversary({ fleet, clock, dice: dice(12), fancy: dice(91), timeline });
  const faulty = withFaultyCommands(adversary.corrupt(withFailingBoots(fleet, dice(7), weather)), {
    clock,
    dice: dice(2),
    troubles: parts.troubles,
    weather,
    timeline,
    began: (instanceId, task) => {
      began(instanceId, task);
      scriptRules.began(lifeOf(instanceId), task);
    },
    ended: (instanceId, result) => {
      if (!adversary.machines.has(instanceId)) scriptRules.ended(lifeOf(instanceId), result);
    },
  });
  const region = createRegion({
    context: { clock, random: dice(3).random, account: '123456789012', region: 'us-east-1', zones: ZONES },
    settings: {
      pendingMilliseconds: 1_500,
      shutdownMilliseconds: 2_000,
      attachMilliseconds: 700,
      journalLength: 0,
      throttle: 'balancer',
      ...overrides.settings,
    },
    fleet: faulty,
    startTraffic: async () => createSimulatedTraffic(clock, (address) => engineAnswers(fleet, address)),
  });
  return { fleet, region, adversary };
}
