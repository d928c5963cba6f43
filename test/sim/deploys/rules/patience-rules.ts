import { type Command, outputOf } from '../command.ts';
import type { World } from '../world.ts';
import { appOf, notServing } from './serving.ts';

/** Nothing that works is refused, failed or taken back for a cause beside it. */
export class PatienceRules {
  readonly #world: World;
  /** The deployments that have had nothing left to wait for but the slow stop of an old task. */
  readonly #waiting = new Set<Command>();

  constructor(world: World) {
    this.#world = world;
    world.on('tick', () => this.#watch());
    world.on('end', (command) => this.#ended(command));
  }

  #watch(): void {
    const { swarm, commands } = this.#world;
    for (const command of commands) {
      const { exit, checkout, releases, stack } = command;
      if (exit !== undefined || checkout === undefined || releases.length !== 1) continue;
      const isStopping = swarm.services.get(`${stack}_worker`)?.tasks.some(({ phase }) => phase === 'stopping');
      const web = swarm.services.get(`${stack}_web`);
      const hasSettled = swarm.now() - (web?.tasks[0]?.changedAt ?? 0) > 15_000;
      if (isStopping && hasSettled && `${notServing(swarm, stack, checkout.project)}` === 'worker')
        this.#waiting.add(command);
      else this.#waiting.delete(command);
    }
  }

  #ended(command: Command): void {
    const { swarm, findings } = this.#world;
    const { words, stack, lines, awsFault, checkout, releases, typedAt } = command;
    const line = words.join(' ');
    const text = outputOf(command);
    const error = /^error: [\s\S]*/m.exec(lines.filter((one) => !/^(note|warning):/.test(one)).join('\n'))?.[0] ?? '';
    // The guards of data need that list.
    const isNeeded = awsFault === 'list of snapshots' && (words[0] === 'deploy' || words.includes('--restore'));
    const hasMetFault = /simulated fault|RequestLimitExceeded/.test(error);
    findings.check('side-work', isNeeded || !hasMetFault, `the ${awsFault} fails \`${line}\``);

    // Each release of the shop asks for one replica.
    const asksForMore = stack !== 'shop' || line.includes('=2');
    findings.check('way-back', asksForMore || !error.includes('IP addresses'), `\`${line}\` is refused`);

    if (swarm.stalledUntil > typedAt) return;
    findings.check('good-version', !text.includes('_worker has been down'), 'a worker that stops is called down');
    const isSound = /^app:\d+(-stops-slowly)?$/.test(appOf(checkout?.project) ?? '');
    const hasTime = !words.includes('--timeout') || this.#waiting.has(command);
    findings.check(
      'good-version',
      !(isSound && hasTime && releases.length > 1),
      `\`${line}\` takes a good version back`,
    );
  }
}
