import type { Fleet } from '../../lab/machines/fleet.ts';
import type { AgentResult, AgentTask, Host } from '../../lab/machines/host.ts';
import type { VirtualClock } from '../../lab/sim/clock.ts';
import type { Dice } from './dice.ts';
import type { SideTroubles } from './side/troubles.ts';
import type { Timeline } from './timeline.ts';
import type { Weather } from './weather.ts';

interface CommandParts {
  readonly clock: VirtualClock;
  readonly dice: Dice;
  readonly weather: Weather;
  readonly troubles: SideTroubles;
  readonly timeline: Timeline;
  /** Runs when a machine starts a task. */
  began(instanceId: string, task: AgentTask): void;
  /** Runs at a script's true end, regardless of what happens to its report. */
  ended(instanceId: string, result: AgentResult): void;
}

/** The same fleet, but commands to its machines get lost, delayed or doubled, and reports get cut off. */
export function withFaultyCommands(fleet: Fleet, parts: CommandParts): Fleet {
  return { ...fleet, plug: (host) => fleet.plug(faultyHost(host, parts)) };
}

/**
 * The longest delay of a command's second delivery, in milliseconds. By then, a newer lease may have used the machine.
 */
const LONGEST_ECHO = 180_000;

function faultyHost(host: Host, { clock, dice, weather, troubles, timeline, began, ended }: CommandParts): Host {
  const later = (milliseconds: number, run: () => void) => {
    void clock.sleep(milliseconds).then(run);
  };
  return {
    ...host,
    agent: {
      contact: host.agent.contact,
      connect(instanceId, deliver) {
        let connected = true;
        const begin = (task: AgentTask) => {
          if (!connected) return;
          began(instanceId, task);
          deliver(task);
        };
        const hangUp = host.agent.connect(instanceId, (task) => {
          if (dice.chance(weather.commandLost)) {
            timeline.add('fault', `${task.documentName} gets lost on its way to ${instanceId}`);
            return;
          }
          const late = dice.chance(weather.commandLate) ? dice.within([2_000, 40_000]) : 0;
          const slower = troubles.delayOf(task.documentName);
          if (late > 0) {
            timeline.add('fault', `${task.documentName} reaches ${instanceId} ${late} ms late`);
            later(late + slower, () => begin(task));
          } else if (slower > 0) later(slower, () => begin(task));
          else begin(task);
          if (dice.chance(weather.commandDoubled)) {
            timeline.add('fault', `${task.documentName} reaches ${instanceId} twice`);
            later(dice.within([100, LONGEST_ECHO]), () => begin(task));
          }
        });
        return () => {
          connected = false;
          hangUp();
        };
      },
      report(instanceId, result) {
        ended(instanceId, result);
        host.agent.report(instanceId, damagedResult(result));
      },
      refuse: host.agent.refuse,
    },
  };

  function damagedResult(result: AgentResult): AgentResult {
    if (dice.chance(weather.commandFailed)) {
      return { ...result, status: 'Failed', exitCode: 1, stderr: 'everswarm: 1 the script was interrupted\n' };
    }
    if (dice.chance(weather.outputCut)) {
      return { ...result, stdout: result.stdout.slice(0, Math.floor(result.stdout.length * dice.random())) };
    }
    return result;
  }
}
