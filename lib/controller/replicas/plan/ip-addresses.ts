import { countFittingTasks, type NetworkUse } from '../../../cluster/services/network-use.ts';

/** Tracks the free IP addresses during one check, so that two services don't both grow into the last addresses. */
export class IpAddresses {
  /** Tasks that this check has added, by the id of their network. */
  readonly #added = new Map<string, number>();

  /**
   * Takes IP addresses in all of a service's networks, for as many of the wanted new tasks as fit.
   * @returns how many tasks fit, and the name of the network that is full if not all do
   */
  take(networks: readonly NetworkUse[], wanted: number): { readonly tasks: number; readonly full: string | undefined } {
    const added = (id: string): number => this.#added.get(id) ?? 0;
    const fitting = networks.map((network) =>
      countFittingTasks({ ...network, tasks: network.tasks + added(network.id) }, wanted),
    );
    const tasks = Math.min(wanted, ...fitting);
    for (const { id } of networks) this.#added.set(id, added(id) + tasks);
    return { tasks, full: tasks < wanted ? networks[fitting.indexOf(tasks)]?.name : undefined };
  }
}
