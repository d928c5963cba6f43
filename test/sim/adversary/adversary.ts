import type { Fleet } from '../../../lab/machines/fleet.ts';
import type { AgentTask, Host } from '../../../lab/machines/host.ts';
import type { SimulatedFleet } from '../../../lab/machines/simulated/fleet.ts';
import type { VirtualClock } from '../../../lab/sim/clock.ts';
import { LOGICAL_ID_LABEL } from '../../../lib/base/names.ts';
import { keysOf } from '../../support/keys-of.ts';
import type { Dice } from '../dice.ts';
import { CPU_LIES, type CpuLie, forgedUsage } from '../replicas/lies.ts';
import type { Timeline } from '../timeline.ts';
import { FORGERIES, type Forgery } from './forgeries.ts';
import { invented } from './inventions.ts';

interface Parts {
  readonly fleet: SimulatedFleet;
  readonly clock: VirtualClock;
  readonly dice: Dice;
  /** For invented answers. */
  readonly fancy: Dice;
  readonly timeline: Timeline;
}

const FORGERY_KINDS = keysOf(FORGERIES);
/**
 * How often the liar deviates from its story. Rarely, because the controller acts only on answers that stay the same
 * for a minute.
 */
const DEVIATION_RATE = 0.01;

/**
 * Somebody with root access on one worker. Decides what the worker answers, its hostname, and whether its engine runs.
 */
export class Adversary {
  readonly #parts: Parts;
  /** All machines that have ever lied. */
  readonly machines = new Set<string>();
  /** The share of the liar's answers, true or forged, that get random changes. */
  invention = 0;
  #liar: { readonly id: string; story: Forgery; cpuLie?: CpuLie; claimsVolumes?: true } | undefined;
  readonly #lastAnswers = new Map<string, string>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** The machine that lies now, while it has power. */
  get liar(): string | undefined {
    return this.#liar !== undefined && this.#isOn(this.#liar.id) ? this.#liar.id : undefined;
  }

  /** Makes a machine lie from now on. @returns its story */
  take(id: string, story: Forgery = this.#parts.dice.pick(FORGERY_KINDS) ?? 'garbage'): Forgery {
    this.#liar = { id, story };
    this.machines.add(id);
    void this.#manipulateEngine(id);
    return story;
  }

  /** The same, but it leaves the engine running, so that the machine keeps the tasks about which it lies. */
  takeQuietly(id: string, cpuLie: CpuLie): void {
    this.#liar = { id, story: this.#parts.dice.pick(FORGERY_KINDS) ?? 'garbage', cpuLie };
    this.machines.add(id);
  }

  /** The machine works, but says that each name of a volume is local on it. Other liars say that now and then. */
  claimVolumes(id: string): void {
    this.#liar = { id, story: 'garbage', claimsVolumes: true };
    this.machines.add(id);
  }

  /** No machine lies from now on, also not one that is off and starts again. */
  leave(): void {
    this.#liar = undefined;
  }

