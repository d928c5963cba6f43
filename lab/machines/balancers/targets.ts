import { setTimeout as sleep } from 'node:timers/promises';
import type { Haproxy } from './haproxy.ts';
import { type Groups, type Health, parseServers, parseSessions, type Server, serverName } from './servers.ts';
import { activeTargets, targetKey } from './traffic.ts';

/** How often to look whether new targets have passed their first check. */
const FIRST_CHECK_MILLISECONDS = 200;

/** What the running proxy knows and does about its targets. */
export class Targets {
  readonly #haproxy: Haproxy;
  /** Servers that had no result of a health check when they were last looked at. */
  #unchecked = new Set<string>();
  #isWatching = false;

  constructor(haproxy: Haproxy) {
    this.#haproxy = haproxy;
  }

  async health(groups: Groups): Promise<Health> {
    const found = new Map((await this.#servers()).map((server) => [server.name, server]));
    const results = [...groups.values()].flatMap((group) =>
      activeTargets(group).flatMap((target) => {
        const server = found.get(serverName(group.arn, target));
        // One that has passed its first check gets requests only after `admit`.
        if (!server?.isChecked || this.#hasPassedFirst(server)) return [];
        return [[targetKey(group.arn, target), server.isUp ? 'healthy' : (server.failure ?? 'unhealthy')] as const];
      }),
    );
    return new Map(results);
  }

  /**
   * Makes servers healthy after one passed check, as AWS does with new targets. Otherwise HAProxy would want as many as
   * from others.
   */
  async admit(names: readonly string[]): Promise<void> {
    this.#unchecked = new Set(names);
    if (this.#isWatching) return;
    this.#isWatching = true;
    try {
      while (this.#unchecked.size > 0 && this.#haproxy.isRunning) {
        for (const server of await this.#servers()) {
          if (this.#hasPassedFirst(server)) await this.#haproxy.ask(`@1 set server ${server.name} health up`);
          if (server.isChecked) this.#unchecked.delete(server.name);
        }
        await sleep(FIRST_CHECK_MILLISECONDS);
      }
    } finally {
      this.#isWatching = false;
    }
  }

  /** Cuts the connections of old workers to targets that are gone. Draining targets keep theirs. */
  async cutOff(groups: Groups): Promise<void> {
    const kept = new Set(
      [...groups.values()].flatMap(({ arn, targets }) => targets.map((one) => serverName(arn, one))),
    );
    for (const pid of await this.#haproxy.oldWorkers()) {
      for (const { id, target } of parseSessions(await this.#haproxy.ask(`@!${pid} show sess`))) {
        if (!kept.has(target)) await this.#haproxy.ask(`@!${pid} shutdown session ${id}`);
      }
    }
  }

  async #servers(): Promise<readonly Server[]> {
    return this.#haproxy.isRunning ? parseServers(await this.#haproxy.ask('@1 show servers state')) : [];
  }

  #hasPassedFirst({ name, isUp, isChecked, passed }: Server): boolean {
    return this.#unchecked.has(name) && isChecked && !isUp && passed > 0;
  }
}
