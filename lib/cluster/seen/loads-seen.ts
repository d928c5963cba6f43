/** What the Swarm's machines have, and what its services reserve. */
export interface LoadsSeen extends LoadReport {
  /**
   * By instance type: the minimum resources that such a machine has for tasks. Types that EC2 didn't describe are
   * missing.
   */
  readonly types: ReadonlyMap<string, ResourcesSeen>;
}

/** A manager's list of the machines' resources and the services' reservations. */
export interface LoadReport {
  readonly machines: readonly {
    readonly nodeId: string;
    readonly resources: ResourcesSeen;
  }[];
  /** The global services, and all other services that have tasks. */
  readonly services: readonly ServiceLoad[];
  /**
   * True if the report had no space for all services. Global services and those with unplaced tasks are listed first.
   */
  readonly isCut: boolean;
}

export interface ResourcesSeen {
  /** The amount of CPU, in thousandths of a processor. */
  readonly cpus: number;
  readonly memoryMiB: number;
}

export interface ServiceLoad {
  readonly id: string;
  readonly name: string;
  /** `global`: one task on each machine. `job`: its tasks end by themselves. */
  readonly mode: 'replicated' | 'global' | 'job';
  /** What each task reserves. */
  readonly reserved: ResourcesSeen;
  readonly constraints: readonly string[];
  /** The maximum number of the service's tasks on one machine. @default any number */
  readonly mostPerNode: number | undefined;
  /** The ports that the service's tasks open directly on their machine, such as `tcp/80`. */
  readonly hostPorts: readonly string[];
  /** The CPU architectures of the service's image, as `node.platform.arch` names them. @default any */
  readonly architectures: readonly string[];
  readonly tasks: readonly TasksSeen[];
}

/** A number of tasks of one service that are on the same node, or are unplaced for the same reason. */
export interface TasksSeen {
  /** The node of the tasks, or `undefined` if Swarm has not placed them. */
  readonly nodeId: string | undefined;
  readonly count: number;
  /**
   * Swarm's own message on why no machine can take these tasks, such as `no suitable node`. `undefined` if Swarm has
   * not tried to place the tasks yet.
   */
  readonly refusal?: string | undefined;
}