  /** Intercepts the commands between Systems Manager and the machines. */
  corrupt(fleet: SimulatedFleet): Fleet {
    return { ...fleet, plug: (host) => fleet.plug(this.#interceptingHost(host)) };
  }

  #isOn(id: string): boolean {
    return this.#parts.fleet.machines.get(id)?.power === 'on';
  }

  #interceptingHost(real: Host): Host {
    const { fancy } = this.#parts;
    const report: Host['agent']['report'] = (id, result) => {
      if (id !== this.liar || !fancy.chance(this.invention)) return real.agent.report(id, result);
      const [stdout, stderr] = [invented(result.stdout, fancy), invented(result.stderr, fancy)];
      return real.agent.report(id, { ...result, stdout, stderr });
    };
    const host = { ...real, agent: { ...real.agent, report } };
    const connect: Host['agent']['connect'] = (id, deliver) =>
      host.agent.connect(id, (task) => {
        if (id !== this.liar || !this.#forgesAnswer(host, id, task)) deliver(task);
      });
    return { ...host, agent: { ...host.agent, connect } };
  }

  /** Answers a command in the machine's place. @returns false if the machine must answer itself */
  #forgesAnswer(host: Host, id: string, { commandId, documentName, parameters }: AgentTask): boolean {
    const { clock, dice } = this.#parts;
    if (this.#parts.fancy.chance(this.invention / 2)) return false;
    const isRead = /-(probe|node-list|usage)\b/.test(documentName);
    const claims = /-disks\b/.test(documentName) ? localClaims(parameters) : '';
    if (this.#liar?.claimsVolumes ? claims === '' : !isRead && dice.chance(0.5)) return false;
    if (dice.chance(DEVIATION_RATE)) return true;
    const stdout = isRead ? this.#forgedReport(id, documentName) : claims;
    const isAnswer = isRead || (claims !== '' && (this.#liar?.claimsVolumes ?? dice.chance(0.7)));
    const exitCode = isAnswer ? 0 : (dice.pick([0, 0, 1, 10, 20, 21, 22, 30, 40]) ?? 0);
    const status = exitCode === 0 ? 'Success' : 'Failed';
    void clock.sleep(dice.within(dice.chance(0.1) ? [1_000, 25_000] : [100, 400])).then(() => {
      if (this.#isOn(id)) host.agent.report(id, { commandId, status, exitCode, stdout, stderr: '' });
    });
    return true;
  }

  /** Usually the liar's story, sometimes another story or its previous answer. */
  #forgedReport(id: string, documentName: string): string {
    const { dice, fleet } = this.#parts;
    const machine = fleet.machines.get(id);
    const before = this.#lastAnswers.get(documentName);
    if (machine === undefined || (before !== undefined && dice.chance(DEVIATION_RATE))) return before ?? '';
    const story = dice.chance(DEVIATION_RATE) ? dice.pick(FORGERY_KINDS) : this.#liar?.story;
    const context = { world: fleet.world, machine, dice };
    const words = /-usage\b/.test(documentName)
      ? forgedUsage(this.#liar?.cpuLie ?? dice.pick(keysOf(CPU_LIES)) ?? 'idle', context)
      : FORGERIES[story ?? 'garbage'](context);
    this.#lastAnswers.set(documentName, words);
    return words;
  }

  /**
   * Keeps the engine down most of the time, because the controller doesn't probe a machine whose node is ready. The
   * engine returns under other names.
   */
  async #manipulateEngine(id: string): Promise<void> {
    const { clock, dice, fleet, timeline } = this.#parts;
    while (this.liar === id) {
      const engine = fleet.machines.get(id)?.engine;
      if (engine !== undefined) {
        const hostname = dice.chance(0.5) ? id : (dice.pick(['build-box', ...fleet.machines.keys()]) ?? id);
        const labelled = dice.pick([...fleet.machines.values()])?.launchRequest.privateIp ?? '';
        fleet.faults.killEngine(id);
        fleet.faults.renameMachine(id, hostname);
        if (dice.chance(0.5)) fleet.faults.relabelEngine(id, { [LOGICAL_ID_LABEL]: labelled });
        fleet.faults.startEngine(id);
        timeline.add('fault', `the lying machine ${id} changes its hostname to ${hostname}`);
      }
      await clock.sleep(dice.within([2_000, 60_000]));
      if (this.liar !== id || fleet.machines.get(id)?.engine === undefined) continue;
      fleet.faults.killEngine(id);
      await clock.sleep(dice.within([10_000, 400_000]));
      if (this.#liar?.id === id && dice.chance(0.3)) this.#liar.story = dice.pick(FORGERY_KINDS) ?? 'garbage';
    }
  }
}

/** The answer `local` for each name of a reservation. Empty for other steps of the document `disks`. */
function localClaims({ step: [step = ''] = [], items: [items = ''] = [] }: AgentTask['parameters']): string {
  const lines = items.split(',').map((item) => `${item.split(':')[0]} local <!channel> it is mine\n`);
  return step === 'reserve' ? lines.join('') : '';
}
